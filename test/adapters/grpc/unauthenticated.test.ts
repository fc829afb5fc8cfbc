import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { ref } from '../../core/registry/build.ts'
import { deregister, host, of, register, REQUESTS } from './requests.ts'
import { withToken } from './with-token.ts'
import { GrpcFixture } from './fixture.ts'

const ADMIN = internalGrant({ action: 'admin' })

async function requireAuth(fixture: GrpcFixture): Promise<void> {
  const { accountAdmin } = fixture.built.member
  const ops = { name: parseAccountName('ops'), password: 'walnut12', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  const roles = [parseRoleName('writer@public')]
  const ann = { name: parseAccountName('ann'), password: 'walnut34', roles, isAdmin: false }
  await accountAdmin.create(ADMIN, ann)
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
}

test('with authentication required, each request is denied in its own response type', async () => {
  await using fixture = await GrpcFixture.start()
  await requireAuth(fixture)
  const client = await fixture.connect()
  for (const [type, body] of REQUESTS) {
    const { type: answered, json } = await client.request(type, body)
    // Any other response type would make clients reconnect in a loop.
    expect(answered, type).not.toBe('ErrorResponse')
    if (type === 'ServerCheckRequest') continue
    expect(json, type).toMatchObject({ resultCode: 500, errorCode: 403, message: 'unknown user!' })
  }
  expect((await client.request('HealthCheckRequest', {})).json).toMatchObject({ resultCode: 200 })
})

test('a denied registration is recorded, to explain the missing heartbeats', async () => {
  await using fixture = await GrpcFixture.start()
  await requireAuth(fixture)
  const client = await fixture.connect()
  const batch = of('b', { type: 'batchRegisterInstance', instances: [host(2), host(3)] })
  await client.request('InstanceRequest', register('a', 1))
  await client.request('InstanceRequest', deregister('a', 2))
  await client.request('BatchInstanceRequest', batch)
  const { deniedHeartbeats } = fixture.built.member
  const refusals = ['a', 'b'].map((service) =>
    [1, 2, 3].map((n) => deniedHeartbeats.find(ref(service), { ip: `10.0.0.${n}`, port: 8080 })),
  )
  expect(refusals).toEqual([
    ['none', undefined, undefined],
    [undefined, 'none', 'none'],
  ])
})

/** Matches the request types that need only read permission. */
const READING = /Query|Subscribe|List|Watch|Check/

test('a login grants nothing in other namespaces, and a reader cannot write', async () => {
  await using fixture = await GrpcFixture.start()
  await requireAuth(fixture)
  const { accountAdmin, sessions } = fixture.built.member
  for (const [name, role] of [
    ['reader', 'reader@public'],
    ['other', 'writer@prod'],
  ] as const) {
    const account = { name: parseAccountName(name), password: 'walnut56', isAdmin: false }
    await accountAdmin.create(ADMIN, { ...account, roles: [parseRoleName(role)] })
    const { token = '' } = await sessions.login(name, 'walnut56', '')
    const client = await fixture.connect()
    for (const [type, body] of REQUESTS) {
      if (type === 'ServerCheckRequest') continue
      const { json } = await client.send(withToken(type, body, token))
      const mayAsk = name === 'reader' && READING.test(type)
      const refused = { errorCode: 403, message: 'authorization failed!' }
      if (mayAsk) expect(json['errorCode'], type).not.toBe(403)
      else expect(json, type).toMatchObject(refused)
    }
  }
})

test('a token in the request headers grants the permissions of its account', async () => {
  await using fixture = await GrpcFixture.start()
  await requireAuth(fixture)
  const { token = '' } = await fixture.built.member.sessions.login('ann', 'walnut34', '')
  const client = await fixture.connect()
  for (const [type, body] of REQUESTS) {
    const { json } = await client.send(withToken(type, body, token))
    expect(json['errorCode'], type).not.toBe(403)
  }
})

test('a client with no permission is disconnected, as some retry only on reconnect', async () => {
  await using fixture = await GrpcFixture.start({ silentMs: millis(90_000) })
  await requireAuth(fixture)
  const { token = '' } = await fixture.built.member.sessions.login('ann', 'walnut34', '')
  const anonymous = await fixture.connect()
  const ann = await fixture.connect()
  const query = { serviceName: 'a', groupName: 'g', namespace: 'public' }
  const service = withToken('ServiceQueryRequest', query, token)
  expect((await ann.send(service)).json).toMatchObject({ resultCode: 200 })
  for (const client of [anonymous, ann]) {
    const { json } = await client.request('ServiceQueryRequest', query)
    expect(json).toMatchObject({ errorCode: 403 })
  }
  fixture.built.clock.pass(62_000)
  await anonymous.closed
  expect(fixture.refused).toEqual({ no_right: 1 })
  expect((await ann.send(service)).json).toMatchObject({ resultCode: 200 })
})

test('a connected anonymous client counts as active, however long it is idle', async () => {
  await using fixture = await GrpcFixture.start({ silentMs: millis(90_000_000) })
  const { member, clock } = fixture.built
  const client = await fixture.connect({ clientVersion: 'Nacos-Java-Client:v2.4.0' })
  const service = { serviceName: 'a', groupName: 'g' }
  await client.request('SubscribeServiceRequest', {
    ...service,
    namespace: 'prod',
    subscribe: true,
  })
  const instance = { ip: '10.0.0.1', port: 80 }
  const held = { ...service, namespace: 'dev', type: 'registerInstance', instance }
  await client.request('InstanceRequest', held)
  await client.request('ServiceQueryRequest', { ...service, namespace: 'test' })
  const before = clock.wall()
  clock.pass(3_600_000)
  const activeAccess = async (): Promise<readonly string[]> => {
    const { uses } = await member.anonymousLog.list(ADMIN)
    const late = uses.filter(({ at }) => at > before)
    return late.map(({ program, does, namespace }) => `${program} ${does} ${namespace}`).toSorted()
  }
  const program = 'Nacos-Java-Client:v2.4.0'
  expect(await activeAccess()).toEqual([`${program} reads prod`, `${program} writes dev`])
  client[Symbol.dispose]()
  await fixture.until(() => [...fixture.server.clients].length === 0)
  clock.pass(3_600_000)
  const { uses } = await member.anonymousLog.list(ADMIN)
  expect(uses.filter(({ at }) => at === clock.wall())).toEqual([])
})

test('a client that later sends a token is evaluated against that account', async () => {
  await using fixture = await GrpcFixture.start({ silentMs: millis(90_000_000) })
  const { member, clock } = fixture.built
  const roles = [parseRoleName('writer@public')]
  const ann = { name: parseAccountName('ann'), password: 'walnut34', roles, isAdmin: false }
  await member.accountAdmin.create(ADMIN, ann)
  const { token = '' } = await member.sessions.login('ann', 'walnut34', '')
  const client = await fixture.connect()
  const service = { serviceName: 'a', groupName: 'g' }
  for (const namespace of ['public', 'prod']) {
    const request = { ...service, namespace, subscribe: true }
    await client.request('SubscribeServiceRequest', request)
  }
  const query = { ...service, namespace: 'public' }
  await client.send(withToken('ServiceQueryRequest', query, token))
  clock.pass(3_600_000)
  const { uses } = await member.anonymousLog.list(ADMIN)
  const late = uses.filter(({ at }) => at === clock.wall())
  expect(late).toMatchObject([{ account: 'ann', does: 'reads', namespace: 'prod' }])
})
