import type { ResponsibleCounts } from '../../core/nacos/encode-operator.ts'
import { servicesOf } from '../../core/registry/state.ts'
import type { Registry } from '../registry/registry.ts'
import type { Membership } from './membership.ts'
import type { EngineClock } from '../ports.ts'
import { ScanQueue } from '../time/scan-queue.ts'

/**
 * The counts are cached for this many milliseconds per service scanned. This keeps recounting below
 * 1% of this member's time.
 */
const CACHE_MS_PER_SERVICE = 0.1

interface OwnedCountsDeps {
  readonly registry: Registry
  readonly membership: Membership
  readonly clock: Pick<EngineClock, 'now' | 'after'>
}

/**
 * Counts the services and instances that this member owns. Counts on demand, because ownership is
 * computed per service and changes with membership.
 */
export class OwnedCounts {
  readonly #deps: OwnedCountsDeps
  readonly #scans: ScanQueue
  #cached: Promise<ResponsibleCounts> | undefined
  #cachedUntil = 0

  constructor(deps: OwnedCountsDeps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
  }

  /**
   * Returns the numbers of services and instances that this member owns. The result is cached for a
   * time proportional to the service count (10 s for 100,000 services).
   */
  read(): Promise<ResponsibleCounts> {
    if (this.#cached === undefined || this.#deps.clock.now() >= this.#cachedUntil) {
      this.#cachedUntil = Infinity
      this.#cached = this.#count()
    }
    return this.#cached
  }

  async #count(): Promise<ResponsibleCounts> {
    const { registry, membership, clock } = this.#deps
    let scanned = 0
    const all = Iterator.from(registry.snapshot.namespaces.values()).flatMap(servicesOf)
    const owned = await this.#scans.filter('', all, ({ ref }) => {
      scanned++
      return membership.isOwner(ref)
    })
    this.#cachedUntil = clock.now() + scanned * CACHE_MS_PER_SERVICE
    return {
      services: owned.length,
      instances: owned.reduce((sum, { instances }) => sum + instances.size, 0),
    }
  }
}
