import { describe, expect, test, vi } from 'vitest'
import { millis } from '../../../src/kernel/brand.ts'
import { connectionId } from '../../../src/core/registry/ids.ts'
import { DEFAULT_SETTINGS, findService } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { LOST, REFUSED, HEALTHY_TARGET, type ProbeBehavior } from '../../sim/prober.ts'
import { build, find, HEALTH, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { IS_LONG, runCount } from '../../support/long.ts'

const ORDERS = ref('orders')
const ONE = instance(1)

describe('heartbeat expiry', () => {
  test('marks unhealthy after 15 s and removes after 30 s, each reported once', async () => {
    const { member, clock, telemetry } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    clock.pass(15_000)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(true)
    clock.pass(200)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(false)
    clock.pass(14_800)
    expect(find(member, ORDERS, ONE)).toBeDefined()
    clock.pass(200)
    expect(find(member, ORDERS, ONE)).toBeUndefined()
    expect(telemetry.counters.get('registry_changes instance_silent')).toBe(1)
    expect(telemetry.counters.get('registry_changes instance_expired')).toBe(1)
  })

  test('never removes if disabled by the setting, and a heartbeat still revives', async () => {
    const { member, clock } = await build({ expireInstances: false })
    void member.naming.register(toWrite(ORDERS), ONE)
    clock.pass(3_600_000)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(false)
    member.naming.lightBeat(toWrite(ORDERS), ONE.key)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(true)
    clock.pass(15_200)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(false)
  })

  test('does not apply to a persistent instance', async () => {
    const { member, clock } = await build()
    const persistent = instance(1, { kind: 'persistent' })
    void member.naming.register(toWrite(ORDERS), persistent)
    // A day.
    clock.pass(runCount(24, 1) * 3_600_000)
    expect(find(member, ORDERS, persistent)).toMatchObject(persistent)
  })

  test('does not count time during a process stall', async () => {
    const { member, clock, telemetry } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    clock.stall(60_000)
    clock.pass(100)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(true)
    expect(telemetry.counters.get('stalled_ms lease')).toBe(59_500)
    // Half a second of the stall was counted.
    clock.pass(14_600)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(false)
  })

  test('logs a long stall once and ignores a short one', async () => {
    const { clock, telemetry } = await build()
    const warned = vi.spyOn(telemetry, 'event')
    clock.stall(504)
    clock.pass(1_000)
    expect(warned).not.toHaveBeenCalled()
    clock.stall(20_000)
    clock.pass(1_000)
    const facts = { stalledMs: 19_504 }
    expect(warned.mock.calls).toEqual([['warn', 'leases_extended', facts]])
  })

  test('makes fewer changes per tick while changes are slow, and then recovers', async () => {
    const { member, clock } = await build()
    for (let n = 0; n < 3_000; n++)
      void member.naming.register(toWrite(ref(`s${n % 7}`)), instance(n))
    const sizes: number[] = []
    member.registry.onCommit(({ length }) => {
      if (sizes.push(length) <= 2) clock.stall(length / 4)
    })
    clock.pass(17_000)
    expect(sizes).toEqual([1_000, 200, 200, 400, 800, 400])
  })

  test('of many instances is spread over several ticks to keep each tick short', async () => {
    const { member, clock, telemetry } = await build()
    for (let n = 0; n < 3_500; n++)
      void member.naming.register(toWrite(ref(`s${n % 7}`)), instance(n))
    clock.pass(15_000)
    const ticks: number[] = []
    for (let i = 0; i < 5; i++) {
      const before = silent()
      clock.pass(100)
      ticks.push(silent() - before)
    }
    expect(ticks).toEqual([1_000, 1_000, 1_000, 500, 0])

    function silent(): number {
      return telemetry.counters.get('registry_changes instance_silent') ?? 0
    }
  })

  test.runIf(IS_LONG)('checks a bounded number of leases per tick', async () => {
    const { member, clock, telemetry } = await build()
    const renew = () => {
      for (let n = 0; n < 25_000; n++)
        void member.naming.fullBeat(toWrite(ref(`s${n % 7}`)), instance(n))
    }
    renew()
    clock.pass(10_000)
    renew()
    clock.pass(5_100)
    expect(telemetry.counters.get('expiry_looks lease')).toBe(20_000)
    clock.pass(100)
    expect(telemetry.counters.get('expiry_looks lease')).toBe(25_000)
  })

  test('stops when the member is disposed', async () => {
    const { member, clock } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    member[Symbol.dispose]()
    clock.pass(60_000)
    expect(find(member, ORDERS, ONE)?.healthy).toBe(true)
  })
})

const BOOKS = ref('books')

interface HeartbeatFixture extends EngineFixture {
  /** Sends heartbeats for the instances, from `from` or else from each instance's own address. */
  beat(numbers: readonly number[], from?: string): void
}

/** Starts two services whose instances send heartbeats for 20 s. */
async function startHeartbeats(
  numbers: readonly number[],
  from?: string,
  given?: EngineFixture,
): Promise<HeartbeatFixture> {
  const built = given ?? (await build())
  const { member, clock } = built
  const beat = (some: readonly number[], address?: string): void => {
    for (const n of some) {
      const sample = instance(n)
      const grant = toWrite(n % 2 === 0 ? ORDERS : BOOKS, address ?? sample.ip)
      void member.naming.fullBeat(grant, sample)
    }
    clock.pass(5_000)
  }
  for (let i = 0; i < 4; i++) beat(numbers, from)
  return { ...built, beat }
}

/** Returns the healthy and total instance counts. */
function count({ member }: EngineFixture): string {
  const all = [ORDERS, BOOKS].flatMap((service) => {
    return findService(member.registry.snapshot, service)?.instances.list ?? []
  })
  return `${all.filter(({ healthy }) => healthy).length} of ${all.length}`
}

function answer({ prober }: EngineFixture, numbers: readonly number[], found: ProbeBehavior): void {
  for (const n of numbers) prober.targets.set(`${instance(n).ip}:8080`, found)
}

describe('when all clients stop sending heartbeats', () => {
  const ALL = [1, 2, 3, 4, 5]

  test.each([
    ['their processes have exited', ALL, REFUSED],
    ['they hang, and others listen', ALL, HEALTHY_TARGET],
    ['there was only one', [1], REFUSED],
  ])('because %s, they expire as usual', async (_, numbers, found) => {
    const fixture = await startHeartbeats(numbers)
    answer(fixture, numbers, found)
    fixture.clock.pass(10_300)
    expect(count(fixture)).toBe(`0 of ${numbers.length}`)
    // Slightly longer, because the hosts are probed first.
    fixture.clock.pass(15_200)
    expect(count(fixture)).toBe('0 of 0')
    expect(fixture.member.health.isIsolated).toBe(false)
  })

  test('and none of their hosts responds, none is removed for ten minutes', async () => {
    const fixture = await startHeartbeats(ALL)
    const { member, clock, telemetry, prober } = fixture
    const events = vi.spyOn(telemetry, 'event')
    answer(fixture, ALL, LOST)
    clock.pass(10_300)
    expect(count(fixture)).toBe('0 of 5')
    clock.pass(30_000)
    const alarms = events.mock.calls.filter(([level]) => level === 'error')
    expect(alarms).toEqual([['error', 'clients_cut_off', { hosts: 5, silent: 5 }]])
    clock.pass(540_000)
    expect(count(fixture)).toBe('0 of 5')
    // Five every 10 s.
    expect(prober.checked.length).toBeLessThanOrEqual(5 * 58)
    void member.naming.deregister(toWrite(BOOKS), instance(5).key)
    expect(count(fixture)).toBe('0 of 4')
    clock.pass(60_000)
    expect(count(fixture)).toBe('0 of 0')
    clock.pass(60_000)
    expect(member.health.isIsolated).toBe(false)
  })

  test('and some recover, the rest are removed soon', async () => {
    const fixture = await startHeartbeats(ALL)
    answer(fixture, ALL, LOST)
    fixture.clock.pass(120_000)
    answer(fixture, ALL, HEALTHY_TARGET)
    fixture.beat([1, 2])
    expect(count(fixture)).toBe('2 of 5')
    // A gRPC client may need 30 s to reconnect.
    for (let i = 0; i < 5; i++) fixture.beat([1, 2])
    expect(count(fixture)).toBe('2 of 5')
    for (let i = 0; i < 5; i++) fixture.beat([1, 2, 3])
    expect(count(fixture)).toBe('3 of 3')
    expect(fixture.member.health.isIsolated).toBe(false)
  })

  test("the client's source address is probed, not the addresses of its instances", async () => {
    const fixture = await startHeartbeats(ALL, '10.7.7.7')
    answer(fixture, ALL, LOST)
    fixture.clock.pass(30_000)
    expect(new Set(fixture.prober.checked.map(({ what }) => what))).toEqual(
      new Set(['10.7.7.7:8080']),
    )
    expect(count(fixture)).toBe('0 of 0')
  })

  test.each([
    ['on the local host', '127.0.0.1', {}],
    [
      'and the server may not connect to any address',
      '10.7.7.7',
      { checks: { ...HEALTH.checks, isEnabled: false } },
    ],
    ['and the feature is disabled', '10.7.7.7', { keepWhenIsolated: false }],
  ])('%s, nothing is probed', async (_, from, settings) => {
    const built = await build(settings)
    const fixture = await startHeartbeats(ALL, from, built)
    fixture.clock.pass(25_200)
    expect(count(fixture)).toBe('0 of 0')
    expect(fixture.prober.checked).toEqual([])
  })

  test('16 of them are probed at a time', async () => {
    const many = Array.from({ length: 100 }, (_, n) => n)
    const fixture = await startHeartbeats(many)
    answer(fixture, many, LOST)
    fixture.clock.pass(12_000)
    expect(fixture.prober.checked.length).toBe(16)
    fixture.clock.pass(18_000)
    expect([count(fixture), fixture.prober.checked.length]).toEqual(['0 of 100', 32])
  })
})

describe('while most hosts send heartbeats', () => {
  test('unreachable hosts expire as usual, without probes', async () => {
    const fixture = await startHeartbeats([1, 2, 3, 4, 5, 6, 7, 8, 9])
    answer(fixture, [1, 2, 3, 4], LOST)
    for (let i = 0; i < 5; i++) fixture.beat([5, 6, 7, 8, 9])
    expect(count(fixture)).toBe('5 of 9')
    fixture.beat([5, 6, 7, 8, 9])
    expect([count(fixture), fixture.prober.checked]).toEqual(['5 of 5', []])
  })

  test('or two of five do, instances on dead hosts expire as usual', async () => {
    const fixture = await startHeartbeats([1, 2, 3, 4, 5])
    answer(fixture, [1, 2, 3], LOST)
    for (let i = 0; i < 6; i++) fixture.beat([4, 5])
    expect([count(fixture), fixture.prober.checked]).toEqual(['2 of 2', []])
  })

  test('a silent host that registered 100 other addresses does not block expiry', async () => {
    const strangers = Array.from({ length: 100 }, (_, n) => 100 + n)
    const fixture = await startHeartbeats([1, 2, 3])
    for (let i = 0; i < 3; i++) {
      for (const n of strangers)
        void fixture.member.naming.fullBeat(toWrite(BOOKS, '10.7.7.7'), instance(n))
      fixture.beat([1, 2, 3])
    }
    fixture.prober.targets.set('10.7.7.7:8080', LOST)
    for (let i = 0; i < 6; i++) fixture.beat([1, 2])
    expect([count(fixture), fixture.prober.checked]).toEqual(['2 of 2', []])
  })
})

test.each([
  ['stop sending heartbeats', 'unheard', 4],
  ['are closed by their clients', 'disconnected', 0],
] as const)('instances whose connections %s: %s, %d are left', async (_, reason, left) => {
  const built = await build()
  const { connections } = built.member
  const ids = [1, 2, 3, 4].map((n) => connectionId(`0_${instance(n).ip}_1`))
  for (const [i, id] of ids.entries()) {
    const { ip, port } = instance(i + 1)
    connections.open(id, { id, ip, port, agent: '', app: '' })
    void connections.register(toWrite(i % 2 === 0 ? ORDERS : BOOKS), id, [instance(i + 1)])
  }
  answer(built, [1, 2, 3, 4], LOST)
  for (const id of ids) connections.close(id, reason)
  built.clock.pass(25_000)
  expect(count(built)).toBe('0 of 4')
  built.clock.pass(525_000)
  expect(count(built)).toBe(`0 of ${left}`)
  built.clock.pass(60_000)
  expect(count(built)).toBe('0 of 0')
})

describe('an empty service', () => {
  test('that was created implicitly is removed after a minute', async () => {
    const { member, clock } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    void member.naming.deregister(toWrite(ORDERS), ONE.key)
    clock.pass(59_900)
    expect(findService(member.registry.snapshot, ORDERS)).toBeDefined()
    clock.pass(200)
    expect(findService(member.registry.snapshot, ORDERS)).toBeUndefined()
  })

  test('whose last instance expired is removed a minute after that', async () => {
    const { member, clock } = await build()
    void member.naming.register(toWrite(ORDERS), ONE)
    clock.pass(89_900)
    expect(findService(member.registry.snapshot, ORDERS)?.instances.size).toBe(0)
    clock.pass(400)
    expect(findService(member.registry.snapshot, ORDERS)).toBeUndefined()
  })

  test('that was declared is kept', async () => {
    const { member, clock } = await build()
    void member.naming.services.createService(toWrite(ORDERS), DEFAULT_SETTINGS)
    void member.naming.register(toWrite(ORDERS), ONE)
    void member.naming.deregister(toWrite(ORDERS), ONE.key)
    clock.pass(3_600_000)
    expect(findService(member.registry.snapshot, ORDERS)).toBeDefined()
  })

  test('that is reused in the meantime is kept, and its timer restarts', async () => {
    const { member, clock } = await build()
    const leave = () => member.naming.deregister(toWrite(ORDERS), ONE.key)
    void member.naming.register(toWrite(ORDERS), ONE)
    void leave()
    clock.pass(50_000)
    void member.naming.register(toWrite(ORDERS), ONE)
    void leave()
    clock.pass(50_000)
    expect(findService(member.registry.snapshot, ORDERS)).toBeDefined()
    clock.pass(10_200)
    expect(findService(member.registry.snapshot, ORDERS)).toBeUndefined()
  })

  test('is kept for the configured time', async () => {
    const { member, clock } = await build({ emptyServiceMs: millis(1_000) })
    void member.naming.register(toWrite(ORDERS), ONE)
    void member.naming.deregister(toWrite(ORDERS), ONE.key)
    clock.pass(1_200)
    expect(findService(member.registry.snapshot, ORDERS)).toBeUndefined()
  })

  test.runIf(IS_LONG)(
    'is deferred by a tick when many services are checked before it',
    async () => {
      const { member, clock } = await build({ emptyServiceMs: millis(1_000) })
      const persistent = instance(1, { kind: 'persistent' })
      for (let n = 0; n < 1_000; n++) {
        await member.naming.register(toWrite(ref(`used-again-${n}`)), persistent)
        await member.naming.deregister(toWrite(ref(`used-again-${n}`)), persistent.key)
        await member.naming.register(toWrite(ref(`used-again-${n}`)), persistent)
      }
      await member.naming.register(toWrite(ORDERS), persistent)
      await member.naming.deregister(toWrite(ORDERS), persistent.key)
      clock.pass(1_000)
      expect(findService(member.registry.snapshot, ORDERS)).toBeDefined()
      clock.pass(100)
      expect(findService(member.registry.snapshot, ORDERS)).toBeUndefined()
      expect(member.counts.instanceCount).toBe(1_000)
    },
  )
})
