import { mkdtempSync } from 'node:fs'
import { Meter } from '../dns/meter.ts'
import { median } from '../dns/report.ts'
import { sendHeartbeats } from '../http/heartbeats.ts'
import { populate } from '../http/populate.ts'
import { BenchProcess, SERVER_CORE, sleep } from '../process.ts'
import { CAIRN, showProgress, type Comparison, type Contender, type Turn } from './comparison.ts'
import { changeWeight, joinSharedService, LOADS, type GrpcLoad } from './grpc-loads.ts'
import { LARGE_SIZES, LargeService, largeServiceRow } from './large-service.ts'
import { PacedClients } from './paced-clients.ts'
import { addRules, isListening, startBuild } from './servers.ts'

const NACOS = 'Nacos'
const NACOS_PORT = 8848
const GRPC_PORT_OFFSET = 1_000
const START = 'Time to start'
const IDLE_MEMORY = 'Memory when idle'
const HEARTBEAT = 'HTTP heartbeat at saturation'
const PUSH = 'Push to all subscribers'
const FIRST_PUSH = 'First push after a quiet time'
/** Both servers merge changes that follow each other within half a second. */
const PUSH_PAUSE_MS = 600

interface Registry extends Contender {
  readonly httpPort: number
}

interface ConnectedRegistry extends Contender {
  readonly clients: PacedClients
}

/**
 * Measures what Nacos clients cost. A server idles during the turns of the others, because it would
 * lose its clients if it were suspended.
 */
export async function compareRegistries(comparison: Comparison): Promise<void> {
  const { only } = comparison.options
  const loadRows = [...LOADS.map(({ row }) => row), ...LARGE_SIZES.map(largeServiceRow)]
  const rows = [START, IDLE_MEMORY, HEARTBEAT, PUSH, FIRST_PUSH, ...loadRows]
  if (!rows.some((row) => only.test(row))) return
  await using stack = new AsyncDisposableStack()
  const registries = await startRegistries(comparison, stack)
  for (const { server } of only.test(START) ? registries : [])
    comparison.record(server, { row: START, value: server.readyMs / 1_000, unit: ' s' })
  if (only.test(IDLE_MEMORY)) await comparison.recordSettledMemory({ [IDLE_MEMORY]: registries })
  for (const load of LOADS.filter(({ row }) => only.test(row))) {
    using connections = new DisposableStack()
    const connected = await connect(comparison, registries, load, connections)
    await comparison.takeTurns(load.row, connected, {
      warmUpSeconds,
      measure: (registry, seconds) => measureRequests(registry, load, seconds),
    })
    if (load.memoryRow) comparison.recordMemory(load.memoryRow, connected)
  }
  if (only.test(PUSH)) {
    using connections = new DisposableStack()
    const connected = await connect(
      comparison,
      registries,
      { row: PUSH, prepare: joinSharedService },
      connections,
    )
    await sleep(2 * PUSH_PAUSE_MS)
    await comparison.takeTurns(PUSH, connected, { warmUpSeconds, measure: measurePushes })
  }
  if (only.test(FIRST_PUSH)) await compareFirstPushes(comparison, registries)
  for (const size of LARGE_SIZES.filter((each) => only.test(largeServiceRow(each))))
    await compareLargeService(comparison, registries, size)
  // These come last, because their instances would expire during the next row.
  if (only.test(HEARTBEAT))
    await comparison.takeTurns(HEARTBEAT, registries, { warmUpSeconds, measure: measureHeartbeats })
}

/** Times a single change until ten subscribers have it, which needs no warm-up. */
async function compareFirstPushes(
  comparison: Comparison,
  registries: readonly Registry[],
): Promise<void> {
  using stack = new DisposableStack()
  const connected: ConnectedRegistry[] = []
  for (const { server, httpPort } of registries) {
    const clients = stack.use(new PacedClients(10))
    await comparison.attempt(server.name, [FIRST_PUSH], async () => {
      await clients.connect(httpPort + GRPC_PORT_OFFSET, joinSharedService)
      connected.push({ server, clients })
    })
  }
  await comparison.takeTurns(FIRST_PUSH, connected, {
    warmUpSeconds: () => 0,
    async measure({ clients }) {
      await sleep(2 * PUSH_PAUSE_MS)
      const value = await clients.timePush(changeWeight)
      return { figures: [{ row: FIRST_PUSH, value, unit: ' ms' }], failedShare: 0 }
    },
  })
}

