import { expect, test } from 'vitest'
import { RelyingParty, type SignIn } from '../../../src/adapters/oidc/relying-party.ts'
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
    checksEmail: false,
    clock: { now: () => millis(0) },
  })
  const { url, ticket } = await party.begin()
  provider[Symbol.dispose]()
  const query = `code=1&iss=${issuer}&state=${new URL(url).searchParams.get('state')}`
  await expect(party.finish(ticket, query)).rejects.toThrow(`the sign-in with ${issuer} failed`)
})

/**
 * Signs in as a browser would, and returns what Cairn learns. The ID token has all needed claims.
 */
async function signIn(userInfo: OpenIdProvider['userInfo'], options: object): Promise<SignIn> {
  const redirectUri = 'http://127.0.0.1/'
  using provider = new OpenIdProvider(await freePort(), redirectUri)
  provider.userInfo = userInfo
  await provider.start()
  const party = new RelyingParty({
    issuer: provider.issuer,
    clientId: 'cairn',
    readSecret: () => CLIENT_SECRET,
    scopes: ['profile'],
    redirectUri,
    claims: [],
    checksEmail: true,
    clock: { now: () => millis(0) },
    ...options,
  })
  const { url, ticket } = await party.begin()
  const cookies = new Map<string, string>()
  let next = new URL(url)
  while (!next.href.startsWith(redirectUri)) {
    const headers = { cookie: [...cookies.values()].join('; ') }
    const response = await fetch(next, { redirect: 'manual', headers })
    for (const [pair = ''] of response.headers.getSetCookie().map((text) => text.split(';')))
      cookies.set(pair.split('=')[0] ?? '', pair)
    next = new URL(response.headers.get('location') ?? '', next)
  }
  return await party.finish(ticket, next.search)
}

test('UserInfo is asked whether an address is verified, but only if the address matters', async () => {
  const unverified = { email_verified: false }
  expect((await signIn(unverified, {})).claims).toMatchObject(unverified)
  expect((await signIn(unverified, { checksEmail: false })).claims).not.toMatchObject(unverified)
})

test('a failure of UserInfo ends a sign-in only if the name or the groups are missing', async () => {
  const failure = 'UserInfo failed: the provider refused the access token'
  expect(await signIn('refused', {})).toMatchObject({ emailCheckFailure: failure })
  await expect(signIn('refused', { claims: ['groups'] })).rejects.toThrow(failure)
})
