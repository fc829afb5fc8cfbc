import { expect, test } from 'vitest'
import type { ClusterName, ConnectionId } from '../../../src/core/registry/ids.ts'
import type { InstanceRole } from '../../../src/core/registry/roles.ts'
import { DEFAULT_SETTINGS, findService } from '../../../src/core/registry/state.ts'
import { onOutageEdits } from '../../../src/engine/history/outage-edits.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { build } from '../build.ts'
import { toRead, toWrite } from '../grants.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { StatusFixture } from './status-fixture.ts'

const ORDERS = ref('orders')
const ONE = instance(1)
const TWO = instance(2)
const HOUR = 3_600_000
const PENDING = { healthy: false, down: 'checks', pending: true } as const
const BY_ROLE = { ...DEFAULT_SETTINGS, metadata: new Map([['dns.route', 'role=primary']]) }

function vanished(reason: 'expired' | 'deregistered', fixture = new StatusFixture()) {
  fixture.put(ONE)
  fixture.remove(ONE, reason)
  fixture.cleanUp()
  return fixture
}

function cluster(): readonly [StatusFixture, StatusFixture, StatusFixture] {
  const [clock, members] = [new SimClock(), []]
  const create = (): StatusFixture => new StatusFixture(clock, undefined, members)
  return [create(), create(), create()]
}

test('a service whose last instance expired is down for an hour after it has vanished', () => {
  const fixture = vanished('expired')
  fixture.clock.pass(HOUR - 2_000)
  expect(fixture.text()).toBe('down expired')
  expect([...fixture.statuses.vanished().values()]).toEqual([ORDERS])
  fixture.clock.pass(3_000)
  expect(fixture.text()).toBe('stopped no_instances')
  expect(fixture.statuses.vanished().size).toBe(0)
})

test('a service that still exists stays down until an instance registers', () => {
  const fixture = new StatusFixture()
  fixture.put(ONE)
  fixture.remove(ONE, 'expired')
  fixture.clock.pass(2 * HOUR)
  expect(fixture.text()).toBe('down expired')
  fixture.put(TWO)
  expect(fixture.text()).toBe('ok')
  fixture.remove(TWO, 'deregistered')
  expect(fixture.text()).toBe('stopped deregistered')
})

test('a deregistered service is down once its name is queried, until an hour after that', () => {
  const fixture = vanished('deregistered')
  fixture.clock.pass(60_000)
  expect(fixture.text()).toBe('stopped deregistered')
  fixture.queried.add('orders')
  fixture.clock.pass(1_000)
  expect(fixture.text()).toBe('down in_demand')
  fixture.clock.pass(HOUR - 2_000)
  expect(fixture.text()).toBe('down in_demand')
  fixture.clock.pass(3_000)
  expect(fixture.text()).toBe('stopped no_instances')
})

test('a subscriber makes a closed connection an outage, unless it leaves with the service', () => {
  const connected = instance(1, { connection: 'c' as ConnectionId })
  const fixture = new StatusFixture()
  for (const name of ['job', 'orders']) {
    fixture.subscribed.add(name)
    fixture.put(connected, name)
    fixture.remove(connected, 'expired', name)
  }
  fixture.clock.pass(3_000)
  fixture.subscribed.delete('job')
  fixture.clock.pass(10_000)
  expect([fixture.text('job'), fixture.text()]).toEqual(['stopped deregistered', 'down in_demand'])
})

test.each([
  ['expired', ONE.ip],
  ['deregistered', undefined],
] as const)('all members blame the same host for a gRPC instance that has %s', (reason, host) => {
  const connected = instance(1, { connection: 'c' as ConnectionId })
  const [a, b] = cluster()
  a.subscribed.add('orders')
  a.put(connected)
  a.remove(connected, reason)
  a.clock.pass(10_000)
  for (const member of [a, b]) {
    expect([member.text(), member.statuses.failedHostOf(ORDERS)]).toEqual(['down in_demand', host])
  }
})

