import { expect, test } from 'vitest'
import { PendingChanges } from '../../src/client/pending-changes.ts'
import type { Instance } from '../../src/client/transport.ts'
import { TestRuntime } from './fixture.ts'

const ORDERS = { group: 'DEFAULT_GROUP', name: 'orders' }

function at(port: number, weight = 1): Instance {
  const rest = { healthy: true, enabled: true, cluster: 'DEFAULT', metadata: {} }
  return { ip: '10.0.0.1', port, weight, ...rest }
}

test('a local registration is applied until the server list includes it', () => {
  const recent = new PendingChanges(new TestRuntime())
  recent.record(ORDERS, at(80, 2), true)
  expect(recent.apply(ORDERS, [at(80), at(81)])).toEqual([at(81), at(80, 2)])
  // This list predates the registration.
  recent.onList(ORDERS, [at(80), at(81)])
  expect(recent.apply(ORDERS, [at(81)])).toEqual([at(81), at(80, 2)])
  recent.onList(ORDERS, [at(80, 2), at(81)])
  expect(recent.apply(ORDERS, [at(81)])).toEqual([at(81)])
})

test('a local deregistration hides the instance in stale lists', async () => {
  const fixture = new TestRuntime()
  const recent = new PendingChanges(fixture)
  recent.record(ORDERS, at(80), true)
  recent.record(ORDERS, at(80), false)
  recent.onList(ORDERS, [at(80), at(81)])
  expect(recent.apply(ORDERS, [at(80), at(81)])).toEqual([at(81)])
  expect(recent.apply({ ...ORDERS, group: 'shop' }, [at(80)])).toEqual([at(80)])
  // Another client may have registered the instance, so the server list wins eventually.
  await fixture.pass(5_000)
  expect(recent.apply(ORDERS, [at(80)])).toEqual([at(80)])
})
