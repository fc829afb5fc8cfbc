import type { CallerTable } from '../../../core/dns/callers/caller-table.ts'
import type { MetricCollectors } from './collectors.ts'

export function declareCallerMetrics({ gauge }: MetricCollectors<CallerTable>): void {
  gauge(
    'cairn_dns_callers',
    'Pairs of a name and an address that has asked for it.',
    ({ pairs }) => pairs.size,
  )
  gauge(
    'cairn_dns_callers_limit',
    'Maximum number of such pairs (dns.callers_max), or 0 if none are kept.',
    ({ pairs }) => pairs.capacity,
  )
  gauge(
    'cairn_dns_asked_names',
    'Kept times at which names were last asked for, or added.',
    ({ names }) => names.size,
  )
  gauge(
    'cairn_dns_asked_names_limit',
    'Maximum number of such times (dns.asked_names_max).',
    ({ names }) => names.capacity,
  )
}
