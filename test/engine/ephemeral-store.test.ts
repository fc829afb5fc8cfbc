import { expect, test } from 'vitest'
import { encodeInstanceRecord, instanceRecordKey } from '../../src/core/registry/records.ts'
import { Registry } from '../../src/engine/registry.ts'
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
