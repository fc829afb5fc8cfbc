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
  /** Present if the address has further services. */
  readonly hasMoreServices?: true | undefined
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

/** A service, or with `ip` and `port` one of its addresses. Neither needs to exist any more. */
export interface FreeSubjectJson {
  readonly namespaceId?: string | undefined
  readonly groupName?: string | undefined
  readonly serviceName: string
  readonly ip?: string | undefined
  readonly port?: number | string | undefined
}

/** When an address of a service may be stopped. */
export interface FreeTimeJson {
  readonly namespace: string
  readonly service: string
  readonly ip: string
  readonly port: number
  /** Milliseconds until `freeAt`, or 0. The time can still grow, so ask again when it is up. */
  readonly freeInMs: number
  readonly freeAt: string
  /** Who is the last to let go. `last_instance` is a proxy that keeps a name's last instance. */
  readonly waitsFor: 'caches' | 'proxies' | 'callers' | 'last_instance'
  /** True if the address is in traffic. It is then not free, whatever the time. */
  readonly isServed: boolean
  /**
   * True if all instances that took over have failed since. The address is then not free either.
   */
  readonly isNeeded: boolean
  /** The bridges whose other registry still offers the address. It is not free while any does. */
  readonly offeredBy: readonly string[]
}

export interface FreeTimesResponse {
  readonly instances: readonly FreeTimeJson[]
  /** The members that did not reply, and may still return the instances. */
  readonly silentMembers: readonly string[]
}
