import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { DEFAULT_LEASE_TIMES } from '../../src/core/registry/lease-times.ts'
import { NO_METADATA } from '../../src/core/registry/instance.ts'
import { SimRandom } from './random.ts'
import { Digest } from './digest.ts'
import { Violation } from './invariants.ts'
import { runSeed } from './run.ts'
import { IS_LONG, sampleOf, seedCount } from '../support/long.ts'
import { drawSpec, refOf } from './scenario.ts'
import { keyOf, Simulation } from './simulation.ts'
import { toWrite } from '../engine/grants.ts'

const SEEDS = Array.from({ length: seedCount(60, 20) }, (_, i) => i + 1)

describe('a simulated standalone member', () => {
  test.each(sampleOf([...SEEDS, ...readRegressionSeeds()], 1))(
    'upholds its invariants with seed %i',
    async (seed) => {
      const { violation } = await runSeed(seed)
      expect(violation).toBeUndefined()
    },
  )

  test.runIf(IS_LONG)('the same seed reproduces the run event by event', async () => {
    const first = await runSeed(42)
    const second = await runSeed(42)
    expect(second).toEqual(first)
    expect(first.events).toBeGreaterThan(1_000)
  })

  test.runIf(IS_LONG)('a different seed produces a different run', async () => {
    expect((await runSeed(1)).digest).not.toBe((await runSeed(2)).digest)
  })

  test.runIf(IS_LONG)('a thousand services expire on time', async () => {
    const sim = await started()
    const spec = ephemeralSpec()
    for (let n = 1; n <= 1_000; n++) sim.register(refOf(n), spec)
    await sim.runUntil(31_000)
    expect(sim.telemetry.counters.get('registry_changes instance_silent')).toBe(1_000)
    expect(sim.telemetry.counters.get('registry_changes instance_expired')).toBe(1_000)
    await sim.runUntil(92_000)
    expect(sim.zones.published.size).toBe(0)
  })

  test('an instance without heartbeats is unhealthy after 15 s and removed after 30 s', async () => {
    const sim = await started()
    const spec = ephemeralSpec()
    const find = () => healthOf(sim)
    sim.register(refOf(1), spec)
    await sim.runUntil(15_000)
    expect(find()).toEqual([true])
    await sim.runUntil(15_250)
    expect(find()).toEqual([false])
    await sim.runUntil(30_000)
    expect(find()).toEqual([false])
    await sim.runUntil(30_250)
    expect(find()).toEqual([])
  })

  test('heartbeats queued in the sockets of a stalled process still count', async () => {
    const sim = await started()
    const spec = ephemeralSpec()
    sim.register(refOf(1), spec)
    for (let at = 5_000; at <= 120_000; at += 5_000) {
      sim.clock.at(at, () => sim.lightBeat(refOf(1), keyOf(spec)))
    }
    sim.clock.at(14_000, () => sim.stall(90_000))
    await sim.runUntil(120_000)
    expect(sim.telemetry.counters.get('registry_changes instance_silent')).toBeUndefined()
    expect(healthOf(sim)).toEqual([true])
  })
})

describe('the invariants', () => {
  test('detect an instance registered without the model', async () => {
    const sim = await started()
    sim.register(refOf(1), ephemeralSpec())
    void sim.member.naming.register(toWrite(refOf(1)), {
      ...ephemeralSpec(),
      cluster: otherCluster(),
    })
    expect(() => sim.check()).toThrow(Violation)
  })

  test('detect a zone that was not published', async () => {
    const sim = await started()
    sim.register(refOf(1), ephemeralSpec())
    sim.zones.published.clear()
    expect(() => sim.check()).toThrow('is stale')
  })

  test('detect an instance that outlives its lease', async () => {
    const sim = await started()
    sim.register(refOf(1), ephemeralSpec())
    // Stops the lease expiry timer.
    sim.member[Symbol.dispose]()
    await sim.runUntil(15_251)
    expect(() => sim.check()).toThrow('is still healthy 15251 ms after its last heartbeat')
    await sim.runUntil(30_251)
    expect(() => sim.check()).toThrow('still exists 30251 ms after its last heartbeat')
  })
})

describe('the trace digest', () => {
  test('distinguishes traces that differ only in line boundaries', () => {
    const a = new Digest()
    const b = new Digest()
    a.add('ab')
    a.add('c')
    b.add('a')
    b.add('bc')
    expect(a.hex()).not.toBe(b.hex())
  })
})

async function started(): Promise<Simulation> {
  const sim = new Simulation()
  await sim.runUntil(0)
  return sim
}

function readRegressionSeeds(): readonly number[] {
  const text = readFileSync(new URL('seeds.txt', import.meta.url), 'utf8')
  const lines = text.split('\n').filter((line) => /^\d/.test(line))
  return lines.map((line) => Number.parseInt(line, 10))
}

function ephemeralSpec(): ReturnType<typeof drawSpec> {
  const spec = drawSpec(new SimRandom(1), 1)
  return {
    ...spec,
    kind: 'ephemeral',
    healthy: true,
    times: DEFAULT_LEASE_TIMES,
    metadata: NO_METADATA,
  }
}

function otherCluster(): ReturnType<typeof drawSpec>['cluster'] {
  return 'other' as ReturnType<typeof drawSpec>['cluster']
}

function healthOf(sim: Simulation): readonly boolean[] {
  const services = [...sim.zones.published.values()]
  return services.flatMap((service) => [...service.instances.list].map((i) => i.healthy))
}
