import { expect, test } from 'vitest'
import { recordIdOf } from '../../../src/core/distro/ids.ts'
import { OPEN, type RecordVersion } from '../../../src/core/distro/record.ts'
import { parseLeaseTimes } from '../../../src/core/registry/lease-times.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { OTHER, startClustered } from '../clustered.ts'

const ORDERS = ref('orders')
/** Timeouts of users who want dead instances to be removed quickly. */
const SHORT = new Map([
  ['preserved.heart.beat.interval', '1000'],
  ['preserved.heart.beat.timeout', '3000'],
  ['preserved.ip.delete.timeout', '3000'],
])
const ONE = instance(1, { metadata: SHORT, times: parseLeaseTimes(SHORT) })
const NAME = recordIdOf(ORDERS, ONE.key)

test('an instance with heartbeats on another member stays, however short its timeouts', async () => {
  const { member, clock, deliver } = await startClustered()
  const find = (): boolean | undefined =>
    findService(member.registry.snapshot, ORDERS)?.instances.get(ONE.key)?.healthy
  const version: RecordVersion = { at: 1, by: OTHER, stage: OPEN }
  const path = instanceRecordKey(ORDERS, ONE.key)
  const value = encodeInstanceRecord(ONE)
  deliver({
    kind: 'records',
    records: [{ ...version, path, value, holder: undefined, ageMs: 1_000 }],
  })
  expect(find()).toBe(true)
  const verdicts = [{ ...version, name: NAME, isGone: false }]
  const report = { kind: 'report', origin: OTHER, start: 1, latest: 1, members: [] } as const
  clock.pass(8_000)
  deliver({ ...report, sequence: 1, heartbeats: [], decisions: verdicts })
  expect(find()).toBe(false)
  deliver({ ...report, sequence: 2, heartbeats: [{ name: NAME, ageMs: 1_000 }], decisions: [] })
  expect(find()).toBe(true)
  member[Symbol.dispose]()
})
