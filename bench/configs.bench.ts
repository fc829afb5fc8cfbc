import autocannon from 'autocannon'
import { fileURLToPath } from 'node:url'

import { formatTable, round, type Row } from './dns/report.ts'
import { startCairn } from './dns/subjects.ts'
import { measurePolls } from './http/polls.ts'
import {
  cpuSince,
  describeMachine,
  findFreePort,
  pinSelf,
  readCpu,
  SERVER_CORE,
  BenchProcess,
} from './process.ts'

// `node bench/configs.bench.ts [requests | polls [COUNT]]` measures process CPU time per config
// request, with the server and clients on separate cores. Runs alternate with a bare Fastify
// server, so that noise affects both equally.

const CONFIGS = 128
const CONTENT_BYTES = 2_048
const ROUNDS = 3
const READS = 30_000
/** Few publishes, because each waits for the disk. */
const PUBLISHES = 128
const CONNECTIONS = 64
const SHARE = CONFIGS / CONNECTIONS

async function main(): Promise<void> {
  const [what = 'requests', count = '8000'] = process.argv.slice(2)
  await pinSelf()
  console.error(describeMachine())
  await using running = new AsyncDisposableStack()
  const cairn = await startCairn()
  running.use(cairn.subject)
  if (what === 'polls') {
    console.log(formatTable(await measurePolls(cairn, Number(count))))
    return
  }
  const bare = await startBare()
  running.use(bare.subject)
  console.log(formatTable(await measureRequests(cairn, bare)))
}

interface Target {
  readonly subject: BenchProcess
  readonly httpPort: number
}

async function startBare(): Promise<Target> {
  const httpPort = await findFreePort()
  const file = fileURLToPath(new URL('http/fastify-baseline.ts', import.meta.url))
  const subject = await BenchProcess.start({
    name: 'bare',
    cores: [SERVER_CORE],
    command: [process.execPath, file, String(httpPort), String(CONTENT_BYTES)],
    isReady: async () => (await fetch(`http://127.0.0.1:${httpPort}/`)).ok,
  })
  return { subject, httpPort }
}

const PATH = '/nacos/v1/cs/configs'

function publishes(turn: number): autocannon.Request[] {
  return each((name) => {
    const content = `${turn} `.padEnd(CONTENT_BYTES, 'x')
    return { method: 'POST', path: PATH, body: `${name}&content=${content}` }
  })
}

const GETS = each((name) => ({ method: 'GET', path: `${PATH}?${name}` }))

/** Listen requests that return at once, because they send no MD5. */
const LISTENS = each((_name, n) => ({
  method: 'POST',
  path: `${PATH}/listener`,
  headers: { 'long-pulling-timeout': '30000' },
  body: `Listening-Configs=app-${n}.yaml%02DEFAULT_GROUP%02%01`,
}))

function each(request: (name: string, n: number) => autocannon.Request): autocannon.Request[] {
  return Array.from({ length: CONFIGS }, (_, n) => {
    return request(`dataId=app-${n}.yaml&group=DEFAULT_GROUP`, n)
  })
}

async function measureRequests(cairn: Target, bare: Target): Promise<Row[]> {
  const costs = new Map<string, number[]>()
  for (let turn = 0; turn <= ROUNDS; turn++) {
    const kinds = [
      ['publish', cairn, publishes(turn), PUBLISHES],
      ['get', cairn, GETS, READS],
      ['listen', cairn, LISTENS, READS],
      ['bare get', bare, GETS, READS],
    ] as const
    for (const [name, target, requests, amount] of kinds) {
      const micros = await measureLoad(target, requests, amount)
      console.error(`${name}: ${round(micros, 1)}`)
      // The first turn warms up.
      if (turn > 0) costs.set(name, [...(costs.get(name) ?? []), micros])
    }
  }
  const bareCost = lowerQuartile(costs.get('bare get') ?? [])
  return [...costs].map(([request, all]) => ({
    request,
    'µs CPU': round(lowerQuartile(all), 1),
    '× bare': round(lowerQuartile(all) / bareCost, 2),
  }))
}

/** µs of processor time for each request. */
async function measureLoad(
  { subject, httpPort }: Target,
  requests: readonly autocannon.Request[],
  amount: number,
): Promise<number> {
  let clients = 0
  const before = readCpu(subject.pid)
  const { errors, non2xx, timeouts } = await autocannon({
    url: `http://127.0.0.1:${httpPort}`,
    connections: CONNECTIONS,
    amount,
    // Every client would encode all of them before `setupClient` gives it its own.
    requests: requests.slice(0, 1),
    setupClient: (client) => {
      const from = (clients++ % CONNECTIONS) * SHARE
      client.setRequests(requests.slice(from, from + SHARE))
    },
  })
  if (errors + non2xx + timeouts > 0) throw new Error('some requests failed')
  return cpuSince(subject.pid, before).run / 1_000 / amount
}

function lowerQuartile(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 2] ?? Number.NaN
}

await main()
