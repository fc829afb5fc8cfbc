import { expect, test } from 'vitest'
import { encodeInstanceRecord, instanceRecordKey } from '../../src/core/registry/storage-format.ts'
import { Registry } from '../../src/engine/registry/registry.ts'
import type { Distro } from '../../src/engine/distro/distro.ts'
import { restoreInstances } from '../../src/engine/distro/restore-ephemeral.ts'
import { instance, ref } from '../core/registry/build.ts'
import { SimClock } from '../sim/clock.ts'
import { Digest } from '../sim/digest.ts'
import { SimZones } from '../sim/ports.ts'
import { MemoryEphemeralStore } from './memory-ephemeral-store.ts'

test('an unreadable entry does not prevent restoring the others', async () => {
  const right = instanceRecordKey(ref('a'), instance(1).key)
  const record = encodeInstanceRecord(instance(1))
  const copy = new MemoryEphemeralStore(
    new Map([
      ['instance/public/DEFAULT_GROUP/a', record],
      [instanceRecordKey(ref('a'), instance(2).key), '{"weight":-1}'],
      [instanceRecordKey(ref('a'), instance(3).key), 'no JSON'],
      [right, record],
    ]),
  )
  const registry = new Registry(new SimZones(new Digest(), new SimClock()))
  const restored: string[] = []
  registry.onCommit((done) => {
    for (const change of done) {
      if (change.kind === 'instance_put') restored.push(change.after.key)
    }
  })
  await restoreInstances({ copy, registry, clock: new SimClock() })
  expect(restored).toEqual([instance(1).key])
})

test('a persistent instance that another member removes during the load stays removed', async () => {
  const orders = ref('orders')
  const saved = instance(1, { kind: 'persistent' })
  const clock = new SimClock()
  const registry = new Registry(new SimZones(new Digest(), clock))
  registry.commit([{ kind: 'instance_put', ref: orders, after: saved, reason: 'restored' }])
  const copy = new MemoryEphemeralStore()
  copy.put(instanceRecordKey(orders, saved.key), () => encodeInstanceRecord(saved))
  const records = {
    stale: { restore: () => undefined },
    restoreVersions: () => undefined,
    evictIncomplete: () => undefined,
    restore: (changes: unknown) => changes,
  }
  const onPage = (): void =>
    registry.commit([
      { kind: 'instance_removed', ref: orders, key: saved.key, reason: 'deregistered' },
    ])
  await restoreInstances({
    copy,
    registry,
    clock,
    onPage,
    distro: { records } as unknown as Distro,
  })
  expect(registry.find(orders, saved.key)).toBeUndefined()
})
