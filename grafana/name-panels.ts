/** The panels about DNS names, for all services or for those that `matchers` select. */
import type { StatusReason } from '../src/core/routing/status-reasons.ts'
import { table, timeline, type Labels, type Panel } from './panels.ts'
import { labelled, named, trusted, ZERO } from './promql.ts'

const NAME = 'namespace, group, service, extra_name'
const TIMELINE_ROWS = 8

const LEVELS: Labels = {
  0: ['OK', 'dark-green'],
  1: ['Drained', 'blue'],
  2: ['Degraded', 'orange'],
  3: ['Down', 'red'],
}

/** The reasons that need no words of their own appear as their codes. */
const REASONS: Partial<Record<StatusReason, readonly [string]>> = {
  some_unhealthy: ['Some instances are unhealthy'],
  below_min_healthy: ['Fewer instances than min_healthy'],
  all_draining: ['All instances are draining'],
  fallback: ['A fallback route answers'],
  zero_share: ['A version at 0% answers'],
  site_unserved: ['A site gets no healthy instance'],
  site_on_canary: ['A canary gets a whole site'],
  standby: ['Only standbys answer'],
  remote: ['Another data centre answers'],
  superseded_running: ['A former primary takes writes'],
  monitor_login: ["The check's login is rejected"],
  checks_late: ['Health checks run late'],
  unchecked: ['Some instances cannot be checked'],
  checks_cut_off: ['No checked host responds'],
  all_unhealthy: ['All instances are unhealthy'],
  never_healthy: ['No check has ever passed'],
  expired: ['All instances expired'],
  in_demand: ['No instance, but still in use'],
  no_primary: ['No primary'],
  primary_drained: ['The primary is drained'],
  no_replica: ['No replica'],
  contested: ['Several servers claim primary'],
  only_zero_share: ['Only a version at 0% is healthy'],
  only_superseded: ['Only a former primary is left'],
  roles_unknown: ['Database roles are unknown'],
  down_at_source: ['Down in the source registry'],
  no_match: ['The route matches nothing'],
  no_address: ['No valid address'],
  drained: ['All instances are drained'],
}

function statuses(matchers: string): string {
  return trusted(`cairn_name_status{$S${matchers}}`)
}

/** Selects the names that at least half of the members report down, as the alert rules do. */
function downNames(matchers: string): string {
  return `count by (${NAME}) ${statuses(`${matchers},status="down"`)}
    / count by (${NAME}) ${statuses(matchers)} >= 0.5`
}

/** Returns the level of each name that is not ok, with its most reported reason. */
function problems(matchers: string): string {
  const level = (value: number, more: string): string =>
    `${value} + 0 * topk by (${NAME}) (1, count by (${NAME}, reason) ${statuses(matchers + more)})`
  return `(${level(3, ',status="down"')} and on (${NAME}) ${downNames(matchers)})
    or on (${NAME}) ${level(2, ',status="degraded"')}
    or on (${NAME}) ${level(1, ',reason="drained"')}`
}

/** Counts the services whose worst name has a status, as `cairn service list` shows it. */
export function countServices(status: 'down' | 'degraded', matchers = ''): string {
  const level = status === 'down' ? 3 : 2
  const worst = `max by (namespace, group, service) (${problems(matchers)})`
  return `(count(${worst} == ${level}) or ${ZERO})`
}

/** Returns the number of services that the metrics do not name. */
export function omitted(health: string): string {
  return `ceil(quantile(0.5, cairn_services_omitted{$S,health="${health}"}))`
}

/** Adds the label `name`: the extra name, or else the service. */
function withName(expr: string): string {
  return `label_replace(label_replace(${named(expr)},
    "name", "$1", "service", "(.+)"), "name", "$1", "extra_name", "(.+)")`
}

export function problemTable(matchers: string, link?: string): Panel {
  const unnamed = labelled(`3 + 0 * (${omitted('down')} > 0)`, 'name', 'Unnamed services')
  const rows = `${withName(problems(matchers))} or ${unnamed}`
  return table({
    title: 'Names that are not ok',
    description: 'Run cairn why NAME for the details. The worst names come first.',
    query: `sort_desc(${rows} or on () ${labelled(ZERO, 'name', 'All names')})`,
    columns: {
      Value: { title: 'Status', width: 96, labels: LEVELS, isFilled: true },
      name: { title: 'Name', ...(link !== undefined && { link }) },
      namespace_name: { title: 'Namespace', width: 110 },
      ...(link === undefined && { group: { title: 'Group', width: 140 } }),
      reason: { title: 'Reason', width: 220, labels: REASONS },
    },
  })
}

export function nameTimeline(matchers: string): Panel {
  const levels = `max by (${NAME}) (${problems(matchers)})`
  const all = `0 * max by (${NAME}) (cairn_name_status{$S${matchers}})`
  // `@ end()` picks the rows once for the whole time range, so that they do not change within it.
  const worst = `topk(${TIMELINE_ROWS}, sum by (${NAME}) (
    count_over_time(cairn_name_status{$S${matchers},status="down"}[$__range] @ end()) * 1000
    or count_over_time(cairn_name_status{$S${matchers},status="degraded"}[$__range] @ end())
    or count_over_time(cairn_name_status{$S${matchers},reason="drained"}[$__range] @ end())))`
  return timeline({
    title: 'Names over time',
    description: `The worst status of all names, and the ${TIMELINE_ROWS} names that were down or degraded for longest.`,
    labels: LEVELS,
    queries: {
      'All names': `max(${levels} > 1 or 3 + 0 * (${omitted('down')} > 0)) or ${ZERO}`,
      '{{name}} · {{namespace_name}}': withName(`(${levels} or ${all}) and on (${NAME}) ${worst}`),
    },
  })
}
