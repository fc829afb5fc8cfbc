import { expect, test } from 'vitest'
import { millis } from '../../../src/kernel/brand.ts'
import { parseWeight } from '../../../src/core/registry/ids.ts'
import type { Instance, Metadata } from '../../../src/core/registry/instance.ts'
import { DEFAULT_SETTINGS } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { IS_LONG } from '../../support/long.ts'
import { build, find, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { drain, undrain } from './operator.ts'

const ORDERS = ref('orders')
const ONE = instance(1, { kind: 'persistent' })
const DRAINING: Metadata = new Map([['dns.drain', 'true']])

async function setUp(ttl: number): Promise<EngineFixture> {
  const built = await build({ answers: { ttl, answers: 0 } })
  await built.member.naming.register(toWrite(ORDERS), ONE)
  return built
}

function phase({ member }: EngineFixture): string {
  return find(member, ORDERS, ONE)?.drain?.phase ?? 'in'
}

test.each([
  ['after one TTL, and caches three seconds later', 30],
  ['after a TTL of one second', 1],
  ['at once when nothing is cached', 0],
])('a drained instance leaves the answers %s', async (_, ttl) => {
  const built = await setUp(ttl)
  const wall = built.clock.wall()
  const begun = await drain(built.member, ORDERS, ONE.key)
  expect(begun).toEqual({
    by: 'operator',
    phase: 'leaving',
    outAt: wall + ttl * 1_000,
    clearAt: wall + ttl * 1_000 + 3_000,
  })
  if (ttl > 0) built.clock.pass(ttl * 1_000 - 1)
  expect(phase(built)).toBe('leaving')
  built.clock.pass(1)
  expect(phase(built)).toBe('drained')
  expect(find(built.member, ORDERS, ONE)?.drain?.clearAt).toBe(begun?.clearAt)
})

test('draining is idempotent and changes neither the times nor the registry', async () => {
  const built = await setUp(30)
  const first = await drain(built.member, ORDERS, ONE.key)
  const { revision } = built.member.registry.snapshot
  built.clock.pass(10_000)
  expect(await drain(built.member, ORDERS, ONE.key)).toEqual(first)
  expect(built.member.registry.snapshot.revision).toBe(revision)
})

test('undrain cancels a pending drain and reverts a completed one', async () => {
  const built = await setUp(30)
  const { drains } = built.member
  expect(await undrain(built.member, ORDERS, ONE.key)).toBe(false)
  await drain(built.member, ORDERS, ONE.key)
  expect(drains.drainingCount).toBe(1)
  expect(await undrain(built.member, ORDERS, ONE.key)).toBe(true)
  expect(drains.drainingCount).toBe(0)
  built.clock.pass(60_000)
  expect(phase(built)).toBe('in')
  await drain(built.member, ORDERS, ONE.key)
  built.clock.pass(60_000)
  expect(phase(built)).toBe('drained')
  expect(await undrain(built.member, ORDERS, ONE.key)).toBe(true)
  expect(phase(built)).toBe('in')
  expect(await undrain(built.member, ORDERS, instance(9).key)).toBe(false)
})

test('metadata starts and ends a drain, also when set by a registration', async () => {
  const built = await setUp(30)
  const { naming } = built.member
  await naming.patch(toWrite(ORDERS), ONE.key, { metadata: DRAINING })
  expect(phase(built)).toBe('leaving')
  await naming.patch(toWrite(ORDERS), ONE.key, { metadata: new Map([['zone', 'a']]) })
  expect(phase(built)).toBe('in')
  await naming.register(toWrite(ORDERS), { ...ONE, metadata: new Map([['dns.drain', 'TRUE']]) })
  built.clock.pass(30_000)
  expect(phase(built)).toBe('drained')
  // Repeating the metadata does not restart the drain.
  await naming.register(toWrite(ORDERS), { ...ONE, metadata: DRAINING })
  expect(phase(built)).toBe('drained')
})

test("an operator's drain outlasts a registration and a restart", async () => {
  const built = await setUp(30)
  const { naming } = built.member
  await naming.patch(toWrite(ORDERS), ONE.key, { metadata: DRAINING })
  built.clock.pass(10_000)
  expect(await drain(built.member, ORDERS, ONE.key)).toMatchObject({
    by: 'operator',
    phase: 'leaving',
  })
  await naming.register(toWrite(ORDERS), ONE)
  built.clock.pass(19_999)
  expect(phase(built)).toBe('leaving')
  built.clock.pass(1)
  expect(phase(built)).toBe('drained')
  await naming.deregister(toWrite(ORDERS), ONE.key)
  await naming.register(toWrite(ORDERS), ONE)
  expect(phase(built)).toBe('drained')
})

test('a drain from a member whose clock is ahead takes only the TTL', async () => {
  const built = await setUp(30)
  const outAt = millis(built.clock.wall() + 3_600_000)
  const begun = { by: 'operator', phase: 'leaving', outAt, clearAt: outAt } as const
  const after = { ...ONE, metadata: DRAINING, drain: begun }
  built.member.registry.commit([{ kind: 'instance_put', ref: ORDERS, after, reason: 'updated' }])
  built.clock.pass(29_999)
  expect(phase(built)).toBe('leaving')
  built.clock.pass(1)
  expect(phase(built)).toBe('drained')
})

test('undrain also removes the drain metadata', async () => {
  const built = await setUp(30)
  const { naming } = built.member
  const metadata = new Map([
    ['zone', 'a'],
    ['dns.drain', 'true'],
  ])
  await naming.patch(toWrite(ORDERS), ONE.key, { metadata })
  await undrain(built.member, ORDERS, ONE.key)
  expect(find(built.member, ORDERS, ONE)?.metadata).toEqual(new Map([['zone', 'a']]))
})

test('a drain timer does not apply to the next instance at the same address', async () => {
  const built = await setUp(30)
  const { naming } = built.member
  await drain(built.member, ORDERS, ONE.key)
  built.clock.pass(20_000)
  await naming.deregister(toWrite(ORDERS), ONE.key)
  await undrain(built.member, ORDERS, ONE.key)
  await naming.register(toWrite(ORDERS), ONE)
  await drain(built.member, ORDERS, ONE.key)
  built.clock.pass(29_999)
  expect(phase(built)).toBe('leaving')
  built.clock.pass(1)
  expect(phase(built)).toBe('drained')
})

test('a drain waits for the old TTL if it was lowered recently', async () => {
  const built = await setUp(1)
  const { naming } = built.member
  const withTtl = async (ttl: number): Promise<void> => {
    const settings = { ...DEFAULT_SETTINGS, metadata: new Map([['dns.ttl', String(ttl)]]) }
    await naming.services.updateService(toWrite(ORDERS), settings)
  }
  await withTtl(600)
  await withTtl(5)
  built.clock.pass(100_000)
  const wall = built.clock.wall()
  expect((await drain(built.member, ORDERS, ONE.key))?.outAt).toBe(wall + 500_000)
  await undrain(built.member, ORDERS, ONE.key)
  built.clock.pass(500_000)
  expect((await drain(built.member, ORDERS, ONE.key))?.outAt).toBe(built.clock.wall() + 5_000)
})

test("a drain respects the namespace's TTL", async () => {
  const shop = ref('orders', '', 'shop')
  const namespaces = new Map([[shop.namespace, { ttl: 60 }]])
  const built = await build({ answers: { ttl: 1, answers: 0, namespaces } })
  await built.member.naming.register(toWrite(shop), ONE)
  expect((await drain(built.member, shop, ONE.key))?.outAt).toBe(built.clock.wall() + 60_000)
})

test('a process stall postpones the time at which caches are clear', async () => {
  const built = await setUp(30)
  const begun = await drain(built.member, ORDERS, ONE.key)
  built.clock.stall(100_000)
  built.clock.pass(1)
  expect(phase(built)).toBe('drained')
  expect(find(built.member, ORDERS, ONE)?.drain?.clearAt).toBe((begun?.clearAt ?? 0) + 70_000)
})

test('a stopped member no longer advances drains', async () => {
  const built = await setUp(30)
  await drain(built.member, ORDERS, ONE.key)
  built.member[Symbol.dispose]()
  built.clock.pass(60_000)
  expect(phase(built)).toBe('leaving')
})

test('an instance records when its state last changed', async () => {
  const built = await build({ answers: { ttl: 1, answers: 0 } })
  const { naming } = built.member
  const sample = instance(1)
  const since = (): number => (find(built.member, ORDERS, sample)?.since ?? 0) - start
  const start = built.clock.wall()
  const steps: readonly (readonly [string, () => unknown, number])[] = [
    ['registered', () => naming.register(toWrite(ORDERS), sample), 1_000],
    ['again', () => naming.register(toWrite(ORDERS), sample), 1_000],
    ['another weight', () => patch({ weight: parseWeight(3) }), 1_000],
    ['disabled', () => patch({ enabled: false }), 4_000],
    ['enabled', () => patch({ enabled: true }), 5_000],
    ['weight 0', () => patch({ weight: parseWeight(0) }), 6_000],
    ['weight 1', () => patch({ weight: parseWeight(1) }), 7_000],
    ['draining', () => drain(built.member, ORDERS, sample.key), 8_000],
    ['drained', () => undefined, 9_000],
    ['undrained', () => undrain(built.member, ORDERS, sample.key), 10_000],
  ]
  const patch = (what: Partial<Instance>): void =>
    void naming.patch(toWrite(ORDERS), sample.key, what)
  for (const [what, step, at] of steps) {
    built.clock.pass(1_000)
    await step()
    expect([what, since()]).toEqual([what, at])
  }
  // The last heartbeat was at 10 s, so the instance is unhealthy 15 s later and removed 30 s later.
  built.clock.pass(16_000)
  expect(find(built.member, ORDERS, sample)?.healthy).toBe(false)
  const silentAt = since()
  expect(silentAt).toBeGreaterThan(22_000)
  expect(silentAt).toBeLessThan(26_000)
  naming.lightBeat(toWrite(ORDERS), sample.key)
  expect(since()).toBe(26_000)
  expect(built.clock.wall()).toBe(millis(start + 26_000))
})

test.runIf(IS_LONG)('remembers lowered TTLs for only the latest 10,000 services', async () => {
  const built = await build({ answers: { ttl: 1, answers: 0 } })
  const { naming } = built.member
  const lower = async (name: string): Promise<void> => {
    const high = { ...DEFAULT_SETTINGS, metadata: new Map([['dns.ttl', '600']]) }
    await naming.services.createService(toWrite(ref(name)), high)
    await naming.services.updateService(toWrite(ref(name)), DEFAULT_SETTINGS)
  }
  const delayOf = async (name: string): Promise<number> => {
    await naming.register(toWrite(ref(name)), ONE)
    const begun = await drain(built.member, ref(name), ONE.key)
    return (begun?.outAt ?? 0) - built.clock.wall()
  }
  for (let i = 0; i <= 10_000; i++) await lower(`s${i}`)
  expect(await delayOf('s10000')).toBe(600_000)
  expect(await delayOf('s1')).toBe(600_000)
  expect(await delayOf('s0')).toBe(1_000)
})
