export interface ForwardLimits {
  /** Maximum number of concurrent lookups. `perClientMax` limits one client's share. */
  readonly inFlightMax: number
  readonly perClientMax: number
}

export interface LookupOwner {
  readonly client: string
  /** Identifies the names that are likely to fail together. */
  readonly domain: string
}

/** Only this many of the oldest lookups are compared, to bound the work for one query. */
const CANDIDATES_MAX = 64

/**
 * Limits concurrent upstream lookups, in total and per client. There is no queue, because healthy
 * names would wait in it behind dead ones. At a limit, a new lookup displaces an old one.
 */
export class ForwardAdmission<T extends LookupOwner> {
  readonly #limits: ForwardLimits
  readonly #isOverdue: (lookup: T) => boolean
  /** The running lookups, oldest first. */
  readonly #all = new Set<T>()
  readonly #byClient = new Map<string, Set<T>>()
  readonly #byDomain = new Map<string, Set<T>>()

  constructor(limits: ForwardLimits, isOverdue: (lookup: T) => boolean) {
    this.#limits = limits
    this.#isOverdue = isOverdue
  }

  /** Returns the oldest lookup that fills a limit of the client, or undefined if there is room. */
  findBlocker(client: string): T | undefined {
    return this.#fullSetOf(client)?.values().next().value
  }

  /**
   * Returns the lookup that must end to make room for `newcomer`. Prefers an overdue lookup, then
   * the busiest domain and client. Returns undefined if `newcomer` must be rejected instead: if
   * equal lookups displaced each other before their responses were due, none would finish.
   */
  chooseDisplaced(newcomer: LookupOwner): T | undefined {
    const full = this.#fullSetOf(newcomer.client)
    const oldest = full?.values().take(CANDIDATES_MAX).toArray() ?? []
    const overdue = oldest.filter(this.#isOverdue)
    let chosen: T | undefined
    // Once admitted, the newcomer would add one to its client and one to its domain.
    let highest = overdue.length > 0 ? 0 : this.#loadOf(newcomer) + 2
    for (const lookup of overdue.length > 0 ? overdue : oldest) {
      const load = this.#loadOf(lookup)
      if (load <= highest) continue
      chosen = lookup
      highest = load
    }
    return chosen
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
  #fullSetOf(client: string): ReadonlySet<T> | undefined {
    const own = this.#byClient.get(client)
    if (own !== undefined && own.size >= this.#limits.perClientMax) return own
    return this.#all.size >= this.#limits.inFlightMax ? this.#all : undefined
  }

  #loadOf({ client, domain }: LookupOwner): number {
    return (this.#byClient.get(client)?.size ?? 0) + (this.#byDomain.get(domain)?.size ?? 0)
  }
}

function deleteFromGroup<T>(groups: Map<string, Set<T>>, key: string, item: T): void {
  const group = groups.get(key)
  group?.delete(item)
  if (group?.size === 0) groups.delete(key)
}
