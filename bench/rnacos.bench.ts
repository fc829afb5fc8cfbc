import { mkdtempSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { GrpcClient } from '../test/adapters/grpc/client.ts'
import { of, register, subscribe } from '../test/adapters/grpc/requests.ts'
import { formatTable, median, round } from './dns/report.ts'
import { startCairn } from './dns/subjects.ts'
import {
  cpuSince,
  describeMachine,
  findFreePort,
  pinSelf,
  readCpu,
  SERVER_CORE,
  BenchProcess,
} from './process.ts'

// `node bench/rnacos.bench.ts RNACOS [rounds]`: what a request costs Cairn, and the Rust server
// r-nacos beside it (`cargo install rnacos`): processor time, in turn, each on the same core.

const CONCURRENCY = 50
const CLIENTS = 100
const REQUESTS = 3_000
/** Requests in the unmeasured warm-up round. */
const WARM_UP_REQUESTS = 10_000
const GRPC_OFFSET = 1_000

interface Server {
  readonly name: string
  readonly subject: BenchProcess
  readonly httpPort: number
  readonly clients: readonly GrpcClient[]
}

type SendRequest = (server: Server, n: number) => Promise<boolean>

const agent = new Agent({ keepAlive: true, maxSockets: CONCURRENCY })

/**
 * Creates an HTTP request sender. In the path, `*` cycles through 1,000 values and `!` is unique.
 */
function http(method: string, path: string): SendRequest {
  return ({ httpPort: port }, n) =>
    new Promise((resolve, reject) => {
      const target = `/nacos/v1/${path.replaceAll('*', String(n % 1_000)).replaceAll('!', String(n))}`
      request({ agent, method, host: '127.0.0.1', port, path: target }, (answer) => {
        answer.resume().on('end', () => resolve(answer.statusCode === 200))
      })
        .on('error', reject)
        .end()
    })
}

function grpc(type: string, bodyOf: (n: number) => object): SendRequest {
  return async ({ clients }, n) => {
    const answer = await clients[n % CLIENTS]?.request(type, bodyOf(n))
    return answer?.json['resultCode'] === 200
  }
}

const INSTANCE = 'serviceName=s-*&ip=10.1.0.1&port=80'
const CONFIG = { group: 'G', tenant: '' }

const KINDS: Readonly<Record<string, SendRequest>> = {
  'HTTP register': http('POST', `ns/instance?${INSTANCE}&metadata=v%3D!`),
  'HTTP heartbeat': http('PUT', `ns/instance/beat?${INSTANCE}`),
  'HTTP list': http('GET', 'ns/instance/list?serviceName=s-*'),
  'HTTP publish': http('POST', 'cs/configs?dataId=c-*&group=G&content=!'),
  'gRPC empty call': grpc('HealthCheckRequest', () => ({})),
  'gRPC register': grpc('InstanceRequest', (n) => {
    return register(`g-${n % 1_000}`, 1 + (n % CLIENTS), { metadata: { v: String(n) } })
  }),
  'gRPC query': grpc('ServiceQueryRequest', (n) => {
    return of(`g-${n % 1_000}`, { cluster: '', healthyOnly: false })
  }),
  'gRPC subscribe': grpc('SubscribeServiceRequest', (n) => subscribe(`g-${n % 1_000}`)),
  'gRPC publish': grpc('ConfigPublishRequest', (n) => {
    return { ...CONFIG, dataId: `d-${n % 1_000}`, content: String(n), additionMap: {} }
  }),
  'gRPC get': grpc('ConfigQueryRequest', (n) => ({ ...CONFIG, dataId: `d-${n % 1_000}` })),
}

/** µs of processor time for each request. */
async function cost(server: Server, send: SendRequest, count: number): Promise<number> {
  const before = readCpu(server.subject.pid)
  for (let from = 0; from < count; from += CONCURRENCY) {
    const some = Array.from({ length: CONCURRENCY }, (_, i) => send(server, from + i))
    if ((await Promise.all(some)).includes(false))
      throw new Error(`${server.name} rejected a request`)
  }
  return cpuSince(server.subject.pid, before).run / 1_000 / count
}

async function connectClients(port: number): Promise<readonly GrpcClient[]> {
  const clients = Array.from({ length: CLIENTS }, () => new GrpcClient(port))
  for (const client of clients) {
    await client.request('ServerCheckRequest')
    client.setUp({ abilityTable: {} })
  }
  return clients
}

async function startRnacos(binary: string): Promise<Server> {
  const directory = mkdtempSync(join(tmpdir(), 'rnacos-'))
  const httpPort = await findFreePort()
  const subject = await BenchProcess.start({
    name: 'r-nacos',
    cores: [SERVER_CORE],
    command: [binary],
    env: {
      RNACOS_CONFIG_DB_DIR: directory,
      RNACOS_HTTP_PORT: String(httpPort),
      RNACOS_HTTP_CONSOLE_PORT: '0',
      RUST_LOG: 'error',
    },
    isReady: async () => {
      const url = `http://127.0.0.1:${httpPort}/nacos/v1/ns/instance/list?serviceName=a`
      return (await fetch(url)).ok
    },
  })
  const clients = await connectClients(httpPort + GRPC_OFFSET)
  return { name: 'r-nacos', subject: subject.owns(directory), httpPort, clients }
}

async function main(): Promise<void> {
  const [binary, rounds = '5'] = process.argv.slice(2)
  if (binary === undefined) throw new Error('pass the path of the rnacos binary')
  await pinSelf()
  console.error(describeMachine())
  const { subject, httpPort, grpcPort } = await startCairn()
  await using _ = subject
  const other = await startRnacos(binary)
  await using __ = other.subject
  const servers = [
    { name: 'Cairn', subject, httpPort, clients: await connectClients(grpcPort) },
    other,
  ]
  const rows = []
  for (const [kind, send] of Object.entries(KINDS)) {
    for (const server of servers) await cost(server, send, WARM_UP_REQUESTS)
    const costs = servers.map((): number[] => [])
    for (let n = 0; n < Number(rounds); n++) {
      for (const [i, server] of servers.entries())
        costs[i]?.push(await cost(server, send, REQUESTS))
    }
    const [own = 0, its = 0] = costs.map((one) => median(one))
    rows.push({
      request: kind,
      'Cairn, µs': round(own, 0),
      'r-nacos, µs': round(its, 0),
      ratio: round(own / its, 1),
    })
  }
  console.log(formatTable(rows))
  for (const { clients } of servers) for (const client of clients) client[Symbol.dispose]()
  agent.destroy()
}

await main()
