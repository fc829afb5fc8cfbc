import { expect, test } from 'vitest'
import { serviceRecordKey } from '../../../src/core/registry/storage-format.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimRandom } from '../../sim/random.ts'
import { RoleSimulation } from '../../sim/roles/simulation.ts'
import { toWrite } from '../grants.ts'

test('every member deletes an empty service that a registration created', async () => {
  const sim = new RoleSimulation(3, new SimRandom(1))
  await sim.start(new Map())
  await sim.pass(20_000)
  const orders = ref('orders')
  const one = instance(1)
  const exists = (): readonly boolean[] =>
    sim.hosts.map(({ member }) => !member || !!findService(member.registry.snapshot, orders))
  const naming = sim.hosts[0]?.member?.naming
  void naming?.register(toWrite(orders), one)
  await sim.pass(1_000)
  void naming?.deregister(toWrite(orders), one.key)
  await sim.pass(1_000)
  expect(exists()).toEqual([true, true, true])
  // Unlike this store, etcd reports a deletion only for a key that exists.
  const writes: string[] = []
  sim.store.onMade = (_id, { changes }) => {
    const change = changes.find(({ key }) => key === serviceRecordKey(orders))
    if (change !== undefined) writes.push(change.value === undefined ? 'delete' : 'put')
  }
  const outcome = naming?.services.deleteService(toWrite(orders))
  await sim.pass(2_000)
  expect(await outcome).toBe('deleted')
  expect(writes).toEqual(['put', 'delete'])
  expect(exists()).toEqual([false, false, false])
})
