import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { asRecordId } from '../../../src/core/distro/ids.ts'
import {
  HEARTBEAT_STEP_MS,
  decodeDistroMessage,
  DOWN,
  encodeDistroMessage,
  UNKNOWN,
  UP,
  type DistroMessage,
} from '../../../src/core/distro/messages.ts'
import { CLOSED, GONE, OPEN } from '../../../src/core/distro/record.ts'
import { BUCKETS } from '../../../src/core/distro/replicas.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { CairnError } from '../../../src/kernel/errors.ts'

const number = fc.maxSafeNat()
const member = fc.constantFrom('a', 'node-1', 'x'.repeat(63)).map(parseMemberName)
const name = fc.nat(2 ** 31).map((n) => asRecordId(n * 2 ** 20))
const version = { at: number, by: member, stage: fc.constantFrom(OPEN, CLOSED, GONE) } as const
const named = fc.record({ name, ...version })
const origin = fc.option(fc.record({ reader: member, roamingCount: fc.nat(9) }), { nil: undefined })
const record = fc.record({
  path: fc.string({ unit: 'grapheme' }),
  ...version,
  holder: fc.option(fc.record({ member, start: number, since: number }), { nil: undefined }),
  ageMs: fc.nat(),
  origin,
  value: fc
    .tuple(fc.nat(200), fc.string({ unit: 'grapheme' }))
    .map(([n, end]) => 'x'.repeat(n) + end),
})
const bucket = fc.nat(BUCKETS - 1)
const heartbeat = fc.record({ name, ageMs: fc.nat(255).map((steps) => steps * HEARTBEAT_STEP_MS) })
const verdict = fc.record({ name, ...version, isGone: fc.boolean() })

const oldHeartbeat = fc.record({ name, ageMs: fc.integer({ min: 256 * HEARTBEAT_STEP_MS }) })
const report = {
  kind: fc.constant('report' as const),
  origin: member,
  start: number,
  sequence: number,
  latest: number,
  members: fc.array(fc.record({ member, start: number, silentMs: fc.nat() })),
  heartbeats: fc.array(heartbeat),
  decisions: fc.array(verdict),
}

const message: fc.Arbitrary<DistroMessage> = fc.oneof(
  fc.record(report),
  fc.record({
    ...report,
    heartbeats: fc.array(fc.oneof(heartbeat, oldHeartbeat)),
    lagMs: fc.nat(),
    lossAgeMs: number,
    fitness: fc.record({ isUnfit: fc.boolean(), revision: number }),
    gaps: fc.array(fc.tuple(fc.nat(), fc.nat())),
  }),
  fc.record({ kind: fc.constant('records' as const), records: fc.array(record) }),
  fc.record({ kind: fc.constant('digest' as const), digest: number }),
  fc.record({
    kind: fc.constant('buckets' as const),
    digests: fc.array(fc.nat(2 ** 31 - 1)).map((words) => Uint32Array.from(words)),
  }),
  fc.record({
    kind: fc.constant('versions' as const),
    buckets: fc.array(bucket),
    versions: fc.array(named),
  }),
  fc.record({
    kind: fc.constant('found' as const),
    origin: member,
    at: number,
    part: fc.nat(),
    parts: fc.nat(),
    found: fc.array(
      fc.record({ path: fc.string(), stamp: number, state: fc.constantFrom(UP, DOWN, UNKNOWN) }),
    ),
    owners: fc.option(fc.array(member, { minLength: 1 }), { nil: undefined }),
  }),
  fc.record({ kind: fc.constant('want' as const), names: fc.array(name) }),
  fc.record({
    kind: fc.constant('load' as const),
    id: number,
    from: number,
    known: fc.option(fc.record({ until: number, versions: fc.array(named) }), { nil: undefined }),
  }),
  fc.record({
    kind: fc.constant('page' as const),
    id: number,
    from: number,
    next: number,
    start: number,
    isSynced: fc.boolean(),
    hasHeartbeats: fc.boolean(),
    records: fc.array(record),
    unchanged: fc.array(fc.record({ name, ...version, ageMs: fc.nat(), origin })),
  }),
)

test('messages survive a round trip', async () => {
  await fc.assert(
    fc.property(message, (original) => {
      expect(decodeDistroMessage(encodeDistroMessage(original))).toEqual(original)
    }),
  )
})

test('a truncated or corrupted message decodes or throws a CairnError', async () => {
  await fc.assert(
    fc.property(message, fc.nat(), fc.nat(255), (original, at, byte) => {
      const bytes = Uint8Array.from(encodeDistroMessage(original))
      bytes[at % bytes.length] = byte
      for (const damaged of [bytes, bytes.subarray(0, at % bytes.length)]) {
        try {
          decodeDistroMessage(damaged)
        } catch (error) {
          expect(error).toBeInstanceOf(CairnError)
        }
      }
    }),
  )
})

test('trailing bytes added by a later version are ignored', () => {
  const digest = { kind: 'digest', digest: 5 } as const
  expect(decodeDistroMessage(Uint8Array.of(...encodeDistroMessage(digest), 1, 2))).toEqual(digest)
})

test('a message kind of a later version is ignored', () => {
  expect(decodeDistroMessage(Uint8Array.of(200, 1, 2, 3))).toBeUndefined()
})
