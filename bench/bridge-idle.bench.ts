import { parseArgs } from 'node:util'
import { findPortOwner } from '../src/app/cli/port-owner.ts'
import { Nacos } from '../src/client/index.ts'
import { formatTable, median, round, type Row } from './dns/report.ts'
import { startCairn, type Cairn } from './dns/subjects.ts'
import { cpuSince, describeMachine, pinSelf, readCpu, readRss, sleep } from './process.ts'

// `node bench/bridge-idle.bench.ts [services] [seconds] [instances of each]` measures the load on a
// remote Cairn with and without a bridge to it, at idle and while a tenth of the clients restart.
// `--nacos PORT` uses a test Nacos on that port of 127.0.0.1 as the remote and registers the
// instances there. `--clients N` sets the number of connections that share the instances.

/** Delay before measuring, so that startup garbage is collected. */
const SETTLE_MS = 30_000
/** Time for the bridge to resynchronize after a restart. */
const RESTARTED_MS = 10_000
const RESTARTS = 3
/** Matches the metric of instances imported by the bridge. */
const FOUND = /^cairn_bridge_instances\{.*\} (\d+)$/gm
/** Matches Cairn's request and push counters. */
const ANSWERED = /^cairn_(?:http_requests|grpc_requests|pushes)_total\{.*\} (\d+)$/gm
/** Matches Nacos' request counters, which cover only HTTP. */
const ANSWERED_BY_NACOS = /^http_server_requests_seconds_count\{.*uri="\/v.*\} ([\d.]+)$/gm
/** Concurrent registrations per client. */
const AT_ONCE = 50

/** A server under measurement. */
interface Measured {
  readonly pid: number
  readonly url: string
  readonly requests: () => Promise<number>
}

/** One client, with instances of different services. */
class RegisteringClient {
  readonly #url: string
  readonly #mine: readonly number[]
  readonly #services: number
  #nacos: Nacos | undefined

  constructor(url: string, mine: readonly number[], services: number) {
    this.#url = url
    this.#mine = mine
    this.#services = services
  }

  async start(): Promise<void> {
    const nacos = new Nacos(this.#url, { timeout: 60_000 })
    this.#nacos = nacos
    const left = this.#mine.values()
    const register = async (): Promise<void> => {
      for (const n of left) {
        const ip = `10.${n >> 16}.${(n >> 8) & 255}.${n & 255}`
        await nacos.register(`s${n % this.#services}`, { ip, port: 80 })
      }
    }
    await Promise.all(Array.from({ length: AT_ONCE }, register))
  }

  async stop(): Promise<void> {
    await this.#nacos?.close()
  }
}

async function main(): Promise<void> {
  const options = { nacos: { type: 'string' }, clients: { type: 'string', default: '10' } } as const
  const { values, positionals } = parseArgs({ options, allowPositionals: true })
  const [services = 10_000, seconds = 60, each = 1] = positionals.map(Number)
  await pinSelf()
  console.error(describeMachine())
  const started = values.nacos === undefined ? await startCairn() : undefined
  await using _ = started?.subject
  const remote = started === undefined ? nacosAt(Number(values.nacos)) : measured(started)
  const all = Array.from({ length: services * each }, (_, n) => n)
  const byClient = Map.groupBy(all, (n) => Math.floor((n * Number(values.clients)) / all.length))
  const shares = Array.from(
    byClient.values(),
    (mine) => new RegisteringClient(remote.url, mine, services),
  )
  for (const share of shares) await share.start()
  const rows: Row[] = []
  const add = (server: string, row: Row | undefined): void => {
    rows.push({ server, ...row })
    console.error(formatTable(rows.slice(-1)))
  }
  add('remote, no bridge', (await measure([remote], shares, seconds))[0])
  {
    const toml = `[bridge.other]\nurl = "${remote.url}"\nnamespaces = ["public"]\n`
    const cairn = await startCairn({ toml })
    await using __ = cairn.subject
    const local = measured(cairn)
    while ((await sumAt(`${local.url}/metrics`, FOUND)) < all.length) await sleep(1_000)
    const [beside, own] = await measure([remote, local], shares, seconds)
    add('remote, bridged', beside)
    add('bridging server', own)
  }
  // A server speeds up as it warms up, so the first row alone would favor the bridge.
  add('remote, no bridge again', (await measure([remote], shares, seconds))[0])
  console.log(formatTable(rows))
  for (const share of shares) await share.stop()
}

function measured({ subject: { pid }, httpPort }: Cairn): Measured {
  const url = `http://127.0.0.1:${httpPort}`
  return { pid, url, requests: () => sumAt(`${url}/metrics`, ANSWERED) }
}

function nacosAt(port: number): Measured {
  const pid = /\(pid (\d+)\)$/.exec(findPortOwner(port, 'tcp') ?? '')?.[1]
  if (pid === undefined) throw new Error(`no process of this user listens on port ${port}`)
  const url = `http://127.0.0.1:${port}`
  const requests = (): Promise<number> => {
    return sumAt(`${url}/nacos/actuator/prometheus`, ANSWERED_BY_NACOS)
  }
  return { pid: Number(pid), url, requests }
}

/** Measures each server at idle and during a restart of a tenth of the clients. */
async function measure(
  servers: readonly Measured[],
  shares: readonly RegisteringClient[],
  seconds: number,
): Promise<readonly Row[]> {
  await sleep(SETTLE_MS)
  const rest = await spentBy(servers, () => sleep(seconds * 1_000))
  const restarts: (readonly Spent[])[] = []
  const tenth = Math.ceil(shares.length / 10)
  for (let i = 0; i < RESTARTS; i++) {
    const some = shares.slice(i * tenth, (i + 1) * tenth)
    const restart = async (): Promise<void> => {
      await Promise.all(some.map((share) => share.stop()))
      await Promise.all(some.map((share) => share.start()))
      await sleep(RESTARTED_MS)
    }
    restarts.push(await spentBy(servers, restart))
  }
  return servers.map(({ pid }, i) => {
    const middle = (of: keyof Spent): number => median(restarts.map((all) => all[i]?.[of] ?? 0))
    return {
      'idle CPU, % of a core': round(((rest[i]?.cpuMs ?? 0) / seconds / 1_000) * 100, 2),
      'requests, pushes': String(rest[i]?.requests),
      'ms for a restart': round(middle('cpuMs'), 0),
      'restart: requests, pushes': String(middle('requests')),
      MB: round(readRss(pid), 0),
    }
  })
}

interface Spent {
  readonly cpuMs: number
  readonly requests: number
}

async function spentBy(
  servers: readonly Measured[],
  work: () => Promise<void>,
): Promise<readonly Spent[]> {
  const requests = await Promise.all(servers.map((one) => one.requests()))
  const before = servers.map(({ pid }) => readCpu(pid))
  await work()
  const cpu = servers.map(({ pid }, i) => {
    return cpuSince(pid, before[i] ?? { run: 0, wait: 0 }).run / 1e6
  })
  const after = await Promise.all(servers.map((one) => one.requests()))
  return cpu.map((cpuMs, i) => ({ cpuMs, requests: (after[i] ?? 0) - (requests[i] ?? 0) }))
}

/** The sum of some metrics. */
async function sumAt(url: string, metrics: RegExp): Promise<number> {
  const page = await (await fetch(url)).text()
  return Iterator.from(page.matchAll(metrics)).reduce((sum, [, value]) => sum + Number(value), 0)
}

await main()