test('neither a drained service nor Dubbo consumers are down, whoever asks for them', () => {
  const fixture = new StatusFixture()
  const consumers = 'consumers:shop.Orders::'
  fixture.put({ ...ONE, enabled: false })
  fixture.put(ONE, consumers)
  for (const name of ['orders', consumers]) {
    fixture.remove(ONE, 'expired', name)
    fixture.subscribed.add(name)
  }
  fixture.clock.pass(10_000)
  expect(fixture.text()).toBe('stopped retired')
  expect(fixture.text(consumers)).toBe('stopped dubbo_consumers')
})

test('a disabled instance does not hide the loss of the instance that served', () => {
  const fixture = new StatusFixture()
  fixture.put({ ...TWO, enabled: false })
  expect(fixture.text()).toBe('stopped drained')
  fixture.put(ONE)
  fixture.remove(ONE, 'expired')
  expect(fixture.text()).toBe('down expired')
  fixture.put(TWO)
  fixture.put({ ...TWO, enabled: false })
  expect(fixture.text()).toBe('stopped drained')
})

test('a new service is down only if no instance passes a check within a minute', () => {
  const fixture = new StatusFixture()
  fixture.put(instance(1, PENDING))
  fixture.clock.pass(58_000)
  expect(fixture.text()).toBe('stopped starting')
  fixture.clock.pass(3_000)
  expect(fixture.text()).toBe('down never_healthy')
  // Otherwise an instance that restarts again and again would hide the outage.
  fixture.put(instance(2, { ...PENDING, since: fixture.clock.wall() }))
  fixture.remove(ONE, 'deregistered')
  expect(fixture.text()).toBe('down never_healthy')
})

test.each([
  ['at once', 0],
  ['in two steps', 2_000],
])('a name whose instances are replaced %s is down when each new one has failed', (_, waitMs) => {
  const fixture = new StatusFixture()
  const failed = { ...PENDING, failure: 'refused' }
  fixture.put(ONE)
  for (const i of [2, 3]) fixture.put(instance(i, PENDING))
  if (waitMs > 0) fixture.clock.pass(waitMs)
  fixture.remove(ONE, 'deregistered')
  fixture.put(instance(2, failed))
  fixture.clock.pass(3_000)
  expect(fixture.text()).toBe('stopped starting')
  fixture.put(instance(3, failed))
  expect(fixture.text()).toBe('down never_healthy')
})

test('a stopped service that starts again may fail its first checks', () => {
  const fixture = vanished('deregistered')
  fixture.clock.pass(2_000)
  fixture.put(instance(1, { ...PENDING, failure: 'refused' }))
  expect(fixture.text()).toBe('stopped starting')
})

test('an outage begins when the last healthy instance leaves, not when another failed', () => {
  const fixture = new StatusFixture()
  fixture.put(ONE)
  fixture.put(instance(2, { healthy: false, down: 'checks' }))
  fixture.clock.pass(HOUR)
  const since = fixture.clock.wall()
  fixture.remove(ONE, 'deregistered')
  fixture.clock.pass(60_000)
  expect(fixture.statuses.statusesOf(ORDERS)[0]).toMatchObject({ status: 'down', since })
})

test('a name is degraded while its checks run late', () => {
  const fixture = new StatusFixture()
  fixture.put(ONE)
  fixture.late.add('orders')
  fixture.onLateness(ORDERS)
  expect(fixture.text()).toBe('degraded checks_late')
  fixture.late.clear()
  fixture.onLateness(ORDERS)
  expect(fixture.text()).toBe('ok')
})

test('an outage and its start time survive a restart, and an ended outage leaves nothing', () => {
  const [clock, copy] = [new SimClock(), new MemoryEphemeralStore()]
  const first = vanished('deregistered', new StatusFixture(clock, copy))
  first.put({ ...ONE, healthy: false }, 'pay')
  first.put({ ...ONE, healthy: false }, 'healed')
  first.statuses.recordLookup(ORDERS)
  const since = clock.wall()
  clock.pass(60_000)
  first.statuses[Symbol.dispose]()

  const second = new StatusFixture(clock, copy)
  second.put({ ...ONE, healthy: false }, 'pay')
  second.put(ONE, 'healed')
  clock.pass(20_000)
  expect(second.statuses.statusesOf(ORDERS)).toEqual([
    { status: 'down', reasons: ['in_demand'], since },
  ])
  expect(second.statuses.statusesOf(ref('pay'))[0].since).toBe(since)
  second.put(ONE)
  second.put(ONE, 'pay')
  clock.pass(1_000)
  expect([...copy.entries.keys()]).toEqual([])
})

