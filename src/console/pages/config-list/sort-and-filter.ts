import type { ConfigRow } from '../../../api/configs.ts'

/** Natural sort order, in which `job-2` precedes `job-10`. */
const ORDER = new Intl.Collator('en', { numeric: true })

export type ConfigSortColumn = 'name' | 'size' | 'changed' | 'clients'

/** Returns the sort column from the URL query, by default the name. */
export function configSortColumn(query: URLSearchParams): ConfigSortColumn {
  const text = query.get('sort')
  return text === 'size' || text === 'changed' || text === 'clients' ? text : 'name'
}

export function sortConfigRows(
  rows: readonly ConfigRow[],
  column: ConfigSortColumn,
): readonly ConfigRow[] {
  if (column === 'size') return rows.toSorted((a, b) => b.bytes - a.bytes)
  if (column === 'clients') return rows.toSorted((a, b) => b.clients - a.clients)
  if (column === 'changed') return rows.toSorted((a, b) => (a.at < b.at ? 1 : -1))
  return rows.toSorted((a, b) => ORDER.compare(sortKeyOf(a), sortKeyOf(b)))
}

/** Filters rows by group and by a case-insensitive search in name and group. */
export function filterConfigRows(
  rows: readonly ConfigRow[],
  search: string,
  group: string,
): readonly ConfigRow[] {
  const text = search.trim().toLowerCase()
  if (text === '' && group === '') return rows
  return rows.filter(
    (row) =>
      (group === '' || row.group === group) &&
      (row.name.toLowerCase().includes(text) || row.group.toLowerCase().includes(text)),
  )
}

/** Returns a config's unique key within its namespace. */
export function configRowKey({ group, name }: Pick<ConfigRow, 'group' | 'name'>): string {
  return `${group}/${name}`
}

function sortKeyOf({ name, group }: ConfigRow): string {
  return `${name}\n${group}`
}
