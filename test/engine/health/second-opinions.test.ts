import { expect, test } from 'vitest'
import type { SimHost } from '../../sim/cluster/host.ts'
import { SimRandom } from '../../sim/random.ts'
import { RoleSimulation, SERVICE } from '../../sim/roles/simulation.ts'
import { IS_LONG } from '../../support/long.ts'

/** Three checks that time out after 1.5 s, two intervals apart, and one repetition. */
const FALL_MS = 8_500

/** Starts three members and a service with three checked hosts and no role route. */
async function startCluster() {
  const sim = new RoleSimulation(3, new SimRandom(1))
  for (const database of sim.databases) sim.setState(database, 'replica')
  await sim.start(new Map())
  await sim.pass(5_000)
  const members = sim.hosts.flatMap(({ member }) => member ?? [])
  const index = members.findIndex(({ cluster }) => cluster?.membership.isOwner(SERVICE))
  const owner = sim.hosts[index] as SimHost
  const keys = sim.databases.map(({ instance }) => instance.key)
  return {
    sim,
    owner,
    peers: sim.hosts.filter((host) => host !== owner),
    health: () => keys.map((key) => owner.member?.registry.find(SERVICE, key)?.healthy),
    reasons: () => members.map((member) => member.nameStatuses.statusesOf(SERVICE)[0].reasons[0]),
  }
}

test('peers repeat no check that gets a response from the application', async () => {
  const { sim, peers, health } = await startCluster()
  sim.setState(sim.databases[0], 'no_quorum')
  await sim.pass(5_000)
  expect(health()).toEqual([false, true, true])
  const results = peers.flatMap(({ member }) => Array.from(member?.probes.read().results ?? []))
  expect(results.filter(([, , count]) => count > 0)).toEqual([])
})

test('the only member that reaches the hosts decides their health', async () => {
  const { sim, owner, peers, health } = await startCluster()
  const [blind, sighted] = peers as [SimHost, SimHost]
  for (const { instance } of sim.databases) {
    for (const { name } of [owner, blind]) sim.cut(name, instance.ip, 60_000)
  }
  sim.setState(sim.databases[2], 'stopped')
  await sim.pass(FALL_MS)
  expect(health()).toEqual([true, true, false])
  const [last] = owner.member?.probes.find(SERVICE, sim.databases[0].instance.key)?.results ?? []
  expect(last?.opinions).toContainEqual({ member: sighted.name, outcome: 'passed', error: '' })
})

test.each([0, 2])('silent hosts become unhealthy while %i peers are silent too', async (count) => {
  const { sim, owner, peers, health } = await startCluster()
  for (const { name } of peers.slice(0, count)) sim.cut(owner.name, name, 60_000)
  for (const database of sim.databases.slice(1)) sim.setState(database, 'unreachable')
  await sim.pass(FALL_MS)
  expect(health()).toEqual([true, false, false])
})

test('health is kept while no host responds, and every member says so', async () => {
  const { sim, owner, health, reasons } = await startCluster()
  for (const database of sim.databases) sim.setState(database, 'unreachable')
  await sim.pass(2 * FALL_MS)
  expect(reasons()).toEqual(Array(3).fill('checks_cut_off'))
  expect(owner.member?.probes.read().isIsolated).toBe(true)
  sim.setState(sim.databases[0], 'replica')
  await sim.pass(2_500)
  expect(health()).toEqual([true, true, true])
  await sim.pass(FALL_MS)
  expect(health()).toEqual([true, false, false])
  expect(reasons()).toEqual(Array(3).fill('some_unhealthy'))
})

test.runIf(IS_LONG)('health is kept for ten minutes at most', async () => {
  const { sim, health } = await startCluster()
  for (const database of sim.databases) sim.setState(database, 'unreachable')
  await sim.pass(595_000)
  expect(health()).toEqual([true, true, true])
  await sim.pass(20_000)
  expect(health()).toEqual([false, false, false])
})
