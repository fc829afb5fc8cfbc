import { exprOf, type Dashboard } from '../../grafana/dashboard.ts'
import { SERVICES } from '../../grafana/services.ts'
import { GrpcClient } from '../adapters/grpc/client.ts'
import { queryOverTcp, DnsClient } from './dns-client.ts'
import { EPHEMERAL, NacosApi } from './nacos-api.ts'

interface Ports {
  readonly http: number
  readonly grpc: number
  readonly dns: number
}

/** Generates a little traffic for every metric. */
export async function makeTraffic({ http, grpc, dns }: Ports): Promise<void> {
  const url = `http://127.0.0.1:${http}`
  const api = new NacosApi(url)
  await api.register('orders', '10.0.0.1', 80, EPHEMERAL)
  await api.register('orders', '10.0.0.2', 80, `&weight=3${EPHEMERAL}`)
  // Persistent instances get health checks, which must not leave this host.
  await api.register('carts', '127.0.0.3', 80, '&enabled=false&ephemeral=false')
  await api.listed('orders')
  await fetch(`${url}/nacos/v1/ns/instance?serviceName=orders`, { method: 'POST' })
  using dnsClient = new DnsClient(dns)
  for (const type of ['A', 'AAAA', 'SRV', 'TXT'] as const)
    await dnsClient.query('orders.nacos', type)
  await dnsClient.query('nobody.nacos', 'A')
  await queryOverTcp(dns, 'orders.nacos', 'A')
  using client = new GrpcClient(grpc)
  await client.request('ServerCheckRequest')
}

/** Returns the number of series that a local Prometheus has for a query. */
export async function seriesOf(port: number, expr: string): Promise<number> {
  const url = `http://127.0.0.1:${port}/api/v1/query?query=${encodeURIComponent(expr)}`
  const { data } = (await (await fetch(url)).json()) as {
    readonly data: { readonly result: readonly unknown[] }
  }
  return data.result.length
}

/** The queries of the panels that have data only while a service has a problem. */
export const OUTAGE_EXPRS: readonly string[] = SERVICES.sections
  .flatMap(({ panels }) => panels)
  .filter(({ title }) => /^(?:Outages|Unhealthy instances|Names that are down)/.test(title))
  .flatMap(({ queries }) => queries.map(exprOf))

/** Substitutes the dashboard variables as Grafana would. */
export function expandVariables(expr: string): string {
  return expr.replaceAll('$__rate_interval', '1m').replaceAll(/"\$\w+"/g, '".*"')
}

/** Returns the queries for which the local Prometheus has no series. */
export async function emptyIn(port: number, exprs: readonly string[]): Promise<readonly string[]> {
  const empty: string[] = []
  for (const expr of exprs) {
    // No daily backup is configured, so its age would be measured from the epoch.
    if (expr.includes('cairn_backup_last_timestamp')) continue
    // `service-alerts.long.test.ts` checks these panels during an outage.
    if (OUTAGE_EXPRS.includes(expr)) continue
    if ((await seriesOf(port, expandVariables(expr))) === 0) empty.push(expr)
  }
  return empty
}

/**
 * Metrics that have series only during an incident. `primary.long.test.ts` and the tests of late
 * checks cause those incidents.
 */
const INCIDENT_METRICS = /cairn_primary_unconfirmed|cairn_check_late_services/

/** Returns the Prometheus queries of a dashboard's panels, except those of `INCIDENT_METRICS`. */
export function exprsOf({ sections }: Dashboard): readonly string[] {
  return sections
    .flatMap(({ panels }) => panels.flatMap(({ queries }) => queries.map(exprOf)))
    .filter((expr) => !INCIDENT_METRICS.test(expr))
}

/** Returns the metrics that the queries use but the scrape lacks. */
export function absentIn(scrape: string, exprs: readonly string[]): readonly string[] {
  const names = exprs.flatMap((expr) => expr.match(/\b(?:cairn|process|nodejs)_[a-z_]+/g) ?? [])
  return [...new Set(names)].filter((name) => !new RegExp(`^${name}[{ ]`, 'm').test(scrape))
}