async function compareLargeService(
  comparison: Comparison,
  registries: readonly Registry[],
  size: number,
): Promise<void> {
  using stack = new DisposableStack()
  const services: LargeService[] = []
  for (const { server, httpPort } of registries) {
    showProgress(`Filling a service of ${server.name}`)
    const service = stack.use(
      new LargeService(server, comparison.options.isTiny ? size / 10 : size),
    )
    await comparison.attempt(server.name, [largeServiceRow(size)], async () => {
      await service.connect(httpPort + GRPC_PORT_OFFSET)
      services.push(service)
    })
  }
  await comparison.takeTurns(largeServiceRow(size), services, {
    warmUpSeconds,
    measure: (service, seconds) => service.measure(seconds),
  })
}

/** On one core, Nacos needs about 90 s to compile its code. A shorter warm-up favours Cairn. */
function warmUpSeconds({ server }: Contender): number {
  return server.name === NACOS ? 100 : 20
}

async function startRegistries(
  comparison: Comparison,
  stack: AsyncDisposableStack,
): Promise<readonly Registry[]> {
  const { builds, folder, nacos } = comparison.options
  const registries: Registry[] = []
  showProgress('Starting the registries')
  for (const [name, command] of builds) {
    const { server, httpPort } = await startBuild(name, command, { folder })
    registries.push({ server: stack.use(server), httpPort })
    if (name === CAIRN) await addRules(httpPort, comparison.options.rules)
  }
  if (nacos === undefined) {
    comparison.note('Nacos is left out, because --nacos gives no command for it.')
    return registries
  }
  const started = await comparison.start(NACOS, () => startNacos(nacos, folder))
  return [
    ...registries,
    ...started.map((server) => ({ server: stack.use(server), httpPort: NACOS_PORT })),
  ]
}

async function startNacos(command: string, folder: string): Promise<BenchProcess> {
  if (await isListening(NACOS_PORT)) throw new Error(`another server uses port ${NACOS_PORT}`)
  const url = `http://127.0.0.1:${NACOS_PORT}/nacos/v1/ns/instance/list?serviceName=x`
  return BenchProcess.start({
    name: NACOS,
    cores: [SERVER_CORE],
    command: ['env', '-C', mkdtempSync(`${folder}/nacos-`), 'sh', '-c', `exec env ${command}`],
    isReady: async () => (await fetch(url)).ok,
    readyWithinMs: 300_000,
  })
}

/** Returns the registries that have accepted the clients. */
async function connect(
  comparison: Comparison,
  registries: readonly Registry[],
  { row, memoryRow, prepare }: Pick<GrpcLoad, 'row' | 'memoryRow' | 'prepare'>,
  stack: DisposableStack,
): Promise<readonly ConnectedRegistry[]> {
  const connected: ConnectedRegistry[] = []
  for (const { server, httpPort } of registries) {
    showProgress(`Connecting clients to ${server.name}`)
    const clients = stack.use(new PacedClients(comparison.options.isTiny ? 100 : 1_000))
    await comparison.attempt(server.name, memoryRow ? [row, memoryRow] : [row], async () => {
      await clients.connect(httpPort + GRPC_PORT_OFFSET, prepare)
      connected.push({ server, clients })
    })
  }
  return connected
}

async function measureRequests(
  { server, clients }: ConnectedRegistry,
  load: GrpcLoad,
  seconds: number,
): Promise<Turn> {
  const meter = new Meter(server.pid)
  const succeeded = await clients.run(load, seconds)
  // The delayed pushes and writes belong to these requests.
  await sleep(PUSH_PAUSE_MS)
  return {
    figures: [{ row: load.row, value: meter.stop().cpu.run / 1_000 / succeeded, unit: ' µs' }],
    failedShare: 1 - succeeded / (load.rate * seconds),
  }
}

async function measurePushes(
  { server, clients }: ConnectedRegistry,
  seconds: number,
): Promise<Turn> {
  const meter = new Meter(server.pid)
  const delaysMs: number[] = []
  for (const end = performance.now() + seconds * 1_000; performance.now() < end;) {
    delaysMs.push(await clients.timePush(changeWeight))
    await sleep(PUSH_PAUSE_MS)
  }
  const figures = [
    { row: PUSH, value: meter.stop().cpu.run / 1e6 / delaysMs.length, unit: ' ms' },
    { row: 'Delay until all have that push', value: median(delaysMs), unit: ' ms' },
  ]
  return { figures, failedShare: 0 }
}

async function measureHeartbeats({ server, httpPort }: Registry, seconds: number): Promise<Turn> {
  const services = 512
  // The instances may have expired since the last turn.
  await populate(httpPort, { services, instances: 'ephemeral', perService: 1 })
  await sleep(PUSH_PAUSE_MS)
  const meter = new Meter(server.pid)
  const { sent, failed } = await sendHeartbeats(httpPort, services, seconds)
  const value = meter.stop().cpu.run / 1_000 / (sent - failed)
  return { figures: [{ row: HEARTBEAT, value, unit: ' µs' }], failedShare: failed / sent }
}
