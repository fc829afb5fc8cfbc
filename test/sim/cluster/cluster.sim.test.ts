import { describe, expect, test } from 'vitest'
import { instanceKey } from '../../../src/core/registry/ids.ts'
import { findService, type ServiceRef } from '../../../src/core/registry/state.ts'
import { toWrite } from '../../engine/grants.ts'
import { IS_LONG, sampleOf, seedCount } from '../../support/long.ts'
import { SimRandom } from '../random.ts'
import { REFUSED, HEALTHY_TARGET } from '../prober.ts'
import type { SimHost } from './host.ts'
import { runSeed } from './run.ts'
import { FIRST_DRAIN_SEED, FIRST_FAULTS } from './scenario.ts'
import { ClusterSimulation, refOf, specOf } from './simulation.ts'

/** Each seed takes about a second of CPU time; `run.ts` runs thousands. */
const FIRST = Array.from({ length: seedCount(100, 6) }, (_, i) => i + 1)
const WITH_DRAINS = Array.from({ length: seedCount(30, 6) }, (_, i) => FIRST_DRAIN_SEED + i)
/** Seeds that once found a bug. */
const FOUND = [
  // Health results did not reach a member partitioned from the owner.
  880,
  // A batch of health results was dropped when the next one overtook it.
  665, 1_144,
  // Late heartbeats through other members were mistaken for most hosts timing out.
  1_128,
  // A paused member relayed stale reports, which kept dead instances alive.
  5_875,
  // After a full outage, a member with an empty disk made the others drop their saved instances.
  91, 270,
]
/** Regression seeds that need fault types added later. */
const FOUND_LATER = [
  // An operator changed a gRPC instance through a member partitioned from the connection's owner.
  // The instance expired or could not be deregistered.
  137, 176, 204,
  // That member knew an older connection of the client.
  398, 458, 1_445, 1_489, 2_249, 2_447,
  // The only member that had a change did not count an older version as a heartbeat.
  7_536,
  // An operator's change on a member that missed a deregistration resurrected the instance while
  // its client was connected.
  3_231,
  // A previously isolated member dropped another member's clients that the rest had seen.
  4_113,
  // A starting member adopted heartbeat ages from a member that reached few peers.
  4_954,
  // Loading time did not count toward heartbeat age, which resurrected removed instances.
  4_653,
  // After a tie, a member restarted its wait for an owner's decision that never applied.
  10_124, 10_143,
  // The successor of a dead owner had not noticed the death, so its list revived a failed instance.
  20_513,
  // A member sent a merged version before it had committed the values, so an override was lost.
  20_682,
  // A member handed a service back before its peers knew, so its list revived a failed instance.
  30_234,
]

describe('a simulated cluster', () => {
  test.each(sampleOf([...WITH_DRAINS, ...FIRST, ...FOUND_LATER], 1))(
    'upholds its invariants with seed %i',
    async (seed) => {
      expect((await runSeed(seed)).violation).toBeUndefined()
    },
  )

  test.runIf(IS_LONG).each(FOUND)(
    'upholds its invariants with regression seed %i',
    async (seed) => {
      expect((await runSeed(seed, FIRST_FAULTS)).violation).toBeUndefined()
    },
  )

  test.runIf(IS_LONG)('the same seed reproduces the run event by event', async () => {
    const first = await runSeed(7)
    const second = await runSeed(7)
    expect(second).toEqual(first)
    expect(first.events).toBeGreaterThan(10_000)
  })
})

async function started(): Promise<ClusterSimulation> {
  const settings = { size: 3, wallErrorMs: 50 }
  const sim = new ClusterSimulation(settings, new SimRandom(1))
  for (const host of sim.hosts.values()) sim.start(host)
  await sim.runUntil(5_000)
  return sim
}

function seenBy(sim: ClusterSimulation): readonly (boolean | undefined)[] {
  const [client] = sim.clients
  return [...sim.hosts.values()].map(({ member }) => {
    if (member === undefined || client === undefined) return undefined
    return findService(member.registry.snapshot, client.ref)?.instances.get(client.key)?.healthy
  })
}

test('registration and deregistration reach every member within 200 ms', async () => {
  const sim = await started()
  const [client] = sim.clients
  client?.up()
  await sim.runUntil(5_200)
  expect(seenBy(sim)).toEqual([true, true, true])
  client?.down()
  await sim.runUntil(5_400)
  expect(seenBy(sim)).toEqual([undefined, undefined, undefined])
})

test('a registration is replicated even if its member dies right after responding', async () => {
  const sim = await started()
  const [first, second] = sim.hosts.values()
  void first?.member?.naming.register(toWrite(refOf(9)), specOf(9))
  first?.kill(false)
  await sim.runUntil(5_100)
  expect(countAt(second, refOf(9))).toBe(1)
})

test('a member receives registrations made while it was loading', async () => {
  const sim = await started()
  const [first, second, third] = sim.hosts.values()
  const [client] = sim.clients
  if (second === undefined || client === undefined) throw new Error('a cluster has members')
  second.kill(false)
  // The second one waits for it.
  third?.kill(false)
  await sim.runUntil(7_000)
  sim.start(second)
  await sim.runUntil(8_000)
  void first?.member?.naming.register(toWrite(client.ref), specOf(0))
  while (!second.isReady) await sim.runUntil(sim.clock.now() + 100)
  await sim.runUntil(sim.clock.now() + 200)
  expect(countAt(second, client.ref)).toBe(1)
})

