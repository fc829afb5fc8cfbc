import { expect, test } from 'vitest'
import type { EtcdMember } from '../../../src/adapters/etcd/proto/cluster.ts'
import { checkAdmission } from '../../../src/app/cluster/admission.ts'
import {
  parseMembers,
  reconcileMembers,
  type ClusterMember,
} from '../../../src/app/cluster/member-list.ts'
import { buildRaftView } from '../../../src/core/cluster/raft-status.ts'

const NOW = 1_000_000
const NO_HINTS = { members: [], etcd: [] }

function member(text: string, joiningSince?: number): ClusterMember {
  const [parsed] = parseMembers([{ text, joiningSince }])
  if (parsed === undefined) throw new Error(text)
  return parsed
}

function etcd(name: string, host: string, isLearner = false): EtcdMember {
  return { id: host, name, peerUrls: [`https://${host}:2380`], clientUrls: [], isLearner }
}

const A = member('a=10.0.0.1:7000')
const B = member('b=10.0.0.2')
const ETCD_A = etcd('a', '10.0.0.1')
const ETCD_B = etcd('b', '10.0.0.2')

test("a cluster's first list has all of etcd's members, even if the settings are outdated", () => {
  const hints = { members: [A, B], etcd: ['https://10.0.0.1:2379', 'https://10.0.0.3:2379'] }
  const listed = [etcd('w', '10.0.0.3'), etcd('d', '[fd00::4]'), ETCD_A]
  expect(reconcileMembers([], listed, hints)).toEqual([
    A,
    member('d=[fd00::4]'),
    { ...member('w=10.0.0.3'), isWitness: true },
  ])
})

test.each<[string, ClusterMember, readonly EtcdMember[], readonly ClusterMember[]]>([
  ['that etcd no longer has is dropped', B, [], []],
  ['that is not in etcd yet stays', member(B.text, 5), [], [member(B.text, 5)]],
  [
    'that is a learner stays joining',
    member(B.text, 5),
    [etcd('', B.host, true)],
    [member(B.text, 5)],
  ],
  [
    'with Raft on another network stays',
    B,
    [{ ...etcd('b', '10.1.0.2'), clientUrls: ['https://10.0.0.2:2379'] }],
    [B],
  ],
  ['that votes has joined', member(B.text, 5), [ETCD_B], [B]],
  [
    'is found in any spelling',
    member('b=[FD00:0::2]'),
    [etcd('x', '[fd00::2]')],
    [member('b=[FD00:0::2]')],
  ],
])('a member %s', (_, stored, listed, expected) => {
  expect(reconcileMembers([A, stored], [ETCD_A, ...listed], NO_HINTS)).toEqual([A, ...expected])
})

/** Returns the code and message with which `text` is refused while b is in the given state. */
function refusalOf(text: string, b: ClusterMember, applied: number | undefined): string {
  const isLearner = b.joiningSince !== undefined
  const base = { leader: A.host, term: 1, version: '', fileBytes: 0, usedBytes: 0, isFull: false }
  const statusAt = (index: number) => ({ ...base, index, applied: index })
  const raft = buildRaftView([
    { ...A, id: A.host, isLearner: false, status: statusAt(5_000) },
    { ...b, id: b.host, isLearner, status: applied === undefined ? undefined : statusAt(applied) },
  ])
  try {
    const etcdMembers = [ETCD_A, { ...ETCD_B, clientUrls: [`https://${b.host}:2379`] }]
    checkAdmission({ members: [A, b], etcdMembers }, raft, member(text), NOW)
    return 'admitted'
  } catch (error) {
    return `${(error as { code: string }).code}: ${(error as Error).message}`
  }
}

const RECENT = member(B.text, NOW - 1_000)
const OLD = member(B.text, NOW - 61_000)

test.each<[string, string, ClusterMember, number | undefined, RegExp]>([
  ['a healthy cluster', 'c=10.0.0.3', B, 5_000, /^admitted/],
  ["a member's name", 'b=10.0.0.3', B, 5_000, /^already_exists: b=10.0.0.2/],
  ["a member's address", 'c=10.0.0.2', B, 5_000, /^already_exists: b=10.0.0.2/],
  ['a dead voter', 'c=10.0.0.3', B, undefined, /^conflict: .*`cairn cluster remove b`/],
  ['a recent join', 'c=10.0.0.3', RECENT, undefined, /^unavailable: b is joining/],
  ['an old join that is catching up', 'c=10.0.0.3', OLD, 10, /^unavailable: b is joining/],
  ['an old join that never started', 'c=10.0.0.3', OLD, undefined, /^admitted/],
  ['an old join whose server never started', 'c=10.0.0.3', OLD, 5_000, /^admitted/],
  ['a recent join of the same name', 'b=10.0.0.3', RECENT, 10, /^admitted/],
])('the admission of a member considers %s', (_, text, b, applied, expected) => {
  expect(refusalOf(text, b, applied)).toMatch(expected)
})

test('a join waits for a voter whose etcd has not published its URL yet', () => {
  const list = { members: [B], etcdMembers: [ETCD_B] }
  expect(() => checkAdmission(list, buildRaftView([]), member('c=10.0.0.3'), NOW)).toThrow(
    expect.objectContaining({ code: 'unavailable' }),
  )
})
