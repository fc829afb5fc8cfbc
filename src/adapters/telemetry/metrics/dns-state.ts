import type { Registry } from 'prom-client'
import { readScalar } from '../../../core/dns/counters.ts'
import { sumsByLabel, type DnsStats } from './dns-stats.ts'
import { createCollectors, type MetricRow } from './collectors.ts'

type ReadStats = () => DnsStats | undefined

/**
 * Declares the gauges for the current state of the DNS workers, the zone table and static zones.
 */
export function declareDnsStateMetrics(registry: Registry, read: ReadStats): void {
  declareWorkers(registry, read)
  declareTable(registry, read)
  const { gauge } = createCollectors(registry, () => read()?.zones)
  gauge(
    'cairn_zone_records',
    'Records loaded from each zone file.',
    (zones) => zones.map(({ zone, records }) => [zone, records]),
    'zone',
  )
  gauge(
    'cairn_zone_errors',
    'Errors in each zone file. While there are errors, the previous version is served.',
    (zones) => zones.map(({ zone, errors }) => [zone, errors]),
    'zone',
  )
}

function declareWorkers(registry: Registry, read: ReadStats): void {
  const { gauge } = createCollectors(registry, read)
  gauge(
    'cairn_dns_engine_info',
    'Always 1. The label shows the UDP engine in use: batch or dgram.',
    ({ engine }) => ({ [engine]: 1 }),
    'engine',
  )
  gauge(
    'cairn_dns_tcp_connections',
    'Open DNS connections over TCP, TLS and HTTPS.',
    sumsByLabel({ tcp: 'tcp_connections', dot: 'dot_connections', doh: 'doh_connections' }),
    'proto',
  )
  gauge(
    'cairn_dns_worker_serial_lag',
    'Changes that a DNS worker has not seen yet, sampled four times per second.',
    (dns) => perWorker(dns, 'serial_seen', serialLag),
    'worker',
  )
  gauge(
    'cairn_dns_worker_age_seconds',
    'Time since a DNS worker last reported that it is alive.',
    (dns) => perWorker(dns, 'alive_ms', ({ nowMs }, alive) => (nowMs - alive) / 1_000),
    'worker',
  )
}

/**
 * Returns the number of published changes that a DNS worker has not seen. `seen` is the serial of
 * the last change that the worker saw, and is compared with `publishedSerial` by serial number
 * arithmetic (RFC 1982). Returns 0 if `seen` is ahead, which can happen because the two are read at
 * different moments.
 */
function serialLag({ publishedSerial }: DnsStats, seen: number): number {
  const lag = (publishedSerial - seen) >>> 0
  return lag < 2 ** 31 ? lag : 0
}

/** Returns one sample per DNS worker, skipping workers that have not reported yet. */
function perWorker(
  dns: DnsStats,
  scalar: 'serial_seen' | 'alive_ms',
  value: (dns: DnsStats, slot: number) => number,
): readonly MetricRow[] {
  const alive = readScalar(dns.workers, 'alive_ms')
  return readScalar(dns.workers, scalar).flatMap((slot, worker): readonly MetricRow[] => {
    return alive[worker] === 0 ? [] : [[`${worker}`, Math.max(0, value(dns, slot))]]
  })
}

function declareTable(registry: Registry, read: ReadStats): void {
  const { gauge } = createCollectors(registry, () => read()?.table)
  gauge(
    'cairn_dns_table_bytes',
    'Size of the in-memory DNS table, by state.',
    (table) => ({
      used: table.usedBytes,
      waiting: table.waitingBytes,
      touched: table.reachedBytes,
      reserved: table.reservedBytes,
    }),
    'state',
  )
  gauge(
    'cairn_dns_table_full',
    '1 while new services and instances are rejected because the DNS table is full.',
    ({ isFull }) => Number(isFull),
  )
  gauge('cairn_dns_names', 'Names in the DNS table.', ({ names }) => names)
  gauge(
    'cairn_dns_index_load_ratio',
    'Load factor of the name index of the DNS table. The maximum is 0.625.',
    ({ names, nameSlots }) => names / nameSlots,
  )
  gauge(
    'cairn_dns_publish_backlog',
    'Changed services that are waiting to be written to the DNS table.',
    ({ backlog }) => backlog,
  )
  gauge(
    'cairn_dns_publish_lag_seconds',
    'Age of the oldest change that is waiting to be written to the DNS table.',
    ({ lagSeconds }) => lagSeconds,
  )
  gauge(
    'cairn_dns_name_collisions',
    'Services whose DNS name is already used by another service.',
    ({ collisions }) => collisions,
  )
  gauge(
    'cairn_dns_unpublished_instances',
    'Instances that DNS cannot return, such as instances registered by host name.',
    ({ unpublishedInstances }) => unpublishedInstances,
  )
}
