import type { EtcdStatus } from '../../../core/cluster/raft-status.ts'
import { ProtoReader, ProtoWriter, type EtcdMethod } from './wire.ts'

/** A member of an etcd cluster. */
export interface EtcdMember {
  readonly id: string
  /** The etcd member's name. Empty until the member has started for the first time. */
  readonly name: string
  readonly peerUrls: readonly string[]
  readonly clientUrls: readonly string[]
  /** True if the member replicates data but does not vote yet. */
  readonly isLearner: boolean
}

const encodeEmpty: (request: void) => Uint8Array = () => new Uint8Array()

export const MEMBER_LIST: EtcdMethod<void, readonly EtcdMember[]> = {
  path: '/etcdserverpb.Cluster/MemberList',
  encode: encodeEmpty,
  decode: (bytes) => decodeMembers(bytes, 2),
}

/** etcd method that adds a member and returns the resulting member list. */
export const MEMBER_ADD: EtcdMethod<
  { readonly peerUrls: readonly string[]; readonly isLearner: boolean },
  readonly EtcdMember[]
> = {
  path: '/etcdserverpb.Cluster/MemberAdd',
  encode: ProtoWriter.of(({ peerUrls, isLearner }, writer) => {
    for (const url of peerUrls) writer.text(1, url)
    writer.number(2, isLearner)
  }),
  decode: (bytes) => decodeMembers(bytes, 3),
}

export const MEMBER_REMOVE: EtcdMethod<string, readonly EtcdMember[]> = {
  path: '/etcdserverpb.Cluster/MemberRemove',
  encode: ProtoWriter.of((value, writer) => void writer.id(1, value)),
  decode: (bytes) => decodeMembers(bytes, 2),
}

/**
 * etcd method that promotes a learner to a voting member. Fails with `invalid_argument` if it has
 * not caught up.
 */
export const MEMBER_PROMOTE: EtcdMethod<string, readonly EtcdMember[]> = {
  ...MEMBER_REMOVE,
  path: '/etcdserverpb.Cluster/MemberPromote',
}

/** etcd method that makes the member with the given ID the leader. Only the leader accepts it. */
export const MOVE_LEADER: EtcdMethod<string, void> = {
  ...MEMBER_REMOVE,
  path: '/etcdserverpb.Maintenance/MoveLeader',
  decode: () => undefined,
}

export const MEMBER_STATUS: EtcdMethod<void, EtcdStatus> = {
  path: '/etcdserverpb.Maintenance/Status',
  encode: encodeEmpty,
  decode(bytes) {
    let version = ''
    let leader = ''
    let isFull = false
    const numbers = new Map<number, number>()
    ProtoReader.read(bytes, (field, reader) => {
      if (field === 2) version = reader.text()
      else if (field === 4) leader = reader.id()
      else if (field === 8) isFull ||= reader.text().includes('NOSPACE')
      else if (INTEGER_FIELDS.has(field)) numbers.set(field, reader.number())
    })
    const of = (field: number): number => numbers.get(field) ?? 0
    const raft = { index: of(5), term: of(6), applied: of(7), leader: leader || undefined }
    // Only etcd 3.6 and later report the quota.
    const sizes = { fileBytes: of(3), usedBytes: of(9), quotaBytes: numbers.get(12) }
    return { version, ...raft, ...sizes, isFull }
  },
}

/** Protobuf field numbers of the integer fields in etcd's status response. */
const INTEGER_FIELDS: ReadonlySet<number> = new Set([3, 5, 6, 7, 9, 12])

/** etcd method that exchanges a user name and password for a token. */
export const AUTHENTICATE: EtcdMethod<
  { readonly name: string; readonly password: string },
  string
> = {
  path: '/etcdserverpb.Auth/Authenticate',
  encode: ProtoWriter.of(({ name, password }, writer) => {
    writer.text(1, name).text(2, password)
  }),
  decode(bytes) {
    let token = ''
    ProtoReader.read(bytes, (field, reader) => {
      if (field === 2) token = reader.text()
    })
    return token
  },
}

function decodeMembers(bytes: Uint8Array, membersField: number): readonly EtcdMember[] {
  const members: EtcdMember[] = []
  ProtoReader.read(bytes, (field, reader) => {
    if (field === membersField) members.push(readMember(reader))
  })
  return members
}

function readMember(reader: ProtoReader): EtcdMember {
  let id = ''
  let name = ''
  let isLearner = false
  const [peerUrls, clientUrls]: [string[], string[]] = [[], []]
  reader.message((field) => {
    if (field === 1) id = reader.id()
    else if (field === 2) name = reader.text()
    else if (field === 3) peerUrls.push(reader.text())
    else if (field === 4) clientUrls.push(reader.text())
    else if (field === 5) isLearner = reader.number() === 1
  })
  return { id, name, peerUrls, clientUrls, isLearner }
}
