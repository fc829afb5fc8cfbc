import { setTimeout as sleep } from 'node:timers/promises'
import { eventually, TestServer } from '../../support/server.ts'
import { Operator } from '../nacos/operator.ts'
import { GrpcSoakClient, md5, HttpSoakClient, type SoakClient } from './closing-clients.ts'

/**
 * Enables authentication on a running server, one namespace at a time, while 2,000 logged-in
 * clients use it: half over gRPC, half with heartbeats and long polls. No client may lose its
 * instance or miss a config change. Usage: `test/manual/soak/closing.ts [clients]`
 */

const NAMESPACES = 10
const PASSWORD = 'a long secret'
/** Longer than the lifetime of an instance without heartbeats. */
const AFTERWARDS_MS = 35_000

const count = Number(process.argv[2] ?? 2_000)
const connectionsMax = count * 3
await using server = await TestServer.start({
  flags: [
    `--http.connections-max=${connectionsMax}`,
    `--http.connections-per-client-max=${connectionsMax}`,
    `--grpc.connections-per-client-max=${connectionsMax}`,
  ],
})
const operator = new Operator(server)
const names = Array.from({ length: NAMESPACES }, (_, n) => `team-${n}`)
const clients = new Map<string, readonly SoakClient[]>()
let least = Infinity

async function instances(): Promise<number> {
  const metrics = await (await operator.do('GET', '/metrics')).text()
  const rows = metrics.matchAll(/^cairn_instances\{.*\} (\d+)$/gm)
  return [...rows].reduce((sum, [, one]) => sum + Number(one), 0)
}

async function join(namespace: string, team: number): Promise<void> {
  const config = { tenant: namespace, group: 'DEFAULT_GROUP', dataId: 'live', content: 'none' }
  await operator.do('POST', '/nacos/v1/cs/configs', config)
  const account = { username: `app-${team}`, password: PASSWORD }
  await operator.do('POST', '/cairn/v1/users', { ...account, role: `client@${namespace}` })
  const login = await (await operator.do('POST', '/nacos/v1/auth/login', account)).json()
  const { accessToken: token } = login as { readonly accessToken: string }
  const { http, grpc } = server
  const joined = Array.from({ length: count / NAMESPACES }, (_, n) => {
    const place = { http, grpc, namespace, token, ip: `10.${team}.${n >> 8}.${n & 255}` }
    return n % 2 === 0 ? new GrpcSoakClient(place) : new HttpSoakClient(place)
  })
  await Promise.all(joined.map((one) => one.start()))
  clients.set(namespace, joined)
}

/** Publishes, and waits until all clients of the namespace have it. */
async function change(namespace: string, content: string): Promise<void> {
  const config = { tenant: namespace, group: 'DEFAULT_GROUP', dataId: 'live', content }
  await operator.do('POST', '/nacos/v1/cs/configs', config)
  await eventually(() => {
    const late = clients.get(namespace)?.filter(({ heard }) => heard !== md5(content)) ?? []
    if (late.length > 0)
      throw new Error(`${late.length} clients of ${namespace} have not received ${content}`)
  }, 60_000)
}

async function requiresAuthentication(namespace: string): Promise<boolean> {
  const query = `serviceName=shop&namespaceId=${namespace}`
  return (await fetch(`${server.url}/nacos/v1/ns/instance/list?${query}`)).status === 403
}

for (const [team, namespace] of names.entries()) {
  await join(namespace, team)
  await change(namespace, 'first')
}
console.log(`${await instances()} instances; ${count} clients have received their config`)
const watching = setInterval(() => {
  void instances().then((now) => (least = Math.min(least, now)))
}, 1_000)
for (const namespace of names) {
  if (await requiresAuthentication(namespace))
    throw new Error(`${namespace} requires authentication too early`)
  await operator.do('POST', '/cairn/v1/access/close', { namespaceId: namespace })
  if (!(await requiresAuthentication(namespace)))
    throw new Error(`${namespace} still allows anonymous access`)
  await change(namespace, 'closed')
}
await operator.do('POST', '/cairn/v1/access/close')
for (const namespace of names) await change(namespace, 'authentication is required everywhere')
await sleep(AFTERWARDS_MS)
clearInterval(watching)
const refused = [...clients.values()].flat().reduce((sum, one) => sum + one.refused, 0)
console.log(
  `authentication required; minimum instance count ${least}; ${refused} client requests denied`,
)
process.exitCode = least === count && refused === 0 ? 0 : 1
await server.stop()
process.exit()
