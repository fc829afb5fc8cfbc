export interface ForwardLimits {
  /** Maximum number of concurrent lookups. `perClientMax` limits one client's share. */
  readonly inFlightMax: number
  readonly perClientMax: number
}

/** Identifies the clients that share a limit. */
export type ClientKey = number | string

export interface LookupOwner {
  readonly client: ClientKey
  /** Identifies the names that are likely to fail together. */
  readonly domain: string
}

/** Only this many of the oldest lookups are compared, to bound the work for one query. */
const CANDIDATES_MAX = 64
/** So many counters of zero are kept, because a Map allocates if keys keep coming and going. */
const IDLE_CLIENTS_MAX = 256

/**
 * Limits concurrent upstream lookups, in total and per client. There is no queue, because healthy
 * names would wait in it behind dead ones. At a limit, a new lookup displaces an old one.
 */
export class ForwardAdmission<T extends LookupOwner> {
  readonly #limits: ForwardLimits
  readonly #isOverdue: (lookup: T) => boolean
  /** The running lookups, oldest first. */
  readonly #all = new Set<T>()
  readonly #byClient = new Map<ClientKey, Set<T>>()
  readonly #byDomain = new Map<string, Set<T>>()
  readonly #reservedByClient = new Map<ClientKey, number>()
  #reserved = 0

  constructor(limits: ForwardLimits, isOverdue: (lookup: T) => boolean) {
    this.#limits = limits
    this.#isOverdue = isOverdue
  }

  /** The number of lookups, including those that only have a reservation. */
  get size(): number {
    return this.#all.size + this.#reserved
  }

  hasRoom(client: ClientKey): boolean {
    return !this.isClientFull(client) && this.size < this.#limits.inFlightMax
  }

  isClientFull(client: ClientKey): boolean {
    const reserved = this.#reservedByClient.get(client) ?? 0
    return (this.#byClient.get(client)?.size ?? 0) + reserved >= this.#limits.perClientMax
  }

  /** Counts a lookup that runs elsewhere. It cannot be displaced. */
  reserve(client: ClientKey): void {
    this.#reserved++
    this.#reservedByClient.set(client, (this.#reservedByClient.get(client) ?? 0) + 1)
  }

  unreserve(client: ClientKey): void {
    this.#reserved--
    const left = (this.#reservedByClient.get(client) ?? 0) - 1
    if (left > 0 || this.#reservedByClient.size <= IDLE_CLIENTS_MAX)
      this.#reservedByClient.set(client, left)
    else this.#reservedByClient.delete(client)
  }

  /** Returns the oldest lookup that fills a limit of the client, or undefined if there is room. */
  findBlocker(client: ClientKey): T | undefined {
    return this.#fullSetOf(client)?.values().next().value
  }

  /**
   * Returns the lookup that must end to make room for `newcomer`. Prefers an overdue lookup, then
   * the busiest domain and client. Returns undefined if `newcomer` must be rejected instead: if
   * equal lookups displaced each other before their responses were due, none would finish.
   */
  chooseDisplaced(newcomer: LookupOwner): T | undefined {
    const { client } = newcomer
    // Once admitted, the newcomer would add one to its client and one to its domain.
    const load = this.#loadOf(newcomer) + 2
    return this.chooseOverdue(client) ?? this.#findBusiest(this.#listCandidates(client), load)
  }

  /** Returns the overdue lookup that should make room for a client's new one, if there is any. */
  chooseOverdue(client: ClientKey): T | undefined {
    return this.#findBusiest(this.#listCandidates(client).filter(this.#isOverdue), 0)
  }

  add(lookup: T): void {
    this.#all.add(lookup)
    this.#byClient.getOrInsertComputed(lookup.client, () => new Set()).add(lookup)
    this.#byDomain.getOrInsertComputed(lookup.domain, () => new Set()).add(lookup)
  }

  delete(lookup: T): void {
    this.#all.delete(lookup)
    deleteFromGroup(this.#byClient, lookup.client, lookup)
    deleteFromGroup(this.#byDomain, lookup.domain, lookup)
  }

  /** Returns the lookups that fill a limit of the client, or undefined if there is room. */
  #fullSetOf(client: ClientKey): ReadonlySet<T> | undefined {
    if (this.isClientFull(client)) return this.#byClient.get(client)
    return this.size >= this.#limits.inFlightMax ? this.#all : undefined
  }

  #listCandidates(client: ClientKey): readonly T[] {
    return this.#fullSetOf(client)?.values().take(CANDIDATES_MAX).toArray() ?? []
  }

  /** Returns the first of the lookups with the highest load, if that load exceeds `floor`. */
  #findBusiest(lookups: readonly T[], floor: number): T | undefined {
    let chosen: T | undefined
    let highest = floor
    for (const lookup of lookups) {
      const load = this.#loadOf(lookup)
      if (load <= highest) continue
      chosen = lookup
      highest = load
    }
    return chosen
  }

  #loadOf({ client, domain }: LookupOwner): number {
    return (this.#byClient.get(client)?.size ?? 0) + (this.#byDomain.get(domain)?.size ?? 0)
  }
}

function deleteFromGroup<K, T>(groups: Map<K, Set<T>>, key: K, item: T): void {
  const group = groups.get(key)
  group?.delete(item)
  if (group?.size === 0) groups.delete(key)
}