test('a query on one member is an outage on all, even on one that missed the message', () => {
  const [a, b, c] = cluster()
  for (const member of [a, b, c]) vanished('deregistered', member)
  a.clock.pass(2_000)
  c.isCutOff = true
  a.queried.add('orders')
  a.clock.pass(2_000)
  expect([a, b, c].map((m) => m.text())).toEqual([
    'down in_demand',
    'down in_demand',
    'stopped deregistered',
  ])
  c.isCutOff = false
  a.clock.pass(31_000)
  expect(c.text()).toBe('down in_demand')
})

test('deleting a vanished service ends its outage on all members, even on one that was away', () => {
  const [a, b, c] = cluster()
  for (const member of [a, b, c]) vanished('expired', member)
  a.clock.pass(10_000)
  c.isCutOff = true
  expect(a.statuses.recordDeletion(ORDERS)).toBe(true)
  a.clock.pass(2_000)
  expect([b.text(), c.text()]).toEqual(['stopped deleted', 'down expired'])
  c.isCutOff = false
  a.clock.pass(31_000)
  expect([a, b, c].map((m) => m.text())).toEqual(Array(3).fill('stopped deleted'))
  expect(a.statuses.recordDeletion(ORDERS)).toBe(false)
})

test('a deletion reaches the others although its member is lost right afterwards', () => {
  const [a, b, c] = cluster()
  for (const member of [a, b, c]) vanished('expired', member)
  a.clock.pass(10_000)
  a.statuses.recordDeletion(ORDERS)
  a.isCutOff = true
  a.clock.pass(2_000)
  expect([b.text(), c.text()]).toEqual(['stopped deleted', 'stopped deleted'])
})

test.each([
  ['expired', 'deregistered', 'down expired'],
  ['deleted', 'expired', 'stopped deleted'],
  ['retired', 'expired', 'stopped retired'],
] as const)('a restarted member learns that a service %s in its absence', (fate, reason, text) => {
  const [clock, members] = [new SimClock(), []]
  const witness = new StatusFixture(clock, undefined, members)
  clock.pass(HOUR)
  witness.put({ ...ONE, enabled: fate !== 'retired' })
  witness.remove(ONE, 'expired')
  if (fate === 'deleted') witness.statuses.recordDeletion(ORDERS)
  clock.pass(600_000)
  const restarted = new StatusFixture(clock, undefined, members)
  restarted.put(ONE)
  clock.pass(30_000)
  restarted.remove(ONE, reason)
  for (const waitMs of [2_000, 60_000]) {
    clock.pass(waitMs)
    expect([witness.text(), restarted.text()]).toEqual([text, text])
  }
})

test('an instance that left during a long partition is no outage when the partition ends', () => {
  const [a, b] = cluster()
  b.put(ONE)
  a.clock.pass(2 * HOUR)
  const removal = { kind: 'instance_removed', ref: ORDERS, key: ONE.key } as const
  b.registry.commit([{ ...removal, reason: 'expired', origin: 'member', ageMs: 2 * HOUR }])
  b.subscribed.add('orders')
  a.clock.pass(60_000)
  expect([a.text(), b.text()]).toEqual(['stopped no_instances', 'stopped no_instances'])
})

test('a flood of finished jobs does not displace an outage', () => {
  const fixture = vanished('expired')
  for (let n = 0; n < 10_050; n++) {
    fixture.put(ONE, `job-${n}`)
    fixture.remove(ONE, 'deregistered', `job-${n}`)
  }
  expect([fixture.text(), fixture.text('job-0'), fixture.text('job-51')]).toEqual([
    'down expired',
    'stopped no_instances',
    'stopped deregistered',
  ])
})

