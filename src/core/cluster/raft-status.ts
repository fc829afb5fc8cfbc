/** The status that one etcd member reports. */
export interface EtcdStatus {
  /** ID of the leader that this etcd member follows. Undefined if it gets no entries from one. */
  readonly leader: string | undefined
  readonly term: number
  /** Raft index of the last committed entry. `applied` is that of the last applied entry. */
  readonly index: number
  readonly applied: number
  readonly version: string
  /** Size of the etcd database file. `usedBytes` is the part in use. */
  readonly fileBytes: number
  readonly usedBytes: number
  /** The file size at which etcd rejects writes, if it is known. */
  readonly quotaBytes?: number | undefined
  /** True if any etcd member reached its storage quota, in which case all reject writes. */
  readonly isFull: boolean
}

/** The state of the shared store as seen by one member. */
export interface StoreStatus {
  /** True if writes are possible and changes are being received. */
  readonly isReachable: boolean
  /** Like `isReachable`, but stays true while writes wait for a move to another etcd. */
  readonly canWrite: boolean
  /** Raft status, or undefined if no etcd is reachable. */
  readonly etcd: Pick<EtcdStatus, 'leader' | 'term' | 'index' | 'applied'> | undefined
  /** Revision of this member's local replica of the store. */
  readonly revision: number
  /** Revision of the last change that the replica has received since its load, or 0. */
  readonly lastChange?: number
  /** True if etcd lacks the data that the local replica holds. */
  readonly isDataLost: boolean
  /** True if etcd needs a compaction and denies this member the permission. */
  readonly isCompactionRefused: boolean
}

/** A small write fits in one packet, so it passes a path with an MTU fault. */
export type WriteSize = 'small' | 'large'

/** The validity period of a certificate, in wall-clock ms. */
export interface CertificateValidity {
  readonly startsAt?: number | undefined
  readonly endsAt: number
}

/**
 * An entry of etcd's member list with its status, which is undefined if that member is unreachable.
 */
export interface EtcdMemberStatus {
  readonly id: string
  /** The etcd member's name. Empty until its first start. */
  readonly name: string
  /** IP address or hostname of the etcd member. */
  readonly host: string
  readonly isLearner: boolean
  readonly status: EtcdStatus | undefined
  /** The ID of the store in this etcd, and the revision at which this etcd has written that ID. */
  readonly storeOrigin?: { readonly store: string; readonly revision: number } | undefined
  /** The certificate that the etcd member presented. */
  readonly certificate?: CertificateValidity | undefined
  /** True if the etcd member is unreachable because its certificate has expired. */
  readonly isCertificateExpired?: boolean
  /** True if its port is open while no etcd responds. A starting etcd first waits for a quorum. */
  readonly isListening?: boolean
}

/** An etcd member's role. A `candidate` responds but has no leader. A `learner` cannot vote yet. */
type RaftRole = 'leader' | 'follower' | 'candidate' | 'learner' | 'unreachable'

export interface RaftMember extends EtcdMemberStatus {
  readonly role: RaftRole
  /** Number of committed log entries that this member has not yet applied. */
  readonly lag: number
}

export interface RaftView {
  /** The etcd members, sorted by name. */
  readonly members: readonly RaftMember[]
  /** The Raft leader. Undefined without a quorum, in which case durable writes fail. */
  readonly leader: RaftMember | undefined
  /** True if the storage quota is reached. Durable writes fail until space is freed. */
  readonly isFull: boolean
}

export function buildRaftView(statuses: readonly EtcdMemberStatus[]): RaftView {
  const terms = statuses.map(({ status }) => status?.term ?? 0)
  const term = Math.max(0, ...terms)
  const index = Math.max(0, ...statuses.map(({ status }) => status?.index ?? 0))
  const members = statuses
    .map((member) => {
      const lag = member.status === undefined ? 0 : index - member.status.applied
      return { ...member, role: roleOf(member, term), lag }
    })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const isFull = members.some(({ status }) => status?.isFull === true)
  return { members, leader: members.find(({ role }) => role === 'leader'), isFull }
}

/**
 * Returns an etcd member's role. The term is checked because a partitioned leader still reports
 * itself as leader for a while.
 */
function roleOf({ id, status, isLearner }: EtcdMemberStatus, term: number): RaftRole {
  if (status === undefined) return 'unreachable'
  if (isLearner) return 'learner'
  if (status.leader === undefined) return 'candidate'
  return status.leader === id && status.term === term ? 'leader' : 'follower'
}

const STANDALONE_STATUS: EtcdStatus = {
  leader: '0',
  term: 0,
  index: 0,
  applied: 0,
  version: '',
  fileBytes: 0,
  usedBytes: 0,
  isFull: false,
}

/** Returns the Raft view of a standalone server: a single leader with an empty host. */
export function standaloneRaftView(name: string): RaftView {
  return buildRaftView([{ id: '0', name, host: '', isLearner: false, status: STANDALONE_STATUS }])
}

const ACTIVE_ROLES: ReadonlySet<RaftRole> = new Set<RaftRole>(['leader', 'follower'])

/** Returns true if the cluster still has a quorum while the given member is stopped. */
export function hasQuorumWithout({ members }: RaftView, stopped: RaftMember | undefined): boolean {
  const voters = members.filter(({ isLearner }) => !isLearner)
  const remaining = voters.filter((member) => ACTIVE_ROLES.has(member.role) && member !== stopped)
  return 2 * remaining.length > voters.length
}

/**
 * Returns the size of a test write. The TLS handshakes behind a view have large packets too. If
 * they fail, a large write would tell nothing new, and would block the small ones that still pass.
 */
export function chooseProbeSize(view: RaftView): WriteSize {
  return view.leader !== undefined && hasQuorumWithout(view, undefined) ? 'large' : 'small'
}
