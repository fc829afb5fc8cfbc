import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { GrpcClient } from '../test/adapters/grpc/client.ts'
import { of, register, subscribe } from '../test/adapters/grpc/requests.ts'
import { formatTable, median, round } from './dns/report.ts'
import { freeHttpPort } from '../test/support/free-port.ts'
import {
  BenchProcess,
  cpuSince,
  describeMachine,
  pinSelf,
  readCpu,
  root,
  SERVER_CORE,
  sleep,
} from './process.ts'
import { HttpClient } from './rnacos/http-client.ts'

const USAGE = `CPU time per request of the built server with default settings, and of r-nacos
(\`cargo install rnacos\`). Run \`npm run build\` first.

node bench/rnacos.bench.ts RNACOS [options]

  --runs N        Number of runs, each with new servers. Medians are printed (5).
  --only PATTERN  Measure only the requests whose name matches this regular expression.
  --program PATH  The command of another build (dist/cairn).
  --flag FLAG     Pass a flag to Cairn, such as --flag=--log.level=warn.`

const CONCURRENCY = 32
const GRPC_CLIENTS = 100
const GRPC_OFFSET = 1_000
/** The servers take turns after this many requests, so that both see the same machine load. */
const SLICE = 2_000
/** The number of requests in each phase. The warm-up is not reported. */
const PHASES = { cold: 10_000, warmUp: 20_000, steady: 30_000 }
const SLICE_TIMEOUT_MS = 30_000
const KEYS = 500

interface Server {
  readonly process: BenchProcess
  readonly httpPort: number
  readonly grpc: readonly GrpcClient[]
  http: readonly HttpClient[]
}

/** Sends request number `n` as one of the concurrent senders. Resolves to true on success. */
type Send = (server: Server, n: number, sender: number) => Promise<boolean>

/** In the path and the form, `*` cycles through `KEYS` values and `!` is unique. */
function http(method: string, path: string, form = ''): Send {
  return async (server, n, sender) => {
    const fill = (text: string): string => text.replace('*', `${n % KEYS}`).replace('!', `${n}`)
    return (
      (await server.http[sender]?.request(method, `/nacos/v1/${fill(path)}`, fill(form))) ?? false
    )
  }
}

function grpc(type: string, bodyOf: (n: number) => object): Send {
  return async (server, n) => {
    const response = await server.grpc[n % GRPC_CLIENTS]?.request(type, bodyOf(n))
    return response?.json['resultCode'] === 200
  }
}

const INSTANCE = 'serviceName=s-*&ip=127.1.0.1&port=80'
const CONFIG = { group: 'G', tenant: '' }
const HTTP_REGISTER = http('POST', `ns/instance?${INSTANCE}&metadata=v%3D!`)
const HTTP_PUBLISH = http('POST', 'cs/configs', 'dataId=c-*&group=G&content=hello!')
const GRPC_REGISTER = grpc('InstanceRequest', (n) => {
  return register(`g-${n % KEYS}`, 1, { ip: '127.1.0.2', metadata: { v: String(n) } })
})

/** Each request, followed by the request that creates its data, if it needs any. */
const REQUESTS: Readonly<Record<string, readonly [Send, Send?]>> = {
  'HTTP register': [HTTP_REGISTER],
  'HTTP heartbeat': [http('PUT', `ns/instance/beat?${INSTANCE}`), HTTP_REGISTER],
  'HTTP instance list': [http('GET', 'ns/instance/list?serviceName=s-*'), HTTP_REGISTER],
  'HTTP publish': [HTTP_PUBLISH],
  'HTTP get config': [http('GET', 'cs/configs?dataId=c-*&group=G'), HTTP_PUBLISH],
  'gRPC empty call': [grpc('HealthCheckRequest', () => ({}))],
  'gRPC register': [GRPC_REGISTER],
  'gRPC query': [
    grpc('ServiceQueryRequest', (n) => of(`g-${n % KEYS}`, { cluster: '', healthyOnly: false })),
    GRPC_REGISTER,
  ],
  'gRPC subscribe': [grpc('SubscribeServiceRequest', (n) => subscribe(`g-${n % KEYS}`))],
  'gRPC publish': [
    grpc('ConfigPublishRequest', (n) => {
      return { ...CONFIG, dataId: `d-${n % KEYS}`, content: `hello${n}`, additionMap: {} }
    }),
  ],
  'gRPC get config': [
    grpc('ConfigQueryRequest', (n) => ({ ...CONFIG, dataId: `c-${n % KEYS}` })),
    HTTP_PUBLISH,
  ],
}

async function sendRange(server: Server, send: Send, from: number, count: number): Promise<void> {
  let next = from
  const senders = Array.from({ length: CONCURRENCY }, async (_, sender) => {
    while (next < from + count) {
      if (await send(server, next++, sender)) continue
      throw new Error(`${server.process.name} rejected a request`)
    }
  })
  const timeout = Promise.withResolvers<never>()
  const error = new Error(`${server.process.name} stopped responding`)
  const timer = setTimeout(() => timeout.reject(error), SLICE_TIMEOUT_MS)
  await Promise.race([Promise.all(senders), timeout.promise]).finally(() => clearTimeout(timer))
}

