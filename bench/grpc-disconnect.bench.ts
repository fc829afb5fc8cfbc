import { fork, type ChildProcess } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { GrpcClient } from '../test/adapters/grpc/client.ts'
import { register } from '../test/adapters/grpc/requests.ts'
import { formatTable, round, type Row } from './dns/report.ts'
import { startCairn } from './dns/subjects.ts'
import { serviceOf } from './grpc/load.ts'
import {
  describeMachine,
  findFreePort,
  pinSelf,
  SERVER_CORE,
  sleep,
  BenchProcess,
} from './process.ts'

// `node bench/grpc-disconnect.bench.ts [killed|closed] [connections]` disconnects many clients at once,
// each with one instance and ten subscriptions. It measures the longest event-loop ticks and the
// time until DNS lists only the remaining instances. A no-op server on the same transport is the
// baseline.

const TURNS = join(tmpdir(), `cairn-turns-${process.pid}.json`)
const FLAGS = ['--import', `./bench/grpc/event-loop-preload.ts?${TURNS}`]
/** The address of the client that stays connected. */
const STAYS = '10.9.9.9'
const SETTLE_MS = 3_000

interface Target {
  readonly subject: BenchProcess
  readonly port: number
  /** Undefined if the server has no DNS. */
  readonly dnsPort?: number
}

async function main(): Promise<void> {
  const [how = 'killed', connections = '5000'] = process.argv.slice(2)
  await pinSelf()
  console.error(describeMachine())
  const rows: Row[] = []
  for (const start of [startFull, startEmpty]) {
    const target = await start()
    await using _ = target.subject
    // One of them stays.
    const measured = await measure(target, how, Number(connections) - 1)
    rows.push({ server: target.subject.name, ...measured })
  }
  console.log(formatTable(rows))
}

async function startFull(): Promise<Target> {
  const { subject, grpcPort: port, dnsPort } = await startCairn({ flags: FLAGS })
  return { subject, port, dnsPort }
}

async function startEmpty(): Promise<Target> {
  const port = await findFreePort()
  const subject = await BenchProcess.start({
    name: 'empty',
    cores: [SERVER_CORE],
    command: ['sh', 'src/launcher/node', ...FLAGS, 'bench/grpc/empty.ts', String(port)],
    isReady: async () => {
      using client = new GrpcClient(port)
      return (await client.request('HealthCheckRequest')).type !== ''
    },
  })
  return { subject, port }
}

async function measure(target: Target, how: string, count: number): Promise<Row> {
  const { subject, port, dnsPort } = target
  // A separate session gets its own CPU share on a busy host.
  const load = fork('bench/grpc/load.ts', [String(port), String(count)], { detached: true })
  await once(load, 'message')
  const services = [...new Set(Array.from({ length: count }, (_, n) => serviceOf(n, count)))]
  using stays = new GrpcClient(port)
  stays.setUp({ abilityTable: {} })
  await stays.next()
  for (const name of services) {
    await stays.request('InstanceRequest', register(name, 1, { ip: STAYS }))
  }
  await sleep(SETTLE_MS)
  process.kill(subject.pid, 'SIGUSR2')
  await sleep(300)
  const began = performance.now()
  end(load, how)
  if (dnsPort !== undefined) await waitForDns(dnsPort, services)
  const rightMs = performance.now() - began
  await sleep(SETTLE_MS)
  const turns = await readTurns(subject.pid)
  load.kill('SIGKILL')
  return {
    'longest ticks, ms CPU': turns.map((ms) => round(ms, 0)).join(', '),
    'DNS is correct after, ms': dnsPort === undefined ? '–' : round(rightMs, 0),
  }
}

function end(load: ChildProcess, how: string): void {
  if (how === 'killed') load.kill('SIGKILL')
  else load.send('close')
}

/** Waits until each service resolves only to the remaining address. */
async function waitForDns(port: number, services: readonly string[]): Promise<void> {
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${port}`])
  for (const name of services) {
    for (;;) {
      const found = await resolver.resolve4(`${name}.nacos`)
      if (found.length === 1 && found[0] === STAYS) break
      await sleep(5)
    }
  }
}

async function readTurns(pid: number): Promise<readonly number[]> {
  process.kill(pid, 'SIGUSR2')
  while (!existsSync(TURNS)) await sleep(20)
  const turns = JSON.parse(readFileSync(TURNS, 'utf8')) as readonly number[]
  rmSync(TURNS)
  return turns.slice(0, 5)
}

await main()
