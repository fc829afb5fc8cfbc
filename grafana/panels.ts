/** The kinds of panel that the dashboards use, as Grafana's JSON without a position. */
import {
  DashboardLinkType,
  FieldColorModeId,
  MappingType,
  ThresholdsMode,
  type DashboardLink,
  type FieldConfig,
  type FieldConfigSource,
  type Panel as GrafanaPanel,
  type ValueMapping,
} from '@grafana/grafana-foundation-sdk/dashboard'

export interface Panel extends Omit<GrafanaPanel, 'targets'> {
  readonly title: string
  readonly description: string
  readonly targets: Target[]
}

interface Target {
  readonly refId: string
  readonly expr: string
}

/** Red is an outage, orange needs a look, and blue is intended. Dark green lets them stand out. */
type Color = 'dark-green' | 'green' | 'orange' | 'red' | 'blue' | 'purple' | 'text'

/** The text and the color that replace each value. */
export type Labels = Readonly<Record<string, readonly [text: string, color?: Color]>>

/** PromQL by legend. `$S` expands to the label matchers of the variables `job` and `instance`. */
type Queries = Readonly<Record<string, string>>

interface About {
  readonly title: string
  /** What the panel shows, and what a high or a low value means. */
  readonly description: string
  /** The text of a panel that may have no series although Cairn is scraped. */
  readonly empty?: string
}

interface Scale {
  /** A Grafana unit, such as `reqps`, `s`, `bytes` or `percentunit`. The default is a count. */
  readonly unit?: string
  /** The values from which the color is no longer green. */
  readonly limits?: Readonly<Partial<Record<'orange' | 'red', number>>>
}

type Override = FieldConfigSource['overrides'][number]

export const SOURCE = { type: 'prometheus', uid: '${datasource}' }
/** The defaults of a link. Grafana ignores `includeVars` and `keepTime` in a panel's links. */
export const LINK: DashboardLink = {
  type: DashboardLinkType.Link,
  title: '',
  icon: 'dashboard',
  tooltip: '',
  tags: [],
  asDropdown: false,
  targetBlank: false,
  includeVars: true,
  keepTime: true,
}
const LAST_VALUE = { calcs: ['lastNotNull'], fields: '', values: false }
const TOOLTIP = { mode: 'multi', sort: 'desc' }
const LEGEND = { showLegend: true, displayMode: 'list', placement: 'bottom', calcs: [] }

/** Returns the address of a dashboard with the current time range and variables. */
export function dashboardUrl(uid: string): string {
  return `/d/${uid}?\${__url_time_range}&\${__all_variables}`
}

/** Returns the panel with a link to the dashboard that has the details. */
export function withDetails(panel: Panel, uid: string): Panel {
  return { ...panel, links: [{ ...LINK, title: 'Details', url: dashboardUrl(uid) }] }
}

/** Returns a panel with one current value, which is colored if it has limits or labels. */
export function stat(spec: About & Scale & { query: string; labels?: Labels }): Panel {
  const isColored = spec.limits !== undefined || spec.labels !== undefined
  const defaults = { ...scaleOf(spec, 'dark-green'), mappings: mappingsOf(spec.labels ?? {}) }
  return {
    ...base('stat', spec, defaults),
    targets: targetsOf({ [spec.title]: spec.query }, 'instant'),
    options: {
      colorMode: isColored ? 'background_solid' : 'none',
      graphMode: 'none',
      justifyMode: 'center',
      orientation: 'auto',
      percentChangeColorMode: 'standard',
      reduceOptions: LAST_VALUE,
      showPercentChange: false,
      textMode: 'value',
      wideLayout: true,
    },
  }
}

interface Graph extends About, Scale {
  readonly queries: Queries
  readonly isStacked?: boolean
  /** Fixed colors, by series name. */
  readonly colors?: Readonly<Record<string, Color>>
}

/** Returns a graph over time. Its limits are dashed lines. */
export function graph(spec: Graph): Panel {
  const { isStacked = false, colors = {}, limits, unit } = spec
  const isByMember = /instance|member/.test(Object.keys(spec.queries).join())
  const custom = {
    drawStyle: 'line',
    lineWidth: isStacked ? 1 : 2,
    // The fills of the members' nearly equal lines would only cover each other.
    fillOpacity: isStacked ? 35 : isByMember ? 0 : 8,
    showPoints: 'never',
    stacking: { mode: isStacked ? 'normal' : 'none', group: 'A' },
    thresholdsStyle: { mode: limits === undefined ? 'off' : 'dashed' },
    // Without it, Grafana gives a series that is always 0 an axis up to 100.
    axisSoftMax: unit === 's' ? 0.001 : 1,
  }
  const color = { mode: FieldColorModeId.PaletteClassic }
  const overrides = Object.entries(colors).map(([name, fixedColor]) =>
    override(name, { color: { mode: FieldColorModeId.Fixed, fixedColor } }),
  )
  return {
    ...base('timeseries', spec, { ...scaleOf(spec), min: 0, color, custom }, overrides),
    targets: targetsOf(spec.queries, 'range'),
    options: { legend: LEGEND, tooltip: TOOLTIP },
  }
}

