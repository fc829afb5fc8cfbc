import { describe, expect, test } from 'vitest'
import type { MemberName } from '../../../src/core/cluster/ids.ts'
import { newWriteId } from '../../../src/core/store/ids.ts'
import { connectionId, parseWeight } from '../../../src/core/registry/ids.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { LOST, REFUSED, HEALTHY_TARGET, type ProbeBehavior } from '../../sim/prober.ts'
import { build, find, HEALTH, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'

const ORDERS = ref('orders')
const ONE = instance(1, { kind: 'persistent' })
const AT = `${ONE.ip}:${ONE.port}`

async function withOne(): Promise<EngineFixture> {
  const built = await build()
  await built.member.naming.register(toWrite(ORDERS), ONE)
  return built
}

function isHealthy({ member }: EngineFixture): boolean | undefined {
  return find(member, ORDERS, ONE)?.healthy
}

describe('checks of a persistent instance', () => {
  test.each([
    ['refuses', REFUSED],
    ['does not respond', LOST],
  ])(
    'an instance that %s is unhealthy after 3 failures and healthy after 3 passes',
    async (_, found) => {
      const built = await withOne()
      const { clock, prober, zones } = built
      prober.targets.set(AT, found)
      const until = (expected: boolean): number => {
        const before = prober.checked.length
        const limit = clock.now() + 22_000
        while (isHealthy(built) !== expected && clock.now() < limit) clock.pass(50)
        expect(isHealthy(built)).toBe(expected)
        return prober.checked.length - before
      }
      expect(until(false)).toBe(3)
      expect(find(built.member, ORDERS, ONE)?.down).toBe('checks')
      expect(zones.published.get('public DEFAULT_GROUP@@orders')?.instances.list[0]?.healthy).toBe(
        false,
      )
      prober.targets.set(AT, HEALTHY_TARGET)
      expect(until(true)).toBe(3)
      const { counters } = built.telemetry
      expect(counters.get('registry_changes instance_checks_failed')).toBe(1)
      expect(counters.get('registry_changes instance_checks_passed')).toBe(1)
    },
  )

  test('run every 2 to 7 s, including the first', async () => {
    const { clock, prober } = await withOne()
    clock.pass(600_000)
    let last = 0
    for (const { at } of prober.checked) {
      expect(at - last).toBeGreaterThanOrEqual(2_000)
      expect(at - last).toBeLessThanOrEqual(7_050)
      last = at
    }
    expect(prober.checked.length).toBeGreaterThan(100)
  })

  test('never overlap, even after a pause', async () => {
    const { clock, prober, member } = await withOne()
    prober.targets.set(AT, LOST)
    while (member.probes.read().running === 0) clock.pass(10)
    clock.stall(8_000)
    clock.pass(60_000)
    while (member.probes.read().running > 0) clock.pass(10)
    const counts = [...member.probes.read().results].map(([, , count]) => count)
    expect(counts.reduce((sum, count) => sum + count)).toBe(prober.checked.length)
  })

  test('do not revive an instance that an operator marked unhealthy', async () => {
    const built = await withOne()
    const { member, clock } = built
    await member.naming.patch(toWrite(ORDERS), ONE.key, { healthy: false })
    clock.pass(60_000)
    expect(isHealthy(built)).toBe(false)
    await member.naming.register(toWrite(ORDERS), ONE)
    clock.pass(60_000)
    expect(isHealthy(built)).toBe(false)
    await member.naming.patch(toWrite(ORDERS), ONE.key, { healthy: true })
    expect(isHealthy(built)).toBe(true)
  })

  test('make an instance healthy that was registered as unhealthy', async () => {
    const built = await build()
    await built.member.naming.register(toWrite(ORDERS), { ...ONE, healthy: false })
    built.clock.pass(3_900)
    expect(isHealthy(built)).toBe(false)
    built.clock.pass(18_000)
    expect(isHealthy(built)).toBe(true)
  })

  test('stop when the instance is removed', async () => {
    const { member, clock, prober } = await withOne()
    clock.pass(30_000)
    await member.naming.deregister(toWrite(ORDERS), ONE.key)
    const before = prober.checked.length
    clock.pass(60_000)
    expect(prober.checked.length).toBe(before)
    expect(member.probes.read().targets).toBe(0)
  })

  test('count no failure if a response is unread because of a process stall', async () => {
    const built = await withOne()
    const { clock, prober } = built
    prober.targets.set(AT, { ...HEALTHY_TARGET, afterMs: 100 })
    for (let checks = 1; checks <= 10; checks++) {
      while (prober.checked.length < checks) clock.pass(10)
      clock.stall(5_000)
    }
    expect(isHealthy(built)).toBe(true)
  })
})

test('check results survive unrelated writes and a restart', async () => {
  const copy = new MemoryEphemeralStore()
  const first = await build({}, copy)
  await first.member.naming.register(toWrite(ORDERS), ONE)
  first.prober.targets.set(AT, REFUSED)
  first.clock.pass(22_000)
  expect(isHealthy(first)).toBe(false)
  // Simulates a write by another member that does not have these check results.
  const record = encodeInstanceRecord({ ...ONE, weight: parseWeight(2) })
  await first.store.commit({
    id: newWriteId(new SeededRng(5)),
    expect: [],
    changes: [{ key: instanceRecordKey(ORDERS, ONE.key), value: record }],
  })
  expect(find(first.member, ORDERS, ONE)).toMatchObject({ weight: 2, healthy: false })
  const second = await build({}, new MemoryEphemeralStore(copy.entries), first.store)
  expect(find(second.member, ORDERS, ONE)).toMatchObject({ weight: 2, healthy: false })
  second.clock.pass(22_000)
  expect(isHealthy(second)).toBe(true)
})

function healthy({ zones }: EngineFixture): number {
  const service = zones.published.get('public DEFAULT_GROUP@@orders')
  return service?.instances.list.filter((target) => target.healthy).length ?? 0
}

test('re-registering does not clear failed checks of a connection-bound instance', async () => {
  const { member, clock, prober } = await build()
  const spec = instance(1, { metadata: new Map([['health.check', 'true']]) })
  const hold = (): void =>
    void member.connections.register(toWrite(ORDERS), connectionId('c1'), [spec])
  const isUp = (): boolean | undefined => find(member, ORDERS, spec)?.healthy
  hold()
  prober.targets.set(AT, LOST)
  clock.pass(22_000)
  expect(isUp()).toBe(false)
  hold()
  expect(isUp()).toBe(false)
  prober.targets.set(AT, HEALTHY_TARGET)
  clock.pass(22_000)
  expect(isUp()).toBe(true)
  // A closed connection outweighs good checks.
  member.connections.close(connectionId('c1'))
  clock.pass(22_000)
  expect(isUp()).toBe(false)
})

test('a backlog of checks starts in small batches', async () => {
  const built = await build({
    checks: { ...HEALTH.checks, concurrentMax: 2_000, perSecondMax: 4_000 },
  })
  const { member, clock, prober } = built
  clock.pass(1_000)
  const puts = Array.from({ length: 500 }, (_, n) => {
    const pending = instance(n, {
      kind: 'persistent',
      pending: true,
      healthy: false,
      down: 'checks',
    })
    return { kind: 'instance_put', ref: ORDERS, after: pending, reason: 'registered' } as const
  })
  await member.naming.register(toWrite(ORDERS), instance(500))
  member.registry.commit(puts)
  clock.pass(100)
  const batches = Map.groupBy(prober.checked, ({ at }) => at)
  expect([...batches.values()].map(({ length }) => length)).toEqual([200, 200, 100])
})

test('limits the number of concurrent checks and of checks per second', async () => {
  const atOnceMax = 12
  const built = await build({
    checks: { ...HEALTH.checks, concurrentMax: atOnceMax, perSecondMax: 8 },
  })
  const { member, clock, prober } = built
  for (let n = 0; n < 100; n++) {
    const target = instance(n, { kind: 'persistent' })
    await member.naming.register(toWrite(ORDERS), target)
    prober.targets.set(`${target.ip}:${target.port}`, LOST)
  }
  for (let i = 0; i < 1_000; i++) {
    clock.pass(50)
    expect(member.probes.read().running).toBeLessThanOrEqual(atOnceMax)
  }
  // The rate for 50 s, plus a burst allowance of a quarter of a second.
  expect(prober.checked.length).toBeLessThanOrEqual(50 * 8 + 2)
  expect(prober.checked.length).toBeGreaterThan(300)
})

describe('when this server may be partitioned', () => {
  const HOSTS = Array.from({ length: 50 }, (_, n) => instance(n, { kind: 'persistent' }))

  async function withHosts(): Promise<EngineFixture> {
    const built = await build()
    for (const target of HOSTS) await built.member.naming.register(toWrite(ORDERS), target)
    built.clock.pass(10_000)
    return built
  }

  function strike({ prober }: EngineFixture, count: number, found: ProbeBehavior): void {
    for (const { ip, port } of HOSTS.slice(0, count)) prober.targets.set(`${ip}:${port}`, found)
  }

  test.each([30, 49, 50])(
    'timeouts of %i of 50 hosts mark them unhealthy, and are a cut only if none responds',
    async (lost) => {
      const built = await withHosts()
      const { clock, member } = built
      strike(built, lost, LOST)
      clock.pass(22_000)
      expect(member.probes.read().isIsolated).toBe(lost === 50)
      expect(healthy(built)).toBe(50 - lost)
      strike(built, lost, HEALTHY_TARGET)
      clock.pass(22_000)
      expect(member.probes.read().isIsolated).toBe(false)
      expect(healthy(built)).toBe(50)
    },
  )

  test('a few timeouts or many refusals mark hosts unhealthy but are no partition', async () => {
    const built = await withHosts()
    strike(built, 10, LOST)
    built.clock.pass(22_000)
    expect(healthy(built)).toBe(40)
    strike(built, 50, REFUSED)
    built.clock.pass(22_000)
    expect(healthy(built)).toBe(0)
    expect(built.member.probes.read().isIsolated).toBe(false)
  })

  test('new instances that were never reachable do not indicate a partition', async () => {
    const built = await withHosts()
    const { clock, member, prober } = built
    const unreachable = Array.from({ length: 60 }, (_, n) =>
      instance(100 + n, { kind: 'persistent' }),
    )
    for (const target of unreachable) {
      prober.targets.set(`${target.ip}:${target.port}`, LOST)
      await member.naming.register(toWrite(ref('strangers')), target)
    }
    strike(built, 10, LOST)
    clock.pass(22_000)
    expect(member.probes.read().isIsolated).toBe(false)
    expect(healthy(built)).toBe(40)
  })

  test('keeps the latest results of each instance, newest first', async () => {
    const built = await withOne()
    const { clock, prober, member } = built
    clock.pass(60_000)
    prober.targets.set(AT, LOST)
    while (member.probes.find(ORDERS, ONE.key)?.results[0]?.outcome !== 'silent') clock.pass(10)
    const { check, results, nextInMs } = member.probes.find(ORDERS, ONE.key) ?? {}
    expect(check).toMatchObject({ checker: { type: 'TCP' }, port: 8080 })
    expect(results).toHaveLength(5)
    expect(results?.[0]).toMatchObject({ outcome: 'silent', error: 'timeout' })
    expect(results?.[0]?.tookMs).toBeGreaterThanOrEqual(500)
    expect(results?.[1]).toMatchObject({ outcome: 'passed', error: '', tookMs: 1 })
    expect(nextInMs).toBeLessThanOrEqual(7_000)
  })
})

test("a peer's requests for second opinions do not displace a member's own checks", async () => {
  const built = await withOne()
  const [self, peer] = ['a', 'b'] as [MemberName, MemberName]
  const request = JSON.stringify({ requests: [instanceRecordKey(ORDERS, ONE.key)] })
  built.prober.targets.set(AT, LOST)
  built.member.probes.joinCluster(
    {
      self,
      others: [peer],
      handle: (_topic, receive) => void built.clock.every(millis(10), () => receive(request, peer)),
      notify: () => {},
    },
    { staying: [self, peer], majoritySilentMs: 0 },
  )
  built.clock.pass(25_000)
  expect(isHealthy(built)).toBe(false)
})