test('the history gets the start and the end of an outage, but not unknown roles', () => {
  const fixture = new StatusFixture()
  const { registry, clock } = fixture
  const edits: string[] = []
  onOutageEdits(fixture.statuses, (_, list) =>
    edits.push(...list.map((e) => `${e.from} > ${e.to}`)),
  )
  registry.commit([{ kind: 'service_put', ref: ORDERS, settings: BY_ROLE, declared: true }])
  fixture.put(ONE)
  for (const role of [undefined, 'primary', undefined, 'replica', undefined, 'primary'] as const) {
    registry.commitRoles([{ ref: ORDERS, roles: role && new Map([[ONE.key, role]]) }])
    clock.pass(1_000)
  }
  expect(edits).toEqual(['ok > down (no_primary)', 'down > ok'])
})

test('the history names a contest once, even across a restart, and gets its end', () => {
  const [clock, copy] = [new SimClock(), new MemoryEphemeralStore()]
  const edits: string[] = []
  const run = (roles: readonly (InstanceRole | undefined)[]): void => {
    const fixture = new StatusFixture(clock, copy)
    const { registry, statuses } = fixture
    onOutageEdits(statuses, (_, list) => edits.push(...list.map((e) => `${e.from} > ${e.to}`)))
    registry.commit([{ kind: 'service_put', ref: ORDERS, settings: BY_ROLE, declared: true }])
    fixture.put(ONE)
    for (const role of roles) {
      registry.commitRoles([{ ref: ORDERS, roles: role && new Map([[ONE.key, role]]) }])
      clock.pass(20_000)
    }
    statuses[Symbol.dispose]()
  }
  run(['primary', 'replica', 'contested'])
  expect(edits.splice(0)).toEqual([
    'ok > down (no_primary)',
    'down (no_primary) > down (contested)',
  ])
  run([undefined, 'contested'])
  expect(edits).toEqual([])
  run([undefined, 'primary'])
  expect(edits).toEqual(['down > ok'])
})

test.each([
  ['is declared', true, 1_000],
  ['is empty', false, 1_000],
  ['has vanished', false, 120_000],
])('deleting a service that %s ends its outage', async (_, isDeclared, waitMs) => {
  const { clock, member } = await build()
  const reasons = (): readonly string[] => member.nameStatuses.statusesOf(ORDERS)[0].reasons
  // Wait until the stored state has loaded.
  await new Promise((resolve) => void setImmediate(resolve))
  await member.naming.register(toWrite(ORDERS), ONE)
  if (isDeclared) await member.naming.services.updateService(toWrite(ORDERS), DEFAULT_SETTINGS)
  await member.naming.deregister(toWrite(ORDERS), ONE.key)
  clock.pass(waitMs)
  expect(findService(member.registry.snapshot, ORDERS) === undefined).toBe(waitMs > 60_000)
  member.naming.find(toRead(ORDERS))
  expect(reasons()).toEqual(['deregistered'])
  member.naming.discover(toRead(ORDERS))
  expect(reasons()).toEqual(['in_demand'])
  expect(await member.naming.services.deleteService(toWrite(ORDERS))).toBe('deleted')
  member.naming.discover(toRead(ORDERS))
  expect(reasons()).toEqual(['deleted'])
  expect(await member.naming.services.deleteService(toWrite(ORDERS))).toBe('not_found')
})

test.each([
  ['expires', 'down no_match'],
  ['is disabled first', 'stopped drained'],
])('beside a disabled instance, the last one of a route %s', (how, expected) => {
  const fixture = new StatusFixture()
  const settings = { ...DEFAULT_SETTINGS, metadata: new Map([['dns.route', 'v=1']]) }
  fixture.registry.commit([{ kind: 'service_put', ref: ORDERS, settings, declared: true }])
  const metadata = new Map([['v', '1']])
  const serving = instance(1, { metadata })
  for (const each of [serving, instance(2, { metadata, enabled: false }), instance(3)]) {
    fixture.put(each)
  }
  expect(fixture.text()).toBe('ok')
  if (how !== 'expires') fixture.put({ ...serving, enabled: false })
  fixture.remove(serving, 'expired')
  expect(fixture.text()).toBe(expected)
  fixture.put(instance(4))
  expect(fixture.text()).toBe(expected)
  fixture.put(serving)
  expect(fixture.text()).toBe('ok')
})

