import { expect, test } from 'vitest'
import type { SimHost } from '../../sim/cluster/host.ts'
import { SimRandom } from '../../sim/random.ts'
import { RoleSimulation, SERVICE } from '../../sim/roles/simulation.ts'

const SEEDS = [1, 2, 3, 4]
const STEP_MS = 100

/** Starts three members and three hosts with the default check. */
async function startCluster(seed: number) {
  const sim = new RoleSimulation(3, new SimRandom(seed))
  for (const database of sim.databases) sim.setState(database, 'replica')
  await sim.start(new Map(), undefined, { type: 'tcp' })
  await sim.pass(15_000)
  const owner = sim.hosts.find(({ member }) => member?.cluster?.membership.isOwner(SERVICE))
  const [victim] = sim.databases
  const health = () =>
    sim.hosts.map(({ member }) => member?.registry.find(SERVICE, victim.instance.key)?.healthy)
  return { sim, owner: owner as SimHost, victim, health }
}

test.each(SEEDS)('a lost host leaves every member within 12 s (seed %i)', async (seed) => {
  const { sim, victim, health } = await startCluster(seed)
  sim.setState(victim, 'unreachable')
  await sim.pass(12_000)
  expect(health()).toEqual([false, false, false])
  sim.setState(victim, 'replica')
  await sim.pass(10_000)
  expect(health()).toEqual([true, true, true])
})

test('a partition of 8 s rarely removes an instance of the other side', async () => {
  let removals = 0
  for (let seed = 1; seed <= 10; seed++) {
    const { sim, owner, victim, health } = await startCluster(seed)
    const others = sim.hosts.filter((host) => host !== owner).map(({ name }) => name)
    for (const other of [...others, victim.instance.ip]) sim.cut(owner.name, other, 8_000)
    for (let left = 15_000; left > 0 && !health().includes(false); left -= STEP_MS)
      await sim.pass(STEP_MS)
    if (health().includes(false)) removals++
  }
  expect(removals).toBeLessThanOrEqual(1)
})
