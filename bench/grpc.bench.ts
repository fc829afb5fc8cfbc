import { existsSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { GrpcClient, type ReceivedGrpcMessage } from '../test/adapters/grpc/client.ts'
import { register, subscribe } from '../test/adapters/grpc/requests.ts'
import { formatTable, round, type Row } from './dns/report.ts'
import { startCairn, type Cairn } from './dns/subjects.ts'
import { cpuSince, describeMachine, pinSelf, readCpu, readRss, sleep } from './process.ts'

// `node bench/grpc.bench.ts [connections]`: clients with an instance and ten subscriptions each.
// The server on one core, the clients on the other. With `NACOS_ROUTING=true` or `false`, the
// pushed service has that value of the key, ten more instances and a canary.

const SUBSCRIPTIONS = 10
/** Number of subscribers of the changing service, and number of changes. */
const WATCHERS = 1_000
const CHANGES = 10
const CALLS = 5_000
/** Concurrent requests. */
const AT_ONCE = 50
/** File to which the server writes its longest event-loop ticks. */
const TURNS = join(tmpdir(), `cairn-turns-${process.pid}.json`)

async function main(): Promise<void> {
  const count = Number(process.argv[2] ?? 5_000)
  await pinSelf()
  console.error(describeMachine())
  await using cairn = new AsyncDisposableStack()
  const flags = ['--import', `./bench/grpc/event-loop-preload.ts?${TURNS}`]
  const started = await startCairn({ flags })
  cairn.use(started.subject)
  const rows = await measure(started, count)
  console.log(formatTable(rows))
}

async function measure(
  { subject: { pid }, httpPort, grpcPort }: Cairn,
  count: number,
): Promise<Row[]> {
  const rows: Row[] = []
  const record = (what: string, value: number, digits = 1): void => {
    rows.push({ what, value: round(value, digits) })
    console.error(`${what}: ${round(value, digits)}`)
  }
  const micros = (before: ReturnType<typeof readCpu>): number => cpuSince(pid, before).run / 1_000
  await sleep(3_000)
  const empty = readRss(pid)
  const clients: GrpcClient[] = []
  // Connect in batches, or on a busy host the last would be closed before setup.
  await each(Array.from({ length: count }), () => {
    const client = new GrpcClient(grpcPort)
    clients.push(client)
    client.setUp({ abilityTable: {} })
    return client.next()
  })
  await sleep(2_000)
  record('KB per connection', ((readRss(pid) - empty) * 1_000) / count)
  let before = readCpu(pid)
  await each(clients, (client, n) => client.request('InstanceRequest', instanceOf(n)))
  record('µs CPU per registration', micros(before) / count)
  before = readCpu(pid)
  for (let n = 0; n < SUBSCRIPTIONS; n++) {
    await each(clients, (client, i) => {
      const name = n === 0 && i < WATCHERS ? 'watched' : `s-${(i * SUBSCRIPTIONS + n) % count}`
      return client.request('SubscribeServiceRequest', subscribe(name))
    })
  }
  record('µs CPU per subscription', micros(before) / count / SUBSCRIPTIONS)
  await sleep(3_000)
  record(
    'KB per connection with an instance and ten subscriptions',
    ((readRss(pid) - empty) * 1_000) / count,
  )
  const few = clients.slice(0, AT_ONCE)
  for (const [what, type, body] of CALL_KINDS) {
    before = readCpu(pid)
    for (let n = 0; n < CALLS / AT_ONCE; n++) {
      await Promise.all(few.map((client, i) => client.request(type, body(n * AT_ONCE + i))))
    }
    record(what, micros(before) / CALLS)
  }
  await defineCanary(httpPort)
  before = readCpu(pid)
  const times = (await watchChanges(clients)).toSorted((a, b) => a - b)
  record(
    'ms until one of 1,000 subscribers receives a change, p50',
    times[times.length >> 1] ?? 0,
    0,
  )
  record(
    'ms until one of 1,000 subscribers receives a change, p99',
    times[Math.floor(times.length * 0.99)] ?? 0,
    0,
  )
  record('µs CPU per push, with its acknowledgement', micros(before) / times.length)
  before = readCpu(pid)
  process.kill(pid, 'SIGUSR2')
  const closed = performance.now()
  for (const client of clients) client[Symbol.dispose]()
  while ((await readMetrics(httpPort))('cairn_grpc_connections') > 0) await sleep(300)
  record('all closed: ms until detected', performance.now() - closed, 0)
  await sleep(2_000)
  record('longest event-loop tick meanwhile, ms CPU', await readLongestTurn(pid))
  return rows
}

const CALL_KINDS: readonly (readonly [string, string, (n: number) => object])[] = [
  ['µs CPU per empty call', 'HealthCheckRequest', () => ({})],
  ['µs CPU per changed registration', 'InstanceRequest', (n) => instanceOf(n % AT_ONCE, n)],
  ['µs CPU per empty call, again', 'HealthCheckRequest', () => ({})],
]

function instanceOf(n: number, version: number = 0): object {
  const ip = `10.${n >> 16}.${(n >> 8) & 255}.${n & 255}`
  return register(`s-${n}`, 1, { ip, metadata: { version: String(version) } })
}

async function defineCanary(httpPort: number): Promise<void> {
  const value = process.env['NACOS_ROUTING']
  if (value === undefined) return
  const instances = Array.from({ length: 10 }, (_, n) => {
    return { address: `127.0.1.${n + 1}:80`, metadata: { version: n === 0 ? 'v2' : 'v1' } }
  })
  const rules = { split: { 'version=v2': 10 }, ...(value === 'true' && { nacos_routing: true }) }
  const definition = JSON.stringify({ instances, check: { type: 'none' }, ...rules })
  const response = await fetch(`http://127.0.0.1:${httpPort}/cairn/v1/service/definition`, {
    method: 'PUT',
    body: new URLSearchParams({ serviceName: 'watched', definition }),
  })
  if (!response.ok) throw new Error(await response.text())
  await sleep(2_000)
}

/** Returns the push latency in ms for each subscriber and change. */
async function watchChanges(clients: readonly GrpcClient[]): Promise<readonly number[]> {
  const times: number[] = []
  const last = clients.at(-1)
  let at = 0
  for (const client of clients.slice(0, WATCHERS)) {
    const acknowledge = client.acknowledge
    client.acknowledge = (push: ReceivedGrpcMessage) => {
      if (push.type === 'NotifySubscriberRequest') times.push(performance.now() - at)
      return acknowledge?.(push)
    }
  }
  for (let n = 1; n <= CHANGES; n++) {
    await sleep(700)
    at = performance.now()
    await last?.request('InstanceRequest', register('watched', n))
    while (times.length < n * Math.min(WATCHERS, clients.length)) await sleep(5)
  }
  return times
}

async function each<T>(
  all: readonly T[],
  act: (one: T, n: number) => Promise<unknown>,
): Promise<void> {
  for (let from = 0; from < all.length; from += AT_ONCE) {
    await Promise.all(all.slice(from, from + AT_ONCE).map((one, n) => act(one, from + n)))
  }
}

async function readLongestTurn(pid: number): Promise<number> {
  process.kill(pid, 'SIGUSR2')
  while (!existsSync(TURNS)) await sleep(20)
  const [longest = 0] = JSON.parse(readFileSync(TURNS, 'utf8')) as readonly number[]
  rmSync(TURNS)
  return longest
}

async function readMetrics(httpPort: number): Promise<(metric: string) => number> {
  const page = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text()
  const lines = page.split('\n')
  return (metric) => {
    const line = lines.find((one) => one.startsWith(`${metric} `))
    return Number(line?.slice(metric.length) ?? Number.NaN)
  }
}

await main()
