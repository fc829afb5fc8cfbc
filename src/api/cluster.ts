export interface ClusterResponse {
  /**
   * The members' states other than the usual one: `loading`, `partial`, `minority`, `regaining`
   * or `unfit`.
   */
  readonly states: readonly { readonly member: string; readonly state: string }[]
  /** The etcd leader. Null if there is no quorum, or if etcd denies its status to Cairn's user. */
  readonly leader: string | null
  /** True if etcd is out of space, so durable writes fail. */
  readonly isFull: boolean
  /** The store revision that this member has applied. */
  readonly revision: number | null
  readonly members: readonly MemberJson[]
  /** The `host:port` of each server's HTTP API, by member name. Empty in standalone mode. */
  readonly httpAddresses: Readonly<Record<string, string>>
  /** Present if this member has `access.require_tls`. */
  readonly requiresTls?: true
  readonly health: ClusterHealthJson
  /** Empty without `cluster.floating_address`. Has two entries while that setting is changed. */
  readonly floatingAddresses: readonly FloatingAddressJson[]
}
export interface FloatingAddressJson {
  readonly address: string
  /** The names of the reachable members that hold the address, normally one. */
  readonly holders: readonly string[]
}
export interface ClusterHealthJson {
  /**
   * The state of the members and etcd. `failing` means that durable writes fail on all members.
   * Other problems, such as a failing webhook, leave it `healthy`.
   */
  readonly status: 'healthy' | 'degraded' | 'failing'
  /** One sentence, such as "Healthy: tolerates the loss of 1 member". */
  readonly verdict: string
  /** The number of further members that may fail before writes or all servers stop. */
  readonly toleratedFailures: number
  /** The problems, the most severe first. */
  readonly problems: readonly ClusterProblemJson[]
}
export interface ClusterProblemJson {
  /** A stable identifier such as `etcd_down`. Later releases may add codes. */
  readonly code: string
  /** `error` means that some requests fail now. */
  readonly severity: 'error' | 'warning'
  readonly members: readonly string[]
  /** The affected settings, zones, certificates, versions, addresses, bridges or webhooks. */
  readonly subjects: readonly string[]
  readonly area: 'cluster' | 'server' | 'service'
  /** Up to 100 affected services, those that are down first. */
  readonly services?:
    | readonly { readonly namespace: string; readonly group: string; readonly name: string }[]
    | undefined
  readonly message: string
  /** The figure or error text in `message`. */
  readonly detail?: string | undefined
  /** What users notice. */
  readonly effect: string
  /** When and where to run `command`. */
  readonly advice: string
  readonly command: string
}
export interface MemberJson {
  /** The member's name, or '' if only its address is known. */
  readonly name: string
  /** The member's address, or '' in standalone mode. */
  readonly address: string
  /** The state of the member's Cairn server, or null if the member runs only etcd. */
  readonly server: 'STARTING' | 'UP' | 'SUSPICIOUS' | 'DOWN' | 'ISOLATION' | null
  readonly version: string | null
  /** The abbreviated Git commit, or null if not reported. */
  readonly commit: string | null
  /** The member's Raft role, or null if etcd is external. */
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'unreachable' | null
  /** The member's replication lag, as the number of changes that it is behind the other members. */
  readonly lag: number | null
  readonly term: number | null
  readonly index: number | null
  readonly revision: number | null
  readonly etcd: string | null
  readonly diskBytes: number | null
  /** The member's start time, or null if not reported. */
  readonly startedAt: string | null
  /** The free space in bytes on the disk that holds the member's data directory. */
  readonly freeBytes: number | null
  /** The earliest expiry time among the member's certificates. */
  readonly certificateEndsAt: string | null
  /**
   * The number of services for which this member is responsible. Null if not reported or in
   * standalone mode.
   */
  readonly services: number | null
  readonly instances: number | null
  /** The member's recent DNS response rate, or null if not reported. */
  readonly answersPerSecond: number | null
  /**
   * The state of each peer (alive, suspect or dead) as seen by this member, or null if not
   * reported.
   */
  readonly hears: readonly PeerLivenessJson[] | null
  /** True if the cluster keeps working when this member stops. */
  readonly mayStop: boolean
  /**
   * True if the member's server is up and has no instances that wait for their clients to register
   * again, or if the member runs only etcd. The cluster has settled when all members have.
   */
  readonly isSettled: boolean
}
export interface PeerLivenessJson {
  /** The peer's name, or its address if the name is unknown. */
  readonly name: string
  readonly state: 'alive' | 'suspect' | 'dead'
  readonly silentMs: number
}

export interface SharedSettingsResponse {
  /** The member's shared settings and zone files, in a format that only Cairn reads. */
  readonly packed: string
}
