import { expect, test } from 'vitest'
import { parseDefinition } from '../../../src/core/definitions/parse-definition.ts'
import type { TrialRound } from '../../../src/engine/definitions/rollouts.ts'
import type { SimHost } from '../../sim/cluster/host.ts'
import { SERVICE, type RoleSimulation } from '../../sim/roles/simulation.ts'
import { toWrite } from '../grants.ts'
import { startCheckedCluster } from './checked-cluster.ts'

const LIMITS = { keysMax: 64, bytesMax: 4_096 }
const REFUSED = { outcome: 'failed', error: 'refused' } as const

/** Runs a round of trials for a changed check on a member, and lets one second pass. */
async function tryRound(sim: RoleSimulation, { member }: SimHost): Promise<TrialRound | undefined> {
  const check = { type: 'postgres', port: sim.databases[0].instance.port, timeout: '700ms' }
  const { definition } = parseDefinition({ check }, LIMITS)
  const request = { definition, owner: undefined, isPrune: false, isForce: false, limits: LIMITS }
  const round = member?.rollouts.tryRound(toWrite(SERVICE), request, () => false, undefined)
  await sim.pass(1_000)
  return round
}

test('a trial passes if only another member reaches the instance', async () => {
  const { sim, owner, peers, force } = await startCheckedCluster(3)
  const [asked, sighted] = peers as [SimHost, SimHost]
  force([asked, owner], REFUSED)
  expect(await tryRound(sim, asked)).toMatchObject({ state: 'ready' })
  force([sighted], REFUSED)
  expect(await tryRound(sim, asked)).toMatchObject({ state: 'waiting' })
})

test('failed trials make the checking member meet fall in seconds, despite the interval', async () => {
  const { sim, peers, force, health } = await startCheckedCluster(3, '1h', 40_000)
  const [asked] = peers as [SimHost]
  force(sim.hosts, REFUSED)
  await tryRound(sim, asked)
  await tryRound(sim, asked)
  expect(health()).toEqual([true])
  await tryRound(sim, asked)
  expect(health()).toEqual([false])
  expect(await tryRound(sim, asked)).toMatchObject({ state: 'ready' })
})

test('an instance that is hurried once recovers without its schedule', async () => {
  const { sim, owner, force, health } = await startCheckedCluster(3, '1h', 40_000)
  const release = force(sim.hosts, REFUSED)
  for (let i = 0; i < 3; i++) await tryRound(sim, owner)
  expect(health()).toEqual([false])
  release()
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
