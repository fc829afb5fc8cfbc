import { expect, test } from 'vitest'
import { plainSituation, type Situation } from '../../../src/core/health/lease-verdict.ts'
import { recordIdOf } from '../../../src/core/distro/ids.ts'
import type { WireRecord } from '../../../src/core/distro/messages.ts'
import {
  CLOSED,
  GONE,
  OPEN,
  type ConnectionOwner,
  type RecordStage,
} from '../../../src/core/distro/record.ts'
import { mergeRecord, type LocalRecordState } from '../../../src/core/distro/merge-record.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { connectionId, parseWeight } from '../../../src/core/registry/ids.ts'
import { isUnheard, type Instance } from '../../../src/core/registry/instance.ts'
import { registrationOf } from '../../../src/core/registry/registration.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import { instance, ref } from '../registry/build.ts'

const SELF = parseMemberName('a')
const OTHER = parseMemberName('b')
const ORDERS = ref('orders')
const NOW = 10_000_000
const HOUR = 3_600_000
const REMOVED = 'keeps 2:2, deregistered by member'

const BEATS = instance(1)
const CHANGED = instance(1, {
  weight: parseWeight(5),
  override: { scope: 'instance', by: '', at: millis(0), ends: [], said: { weight: BEATS.weight } },
})
/**
 * An instance whose connection is open on this member. The next two have other values, one with a
 * local connection and one with a remote one.
 */
const LOCAL = { ...BEATS, connection: connectionId('here') }
const LOCAL_CHANGED = { ...CHANGED, connection: connectionId('here') }
const REMOTE = { ...CHANGED, connection: connectionId('there') }

/** The same after its member was lost for too long, on a server that removes no instances. */
const UNHEARD = { ...REMOTE, healthy: false, unheardConnection: REMOTE.connection }
const SILENT = { ...BEATS, healthy: false }
/** No member could hear heartbeats until now, so no silence counts against an instance. */
const EXCUSED: Situation = { ...plainSituation(NOW), countsFrom: NOW }

const byUs = (since: number): ConnectionOwner => ({ member: SELF, start: 1, since })
const byOther = (since: number): ConnectionOwner => ({ member: OTHER, start: 7, since })

interface Case {
  readonly known?: readonly [at: number, stage: RecordStage, holder?: ConnectionOwner]
  readonly before?: Instance
  readonly sent: readonly [
    at: number,
    stage: RecordStage,
    after: Instance,
    holder?: ConnectionOwner,
  ]
  readonly ageMs?: number
  readonly isNews?: boolean
  readonly wasAbsent?: boolean
  readonly removesInstances?: boolean
  readonly situation?: Situation
}

