import type { ServiceRef } from '../registry/state.ts'
import type { RemoteInstance } from './remote-instance.ts'

/** A service's instance counts from the remote registry's catalog. */
export interface CatalogCounts {
  readonly ref: ServiceRef
  readonly instances: number
  readonly healthy: number
}

/**
 * Returns true if a cached remote instance list disagrees with the total or healthy count in the
 * remote service catalog. This suggests that a pushed update was lost.
 */
export function isListStale(
  remote: readonly RemoteInstance[],
  counts: CatalogCounts | undefined,
): boolean {
  const { instances = 0, healthy = 0 } = counts ?? {}
  return (
    remote.length !== instances || remote.filter((instance) => instance.healthy).length !== healthy
  )
}

/** Lower and upper bound of the interval at which each instance list is refetched. */
const RENEW_MIN_MS = 300_000
const RENEW_MAX_MS = 3_300_000
/**
 * The refetch interval grows by this time for each remote instance list, which spreads out the
 * requests.
 */
const RENEW_EACH_MS = 15_000

/**
 * Returns how often to refetch each remote instance list, given the number of lists. Refetching
 * detects lost updates that leave the instance counts unchanged. The interval is at most 55
 * minutes, so each list is refetched hourly even after five minutes in a queue.
 */
export function refetchIntervalMs(lists: number): number {
  return Math.min(Math.max(RENEW_MIN_MS, lists * RENEW_EACH_MS), RENEW_MAX_MS)
}

/**
 * Intervals for polling a remote namespace's service names: `BUSY_MS` if services were recently
 * added or removed, otherwise `IDLE_MS`.
 */
const BUSY_MS = 3_000
const IDLE_MS = 8_000
/** A namespace counts as stable after this long without a service being added or removed. */
const BUSY_FOR_MS = 60_000
/**
 * Interval at which the remote service catalog is read in full, even if the service count is
 * unchanged, and compared with the cached instance lists.
 */
const FULL_CHECK_MS = 300_000

/**
 * Decides when the service names of a remote namespace must be read again. They are normally read
 * only if the service count changed, because the count is cheap to query. An addition plus a
 * removal leaves the count unchanged, so a service that loses all its instances also triggers a
 * read.
 */
export class ServiceCountCheck {
  /**
   * Number of remote services when their names were last read. Undefined during a read, or if a
   * removal could go unnoticed and so hide an addition.
   */
  #count: number | undefined
  #size: number | undefined
  #sawEmptyService = false
  #changedAt = -Infinity
  #fullCheckAt = -Infinity

  /** Records that a remote service has no instances. */
  recordEmptyService(): void {
    this.#sawEmptyService = true
  }

  /**
   * Returns the last known number of remote services. If the remote registry still reports this
   * number, the caller can skip reading the service names. Returns undefined if the names must be
   * read in any case.
   */
  expected(now: number): number | undefined {
    return this.#sawEmptyService || now >= this.#fullCheckAt ? undefined : this.#count
  }

  /**
   * Call before reading the remote service names. Clears the record of empty services now, because
   * a service that is removed during the read may still appear in the result.
   */
  begin(now: number): void {
    if (this.#sawEmptyService) this.#changedAt = now
    this.#sawEmptyService = false
    this.#count = undefined
  }

  /**
   * Call after reading the remote service names, with their number as `size`. `areSubscribed` must
   * be true only if this server subscribes to all these services and so would notice a removal.
   * Returns true if the periodic check of the full service catalog is due.
   */
  end(now: number, size: number, areSubscribed: boolean): boolean {
    if (size !== this.#size) this.#changedAt = now
    this.#size = size
    this.#count = areSubscribed ? size : undefined
    if (now < this.#fullCheckAt) return false
    this.#fullCheckAt = now + FULL_CHECK_MS
    return true
  }

  pauseMs(now: number): number {
    return now - this.#changedAt < BUSY_FOR_MS ? BUSY_MS : IDLE_MS
  }
}
