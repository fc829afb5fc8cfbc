import { expect, test } from 'vitest'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { findService } from '../../../src/core/registry/state.ts'
import type { SimHost } from '../../sim/cluster/host.ts'
import { SERVICE } from '../../sim/roles/simulation.ts'
import { toWrite } from '../grants.ts'
import { startCheckedCluster } from '../health/checked-cluster.ts'
import { follow, PLAIN } from '../releases/release.ts'

function remove({ member }: SimHost, instance: Instance) {
  const changes = member!.guardedChanges
  const address = { ...instance, ref: SERVICE, isKindNamed: true, isByOwnUnit: false }
  return changes.editService(toWrite(SERVICE), PLAIN, changes.ofInstanceDeletion(address))
}

function drain({ member }: SimHost, { key }: Instance) {
  return member!.guardedChanges.editService(toWrite(SERVICE), PLAIN, {
    intend: () => ({ edit: (one) => (one.key === key ? { ...one, enabled: false } : one) }),
    write: async (grant) => member!.naming.drain(grant, key, {}),
  })
}

test.each([
  ['one member', [0, 0, 0]],
  ['two members', [0, 1, 1]],
  ['three members', [0, 1, 2]],
])('of three drains at once through %s, the last is refused', async (_, positions) => {
  const { sim } = await startCheckedCluster(3)
  const drains = sim.databases.map(({ instance }, i) => {
    return follow(drain(sim.hosts[positions[i]!]!, instance))
  })
  await sim.pass(5_000)
  expect(drains.map(({ state }) => state).toSorted()).toEqual(['at_risk', 'done', 'done'])
  for (const { member } of sim.hosts) {
    const { list } = findService(member!.registry.snapshot, SERVICE)!.instances
    expect(list.filter((instance) => instance.drain === undefined)).toHaveLength(1)
  }
})

test('harmless changes at once through different members all succeed', async () => {
  const { sim } = await startCheckedCluster(3)
  const [first, second] = sim.databases
  const changes = [remove(sim.hosts[0]!, first.instance), drain(sim.hosts[1]!, second.instance)]
  const followed = changes.map(follow)
  await sim.pass(5_000)
  expect(followed).toEqual([{ state: 'done' }, { state: 'done' }])
})
