import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../src/core/auth/ids.ts'
import type { ConfigRef } from '../../../src/core/config/state.ts'
import { parseNamespaceId } from '../../../src/core/registry/ids.ts'
import { internalGrant, type Grant } from '../../../src/engine/auth/authorizer.ts'
import { NO_CREDENTIALS } from '../../../src/engine/auth/authenticator.ts'
import type { ReadService, Action } from '../../../src/engine/auth/actions.ts'
import type { MaybePromise } from '../../../src/engine/store/store-client.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type { SubscriptionHandle } from '../../../src/engine/push/subscriptions.ts'
import { md5 } from '../../../src/kernel/hash.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build, type EngineFixture } from '../build.ts'
import { ANYONE, AUTHOR, publicationOf, refOf, toWrite } from '../configs.ts'
import { toWrite as toWriteService } from '../grants.ts'

const ADMIN = internalGrant({ action: 'admin' })
const READER = parseRoleName('reader@dev')
const dev = parseAccountName('dev')
const CREDENTIALS = { ...NO_CREDENTIALS, username: 'dev', password: 'dev secret' }

/**
 * Builds a server that requires authentication, where the account `dev` may read the namespace
 * `dev`.
 */
async function buildWithAuth(): Promise<EngineFixture> {
  const built = await build()
  const { accountAdmin } = built.member
  const ops = { name: parseAccountName('ops'), password: 'ops secret', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  await accountAdmin.create(ADMIN, {
    name: dev,
    password: CREDENTIALS.password,
    roles: [READER],
    isAdmin: false,
  })
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  return built
}

async function admit<W extends Action>({ access }: Engine, action: W): Promise<Grant<W>> {
  return access.authorize(action, '10.0.0.9', CREDENTIALS)
}

function configOf(namespace: string): ConfigRef {
  return { ...refOf('app.yaml'), namespace: parseNamespaceId(namespace) }
}

async function publish({ configs }: Engine, ref: ConfigRef, text: string): Promise<void> {
  await configs.publish(toWrite(ref), publicationOf(text), AUTHOR)
}

test('a long poll is not woken by a config that its client may not read', async () => {
  const { member, clock } = await buildWithAuth()
  const refs = [configOf('dev'), configOf('prod')]
  const grant = await admit(member, { action: 'listen_configs', configs: refs })
  const request = { reader: ANYONE, watched: refs.map((ref) => ({ ref, md5: '' })) }
  const received: unknown[] = []
  const wait = (): Disposable =>
    member.watches.wait(grant, request, millis(30_000), (changed) => {
      received.push(changed?.ref.namespace)
    })
  wait()
  await publish(member, configOf('prod'), 'created')
  await publish(member, configOf('prod'), 'changed')
  clock.pass(29_000)
  expect(received).toEqual([])
  clock.pass(1_100)
  expect(received).toEqual([undefined])
  wait()
  await publish(member, configOf('dev'), 'created')
  expect(received).toEqual([undefined, 'dev'])
})

test('a config listener is notified only while it has read permission', async () => {
  const { member, clock } = await buildWithAuth()
  const ref = configOf('dev')
  const grant = await admit(member, { action: 'listen_configs', configs: [ref] })
  let notifications = 0
  member.watches.watch(grant, ANYONE, { ref, md5: md5('0') }, (end) => {
    notifications++
    end('taken')
  })
  await publish(member, ref, '1')
  await publish(member, ref, '2')
  expect(notifications).toBe(2)
  await member.accountAdmin.revokeRole(ADMIN, dev, READER)
  await publish(member, ref, '3')
  expect(notifications).toBe(2)
  await member.accountAdmin.assignRole(ADMIN, dev, READER)
  clock.pass(10)
  expect(notifications).toBe(3)
  await member.accountAdmin.remove(ADMIN, dev)
  await publish(member, ref, '5')
  expect(notifications).toBe(3)
})

test('a new role releases what a listen response concealed, and ends a long poll', async () => {
  const { member, clock } = await buildWithAuth()
  const watched = { ref: configOf('prod'), md5: '' }
  const configs = [configOf('dev'), watched.ref]
  const grant = await admit(member, { action: 'listen_configs', configs })
  const received: string[] = []
  const request = { reader: ANYONE, watched: [watched] }
  member.watches.wait(grant, request, millis(30_000), () => received.push('poll'))
  await publish(member, watched.ref, '1')
  member.watches.watch(grant, ANYONE, watched, () => received.push('listener'))
  member.watches.watch(grant, ANYONE, watched, () => received.push('ended'))[Symbol.dispose]()
  clock.pass(1_000)
  expect(received).toEqual([])
  await member.accountAdmin.assignRole(ADMIN, dev, parseRoleName('reader@prod'))
  clock.pass(10)
  expect(received).toEqual(['poll', 'listener'])
})

test('a name watch gets nothing once its account is removed', async () => {
  const { member, clock } = await buildWithAuth()
  const { namespace } = configOf('dev')
  const grant = await admit(member, { action: 'list_configs', namespace })
  const received: string[] = []
  member.configNames.watch(grant, {
    pattern: { text: 'all', matches: () => true },
    received: new Set(),
    isInitializing: false,
    push({ changes }, end) {
      received.push(...changes.keys())
      end('taken')
    },
  })
  clock.pass(100)
  await publish(member, configOf('dev'), '1')
  expect(received).toHaveLength(1)
  await member.accountAdmin.remove(ADMIN, dev)
  await publish(member, { ...refOf('secret.yaml'), namespace }, '1')
  clock.pass(60_000)
  expect(received).toHaveLength(1)
})

const ORDERS = { ...ref('orders'), namespace: parseNamespaceId('dev') }
const READS = { action: 'read', service: ORDERS } as const

/**
 * Builds a server without authentication and subscribes. `isPushed` checks whether a change is
 * pushed.
 */
async function subscribed(grantOf: (member: Engine) => MaybePromise<Grant<ReadService>>): Promise<
  EngineFixture & {
    readonly subscription: SubscriptionHandle
    readonly isPushed: (n: number) => boolean
  }
> {
  const built = await buildWithAuth()
  const { member, clock } = built
  await member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, true)
  let pushes = 0
  const subscription = member.subscriptions.subscribe(await grantOf(member), {
    client: { id: '1', ip: '10.0.0.9', port: 1, agent: '', app: '' },
    push(_, end) {
      pushes++
      end('taken')
    },
  })
  const isPushed = (n: number): boolean => {
    const before = pushes
    void member.naming.register(toWriteService(ORDERS), instance(n))
    clock.pass(1_000)
    return pushes > before
  }
  return { ...built, subscription, isPushed }
}

