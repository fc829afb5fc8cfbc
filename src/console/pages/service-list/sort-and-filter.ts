import type { ServiceSummaryJson } from '../../../api/services.ts'

export const STATE_FILTERS = ['trouble', 'draining', 'off', 'empty'] as const
type Filter = (typeof STATE_FILTERS)[number]

export function isStateFilter(text: string): text is Filter {
  return STATE_FILTERS.some((filter) => filter === text)
}

export function matchesStateFilter(
  { well, unhealthy, draining, off }: ServiceSummaryJson,
  filter: Filter,
): boolean {
  if (filter === 'trouble') return unhealthy > 0
  if (filter === 'empty') return well + unhealthy + draining + off === 0
  return (filter === 'draining' ? draining : off) > 0
}

/** The sort column of the service list. '' keeps the server's order, degraded services first. */
export type ServiceSortColumn = '' | 'name' | 'clients' | 'changed'

export function serviceSortColumn(query: URLSearchParams): ServiceSortColumn {
  const text = query.get('sort')
  return text === 'name' || text === 'clients' || text === 'changed' ? text : ''
}

export function sortServiceRows(
  rows: readonly ServiceSummaryJson[],
  column: ServiceSortColumn,
): readonly ServiceSummaryJson[] {
  if (column === 'name') return rows.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  if (column === 'clients') return rows.toSorted((a, b) => b.clients - a.clients)
  if (column === 'changed') {
    return rows.toSorted((a, b) => ((a.changedAt ?? '') < (b.changedAt ?? '') ? 1 : -1))
  }
  return rows
}