/** Returns each server's CPU time per request in µs, including its work between its turns. */
async function measure(
  servers: readonly Server[],
  send: Send,
  from: number,
  count: number,
): Promise<readonly number[]> {
  const meters = servers.map(({ process: { pid } }) => ({ pid, before: readCpu(pid) }))
  for (let n = from; n < from + count; n += SLICE) {
    for (const server of servers) await sendRange(server, send, n, SLICE)
  }
  return meters.map(({ pid, before }) => cpuSince(pid, before).run / 1_000 / count)
}

type Command = (directory: string, port: number) => readonly string[]

async function start(
  name: string,
  command: Command,
  stack: AsyncDisposableStack,
  attempts = 10,
): Promise<Server> {
  const directory = mkdtempSync(join(tmpdir(), 'cairn-bench-'))
  const httpPort = await freeHttpPort()
  const url = `http://127.0.0.1:${httpPort}/nacos/v1/ns/operator/metrics`
  const process = await BenchProcess.start({
    name,
    cores: [SERVER_CORE],
    command: command(directory, httpPort),
    isReady: async () => (await fetch(url)).ok,
  })
  stack.use(process.owns(directory))
  // r-nacos responds before it has elected itself leader.
  await sleep(2_000)
  // On one core, r-nacos 0.8.8 sometimes loses a thread at startup and later hangs.
  if (process.output.includes('panicked')) {
    await process[Symbol.asyncDispose]()
    if (attempts > 1) return start(name, command, stack, attempts - 1)
    throw new Error(`${name} did not start cleanly:\n${process.output}`)
  }
  const clients = Array.from({ length: GRPC_CLIENTS }, () => {
    return stack.use(new GrpcClient(httpPort + GRPC_OFFSET))
  })
  for (const client of clients) {
    await client.request('ServerCheckRequest')
    client.setUp({ abilityTable: {} })
  }
  const keepAlive = setInterval(() => {
    for (const client of clients) client.request('HealthCheckRequest').catch(() => undefined)
  }, 5_000)
  stack.defer(() => clearInterval(keepAlive))
  return { process, httpPort, grpc: clients, http: [] }
}

/** Cairn's and r-nacos' cost in the cold phase, followed by both in steady state. */
type Costs = readonly number[]

async function runOnce(
  commands: Record<string, Command>,
  only: RegExp,
): Promise<[string, Costs][]> {
  await using stack = new AsyncDisposableStack()
  const servers: Server[] = []
  for (const [name, command] of Object.entries(commands)) {
    servers.push(await start(name, command, stack))
  }
  const results: [string, Costs][] = []
  for (const [name, [send, prepare]] of Object.entries(REQUESTS)) {
    if (!only.test(name)) continue
    // Idle HTTP connections time out, so each request gets new ones.
    using connections = new DisposableStack()
    for (const server of servers) {
      const connect = (): HttpClient => connections.use(new HttpClient(server.httpPort))
      server.http = Array.from({ length: CONCURRENCY }, connect)
      if (prepare !== undefined) await sendRange(server, prepare, 0, KEYS)
    }
    const cold = await measure(servers, send, 0, PHASES.cold)
    await measure(servers, send, PHASES.cold, PHASES.warmUp)
    const steady = await measure(servers, send, PHASES.cold + PHASES.warmUp, PHASES.steady)
    results.push([name, [...cold, ...steady]])
    console.error(name, ...[...cold, ...steady].map((cost) => round(cost, 0)))
  }
  return results
}

function toRow(request: string, runs: readonly Costs[]): Record<string, string> {
  const cost = (at: number): string => round(median(runs.map((costs) => costs[at] ?? NaN)), 0)
  const ratios = (at: number): number[] =>
    runs.map((costs) => (costs[at] ?? NaN) / (costs[at + 1] ?? NaN))
  return {
    request,
    'cold: Cairn, µs': cost(0),
    'cold: r-nacos, µs': cost(1),
    'cold ratio': round(median(ratios(0)), 2),
    'steady: Cairn, µs': cost(2),
    'steady: r-nacos, µs': cost(3),
    'steady ratio': round(median(ratios(2)), 2),
    range: `${round(Math.min(...ratios(2)), 2)} to ${round(Math.max(...ratios(2)), 2)}`,
  }
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      runs: { type: 'string', default: '5' },
      only: { type: 'string', default: '' },
      program: { type: 'string', default: join(root, 'dist/cairn') },
      flag: { type: 'string', multiple: true, default: [] },
    },
  })
  const [binary] = positionals
  if (binary === undefined) return console.error(USAGE)
  const commands: Record<string, Command> = {
    Cairn: (directory, port) => {
      const flags = [`--server.data-dir=${directory}`, `--http.port=${port}`, '--dns.port=0']
      return [values.program, ...flags, ...values.flag]
    },
    'r-nacos': (directory, port) => {
      const ports = [`RNACOS_HTTP_PORT=${port}`, 'RNACOS_HTTP_CONSOLE_PORT=0']
      const env = [`RNACOS_CONFIG_DB_DIR=${directory}`, 'RNACOS_SDK_HOST=127.0.0.1', ...ports]
      return ['env', ...env, 'RUST_LOG=error', 'RUST_BACKTRACE=0', binary]
    },
  }
  await pinSelf()
  console.error(describeMachine())
  const results: [string, Costs][] = []
  for (let run = 0; run < Number(values.runs); run++) {
    results.push(...(await runOnce(commands, new RegExp(values.only))))
  }
  const rows = [...Map.groupBy(results, ([name]) => name)].map(([name, runs]) => {
    return toRow(
      name,
      runs.map(([, costs]) => costs),
    )
  })
  console.log(formatTable(rows))
}

await main()
