/** The time in which lookups were recorded. A name may have been asked for at any other time. */
export interface ObservationJson {
  readonly since: string
  /** The time since which addresses are known, or null if a member keeps none. */
  readonly clientsSince: string | null
  /** The times in which a server was down, or whose lookups it has lost in a crash. */
  readonly gaps: readonly {
    readonly from: string
    readonly to: string
    readonly member: string | null
  }[]
  readonly silentMembers: readonly string[]
}

export interface CallerServiceJson {
  readonly namespace: string
  readonly group: string
  readonly name: string
}

export interface CallerJson {
  readonly ip: string
  readonly lastAskedAt: string
  /** From the PTR of a stored record or a zone file. */
  readonly hostName: string | null
  /** Up to five services that have an instance at the address. */
  readonly services: readonly CallerServiceJson[]
  /** The names that the client has asked for. */
  readonly names: readonly string[]
}

/** Why a name may be in use although no lookup was observed. */
export interface BlindSpotsJson {
  /** When the name was added, if that is within the period. */
  readonly addedAt?: string | undefined
  /** Present if a secondary serves the name's zone, and answers lookups itself. */
  readonly hasSecondaries?: true | undefined
}

export interface CallersResponse extends BlindSpotsJson {
  /** Null if no lookup was observed. */
  readonly lastAskedAt: string | null
  /** A record's name, or a service's name and its extra names. */
  readonly names: readonly { readonly name: string; readonly lastAskedAt: string | null }[]
  readonly clientCount: number
  /** False if some clients did not fit in a member's table. */
  readonly isWhole: boolean
  /** The latest first. Null if the caller may not see addresses. */
  readonly clients: readonly CallerJson[] | null
  readonly observation: ObservationJson
}

interface LookupJson {
  readonly name: string
  readonly lastAskedAt: string
  /** Null for a record. */
  readonly service: CallerServiceJson | null
}

export interface LookupsResponse {
  /** The number of names, including those beyond the limit. */
  readonly count: number
  /** False if some clients did not fit in a member's table. */
  readonly isWhole: boolean
  /** The latest first. */
  readonly names: readonly LookupJson[]
  readonly observation: ObservationJson
}

export interface CallersResetResponse {
  /** The members that did not confirm, and may still have addresses. */
  readonly missedMembers: readonly string[]
}

export interface ProxiesResponse {
  /** True if a name of the service had an SRV lookup in the last minute, or a member is silent. */
  readonly mayHaveProxies: boolean
  /** The members that did not reply. */
  readonly silentMembers: readonly string[]
}
