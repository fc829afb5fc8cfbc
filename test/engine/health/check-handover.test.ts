import { expect, test } from 'vitest'
import type { SimHost } from '../../sim/cluster/host.ts'
import { SimRandom } from '../../sim/random.ts'
import { RoleSimulation, SERVICE } from '../../sim/roles/simulation.ts'

/** Starts three members and a service with checks but no role route. */
async function startCluster(): Promise<{ sim: RoleSimulation; owner: SimHost; others: SimHost[] }> {
  const sim = new RoleSimulation(3, new SimRandom(1))
  for (const database of sim.databases) sim.setState(database, 'replica')
  await sim.start(new Map())
  await sim.pass(20_000)
  const owner = sim.hosts.find(({ member }) => member?.cluster?.membership.isOwner(SERVICE))
  return { sim, owner: owner as SimHost, others: sim.hosts.filter((host) => host !== owner) }
}

function ownersOn(hosts: readonly SimHost[]): readonly unknown[] {
  return [...new Set(hosts.map(({ member }) => member?.cluster?.membership.ownerOf(SERVICE)))]
}

test('another member runs the checks of a stopping one until it has started again', async () => {
  const { sim, owner, others } = await startCluster()
  const [database] = sim.databases
  void owner.member?.cluster?.handover.begin()
  await sim.pass(100)
  expect(ownersOn(sim.hosts)).toEqual([expect.not.stringMatching(owner.name)])
  // The reports of the stopping process do not make it an owner again.
  await sim.pass(3_000)
  owner.kill(false)
  sim.setState(database, 'stopped')
  await sim.pass(4_000)
  const { key } = database.instance
  const health = others.map(({ member }) => member?.registry.find(SERVICE, key)?.healthy)
  expect(health).toEqual([false, false])
  void owner.start()
  await sim.pass(3_000)
  expect(ownersOn(sim.hosts)).toEqual([owner.name])
})

test('a stopping member keeps its checks while a member is older', async () => {
  const { sim, owner } = await startCluster()
  sim.mixedUntil.set(owner.name, Infinity)
  void owner.member?.cluster?.handover.begin()
  await sim.pass(2_000)
  expect(ownersOn(sim.hosts)).toEqual([owner.name])
})

test('a service keeps an owner while all members are stopping', async () => {
  const { sim, owner } = await startCluster()
  for (const { member } of sim.hosts) void member?.cluster?.handover.begin()
  await sim.pass(2_000)
  expect(ownersOn(sim.hosts)).toEqual([owner.name])
})
