import { sumOverWorkers, sumsByLabel, type DnsStats } from './dns-stats.ts'
import type { MetricCollectors } from './collectors.ts'

/**
 * Declares the zone transfer metrics. DNS workers count rejections; a separate thread performs
 * transfers and sends NOTIFY.
 */
export function declareDnsTransferMetrics({ gauge, counter }: MetricCollectors<DnsStats>): void {
  counter(
    'cairn_dns_transfers_total',
    'Finished zone transfers, by kind and result.',
    (dns) => [
      ['axfr', 'refused', sumOverWorkers(dns, 'axfr_refused')],
      ['axfr', 'limited', sumOverWorkers(dns, 'axfr_limited')],
      ['ixfr', 'refused', sumOverWorkers(dns, 'ixfr_refused')],
      ['ixfr', 'limited', sumOverWorkers(dns, 'ixfr_limited')],
      ...(dns.transfer?.transfers ?? []),
    ],
    'kind',
    'result',
  )
  counter(
    'cairn_dns_tsig_failures_total',
    'Queries that failed TSIG verification, by error (RFC 8945).',
    sumsByLabel({ badsig: 'tsig_badsig', badkey: 'tsig_badkey', badtime: 'tsig_badtime' }),
    'error',
  )
  counter(
    'cairn_dns_transfer_bytes_total',
    'Bytes sent in zone transfers.',
    ({ transfer }) => transfer?.bytes ?? 0,
  )
  gauge(
    'cairn_dns_transfers_running',
    'Zone transfers in progress.',
    ({ transfer }) => transfer?.running ?? 0,
  )
  counter(
    'cairn_dns_notifies_total',
    'NOTIFY messages sent to secondaries, by result.',
    ({ transfer }) => transfer?.notifies ?? [],
    'result',
  )
}
