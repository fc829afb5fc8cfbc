import { expect, test } from 'vitest'
import { OPEN } from '../../../src/core/distro/record.ts'
import { parseWeight } from '../../../src/core/registry/ids.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { OTHER, startClustered } from '../clustered.ts'

const ORDERS = ref('orders')

test('a registration repeated on another member counts only as a heartbeat', async () => {
  const { member, clock, deliver } = await startClustered()
  const { registry, health } = member
  const register = (at: number, sample: Instance): void => {
    const path = instanceRecordKey(ORDERS, sample.key)
    const value = encodeInstanceRecord(sample)
    deliver({
      kind: 'records',
      records: [{ path, value, at, by: OTHER, stage: OPEN, holder: undefined, ageMs: 0 }],
    })
  }
  register(1, instance(1))
  const { revision } = registry.snapshot
  for (let at = 2; at < 12; at++) {
    clock.pass(5_000)
    expect(health.findLease(ORDERS, instance(1).key)?.renewedAt).toBe(clock.now() - 5_000)
    register(at, instance(1))
  }
  expect(registry.snapshot.revision).toBe(revision)
  register(12, instance(1, { weight: parseWeight(7) }))
  expect(registry.snapshot.revision).toBe(revision + 1)
  member[Symbol.dispose]()
})
