// Causes one incident, and checks that it gives one notification that names the cause, and that
// `cairn status` and the overview name the same. Prometheus and Alertmanager run as in `alerts.ts`.
// Each run has its own network and takes 10 to 15 minutes, mostly waiting, so run several at once.
//
// Usage: incidents.ts INCIDENT. Without an argument, it lists the incidents.
// Needs root, and the Debian packages prometheus, prometheus-alertmanager, etcd-server and
// redis-server.
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { ignore } from '../../../src/kernel/errors.ts'
import { Redis } from '../../support/databases/redis.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { loopbackMembers } from '../../support/members.ts'
import { enterNamespaces } from '../../support/network.ts'
import { eventually, makeDirectory } from '../../support/server.ts'
import { AuthenticatedCluster } from './cluster.ts'
import { startWatchers } from './watchers.ts'

interface Incident {
  readonly size: 1 | 3
  readonly cause: () => unknown
  /** Must match the notification and the output of `cairn status`. */
  readonly words: RegExp
  /** Must match the overview's JSON. Undefined if no server runs. */
  readonly overview: RegExp | undefined
  /** Must match the output of `cairn status`, if that differs from `words`. */
  readonly status?: RegExp
  readonly observationMs?: number
}

/** Long enough for a follow-up alert with a `for` of five minutes. */
const OBSERVATION_MS = 450_000
/** Long enough for the ten minutes of a degraded service. */
const DEGRADED_MS = 720_000
const HOST = '127.0.1.1'
const OTHER_HOST = '127.0.1.2'
/** Has five services, each with another instance on `OTHER_HOST`. */
const SPARE_HOST = '127.0.1.3'
const UPSTREAM = '127.0.0.53'
const FULL_DISK = { cause: fillDisk, words: /The disk o[nf] \S+ is full/, overview: /disk_full/ }
const CRASHES = { cause: crashRepeatedly, words: /crash/, overview: /crash_loop/ }
const INCIDENTS: Readonly<Record<string, Incident>> = {
  host: { size: 3, cause: stopHost, words: /Host 127.0.1.1 has no/, overview: /host_down/ },
  instance: {
    size: 3,
    cause: () => sparePorts[0]?.close(),
    words: /^ticket CairnServiceDegraded: api-0 .* the instance 127.0.1.3:8000 is unhealthy/,
    status: /api-0 +degraded/,
    overview: /some_unhealthy/,
    observationMs: DEGRADED_MS,
  },
  'spare-host': {
    size: 1,
    cause: () => sparePorts.map((port) => port.close()),
    words: /Host 127.0.1.3 has no/,
    overview: /host_down/,
    observationMs: DEGRADED_MS,
  },
  deleted: {
    size: 3,
    cause: () => cluster.run('service', 'delete', 'web-1', '--yes', '--accept-all'),
    words: /^ticket CairnServerProblem: Clients keep asking for a deleted name/,
    // The members share one line only if each names the author, whom one of them has recorded.
    status: /asking ns1, ns2, ns3 for a deleted name: web-1\.nacos,\s+deleted\s+by\s+root/,
    overview: /deleted_in_use/,
  },
  namespace: {
    size: 1,
    cause: deregisterNamespace,
    words: /clients still use/,
    overview: /in_demand/,
  },
  'server-off': {
    size: 1,
    cause: () => victim.stop(),
    words: /answers no DNS/,
    overview: undefined,
  },
  upstream: {
    size: 1,
    cause: () => upstream.close(),
    words: /upstream DNS server 127.0.0.53/,
    overview: /forwarding_down/,
  },
  'server-disk': { size: 1, ...FULL_DISK },
  'member-disk': { size: 3, ...FULL_DISK },
  key: {
    size: 1,
    cause: revokeKey,
    words: /(?:Prometheus'|unknown) key/,
    overview: /metrics_key_refused/,
  },
  'server-crashes': { size: 1, ...CRASHES },
  'member-crashes': { size: 3, ...CRASHES },
  'member-off': {
    size: 3,
    cause: () => victim.stop(),
    words: /Member ns3 .*is unreachable/,
    overview: /member_down/,
  },
  contest: {
    size: 1,
    cause: async () => (await startDatabase()).promote(),
    words: /contested primary|claim to be the primary/,
    overview: /contested/,
  },
  monitor: {
    size: 1,
    cause: rejectMonitor,
    words: /cannot log in to 127.0.0.24/,
    overview: /monitor_rejected/,
  },
}

const incident = INCIDENTS[process.argv[2] ?? '']
if (incident === undefined) {
  console.log(Object.keys(INCIDENTS).join('\n'))
  process.exit(2)
}
enterNamespaces()
const stack = new AsyncDisposableStack()
const notifications: string[] = []
/** The parameters of the instances that send heartbeats. */
let beating: Record<string, string>[] = []
const queried = ['www.example.com']

function stopHost(): void {
  checkedPort.close()
  beating = beating.filter(({ ip }) => ip !== HOST)
}

async function deregisterNamespace(): Promise<void> {
  const leaving = beating.filter(({ namespaceId }) => namespaceId === 'shop')
  beating = beating.filter((instance) => !leaving.includes(instance))
  for (const instance of leaving) {
    await sleep(1_000)
    await cluster.call('DELETE', '/nacos/v1/ns/instance', instance)
  }
}

function fillDisk(): void {
  spawnSync('dd', ['if=/dev/zero', `of=${victim.dataDirectory}/filler`, 'bs=64k'])
}

async function crashRepeatedly(): Promise<void> {
  for (let count = 0; count < 6; count++) {
    await victim.stop(['server'])
    await sleep(20_000)
    victim.start()
    await eventually(() => fetch(`${victim.url}/livez`))
    await sleep(25_000)
  }
}

/** Revokes the key during an outage, whose alerts must keep firing. */
async function revokeKey(): Promise<void> {
  stopHost()
  await sleep(150_000)
  assert.equal(notifications.splice(0).length, 1)
  const users = JSON.parse(await cluster.call('GET', '/cairn/v1/users')) as {
    name: string
    keys: { id: string }[]
  }[]
  const id = users.find(({ name }) => name === 'prometheus')?.keys[0]?.id ?? ''
  await cluster.run('key', 'delete', id)
  await sleep(240_000)
  const alerts = await (await fetch(`http://127.0.0.1:${prometheus}/api/v1/alerts`)).text()
  assert.equal(alerts.match(/"CairnServiceDown"/g)?.length, 3)
}

/** Declares a Redis pair, and returns the replica. */
async function startDatabase(): Promise<Redis> {
  const primary = stack.use(await Redis.start({ host: '127.0.0.23' }))
  const replica = stack.use(await primary.startReplica({ host: '127.0.0.24' }))
  const instances = [primary, replica].map(({ host, port }) => `${host}:${port}`)
  await declare('sessions', { instances, check: { type: 'redis' }, route: 'role=primary' })
  await sleep(15_000)
  return replica
}

async function rejectMonitor(): Promise<void> {
  const replica = await startDatabase()
  await replica.run('config', 'set', 'requirepass', 'new')
}

async function declare(serviceName: string, service: object): Promise<void> {
  const definition = JSON.stringify(service)
  await cluster.call('PUT', '/cairn/v1/service/definition', {
    serviceName,
    definition,
    acceptAll: 'true',
  })
}

/** Gives `HOST` ten services in two namespaces. Three have no other instance. */
async function startWorkload(): Promise<void> {
  for (let n = 0; n < 5; n++) {
    const instances = (n < 1 ? [HOST] : [HOST, OTHER_HOST]).map((ip) => `${ip}:80`)
    await declare(`web-${n}`, { instances, check: { type: 'tcp' } })
    const pair = [`${SPARE_HOST}:${8000 + n}`, `${OTHER_HOST}:80`]
    await declare(`api-${n}`, { instances: pair, check: { type: 'tcp' } })
    for (const ip of n < 2 ? [HOST] : [HOST, OTHER_HOST]) {
      beating.push({ namespaceId: 'shop', serviceName: `app-${n}`, ip, port: '80' })
    }
    queried.push(`web-${n}.nacos`, `app-${n}.default_group.shop.nacos`)
  }
  const clients = members.map(({ address }) => new DnsClient(53, address))
  setInterval(() => {
    for (const instance of beating)
      cluster.call('POST', '/nacos/v1/ns/instance', instance).catch(ignore)
    for (const client of clients)
      for (const name of queried) client.query(name, 'A', 1_000).catch(ignore)
  }, 4_000)
}

const checkedPort = createServer((socket) => socket.destroy()).listen(80, HOST)
createServer((socket) => socket.destroy()).listen(80, OTHER_HOST)
const sparePorts = Array.from({ length: 5 }, (_, n) =>
  createServer((socket) => socket.destroy()).listen(8000 + n, SPARE_HOST),
)
const upstream = createSocket('udp4', (query, { port, address }) => {
  // The flags of a response with NXDOMAIN.
  query.writeUInt16BE(0x81_83, 2)
  upstream.send(query, port, address)
}).bind(53, UPSTREAM)
const members = loopbackMembers(['ns1', 'ns2', 'ns3'].slice(0, incident.size), [
  `--dns.forward=${UPSTREAM}`,
])
const victim = members.at(-1) ?? assert.fail()
execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=256m,mode=700', 'tmpfs', victim.dataDirectory])
process.prependListener('exit', () => spawnSync('umount', ['--lazy', victim.dataDirectory]))
const cluster = await AuthenticatedCluster.start(members)
await startWorkload()
const prometheus = await startWatchers(stack, cluster, makeDirectory(), (line) => {
  console.log(`${new Date().toISOString()} ${line}`)
  notifications.push(line)
})
await sleep(30_000)
console.log(`${await cluster.run('status')}\n${new Date().toISOString()} the incident begins`)
await Promise.all([incident.cause(), sleep(incident.observationMs ?? OBSERVATION_MS)])

const { stdout, stderr } = await cluster.tryRun('status')
console.log(stdout + stderr)
assert.match(stdout + stderr, incident.status ?? incident.words)
if (incident.overview !== undefined) {
  assert.match(await cluster.call('GET', '/cairn/v1/overview'), incident.overview)
}
assert.equal(notifications.length, 1)
assert.match(notifications.join(), incident.words)
console.log('ok')
await stack.disposeAsync()
process.exit()
