import { readScalar, type Scalar } from '../../../core/dns/counters.ts'
import type { ZoneState } from '../../../core/dns/zone-file/diagnostics.ts'
import type { MetricRow } from './collectors.ts'

export interface DnsStats {
  /**
   * The UDP implementation that the DNS server uses: `batch` (batched sends and receives) or
   * `dgram` (Node's sockets).
   */
  readonly engine: string
  /** The counters of each DNS worker, in worker order. See `core/dns/counters.ts`. */
  readonly workers: readonly Float64Array[]
  /**
   * The current time as `performance.timeOrigin + performance.now()`. DNS workers timestamp their
   * liveness reports (`alive_ms`) with the same clock.
   */
  readonly nowMs: number
  /**
   * Serial number of the last change published to the DNS workers. Used to compute each worker's
   * lag, from the low 32 bits only.
   */
  readonly publishedSerial: number
  readonly table: TableStats
  readonly zones: readonly ZoneState[]
  /** Zone transfer statistics, or undefined if zone transfers are disabled. */
  readonly transfer: TransferStats | undefined
}

interface TransferStats {
  readonly transfers: Iterable<readonly [kind: string, result: string, count: number]>
  readonly running: number
  readonly bytes: number
  readonly notifies: Iterable<readonly [result: string, count: number]>
}

interface TableStats {
  readonly usedBytes: number
  /**
   * Bytes of outdated DNS table entries that cannot be freed yet because a worker may still be
   * reading them. Included in `usedBytes`.
   */
  readonly waitingBytes: number
  /**
   * The DNS table's actual memory use in bytes: the highest offset ever used, including free gaps
   * below it.
   */
  readonly reachedBytes: number
  /** Address space reserved for the table, in bytes. */
  readonly reservedBytes: number
  /** True while new services and instances are rejected because the table is full. */
  readonly isFull: boolean
  /** Number of slots in the table's name index. */
  readonly nameSlots: number
  /** Number of changed services that are not in the DNS table yet. */
  readonly backlog: number
  /** How long the oldest change in the backlog has been waiting. */
  readonly lagSeconds: number
  /** Number of DNS names stored in the table. */
  readonly names: number
  /** Number of services whose DNS name is already used by another service. */
  readonly collisions: number
  /**
   * Number of instances that DNS cannot return, such as those with a host name where an address is
   * needed.
   */
  readonly unpublishedInstances: number
}

/** Returns the sum of a counter over all DNS workers. */
export function sumOverWorkers({ workers }: DnsStats, scalar: Scalar): number {
  return readScalar(workers, scalar).reduce((sum, count) => sum + count, 0)
}

/**
 * Returns a function that computes the samples of a metric with one label. `counters` maps each
 * label value to the name of a DNS worker counter, which is summed over all workers.
 */
export function sumsByLabel(
  counters: Readonly<Record<string, Scalar>>,
): (dns: DnsStats) => readonly MetricRow[] {
  return (dns) =>
    Object.entries(counters).map(([label, scalar]) => [label, sumOverWorkers(dns, scalar)])
}
