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

/** The filters of the config list that the browser applies. An empty filter matches every row. */
export type ConfigFilters = Readonly<Record<'search' | 'group' | 'app' | 'tag', string>>

export function configFiltersOf(query: URLSearchParams): ConfigFilters {
  const read = (name: string): string => query.get(name)?.trim() ?? ''
  return { search: read('search'), group: read('group'), app: read('app'), tag: read('tag') }
}

/**
 * Filters rows. `search` ignores case and works like the server's `keyword` parameter: it matches
 * part of the data ID, group, description, application or a tag, or with `*` a whole value.
 */
export function filterConfigRows(
  rows: readonly ConfigRow[],
  { search, group, app, tag }: ConfigFilters,
): readonly ConfigRow[] {
  if (search + group + app + tag === '') return rows
  const pieces = (search.includes('*') ? search : `*${search}*`).toLowerCase().split('*')
  return rows.filter((row) => {
    const { name, description = '', app: rowApp = '', labels = [] } = row
    const fields = [name, row.group, description, rowApp, ...labels]
    return (
      (group === '' || row.group === group) &&
      (app === '' || rowApp === app) &&
      (tag === '' || labels.includes(tag)) &&
      fields.some((field) => matchesWildcards(field.toLowerCase(), pieces))
    )
  })
}

/** Returns true if `text` consists of at least two `pieces`, in order, with any text between. */
function matchesWildcards(text: string, pieces: readonly string[]): boolean {
  const [first = '', last = ''] = [pieces[0], pieces.at(-1)]
  if (!text.startsWith(first)) return false
  let end = first.length
  for (const piece of pieces.slice(1, -1)) {
    const at = text.indexOf(piece, end)
    if (at === -1) return false
    end = at + piece.length
  }
  return text.length >= end + last.length && text.endsWith(last)
}

/** Returns a config's unique key within its namespace. */
export function configRowKey({ group, name }: Pick<ConfigRow, 'group' | 'name'>): string {
  return `${group}/${name}`
}

function sortKeyOf({ name, group }: ConfigRow): string {
  return `${name}\n${group}`
}
