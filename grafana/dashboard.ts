import {
  DashboardCursorSync,
  DashboardLinkType,
  VariableRefresh,
  VariableSort,
  VariableType,
  type Dashboard as GrafanaDashboard,
  type RowPanel,
  type VariableModel,
} from '@grafana/grafana-foundation-sdk/dashboard'
import { LINK, SOURCE, type Panel } from './panels.ts'

export interface Dashboard {
  readonly uid: string
  readonly title: string
  readonly description: string
  /** The variables after the data source, `job` and `instance`. */
  readonly variables?: readonly VariableModel[]
  readonly rows: readonly Row[]
}

export interface Row {
  /** The heading. A row without one continues the previous row. */
  readonly title?: string
  readonly isCollapsed?: boolean
  /** In grid units of 38 px. */
  readonly height: number
  /** Each cell has a width in 24ths and stacks its panels. A full line wraps. */
  readonly cells: readonly (readonly [width: number, ...panels: Panel[]])[]
}

// The SDK's type of a query has a method, which plain JSON lacks.
type RowJson = Omit<RowPanel, 'panels'> & { panels: Panel[] }
type DashboardJson = Omit<GrafanaDashboard, 'panels'> & { panels: (Panel | RowJson)[] }

const COLUMNS = 24
/** The format of Grafana 10.4, which later versions migrate. */
const SCHEMA_VERSION = 39

export function panelsOf({ rows }: Pick<Dashboard, 'rows'>): readonly Panel[] {
  return rows.flatMap(({ cells }) => cells.flatMap(([, ...panels]) => panels))
}

/** Returns a variable that selects any number of the values that `query` finds. */
export function variable(name: string, label: string, query: string, regex = ''): VariableModel {
  return {
    type: VariableType.Query,
    name,
    label,
    datasource: SOURCE,
    query: { query, refId: name },
    regex,
    refresh: VariableRefresh.OnTimeRangeChanged,
    sort: VariableSort.AlphabeticalAsc,
    multi: true,
    includeAll: true,
    allValue: '.+',
    current: { text: ['All'], value: ['$__all'] },
  }
}

/** Returns the dashboard JSON for Grafana. */
export function renderDashboard(dashboard: Dashboard): DashboardJson {
  const { uid, title, description, variables = [], rows } = dashboard
  const list: VariableModel[] = [
    { type: VariableType.Datasource, name: 'datasource', label: 'Data source', query: SOURCE.type },
    // A job is one cluster, and the counts of two clusters cannot be told apart from each other.
    {
      ...variable('job', 'Cluster', 'label_values(cairn_build_info, job)'),
      multi: false,
      includeAll: false,
      current: { text: 'cairn', value: 'cairn' },
    },
    variable('instance', 'Member', 'label_values(up{job="$job"}, instance)'),
    ...variables,
  ]
  return {
    uid,
    title,
    description,
    tags: ['cairn'],
    schemaVersion: SCHEMA_VERSION,
    editable: false,
    graphTooltip: DashboardCursorSync.Crosshair,
    refresh: '30s',
    time: { from: 'now-1h', to: 'now' },
    timezone: 'browser',
    links: [{ ...LINK, type: DashboardLinkType.Dashboards, title: 'Cairn', tags: ['cairn'] }],
    templating: { list },
    annotations: {},
    panels: layOut(rows),
  }
}

function layOut(rows: readonly Row[]): (Panel | RowJson)[] {
  const all: (Panel | RowJson)[] = []
  let id = 0
  let top = 0
  for (const { title, isCollapsed = false, height, cells } of rows) {
    const inner: Panel[] = []
    if (title !== undefined) {
      const gridPos = { x: 0, y: top++, w: COLUMNS, h: 1 }
      all.push({ type: 'row', id: ++id, title, collapsed: isCollapsed, gridPos, panels: inner })
    }
    let used = 0
    for (const [w, ...panels] of cells) {
      const h = height / panels.length
      const y = top + height * Math.floor(used / COLUMNS)
      for (const [index, panel] of panels.entries()) {
        const gridPos = { x: used % COLUMNS, y: y + index * h, w, h }
        const parent = isCollapsed ? inner : all
        parent.push({ id: ++id, ...panel, gridPos })
      }
      used += w
    }
    if (!isCollapsed) top += height * Math.ceil(used / COLUMNS)
  }
  return all
}
