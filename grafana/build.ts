import { CLIENTS_AND_CONFIGS } from './clients.ts'
import { CLUSTER } from './cluster.ts'
import { renderDashboard, type Dashboard } from './dashboard.ts'
import { DNS } from './dns.ts'
import { OVERVIEW } from './overview.ts'
import { SERVICES } from './services.ts'

/** All dashboards. Each is written to `dashboards/<uid>.json`. */
export const DASHBOARDS: readonly Dashboard[] = [
  OVERVIEW,
  SERVICES,
  DNS,
  CLUSTER,
  CLIENTS_AND_CONFIGS,
]

export function textOf(dashboard: Dashboard): string {
  return `${JSON.stringify(renderDashboard(dashboard), undefined, 2)}\n`
}
