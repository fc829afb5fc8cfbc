import type { Engine } from '../../../src/engine/engine.ts'
import { expect, test } from 'vitest'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { SERVICE } from '../../sim/roles/simulation.ts'
import { toWrite } from '../grants.ts'
import { startCheckedCluster } from '../health/checked-cluster.ts'
import { follow, PLAIN } from '../releases/release.ts'

function remove(member: Engine, instance: Instance) {
  const changes = member.guardedChanges
  const address = { ...instance, ref: SERVICE, isKindNamed: true, isByOwnUnit: false }
  return changes.editService(toWrite(SERVICE), PLAIN, changes.ofInstanceDeletion(address))
}

function drain(member: Engine, { key, ip, port }: Instance) {
  return member.guardedChanges.editService(toWrite(SERVICE), PLAIN, {
    intend: () => ({ edit: (one) => (one.key === key ? { ...one, enabled: false } : one) }),
    write: async (grant) =>
      member.instanceDrains.begin(grant, { ip, port }, { coversNacos: false }),
  })
}

test.each([
  ['one member', [0, 0, 0]],
  ['two members', [0, 1, 1]],
  ['three members', [0, 1, 2]],
])('of three drains at once through %s, the last is refused', async (_, positions) => {
  const { sim } = await startCheckedCluster(3)
  const drains = sim.databases.map(({ instance }, i) => {
    return follow(drain(sim.hosts[positions[i] ?? 0]?.member as Engine, instance))
  })
  await sim.pass(5_000)
  expect(drains.map(({ state }) => state).toSorted()).toEqual(['at_risk', 'done', 'done'])
  for (const { member } of sim.hosts) {
    const service = member && findService(member.registry.snapshot, SERVICE)
    expect(service?.instances.list.filter((instance) => instance.drain === undefined)).toHaveLength(
      1,
    )
  }
})

test('harmless changes at once through different members all succeed', async () => {
  const { sim } = await startCheckedCluster(3)
  const [first, second] = sim.databases
  const [a, b] = sim.hosts.map(({ member }) => member) as [Engine, Engine]
  const changes = [remove(a, first.instance), drain(b, second.instance)]
  const followed = changes.map(follow)
  await sim.pass(5_000)
  expect(followed).toEqual([{ state: 'done' }, { state: 'done' }])
})