test('a subscription resumes after auth is enabled once its client is authorized', async () => {
  const { member, subscription, isPushed } = await subscribed(({ access }) => {
    return access.authorize(READS, '10.0.0.9')
  })
  expect(isPushed(1)).toBe(true)
  await member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  expect(isPushed(2)).toBe(false)
  subscription.updateGrant(await admit(member, READS))
  expect(isPushed(3)).toBe(true)
  await member.accountAdmin.revokeRole(ADMIN, dev, READER)
  expect(isPushed(4)).toBe(false)
})

test("a connection's subscriptions use the account of its latest request", async () => {
  const client = { account: ANONYMOUS }
  const { member, isPushed } = await subscribed(({ access }) => {
    return access.authorize(READS, '10.0.0.9', { ...NO_CREDENTIALS, client })
  })
  const configs = [configOf('dev'), configOf('prod')]
  const listens = { action: 'listen_configs', configs } as const
  const grant = await member.access.authorize(listens, '10.0.0.9', { ...NO_CREDENTIALS, client })
  const received: string[] = []
  for (const config of configs) {
    member.watches.watch(grant, ANYONE, { ref: config, md5: '' }, (end) => {
      received.push(config.namespace)
      end('taken')
    })
  }
  await member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  expect(isPushed(1)).toBe(false)
  await member.access.authorize(READS, '10.0.0.9', { ...CREDENTIALS, client })
  expect(isPushed(2)).toBe(true)
  for (const config of configs) await publish(member, config, '1')
  expect(received).toEqual(['dev'])
  // Each request is still authorized by its own credentials.
  expect(() => member.access.authorize(READS, '10.0.0.9', { ...NO_CREDENTIALS, client })).toThrow(
    'unknown user!',
  )
})

test('a password that is still being verified applies to its subscription', async () => {
  const { member, isPushed } = await subscribed((engine) => admit(engine, READS))
  await new Promise((resolve) => setImmediate(resolve))
  await member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  expect(isPushed(1)).toBe(true)
})
