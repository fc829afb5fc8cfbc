import { expect, test } from 'vitest'
import { ANONYMOUS } from '../../src/core/auth/ids.ts'
import { NO_CREDENTIALS } from '../../src/engine/auth/authenticator.ts'
import { ref } from '../core/registry/build.ts'
import { PASSWORD, type Action } from './operator-actions.ts'
import { SimulatedSite } from './simulated-site.ts'

const USER = { username: 'shop', password: PASSWORD, role: 'client@public' }
const CREATE: Action = ['POST /cairn/v1/users', USER]

async function obtain(site: SimulatedSite, kind: 'key' | 'accessToken'): Promise<string> {
  const request = kind === 'key' ? 'POST /cairn/v1/users/keys' : 'POST /nacos/v1/auth/login'
  const { text } = await site.send(request, { ...USER, days: '7' })
  return (JSON.parse(text) as Record<string, string>)[kind] ?? ''
}

/** Returns a function that tells whether instance lists and config changes would be pushed. */
async function subscribe(
  site: SimulatedSite,
  token: string,
  client = { account: ANONYMOUS },
): Promise<() => readonly boolean[]> {
  const action = { action: 'read', service: ref('orders') } as const
  const grant = await site.member.access.authorize(action, '127.0.0.2', {
    ...NO_CREDENTIALS,
    token,
    client,
  })
  return () => [
    grant.allowsPush,
    grant.mayStill({ verb: 'read', subject: 'config', namespace: 'public' }),
  ]
}

test('a subscription ends with its deleted key, and resumes with a new one', async () => {
  await using site = await SimulatedSite.start()
  await site.perform(CREATE)
  const client = { account: ANONYMOUS }
  const key = await obtain(site, 'key')
  const isPushed = await subscribe(site, key, client)
  await site.perform(['PUT /cairn/v1/users/password', { ...USER, newPassword: 'another password' }])
  expect(isPushed()).toEqual([true, true])
  await site.skipDays(8)
  expect(isPushed()).toEqual([true, true])
  await site.perform(['DELETE /cairn/v1/users/keys', { ...USER, id: key.split('_')[1] ?? '' }])
  expect(isPushed()).toEqual([false, false])
  await subscribe(site, await obtain(site, 'key'), client)
  expect(isPushed()).toEqual([true, true])
})

test.each<[string, ...Action[]]>([
  ['role', ['DELETE /cairn/v1/roles/users', USER]],
  ['user', ['DELETE /cairn/v1/users', USER], CREATE],
])('a subscription outlives its token and password, but not its %s', async (_, ...actions) => {
  await using site = await SimulatedSite.start()
  await site.perform(CREATE)
  const isPushed = await subscribe(site, await obtain(site, 'accessToken'))
  await site.skipDays(400)
  const repeat: Action = ['PUT /cairn/v1/users/password', { ...USER, newPassword: PASSWORD }]
  await site.perform(repeat, repeat, ['POST /cairn/v1/access/renew-keys', {}])
  expect(isPushed()).toEqual([true, true])
  for (const newPassword of ['second password', 'third password'])
    await site.perform(['PUT /cairn/v1/users/password', { ...USER, newPassword }])
  expect(isPushed()).toEqual([true, true])
  await site.perform(...actions)
  expect(isPushed()).toEqual([false, false])
})

test('only keys that are still valid use up the limit', async () => {
  await using site = await SimulatedSite.start()
  await site.perform(CREATE)
  for (let i = 0; i < 20; i++) await obtain(site, 'key')
  expect(await obtain(site, 'key')).toBe('')
  await site.skipDays(8)
  expect(await obtain(site, 'key')).toMatch(/^cairn_/)
})