test('members agree on service ownership, also after one dies', async () => {
  const sim = await started()
  const views = () => {
    return [...sim.hosts.values()].flatMap(({ member }) => {
      const { membership } = member?.cluster ?? {}
      return membership === undefined
        ? []
        : [sim.clients.map(({ ref }) => membership.ownerOf(ref)).join()]
    })
  }
  expect(new Set(views()).size).toBe(1)
  const [first] = sim.hosts.values()
  first?.kill(false)
  await sim.runUntil(20_000)
  expect(new Set(views()).size).toBe(1)
  expect(views()[0]).not.toContain(first?.name)
})

/** Persistent instances, one in each service: every member checks some of them. */
async function withChecked(sim: ClusterSimulation): Promise<readonly ServiceRef[]> {
  const refs = Array.from({ length: 30 }, (_, i) => refOf(10 + i))
  const [first] = sim.hosts.values()
  for (const [i, ref] of refs.entries()) {
    void first?.member?.naming.register(toWrite(ref), { ...specOf(100 + i), kind: 'persistent' })
  }
  await sim.runUntil(30_000)
  return refs
}

function countAt(host: SimHost | undefined, ref: ServiceRef): number {
  const service = host?.member && findService(host.member.registry.snapshot, ref)
  return service?.instances.size ?? 0
}

function unhealthyAt(host: SimHost | undefined, refs: readonly ServiceRef[]): number {
  return refs.filter((ref) => {
    const service = host?.member && findService(host.member.registry.snapshot, ref)
    return service?.instances.list[0]?.healthy !== true
  }).length
}

test('checks resume within 15 s of their member dying, and no instance is marked down', async () => {
  const sim = await started()
  const refs = await withChecked(sim)
  const [first, second, third] = sim.hosts.values()
  const killedAt = sim.clock.now()
  first?.kill(false)
  await sim.runUntil(killedAt + 15_000)
  const checked = [second, third].flatMap((host) => host?.prober?.checked ?? [])
  const since = new Set(checked.filter(({ at }) => at > killedAt).map(({ what }) => what))
  expect(since.size).toBe(refs.length + sim.checked.length)
  expect(unhealthyAt(second, refs)).toBe(0)
})

// The worst case is just before an expiry decision, at 15 s and 30 s without heartbeats.
test.each([0, 14, 28, 30, 31.5])(
  'instances without heartbeats are removed within 45 s if their owner dies after %d s',
  async (seconds) => {
    const sim = await started()
    for (const client of sim.clients) client.up()
    await sim.runUntil(30_000)
    const [first, second, third] = sim.hosts.values()
    const refs = Array.from({ length: 30 }, (_, i) => refOf(10 + i))
    for (const [i, ref] of refs.entries()) {
      void second?.member?.naming.register(toWrite(ref), specOf(100 + i))
    }
    await sim.runUntil(30_100 + seconds * 1_000)
    first?.kill(false)
    await sim.runUntil(75_000)
    const left = [second, third].flatMap((host) => refs.map((ref) => countAt(host, ref)))
    expect(left.filter((count) => count > 0)).toEqual([])
  },
)

test('a member that reaches none of its instances marks none unhealthy', async () => {
  const sim = await started()
  const refs = await withChecked(sim)
  const [first, second] = sim.hosts.values()
  for (let i = 0; i < refs.length; i++) sim.network.cut(first?.name ?? '', `10.0.0.${100 + i}`, 1e9)
  await sim.runUntil(90_000)
  expect(unhealthyAt(second, refs)).toBe(0)
})

test('only the owner checks an instance, and every member gets the result', async () => {
  const sim = await started()
  const ref = sim.clients[0]?.ref
  const [first] = sim.hosts.values()
  if (ref === undefined || first?.member === undefined) throw new Error('a cluster has members')
  const spec = { ...specOf(9), kind: 'persistent' as const }
  void first.member.naming.register(toWrite(ref), spec)
  const key = instanceKey('persistent', spec.ip, spec.port, spec.cluster)
  const seen = (): readonly unknown[] => {
    return [...sim.hosts.values()].map(({ member }) => {
      return member && findService(member.registry.snapshot, ref)?.instances.get(key)?.healthy
    })
  }
  const checking = (): readonly (boolean | undefined)[] => {
    return [...sim.hosts.values()].map(({ member }) => {
      return member?.probes.find(ref, key)?.results.length !== 0
    })
  }
  await sim.runUntil(10_000)
  expect(seen()).toEqual([true, true, true])
  sim.targets.set(`${spec.ip}:${spec.port}`, REFUSED)
  await sim.runUntil(35_000)
  expect(seen()).toEqual([false, false, false])
  expect(checking().filter(Boolean).length).toBe(1)
  const failures = (): readonly unknown[] => {
    return [...sim.hosts.values()].map(({ member }) => member?.registry.find(ref, key)?.failure)
  }
  expect(failures()).toEqual(['refused', 'refused', 'refused'])
  sim.targets.set(`${spec.ip}:${spec.port}`, {
    afterMs: 1,
    finding: { outcome: 'failed', error: 'read_only' },
  })
  await sim.runUntil(45_000)
  expect(failures()).toEqual(['read_only', 'read_only', 'read_only'])
  sim.targets.set(`${spec.ip}:${spec.port}`, HEALTHY_TARGET)
  await sim.runUntil(60_000)
  expect(seen()).toEqual([true, true, true])
})
