import { expect, test } from 'vitest'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { SimRandom } from '../../sim/random.ts'
import { KEEP_MS, RoleSimulation, SERVICE, STORE } from '../../sim/roles/simulation.ts'

async function startCluster(): Promise<RoleSimulation> {
  const sim = new RoleSimulation(3, new SimRandom(1))
  for (const [i, database] of sim.databases.entries()) {
    sim.setState(database, i === 0 ? 'primary' : 'replica')
  }
  await sim.start()
  await sim.pass(8_000)
  return sim
}

/** Returns each member's answer for the primary: the database's number, NODATA or SERVFAIL. */
function answersOf({ hosts, databases }: RoleSimulation): readonly (number | string)[] {
  return hosts.map(({ zones }) => {
    const roles = zones?.rolesOf(SERVICE)
    const index = databases.findIndex(({ instance }) => roles?.get(instance.key) === 'primary')
    return roles === undefined ? 'SERVFAIL' : index < 0 ? 'NODATA' : index + 1
  })
}

test('without a quorum the recorded primary is still returned, but a new one is not', async () => {
  const sim = await startCluster()
  for (const { name } of sim.hosts) sim.cut(name, STORE, 20_000)
  await sim.pass(10_000)
  expect(answersOf(sim)).toEqual([1, 1, 1])
  sim.setState(sim.databases[0], 'stopped')
  sim.setState(sim.databases[1], 'primary')
  await sim.pass(9_000)
  expect(answersOf(sim)).toEqual(['NODATA', 'NODATA', 'NODATA'])
  await sim.pass(3_000)
  expect(answersOf(sim)).toEqual([2, 2, 2])
})

test('an isolated member answers SERVFAIL although it reaches the recorded primary', async () => {
  const sim = await startCluster()
  for (const other of ['b', 'c', STORE]) sim.cut('a', other, 60_000)
  await sim.pass(20_000)
  expect(answersOf(sim)).toEqual(['SERVFAIL', 1, 1])
})

test('a failover during which the owner is killed takes at most 15 s', async () => {
  const sim = await startCluster()
  const owner = sim.hosts.find(({ member }) => member?.cluster?.membership.isOwner(SERVICE))
  owner?.kill(false)
  sim.setState(sim.databases[0], 'unreachable')
  sim.setState(sim.databases[1], 'primary')
  await sim.pass(15_000)
  expect(answersOf(sim).filter((_, i) => sim.hosts[i] !== owner)).toEqual([2, 2])
})

test('a contest that begins without a quorum outlasts the failure of a rival', async () => {
  const sim = await startCluster()
  for (const { name } of sim.hosts) sim.cut(name, STORE, 8_000)
  sim.setState(sim.databases[1], 'primary')
  await sim.pass(3_000)
  sim.setState(sim.databases[0], 'stopped')
  await sim.pass(10_000)
  expect(answersOf(sim)).toEqual(['NODATA', 'NODATA', 'NODATA'])
  expect(sim.readRecord()?.contest?.rivals).toHaveLength(2)
})

test('the next owner continues the login rule, and its time limit', async () => {
  const sim = await startCluster()
  const [primary] = sim.databases
  primary.denial = 'login'
  sim.refresh(primary)
  await sim.pass(4_000)
  const owner = sim.hosts.find(({ member }) => member?.cluster?.membership.isOwner(SERVICE))
  owner?.kill(false)
  const survivors = (): unknown => answersOf(sim).filter((_, i) => sim.hosts[i] !== owner)
  await sim.pass(12_000)
  expect(survivors()).toEqual([1, 1])
  await sim.pass(KEEP_MS - 10_000)
  expect(survivors()).toEqual(['NODATA', 'NODATA'])
})

test('two operators who name different winners at different members agree on one', async () => {
  const sim = await startCluster()
  sim.setState(sim.databases[1], 'primary')
  await sim.pass(3_000)
  const grant = internalGrant({ action: 'write', service: SERVICE })
  const requests = Promise.allSettled(
    [sim.databases[0], sim.databases[1]].map(async ({ instance }, i) => {
      return sim.hosts[i]?.member?.roles.records.name(grant, instance, false)
    }),
  )
  await sim.pass(2_000)
  const outcomes = (await requests).map(({ status }) => status)
  expect(outcomes.toSorted()).toEqual(['fulfilled', 'rejected'])
  const winner = outcomes.indexOf('fulfilled') + 1
  expect(answersOf(sim)).toEqual([winner, winner, winner])
})

test('a restarted server returns no primary until every instance has a result', async () => {
  const sim = new RoleSimulation(1, new SimRandom(1))
  sim.setState(sim.databases[0], 'primary')
  sim.setState(sim.databases[1], 'unreachable')
  await sim.start()
  await sim.pass(5_000)
  for (const host of sim.hosts) {
    host.kill(false)
    void host.start()
  }
  await sim.pass(1_000)
  expect(answersOf(sim)).toEqual(['SERVFAIL'])
  await sim.pass(2_000)
  expect(answersOf(sim)).toEqual([1])
})
