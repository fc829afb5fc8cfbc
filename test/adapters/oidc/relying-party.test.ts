import { expect, test } from 'vitest'
import { RelyingParty } from '../../../src/adapters/oidc/relying-party.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { freePort } from '../../support/free-port.ts'
import { CLIENT_SECRET, OpenIdProvider } from '../../support/openid-provider.ts'

test('the error names a provider that stops during a sign-in', async () => {
  const redirectUri = 'http://127.0.0.1/'
  using provider = new OpenIdProvider(await freePort(), redirectUri)
  await provider.start()
  const { issuer } = provider
  const party = new RelyingParty({
    issuer,
    clientId: 'cairn',
    readSecret: () => CLIENT_SECRET,
    scopes: [],
    redirectUri,
    claims: [],
    clock: { now: () => millis(0) },
  })
  const { url, ticket } = await party.begin()
  provider[Symbol.dispose]()
  const query = `code=1&iss=${issuer}&state=${new URL(url).searchParams.get('state')}`
  await expect(party.finish(ticket, query)).rejects.toThrow(`the sign-in with ${issuer} failed`)
})