test.each<readonly [string, Case, string]>([
  ['a new instance', { sent: [1, OPEN, BEATS] }, 'keeps 1:0, registered by member'],
  [
    'new values',
    { known: [1, OPEN], before: BEATS, sent: [2, OPEN, CHANGED] },
    'keeps 2:0, updated by member',
  ],
  [
    'the same values in a later version count as a heartbeat',
    { known: [1, OPEN], before: BEATS, sent: [2, OPEN, BEATS] },
    'keeps 2:0, is heard',
  ],
  ['the same version', { known: [2, OPEN], before: BEATS, sent: [2, OPEN, BEATS] }, 'is heard'],
  ['an older version', { known: [2, GONE], sent: [1, OPEN, BEATS] }, ''],
  ['a deregistration', { known: [1, OPEN], before: BEATS, sent: [2, GONE, BEATS] }, REMOVED],
  ['a tombstone that is about to expire', { sent: [1, GONE, BEATS], ageMs: HOUR }, ''],
  [
    'the same while this member loads',
    { sent: [2, GONE, BEATS], ageMs: HOUR, isNews: false },
    REMOVED,
  ],
  ['an expired heartbeat', { sent: [1, OPEN, BEATS], ageMs: HOUR }, 'refuses 1:0'],
  [
    'the same while this member loads: it decides later',
    { sent: [1, OPEN, BEATS], ageMs: HOUR, isNews: false, wasAbsent: true },
    'keeps 1:0, registered by member',
  ],
  [
    'the same in the load after a brief stall: this member has removed it',
    { sent: [1, OPEN, BEATS], ageMs: HOUR, isNews: false },
    'refuses 1:0',
  ],
  [
    'a change by a member that cannot reach the connection owner',
    { known: [1, OPEN, byUs(1)], before: LOCAL, sent: [2, OPEN, CHANGED], ageMs: HOUR },
    'updated by here',
  ],
  [
    'a change by a member that knows an older connection',
    { known: [2, OPEN, byUs(2)], before: LOCAL, sent: [3, OPEN, REMOTE, byOther(1)] },
    'updated by here',
  ],
  [
    'the end of a connection that its client had left',
    { known: [2, OPEN, byUs(2)], before: LOCAL, sent: [3, GONE, REMOTE, byOther(1)] },
    'sends version',
  ],
  [
    'the loss of a connection to another member',
    { known: [1, OPEN, byOther(1)], before: REMOTE, sent: [1, CLOSED, REMOTE, byOther(1)] },
    'keeps 1:1, disconnected by member',
  ],
  [
    'a change to an instance whose client is connected to this member',
    {
      known: [1, OPEN, byUs(1)],
      before: LOCAL,
      sent: [2, OPEN, LOCAL_CHANGED, byUs(1)],
    },
    'keeps 2:0, updated by member',
  ],
  [
    'a connection to this member that never existed',
    { sent: [2, OPEN, REMOTE, byUs(1)] },
    'keeps 2:2, deregistered by member, sends record',
  ],
  [
    'a connection to this member that has just ended',
    { known: [1, CLOSED, byUs(1)], before: REMOTE, sent: [2, OPEN, REMOTE, byUs(1)] },
    'keeps 2:1, disconnected by member, unhealthy, sends record',
  ],
  [
    'an older version of an HTTP instance still shows that its client lives',
    { known: [2, OPEN], before: BEATS, sent: [1, OPEN, BEATS] },
    'is heard',
  ],
  [
    'an older version of another connection shows nothing',
    { known: [2, OPEN, byOther(2)], before: REMOTE, sent: [1, OPEN, REMOTE, byOther(1)] },
    '',
  ],
  ['a repeated tombstone', { known: [2, GONE], sent: [2, GONE, BEATS] }, ''],
  [
    'a peer has given up a client that is connected to this member',
    {
      known: [1, OPEN, byUs(1)],
      before: LOCAL,
      sent: [2, OPEN, { ...LOCAL_CHANGED, healthy: false, unheardConnection: LOCAL.connection }],
    },
    'updated by here',
  ],
  [
    'an expired update of an instance that this member has',
    { known: [1, OPEN], before: BEATS, sent: [2, OPEN, CHANGED], ageMs: HOUR },
    'refuses 2:0',
  ],
  [
    'the same in a snapshot, whose age the lease judges later',
    { known: [1, OPEN], before: BEATS, sent: [2, OPEN, CHANGED], ageMs: HOUR, isNews: false },
    'keeps 2:0, updated by member',
  ],
  [
    'an old HTTP registration that succeeds a connection',
    {
      known: [1, OPEN, byOther(1)],
      before: { ...REMOTE, httpRegistration: registrationOf(BEATS) },
      sent: [2, OPEN, BEATS],
      ageMs: HOUR,
    },
    'keeps 2:0, updated by member',
  ],
  [
    'an excuse keeps a healthy instance',
    { known: [1, OPEN], before: BEATS, sent: [2, OPEN, CHANGED], ageMs: HOUR, situation: EXCUSED },
    'keeps 2:0, updated by member',
  ],
  [
    'an excuse does not bring back an unhealthy instance',
    { known: [1, OPEN], before: SILENT, sent: [2, OPEN, CHANGED], ageMs: HOUR, situation: EXCUSED },
    'keeps 2:0, updated by member, unhealthy',
  ],
  [
    'an excuse does not bring back a removed instance',
    { sent: [2, OPEN, CHANGED], ageMs: HOUR, situation: EXCUSED },
    'refuses 2:0',
  ],
  [
    'a recent heartbeat brings back an unhealthy instance',
    { known: [1, OPEN], before: SILENT, sent: [2, OPEN, BEATS] },
    'keeps 2:0, updated by member',
  ],
  [
    'without removals, an expired heartbeat is stored for the lease to judge',
    { sent: [1, OPEN, BEATS], ageMs: HOUR, removesInstances: false },
    'keeps 1:0, registered by member',
  ],
  [
    'without removals, an expired connection is stored as unheard',
    { sent: [1, OPEN, REMOTE, byOther(1)], ageMs: HOUR, removesInstances: false },
    'keeps 1:0, registered by member, unheard',
  ],
  [
    'an expired update leaves an unheard connection unheard',
    {
      known: [1, OPEN, byOther(1)],
      before: UNHEARD,
      sent: [2, OPEN, REMOTE, byOther(1)],
      ageMs: HOUR,
      removesInstances: false,
    },
    'keeps 2:0, updated by member, unheard',
  ],
  [
    'the same version, freshly confirmed, brings back an unheard connection',
    { known: [1, OPEN, byOther(1)], before: UNHEARD, sent: [1, OPEN, REMOTE, byOther(1)] },
    'keeps 1:0, recovered by member',
  ],
  [
    'the same version does not if it has expired',
    {
      known: [1, OPEN, byOther(1)],
      before: UNHEARD,
      sent: [1, OPEN, REMOTE, byOther(1)],
      ageMs: HOUR,
    },
    '',
  ],
  [
    'the same version does not if its sender has given up the connection too',
    { known: [1, OPEN, byOther(1)], before: UNHEARD, sent: [1, OPEN, UNHEARD, byOther(1)] },
    '',
  ],
  [
    'the same version does not if it comes from a snapshot',
    {
      known: [1, OPEN, byOther(1)],
      before: UNHEARD,
      sent: [1, OPEN, REMOTE, byOther(1)],
      isNews: false,
    },
    'is heard',
  ],
])('%s', (_, testCase, expected) => {
  const { before, isNews: isLive = true, wasAbsent = false } = testCase
  const name = recordIdOf(ORDERS, BEATS.key)
  const identity = { name, ref: ORDERS, key: BEATS.key }
  const [knownAt, knownStage = OPEN, knownHolder] = testCase.known ?? []
  const version = { by: OTHER, stage: knownStage, holder: knownHolder, lastSeenAt: NOW }
  const record = knownAt === undefined ? undefined : { ...identity, ...version, at: knownAt }
  const known: LocalRecordState = { ...identity, record, instance: before }
  const isOpen = (_ref: unknown, { connection }: Instance): boolean =>
    connection === LOCAL.connection
  const taker = {
    self: { member: SELF, start: 1 },
    now: NOW,
    isLive,
    wasAbsent,
    situation: testCase.situation ?? plainSituation(NOW),
    removesInstances: testCase.removesInstances ?? true,
    isConnected: isOpen,
  }
  const result = mergeRecord(sentOf(testCase), known, taker)
  const { change } = result
  const outcome = [
    result.record && `keeps ${result.record.at}:${result.record.stage}`,
    change && 'reason' in change && `${change.reason} by ${change.origin}`,
    change?.kind === 'instance_put' && describeHealth(change.after),
    result.send && `sends ${result.send}`,
    result.rejected && `refuses ${result.rejected.at}:${result.rejected.stage}`,
    result.isHeartbeat && 'is heard',
  ]
  expect(outcome.filter(Boolean).join(', ')).toBe(expected)
  // Values from another member never detach an instance from its local connection.
  if (change?.kind === 'instance_put' && before === LOCAL) {
    expect(change.after).toMatchObject({ weight: 5, connection: LOCAL.connection, healthy: true })
  }
})

function describeHealth(after: Instance): string | undefined {
  if (after.healthy) return undefined
  return isUnheard(after) ? 'unheard' : 'unhealthy'
}

function sentOf({ sent: [at, stage, after, holder], ageMs = 0 }: Case): WireRecord {
  const value = stage === GONE ? '1' : encodeInstanceRecord(after)
  return { path: instanceRecordKey(ORDERS, after.key), at, by: OTHER, stage, holder, ageMs, value }
}
