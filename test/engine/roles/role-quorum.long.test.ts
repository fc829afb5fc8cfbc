import { expect, test } from 'vitest'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { SimHost } from '../../sim/cluster/host.ts'
import type { SimTargets } from '../../sim/prober.ts'
import { SimRandom } from '../../sim/random.ts'
import {
  KEEP_MS,
  RoleSimulation,
  SERVICE,
  STORE,
  type Database,
} from '../../sim/roles/simulation.ts'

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

/** Returns the successive answers of the members. An unhealthy primary counts as NODATA. */
async function answersDuring(sim: RoleSimulation, ms: number): Promise<readonly string[]> {
  const seen: string[] = []
  for (let passed = 0; passed < ms; passed += 20) {
    await sim.pass(20)
    const answers = answersOf(sim).map((answer, i) => {
      const key = sim.databases[Number(answer) - 1]?.instance.key
      const isUnhealthy = key && sim.hosts[i]?.member?.registry.find(SERVICE, key)?.healthy !== true
      return isUnhealthy === true ? 'NODATA' : answer
    })
    if (seen.at(-1) !== answers.join()) seen.push(answers.join())
  }
  return seen
}

function healthOf({ hosts }: RoleSimulation, { instance }: Database): readonly unknown[] {
  return hosts.map(({ member }) => member?.registry.find(SERVICE, instance.key)?.healthy)
}

function ownerIn({ hosts }: RoleSimulation): SimHost {
  return hosts.find(({ member }) => member?.cluster?.membership.isOwner(SERVICE)) as SimHost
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

test('a failover during which the owner is killed takes at most 3 s', async () => {
  const sim = await startCluster()
  const owner = ownerIn(sim)
  owner.kill(false)
  sim.setState(sim.databases[0], 'unreachable')
  sim.setState(sim.databases[1], 'primary')
  await sim.pass(3_000)
  expect(answersOf(sim).filter((_, i) => sim.hosts[i] !== owner)).toEqual([2, 2])
})

test('one member that reaches the primary keeps it in the answers of all', async () => {
  const sim = await startCluster()
  const owner = ownerIn(sim)
  const [{ instance }] = sim.databases
  const [other, witness] = sim.hosts.filter((host) => host !== owner)
  for (const host of [owner, other]) sim.cut(host?.name ?? '', instance.ip, 60_000)
  expect(await answersDuring(sim, 15_000)).toEqual(['1,1,1'])
  expect([...sim.unhealthyAt]).toEqual([])
  expect(owner.member?.roles.findBestChecker(SERVICE)).toBe(witness?.name)
})

test('a member without a path to the primary lets a replica that caught up return', async () => {
  const sim = await startCluster()
  const [old, promoted, replica] = sim.databases
  const setLink = async (link: 'behind' | 'current'): Promise<void> => {
    replica.link.set(sim.clock.now(), link)
    sim.refresh(replica)
    await sim.pass(10_000)
  }
  await setLink('behind')
  expect(healthOf(sim, replica)).toEqual([false, false, false])
  sim.cut('a', promoted.instance.ip, 120_000)
  sim.setState(old, 'stopped')
  sim.setState(promoted, 'primary')
  await sim.pass(10_000)
  expect(healthOf(sim, replica)).toEqual([false, false, false])
  await setLink('current')
  expect(healthOf(sim, replica)).toEqual([true, true, true])
  sim.setState(promoted, 'stopped')
  await sim.pass(10_000)
  expect(healthOf(sim, replica)).toEqual([true, true, true])
})

test.each(['stopped', 'behind'])(
  'a member whose checks cannot run learns from its peers that a replica is %s',
  async (fault) => {
    const sim = await startCluster()
    const [, replica] = sim.databases
    const targets = sim.hosts[0]?.prober?.targets as SimTargets
    targets.get = () => ({ afterMs: 2, finding: { outcome: 'untried', error: 'unknown_name' } })
    await sim.pass(5_000)
    if (fault === 'stopped') replica.state.set(sim.clock.now(), 'stopped')
    else replica.link.set(sim.clock.now(), 'behind')
    sim.refresh(replica)
    await sim.pass(10_000)
    expect(healthOf(sim, replica)).toEqual([false, false, false])
    expect(answersOf(sim)).toEqual([1, 1, 1])
  },
)

test('a stray copy does not win at a member that cannot reach the primary', async () => {
  const sim = await startCluster()
  const owner = ownerIn(sim)
  const [primary, copy] = sim.databases
  sim.cut(owner.name, primary.instance.ip, 60_000)
  await sim.pass(5_000)
  sim.setState(copy, 'primary')
  expect((await answersDuring(sim, 5_000)).join()).not.toContain('2')
  expect(sim.readRecord()).toMatchObject({ primary: primary.address, contest: { term: 2 } })
})

test('a member that is cut off never answers NODATA, and does not disturb the others', async () => {
  const sim = await startCluster()
  const owner = ownerIn(sim)
  const others = sim.hosts.filter((host) => host !== owner).map(({ name }) => name)
  const servers = sim.databases.map(({ instance }) => instance.ip)
  for (const other of [...others, ...servers, STORE]) sim.cut(owner.name, other, 12_000)
  const alone = sim.hosts.map((host) => (host === owner ? 'SERVFAIL' : 1)).join()
  expect(await answersDuring(sim, 14_000)).toEqual(['1,1,1', alone, '1,1,1'])
})

test('a member that has lost the store confirms its record through one peer', async () => {
  const sim = await startCluster()
  sim.hosts[2]?.kill(false)
  sim.cut('a', STORE, 20_000)
  await sim.pass(10_000)
  expect(answersOf(sim)).toEqual([1, 1, 'SERVFAIL'])
})

test('a promotion that could not be stored counts while any member remembers it', async () => {
  const sim = await startCluster()
  const [old, promoted] = sim.databases
  sim.store.faults.unavailable = 1
  sim.setState(old, 'stopped')
  sim.setState(promoted, 'primary')
  await sim.pass(4_000)
  sim.setState(promoted, 'stopped')
  await sim.pass(4_000)
  sim.store.faults.unavailable = 0
  for (const host of sim.hosts) {
    host.kill(false)
    void host.start()
    await sim.pass(5_000)
  }
  expect(sim.readRecord()?.primary).toBe(old.address)
  sim.setState(old, 'primary')
  expect(await answersDuring(sim, 4_000)).toEqual(['NODATA,NODATA,NODATA'])
  expect(sim.readRecord()?.contest?.rivals).toHaveLength(2)
})

test('a member that was locked out alone does not shorten the login rule', async () => {
  const sim = await startCluster()
  const [primary] = sim.databases
  const targets = sim.hosts[0]?.prober?.targets as SimTargets
  const behaviorOf = targets.get.bind(targets)
  const finding = { outcome: 'failed', error: 'authentication', denial: 'login' } as const
  targets.get = (what) => (what === primary.address ? { afterMs: 2, finding } : behaviorOf(what))
  await sim.pass(2 * KEEP_MS)
  for (const { name } of sim.hosts.slice(1)) sim.cut(name, primary.instance.ip, 60_000)
  expect(await answersDuring(sim, KEEP_MS / 2)).toEqual(['1,1,1'])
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

test('the other members continue the login rule, and its time limit', async () => {
  const sim = await startCluster()
  const [primary] = sim.databases
  primary.denial = 'login'
  sim.refresh(primary)
  await sim.pass(4_000)
  const owner = ownerIn(sim)
  owner.kill(false)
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
