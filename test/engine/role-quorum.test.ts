import { expect, test } from 'vitest'
import { SimRandom } from '../sim/random.ts'
import { RoleWorld, SERVICE, STORE } from '../sim/roles/world.ts'

async function startCluster(): Promise<RoleWorld> {
  const world = new RoleWorld(3, new SimRandom(1))
  for (const [i, database] of world.databases.entries()) {
    world.setState(database, i === 0 ? 'primary' : 'replica')
  }
  await world.start()
  await world.pass(8_000)
  return world
}

/** Returns each member's answer for the primary: the database's number, NODATA or SERVFAIL. */
function answersOf({ hosts, databases }: RoleWorld): readonly (number | string)[] {
  return hosts.map(({ zones }) => {
    const roles = zones?.rolesOf(SERVICE)
    const index = databases.findIndex(({ instance }) => roles?.get(instance.key) === 'primary')
    return roles === undefined ? 'SERVFAIL' : index < 0 ? 'NODATA' : index + 1
  })
}

test('without a quorum the recorded primary is still returned, but a new one is not', async () => {
  const world = await startCluster()
  for (const { name } of world.hosts) world.cut(name, STORE, 20_000)
  await world.pass(10_000)
  expect(answersOf(world)).toEqual([1, 1, 1])
  world.setState(world.databases[0], 'stopped')
  world.setState(world.databases[1], 'primary')
  await world.pass(9_000)
  expect(answersOf(world)).toEqual(['NODATA', 'NODATA', 'NODATA'])
  await world.pass(3_000)
  expect(answersOf(world)).toEqual([2, 2, 2])
})

test('an isolated member answers SERVFAIL although it reaches the recorded primary', async () => {
  const world = await startCluster()
  for (const other of ['b', 'c', STORE]) world.cut('a', other, 60_000)
  await world.pass(20_000)
  expect(answersOf(world)).toEqual(['SERVFAIL', 1, 1])
})

test('a failover during which the owner is killed takes at most 15 s', async () => {
  const world = await startCluster()
  const owner = world.hosts.find(({ member }) => member?.cluster?.membership.isOwner(SERVICE))
  owner?.kill(false)
  world.setState(world.databases[0], 'lost')
  world.setState(world.databases[1], 'primary')
  await world.pass(15_000)
  expect(answersOf(world).filter((_, i) => world.hosts[i] !== owner)).toEqual([2, 2])
})
