/** One server of a database service. */
export interface PrimaryServerJson {
  /** `host:port`. */
  readonly address: string
  /** False for a rival or the recorded primary that is no longer an instance of the service. */
  readonly isRegistered: boolean
  /**
   * The role that Cairn assigns. `superseded` marks a server that may lack the primary's data, such
   * as a former primary, even while it is down. `contested` marks a rival: one of several servers
   * that have claimed to be the primary at the same time.
   */
  readonly role: 'primary' | 'replica' | 'superseded' | 'contested' | null
  /** The role that the server reported in its last check. */
  readonly reports: 'primary' | 'replica' | null
  /** The error code of the last check. Null if the check passed or there is no result. */
  readonly error: string | null
  /** True if the server is drained, disabled or without weight. */
  readonly isDrained?: boolean | undefined
  /** The port of Patroni, if the check asks Patroni instead of the database. */
  readonly patroniPort?: number | undefined
  /** The position among the rivals of a contest. The server that was primary first has 1. */
  readonly order: number | null
  /** True if `systemId` proves that the server shares no history with the recorded primary. */
  readonly isUnrelated?: boolean | undefined
  /** The recorded primary, if this superseded, writable server lacks some of its transactions. */
  readonly lacksWritesOf?: string | undefined
  /** PostgreSQL's timeline, which increases with every promotion. */
  readonly timeline: string | null
  /** PostgreSQL's system identifier, Redis' replication ID, or a UUID of MySQL or Galera. */
  readonly systemId: string | null
  /** How far the server has written or applied its log: an LSN, an offset or a GTID set. */
  readonly position: string | null
  /** When the server reported `timeline`, `systemId` and `position`. Null if that is not known. */
  readonly evidenceAt: string | null
}

export interface PrimaryResponse {
  readonly namespace: string
  readonly service: string
  /**
   * `confirmed` means that a current check has found the recorded primary in that role.
   * `unconfirmed` means that the primary rejects the login of its check or has no free connection.
   * DNS then keeps returning it for the time in `health.keep_primary`. `contested` means that
   * several servers have claimed the role, and DNS returns none. `pending` means that a server
   * claims the role, but Cairn has not stored that yet. `none` means that no eligible server claims
   * the role. `unknown` means that this member cannot know the roles.
   */
  readonly state: 'confirmed' | 'unconfirmed' | 'contested' | 'pending' | 'none' | 'unknown'
  /** The stored primary as `host:port`, even while it is down. Null if there has been none. */
  readonly recordedPrimary: string | null
  /** The operator who named the recorded primary. Null if nobody did, or if it is not known. */
  readonly namedBy: string | null
  /** When the state `contested` or `unconfirmed` began. Null until Cairn has stored that time. */
  readonly since: string | null
  /** False if the member that runs the checks did not respond, so that results are missing. */
  readonly isCurrent: boolean
  /** The rivals in their order, the recorded primary, and then the others. At most 1,000. */
  readonly servers: readonly PrimaryServerJson[]
}

export interface NamePrimaryResponse {
  readonly namespace: string
  readonly service: string
  readonly primary: string
  /** False if the address already was the uncontested primary. */
  readonly changed: boolean
  /** The previous primary, if the checks have shown that the new one lacks transactions of it. */
  readonly lacksWritesOf?: string | undefined
  /** The servers that DNS does not return as the primary until they have replicated from it. */
  readonly superseded: readonly string[]
}
