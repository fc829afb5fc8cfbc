import type { ServiceSummaryJson } from '../../../api/services.ts'

export const STATE_FILTERS = ['down', 'degraded', 'stopped', 'draining', 'off', 'empty'] as const
type Filter = (typeof STATE_FILTERS)[number]

export function isStateFilter(text: string): text is Filter {
  return STATE_FILTERS.some((filter) => filter === text)
}

/** Returns true if the service is down or degraded, or waits for its first check. */
export function needsAttention({ status: { status, reasons } }: ServiceSummaryJson): boolean {
  return status === 'down' || status === 'degraded' || reasons[0] === 'starting'
}

export function matchesStateFilter(row: ServiceSummaryJson, filter: Filter): boolean {
  const { well, unhealthy, draining, off, offDrained = 0 } = row
  if (filter === 'down' || filter === 'degraded') return row.status.status === filter
  // A service that is starting or has no instances is `stopped` too, but nobody has taken it out.
  if (filter === 'stopped') return row.status.reasons[0] === 'drained'
  if (filter === 'empty') return well + unhealthy + draining + off === 0
  return (filter === 'draining' ? draining + offDrained : off - offDrained) > 0
}

/** The sort column of the service list. '' keeps the server's order, degraded services first. */
export type ServiceSortColumn = '' | 'name' | 'clients'

export function serviceSortColumn(query: URLSearchParams): ServiceSortColumn {
  const text = query.get('sort')
  return text === 'name' || text === 'clients' ? text : ''
}

export function sortServiceRows(
  rows: readonly ServiceSummaryJson[],
  column: ServiceSortColumn,
): readonly ServiceSummaryJson[] {
  if (column === 'name') return rows.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  if (column === 'clients') return rows.toSorted((a, b) => b.clients - a.clients)
  return rows
}
