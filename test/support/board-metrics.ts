import { panelsOf, type Dashboard } from '../../grafana/dashboard.ts'
import { OVERVIEW } from '../../grafana/overview.ts'
import { SERVICES } from '../../grafana/services.ts'
import { GrpcClient } from '../adapters/grpc/client.ts'
import { queryOverTcp, DnsClient } from './dns-client.ts'
import { EPHEMERAL, NacosApi } from './nacos-api.ts'
import { sendRequest } from './send-request.ts'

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
  await sendRequest(`${url}/nacos/v1/ns/instance?serviceName=orders`, { method: 'POST' })
  using dnsClient = new DnsClient(dns)
  for (const type of ['A', 'AAAA', 'SRV', 'TXT'] as const)
    await dnsClient.query('orders.nacos', type)
  await dnsClient.query('nobody.nacos', 'A')
  await queryOverTcp(dns, 'orders.nacos', 'A')
  using client = new GrpcClient(grpc)
  await client.request('ServerCheckRequest')
}

interface Sample {
  readonly metric: Readonly<Record<string, string>>
  readonly value: readonly [time: number, value: string]
}

/** Runs a query at a local Prometheus, with the dashboard variables set to select everything. */
async function samplesOf(port: number, expr: string): Promise<readonly Sample[]> {
  const body = new URLSearchParams({ query: expandVariables(expr) })
  const response = await sendRequest(`http://127.0.0.1:${port}/api/v1/query`, {
    method: 'POST',
    body,
  })
  if (!response.ok) throw new Error(`${expr}: ${await response.text()}`)
  return ((await response.json()) as { data: { result: readonly Sample[] } }).data.result
}

/** Returns the number of series that a local Prometheus has for a query. */
export async function seriesOf(port: number, expr: string): Promise<number> {
  return (await samplesOf(port, expr)).length
}

/** Returns the current samples of a panel's first query. */
export function samplesOfPanel(
  port: number,
  dashboard: Dashboard,
  title: string,
): Promise<readonly Sample[]> {
  const panel = panelsOf(dashboard).find((candidate) => candidate.title === title)
  return samplesOf(port, panel?.targets[0]?.expr ?? '')
}

/** Substitutes the dashboard variables as Grafana would. */
export function expandVariables(expr: string): string {
  return expr
    .replaceAll(/\$__(?:rate_interval|range)/g, '1m')
    .replaceAll(/=~?"\$[a-z]+"/g, '=~".+"')
}

type Counts = Readonly<Record<'services' | 'instances' | 'down' | 'degraded', number>>

/** Returns the counts that the overview and the services dashboard show. */
export async function countsOnDashboards(port: number): Promise<Counts> {
  const read = async (dashboard: Dashboard, title: string): Promise<number> =>
    Number((await samplesOfPanel(port, dashboard, title))[0]?.value[1])
  return {
    services: await read(SERVICES, 'Services'),
    instances: await read(SERVICES, 'Instances'),
    down: await read(OVERVIEW, 'Services down'),
    degraded: await read(OVERVIEW, 'Services degraded'),
  }
}

/** Returns the same counts from the output of `cairn service list -o json`. */
export function countsOfCommand(json: string): Counts {
  const rows = JSON.parse(json) as readonly { instances: number; status: string }[]
  return {
    services: rows.length,
    instances: rows.reduce((sum, { instances }) => sum + instances, 0),
    down: rows.filter(({ status }) => status === 'down').length,
    degraded: rows.filter(({ status }) => status === 'degraded').length,
  }
}

/**
 * Returns the titles of the panels that would show "No data". A panel with its own text for that
 * case may be empty, but its queries must run.
 */
export async function emptyPanels(port: number, dashboard: Dashboard): Promise<readonly string[]> {
  const titles: string[] = []
  for (const { title, targets, fieldConfig } of panelsOf(dashboard)) {
    let count = 0
    for (const { expr } of targets) count += await seriesOf(port, expr)
    if (count === 0 && fieldConfig?.defaults.noValue === undefined) titles.push(title)
  }
  return titles
}

/** Returns the metrics that a dashboard queries and the scrape lacks. */
export function absentIn(scrape: string, dashboard: Dashboard): readonly string[] {
  const exprs = panelsOf(dashboard).flatMap(({ targets }) => targets.map(({ expr }) => expr))
  const names = exprs.flatMap((expr) => expr.match(/\b(?:cairn|process|nodejs)_[a-z_]+/g) ?? [])
  return [...new Set(names)].filter((name) => !new RegExp(`^${name}[{ ]`, 'm').test(scrape))
}
