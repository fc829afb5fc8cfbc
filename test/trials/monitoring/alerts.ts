// Checks that each incident gives one notification and that routine changes give none. Prometheus
// and Alertmanager watch three members with authentication, with the job and the rules that
// `cairn prometheus` prints and the shipped Alertmanager example. No duration is shortened, so the
// trial takes about 14 minutes. It also compares the dashboards' counts with `cairn service list`.
//
// Usage: alerts.ts [FOLDER]. The folder keeps the data of Prometheus, for use with Grafana.
// Needs root, and the Debian packages prometheus, prometheus-alertmanager, etcd-server, postgresql
// and redis-server.
import { mkdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { countsOnDashboards, countsOfCommand, seriesOf } from '../../support/board-metrics.ts'
import { Postgres } from '../../support/databases/postgres.ts'
import { Redis } from '../../support/databases/redis.ts'
import { enterNamespaces } from '../../support/network.ts'
import { makeDirectory } from '../../support/server.ts'
import { AuthenticatedCluster } from './cluster.ts'
import { startWatchers } from './watchers.ts'
import { NAMESPACES, Workload } from './workload.ts'

/** Longer than detection, a scrape, a `for` of one minute and the wait of Alertmanager together. */
const OBSERVATION_MS = 140_000
const RECOVERY_MS = 45_000
const WARM_UP_MS = 20_000
const { Shop, Billing, Staging } = NAMESPACES

enterNamespaces()
const folder = process.argv[2] ?? makeDirectory()
mkdirSync(folder, { recursive: true })
await using stack = new AsyncDisposableStack()
const notifications: string[] = []

function log(text: string): void {
  console.log(`${new Date().toISOString()} ${text}`)
}

function check(what: string, actual: unknown, expected: unknown): void {
  const isRight = isDeepStrictEqual(actual, expected)
  log(`${isRight ? 'ok' : 'FAILED'}: ${what}: ${JSON.stringify(actual)}`)
  if (!isRight) log(`  expected ${JSON.stringify(expected)}`)
  if (!isRight) process.exitCode = 1
}

/** Waits, and then checks all notifications since the last call and the dashboards' counts. */
async function observe(what: string, expected: readonly string[], ms = OBSERVATION_MS) {
  await sleep(ms)
  check(what, notifications.splice(0).toSorted(), expected)
  const listed = countsOfCommand(await cluster.run('service', 'list', '-o', 'json'))
  check('the counts on the dashboards', await countsOnDashboards(prometheus), listed)
}

async function declareDatabase(
  [namespaceId, serviceName]: readonly [string, string],
  servers: readonly (Postgres | Redis)[],
  healthCheck: object,
): Promise<void> {
  const instances = servers.map(({ host, port }) => `${host}:${port}`)
  const names = { [`${serviceName}-read`]: 'role=replica' }
  const definition = JSON.stringify({ instances, check: healthCheck, route: 'role=primary', names })
  await cluster.call('PUT', '/cairn/v1/service/definition', {
    namespaceId,
    serviceName,
    definition,
  })
  workload.query(namespaceId, serviceName)
}

async function restartMembers(): Promise<void> {
  for (const member of cluster.members) {
    await member.stop(['server'], 'SIGTERM')
    member.start()
    await cluster.waitUntilHealthy()
    await sleep(WARM_UP_MS)
  }
}

/** Starts each new instance before it stops an old one. */
async function replace(from: string, to: string): Promise<() => Promise<void>> {
  const old = [await workload.launch(Shop, from), await workload.launch(Shop, from)]
  return async () => {
    for (const application of old) {
      await workload.launch(Shop, to)
      await sleep(10_000)
      await application.close()
    }
  }
}

const cluster = await AuthenticatedCluster.start()
const [, second, third] = cluster.members
const workload = stack.use(await Workload.start(cluster))
const postgres = stack.use(await Postgres.start({ host: '127.0.0.21' }))
const standby = stack.use(await postgres.startReplica({ host: '127.0.0.22' }))
const login = { type: 'postgres', user: 'check', password: 'a check', database: 'postgres' }
await declareDatabase([Billing, 'ledger-db'], [postgres, standby], login)
const redis = stack.use(await Redis.start({ host: '127.0.0.23' }))
const replica = stack.use(await redis.startReplica({ host: '127.0.0.24' }))
await declareDatabase([Staging, 'sessions'], [redis, replica], { type: 'redis' })
const checkout = [await workload.launch(Shop, 'checkout'), await workload.launch(Shop, 'checkout')]
const deploy = await replace('cart', 'cart')
const changeVersion = await replace('providers:shop.Stock:1.0.0:', 'providers:shop.Stock:1.1.0:')
const changeConsumers = await replace('consumers:shop.Stock:1.0.0:', 'consumers:shop.Stock:1.1.0:')
const retired = await workload.launch(Shop, 'coupons')
for (const service of ['checkout', 'cart']) workload.query(Shop, service)
const prometheus = await startWatchers(stack, cluster, folder, (line) => {
  log(`notification: ${line}`)
  notifications.push(line)
})
await observe('a healthy cluster', [], RECOVERY_MS)

await retired.close()
await cluster.call('DELETE', '/nacos/v1/ns/service', { namespaceId: Shop, serviceName: 'coupons' })
await Promise.all([restartMembers(), deploy(), changeVersion(), changeConsumers()])
await observe('a rolling restart, a deployment, a new Dubbo version and a deletion', [])
check('pending alerts', await seriesOf(prometheus, 'ALERTS'), 0)

await Promise.all([...checkout.map((each) => each.close()), postgres.kill(), replica.promote()])
await observe('a service without instances, a database without a primary and a contest', [
  'page CairnContestedPrimary: sessions in Staging has a contested primary. DNS returns none of the rivals until you decide with cairn primary.',
  'page CairnServiceDown: checkout in Shop is down: all instances are gone, but clients still use the name. + CairnServiceDown: ledger-db in Billing is down: no server is confirmed as the primary.',
])

await Promise.all([workload.launch(Shop, 'checkout'), postgres.start(), replica.follow(redis)])
await third?.stop()
await observe('one member off', [
  'page CairnMemberDead: Member ns3 of east is unreachable. Further failures tolerated: 0.',
])
third?.start()
await cluster.waitUntilHealthy()
await observe('the member is back', [], RECOVERY_MS)

await Promise.all([second?.stop(), third?.stop()])
await observe('a lost quorum', [
  'page CairnNoMajority: east has lost its quorum and rejects writes to configs and persistent instances. Database names can return SERVFAIL. Unreachable: ns2, ns3.',
])
second?.start()
third?.start()
await cluster.waitUntilHealthy()
await observe('the quorum is back', [], 2 * RECOVERY_MS)
check('firing alerts', await seriesOf(prometheus, 'ALERTS{alertstate="firing"}'), 0)
// The members end with this process.
await stack.disposeAsync()
process.exit()