/** Returns one bar for each current share of a limit. */
export function bars(spec: About & { queries: Queries }): Panel {
  const scale = scaleOf({ unit: 'percentunit', limits: { orange: 0.8, red: 0.95 } }, 'green')
  return {
    ...base('bargauge', spec, { ...scale, min: 0, max: 1, decimals: 1 }),
    targets: targetsOf(spec.queries, 'instant'),
    options: {
      displayMode: 'basic',
      legend: { ...LEGEND, showLegend: false },
      maxVizHeight: 300,
      minVizHeight: 16,
      minVizWidth: 8,
      namePlacement: 'left',
      orientation: 'horizontal',
      reduceOptions: LAST_VALUE,
      showUnfilled: true,
      sizing: 'auto',
      text: { titleSize: 14, valueSize: 18 },
      valueMode: 'color',
    },
  }
}

/** Returns one row of colored states over time for each series. */
export function timeline(spec: About & { queries: Queries; labels: Labels }): Panel {
  const defaults = {
    // With colors from thresholds, Grafana would show the thresholds instead of the mappings.
    color: { mode: FieldColorModeId.Fixed, fixedColor: 'text' },
    mappings: mappingsOf(spec.labels),
    custom: { fillOpacity: 85, lineWidth: 0 },
  }
  return {
    ...base('state-timeline', spec, defaults),
    targets: targetsOf(spec.queries, 'range'),
    options: {
      alignValue: 'center',
      legend: LEGEND,
      mergeValues: true,
      rowHeight: 0.8,
      showValue: 'never',
      tooltip: { mode: 'single', sort: 'none' },
    },
  }
}

interface Column {
  readonly title: string
  /** In pixels. Columns without a width share the rest. */
  readonly width?: number
  readonly labels?: Labels
  /** Fills the cell with the color of its label. */
  readonly isFilled?: boolean
  readonly unit?: string
  readonly link?: string
}

/** Returns a table of the current series. `columns` is keyed by label, or `Value` for the value. */
export function table(spec: About & { query: string; columns: Record<string, Column> }): Panel {
  const columns = Object.entries(spec.columns)
  const overrides = columns.map(([, { title, width, labels, isFilled = false, unit, link }]) =>
    override(title, {
      unit,
      'custom.width': width,
      mappings: labels && mappingsOf(labels),
      'custom.cellOptions': isFilled ? { type: 'color-background', mode: 'basic' } : undefined,
      links: link && [{ title: 'Details', url: link }],
    }),
  )
  const defaults = {
    color: { mode: FieldColorModeId.Fixed, fixedColor: 'transparent' },
    custom: { align: 'left', cellOptions: { type: 'auto' }, inspect: false, minWidth: 80 },
  }
  const names = columns.map(([name]) => name)
  const indexByName = Object.fromEntries(names.map((name, index) => [name, index]))
  const renameByName = Object.fromEntries(columns.map(([name, { title }]) => [name, title]))
  return {
    ...base('table', spec, defaults, overrides),
    targets: targetsOf({ '': spec.query }, 'instant', 'table'),
    transformations: [
      { id: 'filterFieldsByName', options: { include: { names } } },
      { id: 'organize', options: { indexByName, renameByName } },
    ],
    options: { cellHeight: 'sm', frameIndex: 0, showHeader: true },
  }
}

function base(
  type: string,
  { title, description, empty }: About,
  defaults: FieldConfig,
  overrides: Override[] = [],
): Omit<Panel, 'targets'> {
  const noValue = empty === undefined ? {} : { noValue: empty }
  return {
    type,
    title,
    description,
    datasource: SOURCE,
    fieldConfig: { defaults: { ...defaults, ...noValue }, overrides },
  }
}

function targetsOf(queries: Queries, kind: 'instant' | 'range', format = 'time_series'): Target[] {
  return Object.entries(queries).map(([legendFormat, expr], index) => ({
    refId: String.fromCodePoint(65 + index),
    datasource: SOURCE,
    expr: expr.replaceAll('$S', 'job="$job",instance=~"$instance"').replaceAll(/\n\s*/g, ' '),
    legendFormat,
    format,
    instant: kind === 'instant',
    range: kind === 'range',
  }))
}

/** `normal` is the color of the values below the limits. */
function scaleOf({ unit = 'short', limits }: Scale, normal?: Color): FieldConfig {
  const above = Object.entries(limits ?? {}).map(([color, value]) => ({ color, value }))
  const below = normal === undefined ? [] : [{ color: normal, value: 0 }]
  // A missing value has the base color, which must not look like good news.
  const steps = [{ color: 'transparent', value: null }, ...below, ...above]
  return {
    unit,
    color: { mode: FieldColorModeId.Thresholds },
    thresholds: { mode: ThresholdsMode.Absolute, steps },
  }
}

function mappingsOf(labels: Labels): ValueMapping[] {
  const entries = Object.entries(labels).map(([value, [text, color]], index) => [
    value,
    { text, index, ...(color && { color }) },
  ])
  return entries.length === 0
    ? []
    : [{ type: MappingType.ValueToText, options: Object.fromEntries(entries) }]
}

function override(name: string, values: Readonly<Record<string, unknown>>): Override {
  const set = Object.entries(values).filter(([, value]) => value !== undefined)
  const properties = set.map(([id, value]) => ({ id, value }))
  return { matcher: { id: 'byName', options: name }, properties }
}
