import { expect, test } from 'vitest'
import { SimRandom } from '../random.ts'
import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import { describe, instanceAt } from './view.ts'
import { ClusterSimulation } from './simulation.ts'

const MINUTE = 60_000

async function startSimulation(size: number, seed: number): Promise<ClusterSimulation> {
  const sim = new ClusterSimulation({ size, wallErrorMs: 50 }, new SimRandom(seed))
  for (const host of sim.hosts.values()) sim.start(host)
  await sim.runUntil(12_000)
  for (const client of sim.clients) client.up()
  await sim.runUntil(40_000)
  return sim
}

/** Runs until `until` and returns the clients that any member wrongly listed or omitted. */
async function watch(
  sim: ClusterSimulation,
  until: number,
  hosts: readonly SimHost[],
  clients: readonly ClusterClient[],
  isWrong: (isThere: boolean) => boolean,
): Promise<readonly string[]> {
  const wrong = new Set<string>()
  await sim.runUntil(until, () => {
    for (const host of hosts.filter(({ isReady }) => isReady)) {
      for (const client of clients) {
        const isThere = instanceAt(host, client.ref, client.key) !== undefined
        if (isWrong(isThere)) wrong.add(`${describe(client)} on ${host.name}`)
      }
    }
  })
  return [...wrong]
}

test.each([
  [2, 65, 1],
  [3, 65, 2],
  [3, 65, 4],
  [3, 200, 5],
])(
  '%i members resurrect nothing after all but one were down for %i minutes (seed %i)',
  async (size, minutes, seed) => {
    const sim = await startSimulation(size, seed)
    const hosts = [...sim.hosts.values()]
    for (const host of hosts.slice(1)) host.kill(false)
    await sim.runUntil(100_000)
    const left = sim.clients.slice(0, 6)
    const there = sim.clients.slice(6)
    for (const client of left) client.down()
    await sim.runUntil(minutes * MINUTE)

    for (const host of hosts.slice(1)) sim.start(host)
    const until = sim.clock.now() + 2 * MINUTE
    expect(await watch(sim, until, hosts, left, (isThere) => isThere)).toEqual([])
    const shown = there.filter(({ ref, key }) => hosts.every((one) => instanceAt(one, ref, key)))
    expect(shown).toEqual(there)
  },
)

test.each([1, 4, 8])(
  'a starting member drops nothing because of a recently partitioned peer (seed %i)',
  async (seed) => {
    const sim = await startSimulation(2, seed)
    await sim.runUntil(31 * MINUTE)
    const [one, other] = [...sim.hosts.values()]
    if (one === undefined || other === undefined) throw new Error('two members')
    // Two servers that both reach the store would keep each other's instances.
    sim.store.setUp(false)
    sim.network.cut(one.name, other.name, 90_000)
    sim.network.cut(other.name, one.name, 90_000)
    await sim.runUntil(sim.clock.now() + 89_000)
    const shown = sim.clients.filter(({ ref, key }) => instanceAt(other, ref, key) !== undefined)
    const both = shown.filter(({ ref, key }) => instanceAt(one, ref, key) !== undefined)
    expect(both.length).toBeLessThan(shown.length)
    other.kill(false)
    sim.store.setUp(true)
    await sim.runUntil(sim.clock.now() + 2_000)

    sim.start(other)
    const until = sim.clock.now() + 40_000
    expect(await watch(sim, until, [other], shown, (isThere) => !isThere)).toEqual([])
  },
)

function isolate(
  { network, names, clients }: ClusterSimulation,
  { name }: SimHost,
  ms: number,
): void {
  for (const other of [...names, ...clients.map(({ id }) => id)]) {
    if (other === name) continue
    network.cut(name, other, ms)
    network.cut(other, name, ms)
  }
}

test.each([1, 2, 3])(
  'a member isolated for 40 minutes drops nothing while responses are slow (seed %i)',
  async (seed) => {
    const sim = await startSimulation(3, seed)
    const [host] = sim.hosts.values()
    if (host === undefined) throw new Error('a cluster has members')
    isolate(sim, host, 40 * MINUTE)
    await sim.runUntil(40_000 + 40 * MINUTE - 1_000)
    const shown = sim.clients.filter(({ ref, key }) => instanceAt(host, ref, key) !== undefined)
    expect(shown.length).toBeGreaterThan(0)
    sim.network.faults.tail = 1
    const until = sim.clock.now() + 30_000
    expect(await watch(sim, until, [host], shown, (isThere) => !isThere)).toEqual([])
  },
)

test.each([1, 2])(
  'a stale disk stays stale if its member first starts in isolation (seed %i)',
  async (seed) => {
    const sim = await startSimulation(3, seed)
    const hosts = [...sim.hosts.values()]
    const [host] = hosts
    if (host === undefined) throw new Error('a cluster has members')
    host.kill(false)
    await sim.runUntil(60_000)
    const left = sim.clients.slice(0, 6)
    for (const client of left) client.down()
    await sim.runUntil(65 * MINUTE)
    isolate(sim, host, 30_000)
    sim.start(host)
    await sim.runUntil(sim.clock.now() + 30_000)
    host.kill(false)

    sim.start(host)
    const until = sim.clock.now() + 2 * MINUTE
    expect(await watch(sim, until, hosts, left, (isThere) => isThere)).toEqual([])
  },
)

test.each([1, 2, 6])(
  'messages read after a pause resurrect no dead client on other members (seed %i)',
  async (seed) => {
    const sim = await startSimulation(3, seed)
    await sim.runUntil(150_000)
    const [still, lost, third] = [...sim.hosts.values()]
    if (still === undefined || lost === undefined || third === undefined) throw new Error('three')
    still.pause(100_000)
    await sim.runUntil(155_000)
    const dead = sim.clients.filter(({ connection }) => connection?.to === lost.name)
    for (const client of dead) client.die(true)
    lost.kill(false)
    expect(dead.length).toBeGreaterThan(0)

    await sim.runUntil(225_000)
    expect(await watch(sim, 400_000, [third], dead, (isThere) => isThere)).toEqual([])
  },
)
