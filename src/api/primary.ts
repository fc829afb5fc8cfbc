/** One server of a database service. */
export interface PrimaryServerJson {
  /** `host:port`. */
  readonly address: string
  /** False for a rival or the recorded primary that is no longer an instance of the service. */
  readonly isRegistered: boolean
  /** The role that Cairn assigns. A superseded server has that role even while it is down. */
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
  readonly timeline: string | null
  readonly systemId: string | null
  readonly position: string | null
  /** When the server reported the three values above. Null if that is not known. */
  readonly evidenceAt: string | null
}

export interface PrimaryResponse {
  readonly namespace: string
  readonly service: string
  /**
   * `unconfirmed` means that the login rule keeps the primary. `pending` means that a server claims
   * the role, but is not stored yet. `unknown` means that this member cannot know the roles.
   */
  readonly state: 'confirmed' | 'unconfirmed' | 'contested' | 'pending' | 'none' | 'unknown'
  /** The stored primary as `host:port`, even while it is down. Null if there has been none. */
  readonly recordedPrimary: string | null
  /** The operator who named the recorded primary. Null if nobody did, or if it is not known. */
  readonly namedBy: string | null
  /** The start of a stored contest or of the login rule. */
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
  readonly superseded: readonly string[]
}
