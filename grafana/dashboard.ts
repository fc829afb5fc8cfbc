import {
  DashboardCursorSync,
  DashboardLinkBuilder,
  DashboardBuilder,
  DashboardLinkType,
  DatasourceVariableBuilder,
  QueryVariableBuilder,
  RowBuilder,
  VariableRefresh,
  VariableSort,
} from '@grafana/grafana-foundation-sdk/dashboard'
import {
  AxisPlacement,
  BigValueColorMode,
  BigValueGraphMode,
  ReduceDataOptionsBuilder,
  SortOrder,
  TooltipDisplayMode,
  VizTooltipOptionsBuilder,
} from '@grafana/grafana-foundation-sdk/common'
import { DataqueryBuilder } from '@grafana/grafana-foundation-sdk/prometheus'
import { PanelBuilder as StatBuilder } from '@grafana/grafana-foundation-sdk/stat'
import { PanelBuilder as GraphBuilder } from '@grafana/grafana-foundation-sdk/timeseries'

export interface Dashboard {
  readonly uid: string
  readonly title: string
  readonly description: string
  readonly sections: readonly Section[]
}

/** One dashboard row: a title and its panels. */
export interface Section {
  readonly title: string
  readonly panels: readonly Panel[]
}

interface Panel {
  readonly title: string
  /** What the panel shows, and what a high or a low value means. */
  readonly description: string
  readonly kind: 'timeseries' | 'stat'
  /** A Grafana unit, such as `reqps`, `s`, `bytes`, `percentunit` or `short`. */
  readonly unit: string
  /** The width in columns, of which there are 24. */
  readonly width: number
  readonly queries: readonly Query[]
}

export interface Query {
  /** PromQL expression. `$S` expands to the label selector of the dashboard variables. */
  readonly expr: string
  readonly legend: string
  /** Unit of this query if it differs from the panel's. The query then uses the right axis. */
  readonly unit?: string
}

const SELECTION = 'job=~"$job",instance=~"$instance"'
const SOURCE = { type: 'prometheus', uid: '${datasource}' }

/** Returns the PromQL expression for a counter's rate per second. */
export function rate(metric: string): string {
  return `rate(${metric}[$__rate_interval])`
}

/** Returns the PromQL expression for a histogram quantile. `by` lists the labels to keep. */
export function quantile(q: number, metric: string, by = ''): string {
  const labels = by === '' ? 'le' : `le, ${by}`
  return `histogram_quantile(${q}, sum by (${labels}) (${rate(`${metric}_bucket{$S}`)}))`
}

export function exprOf({ expr }: Query): string {
  return expr.replaceAll('$S', SELECTION)
}

/** Returns the dashboard JSON for Grafana. */
export function renderDashboard({ uid, title, description, sections }: Dashboard): object {
  const dashboard = new DashboardBuilder(title)
    .uid(uid)
    .description(description)
    .tags(['cairn'])
    .tooltip(DashboardCursorSync.Crosshair)
    .refresh('30s')
    .time({ from: 'now-3h', to: 'now' })
    .withVariable(
      new DatasourceVariableBuilder('datasource').label('Data source').type('prometheus'),
    )
    .withVariable(labelVariable('job', ''))
    .withVariable(labelVariable('instance', '{job=~"$job"}'))
    .link(
      new DashboardLinkBuilder('Cairn')
        .type(DashboardLinkType.Dashboards)
        .tags(['cairn'])
        .asDropdown(true),
    )
  let id = 0
  for (const section of sections) {
    dashboard.withRow(new RowBuilder(section.title).id(++id))
    for (const panel of section.panels) dashboard.withPanel(render(panel).id(++id))
  }
  return dashboard.build()
}

function labelVariable(label: string, selector: string): QueryVariableBuilder {
  return new QueryVariableBuilder(label)
    .datasource(SOURCE)
    .query({ query: `label_values(cairn_build_info${selector}, ${label})`, refId: label })
    .refresh(VariableRefresh.OnTimeRangeChanged)
    .multi(true)
    .includeAll(true)
    .current({ text: ['All'], value: ['$__all'] })
    .sort(VariableSort.AlphabeticalAsc)
}

function render(panel: Panel): GraphBuilder | StatBuilder {
  const { title, description, unit, width } = panel
  const built = panel.kind === 'stat' ? stat() : graph()
  built.title(title).description(description).datasource(SOURCE).unit(unit).span(width)
  for (const [i, query] of panel.queries.entries()) {
    const refId = String.fromCodePoint(65 + i)
    const target = new DataqueryBuilder().refId(refId).datasource(SOURCE)
    target.expr(exprOf(query)).legendFormat(query.legend)
    built.withTarget(panel.kind === 'stat' ? target.instant() : target.range())
    if (query.unit === undefined) continue
    built.overrideByQuery(refId, [
      { id: 'unit', value: query.unit },
      { id: 'custom.axisPlacement', value: AxisPlacement.Right },
    ])
  }
  return built
}

function stat(): StatBuilder {
  return new StatBuilder()
    .height(4)
    .colorMode(BigValueColorMode.None)
    .graphMode(BigValueGraphMode.None)
    .reduceOptions(new ReduceDataOptionsBuilder().calcs(['lastNotNull']))
}

function graph(): GraphBuilder {
  const tooltip = new VizTooltipOptionsBuilder()
    .mode(TooltipDisplayMode.Multi)
    .sort(SortOrder.Descending)
  return new GraphBuilder().height(8).min(0).fillOpacity(8).tooltip(tooltip)
}