const DEMANDS = {
  query: (fixture: StatusFixture) => fixture.queried.add('orders'),
  lookup: (fixture: StatusFixture) => fixture.statuses.recordLookup(ORDERS),
  subscriber: (fixture: StatusFixture) => fixture.subscribed.add('orders'),
}

/** Lets two hours pass, with demand every 20 minutes. */
function keepAsking(fixture: StatusFixture, demand: keyof typeof DEMANDS = 'query'): void {
  for (let n = 0; n < 6; n++) {
    DEMANDS[demand](fixture)
    fixture.clock.pass(HOUR / 3)
  }
}

test.each([
  ['query', 'deregistered', 'down in_demand'],
  ['lookup', 'deregistered', 'down in_demand'],
  ['subscriber', 'deregistered', 'down in_demand'],
  ['query', 'expired', 'down expired'],
] as const)('a %s keeps a service down on all members after it has %s', (demand, loss, text) => {
  const [a, b, c] = cluster()
  for (const member of [a, b, c]) vanished(loss, member)
  keepAsking(a, demand)
  expect([a.text(), b.text()]).toEqual([text, text])
  a.subscribed.clear()
  a.clock.pass(HOUR + 1_000)
  expect([a.text(), b.text()]).toEqual(Array(2).fill('stopped no_instances'))
})

test('later demand on a member that missed a deletion does not undo the deletion', () => {
  const [a, b, c] = cluster()
  for (const member of [a, b, c]) vanished('deregistered', member)
  keepAsking(a, 'subscriber')
  a.isCutOff = true
  expect(b.statuses.recordDeletion(ORDERS)).toBe(true)
  a.clock.pass(600_000)
  a.isCutOff = false
  a.clock.pass(31_000)
  expect([a.text(), b.text()]).toEqual(Array(2).fill('stopped deleted'))
  keepAsking(a)
  expect([a.text(), b.text()]).toEqual(Array(2).fill('stopped no_instances'))
})

test.each([
  ['server', true, 'down in_demand'],
  ['server', false, 'stopped no_instances'],
  ['only member', true, 'down in_demand'],
])('after a long stop of the %s, with clients: %s, a service is %s', (kind, hasClients, text) => {
  const clock = new SimClock()
  const copy = new MemoryEphemeralStore()
  const first = vanished('deregistered', new StatusFixture(clock, copy))
  keepAsking(first)
  first.statuses[Symbol.dispose]()
  clock.pass(2 * HOUR)
  const second = new StatusFixture(clock, copy, kind === 'server' ? undefined : [])
  clock.pass(60_000)
  if (hasClients) second.queried.add('orders')
  clock.pass(600_000)
  expect(second.text()).toBe(text)
})

test('a site that is left with a standby stays unserved until the standby is drained', () => {
  const clock = new SimClock()
  const copy = new MemoryEphemeralStore()
  const west = instance(2, { cluster: 'west' as ClusterName })
  const standby = instance(3, {
    cluster: west.cluster,
    metadata: new Map([['dns.standby', 'true']]),
  })
  const first = new StatusFixture(clock, copy)
  for (const each of [ONE, standby]) first.put(each)
  expect(first.text()).toBe('ok')
  first.put(west)
  first.remove(west, 'expired')
  expect(first.text()).toBe('degraded site_unserved')
  first.remove(ONE, 'expired')
  expect(first.text()).toBe('degraded standby')
  first.put(ONE)
  clock.pass(2 * HOUR)
  first.statuses[Symbol.dispose]()

  const second = new StatusFixture(clock, copy)
  for (const each of [ONE, standby, instance(4)]) {
    second.put(each)
    clock.pass(10_000)
  }
  expect(second.text()).toBe('degraded site_unserved')
  second.put({ ...standby, enabled: false })
  expect(second.text()).toBe('ok')
})
