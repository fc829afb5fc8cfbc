import { expect, test } from 'vitest'
import { SimRandom } from '../random.ts'
import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import { describe, instanceAt } from './view.ts'
import { ClusterSimulation } from './simulation.ts'

const MINUTE = 60_000

/** Ways to make a member unavailable: kill, pause or partition. */
const WAYS = {
  down: (_: ClusterSimulation, host: SimHost): void => host.kill(false),
  paused: (_: ClusterSimulation, host: SimHost, ms: number): void => host.pause(ms),
  isolated: (
    { network, names, clients }: ClusterSimulation,
    { name }: SimHost,
    ms: number,
  ): void => {
    for (const other of [...names, ...clients.map(({ id }) => id)]) {
      if (other === name) continue
      network.cut(name, other, ms)
      network.cut(other, name, ms)
    }
  },
} as const

function shownIn(
  sim: ClusterSimulation,
  clients: readonly ClusterClient[],
  names = sim.names,
): readonly string[] {
  const hosts = [...sim.hosts.values()].filter((one) => one.isReady && names.includes(one.name))
  return hosts.flatMap((host) => {
    const shown = clients.filter(({ ref, key }) => instanceAt(host, ref, key) !== undefined)
    return shown.map((client) => `${describe(client)} on ${host.name}`)
  })
}

// Peers keep tombstones for an hour.
test.each([
  ['down', 29, 1],
  ['down', 59.9, 4],
  ['down', 61, 5],
  ['down', 61, 6],
  ['down', 180, 8],
  ['paused', 61, 9],
  ['paused', 61, 10],
  ['isolated', 61, 1],
  ['isolated', 61, 3],
  ['isolated', 61, 6],
] as const)(
  'a member that was %s for %d minutes resurrects nothing (seed %i)',
  async (way, minutes, seed) => {
    const sim = new ClusterSimulation({ size: 3, wallErrorMs: 50 }, new SimRandom(seed))
    for (const host of sim.hosts.values()) sim.start(host)
    await sim.runUntil(12_000)
    for (const client of sim.clients) client.up()
    await sim.runUntil(40_000)
    const [host] = sim.hosts.values()
    if (host === undefined) throw new Error('a cluster has members')
    WAYS[way](sim, host, minutes * MINUTE)
    await sim.runUntil(60_000)
    const left = sim.clients.slice(0, 6)
    const there = sim.clients.slice(6)
    for (const client of left) client.down()
    await sim.runUntil(40_000 + minutes * MINUTE - 1_000)
    const others = sim.names.slice(1)
    expect(shownIn(sim, left, others)).toEqual([])
    expect(shownIn(sim, there, others).length).toBe(2 * there.length)

    sim.start(host)
    // Instances that it listed while isolated are removed within 4 s.
    const shown = way === 'isolated' ? others : sim.names
    const seen = new Set<string>()
    let least = Infinity
    await sim.runUntil(sim.clock.now() + 2 * MINUTE, () => {
      for (const one of shownIn(sim, left, shown)) seen.add(one)
      if (host.isReady) least = Math.min(least, shownIn(sim, there).length)
    })
    expect([...seen]).toEqual([])
    expect(shownIn(sim, left)).toEqual([])
    expect(least).toBe(3 * there.length)
  },
)
