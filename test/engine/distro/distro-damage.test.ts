import { expect, test } from 'vitest'
import type { DistroMessage, WireRecord } from '../../../src/core/distro/messages.ts'
import { GONE, OPEN, type RecordVersion } from '../../../src/core/distro/record.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { ofKind, OTHER, startClustered } from '../clustered.ts'
import { toWrite } from '../grants.ts'

const ORDERS = ref('orders')

/** The largest number in a message. */
const FAR = Number.MAX_SAFE_INTEGER

function recordOf(n: number): WireRecord {
  const sample = instance(n)
  const path = instanceRecordKey(ORDERS, sample.key)
  const version: RecordVersion = { at: n, by: OTHER, stage: OPEN }
  return { path, value: encodeInstanceRecord(sample), ...version, holder: undefined, ageMs: 0 }
}

test.each([
  { damage: 'a value that is not JSON', change: { value: '{' } },
  { damage: 'a value that is not an instance', change: { value: '1' } },
  { damage: 'an invalid path', change: { path: 'instance/?' } },
  { damage: 'a version in the far future', change: { at: FAR } },
])('a record with $damage does not affect other records', async ({ change }) => {
  const { member, deliver } = await startClustered()
  const first = recordOf(1)
  const damaged = { ...recordOf(2), ...change }
  const last = recordOf(3)
  deliver({ kind: 'records', records: [first, damaged, last] })
  const { instances } = findService(member.registry.snapshot, ORDERS) ?? {}
  expect(instances?.size).toBe(2)
  member[Symbol.dispose]()
})

const LISTS = { members: [], heartbeats: [], decisions: [] }

test.each<DistroMessage>([
  { kind: 'records', records: [{ ...recordOf(1), at: FAR }] },
  { kind: 'report', origin: OTHER, start: 1, sequence: 1, latest: FAR, ...LISTS },
  { kind: 'found', origin: OTHER, at: FAR, part: 0, parts: 1, found: [] },
])('messages stay readable after receiving $kind with a far-future timestamp', async (message) => {
  const { member, deliver, sent } = await startClustered()
  deliver(message)
  void member.naming.register(toWrite(ORDERS), instance(2))
  const [records] = ofKind(sent, 'records')
  expect(records?.records[0]?.at).toBeLessThan(2 ** 42)
  member[Symbol.dispose]()
})

test('a record with an impossible age is not forwarded', async () => {
  const { member, clock, deliver, sent } = await startClustered()
  const old: WireRecord = { ...recordOf(1), ageMs: FAR, stage: GONE, value: '0' }
  member.cluster?.distro.records.accept([old], 'whole')
  clock.pass(100)
  sent.length = 0
  deliver({ kind: 'load', id: 1, from: 0 })
  expect(ofKind(sent, 'page')).toMatchObject([{ records: [] }])
  member[Symbol.dispose]()
})
