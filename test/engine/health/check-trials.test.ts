import { expect, test } from 'vitest'
import type { SimHost } from '../../sim/cluster/host.ts'
import { SERVICE, type RoleSimulation } from '../../sim/roles/simulation.ts'
import { follow, release } from '../releases/release.ts'
import { startCheckedCluster } from './checked-cluster.ts'

const REFUSED = { outcome: 'failed', error: 'refused' } as const

/** Releases a changed check through a member, and returns its state after four seconds. */
async function changeCheck(sim: RoleSimulation, { member }: SimHost) {
  const check = {
    type: 'postgres',
    port: sim.databases[0].instance.port,
    interval: '1h',
    timeout: '700ms',
  }
  const change = follow(release(member, SERVICE, { check }, { isForce: true, timeoutMs: 3_500 }))
  await sim.pass(4_000)
  return change.state
}

test('a trial passes if only another member reaches the instance', async () => {
  const { sim, owner, peers, force, health } = await startCheckedCluster(3)
  const [asked] = peers as [SimHost]
  force([asked, owner], REFUSED)
  expect(await changeCheck(sim, asked)).toBe('done')
  expect(health()).toEqual([true])
})

test('failed trials make the checking member meet fall in seconds, despite the interval', async () => {
  const { sim, peers, force, health } = await startCheckedCluster(3, '1h', 40_000)
  force(sim.hosts, REFUSED)
  expect(await changeCheck(sim, peers[0] as SimHost)).toBe('done')
  expect(health()).toEqual([false])
})

test('an instance that is hurried once recovers without its schedule', async () => {
  const { sim, owner, force, health } = await startCheckedCluster(3, '1h', 40_000)
  const recover = force(sim.hosts, REFUSED)
  await changeCheck(sim, owner)
  expect(health()).toEqual([false])
  recover()
  owner.member?.probes.hurry(SERVICE, sim.databases[0].instance.key)
  await sim.pass(4_000)
  expect(health()).toEqual([true])
})

test('many commands at once hurry only one check', async () => {
  const { sim, owner, force, health } = await startCheckedCluster(3, '1h', 40_000)
  force(sim.hosts, REFUSED)
  for (let i = 0; i < 5; i++) {
    owner.member?.probes.hurry(SERVICE, sim.databases[0].instance.key)
    await sim.pass(100)
  }
  await sim.pass(5_000)
  expect(health()).toEqual([true])
})
