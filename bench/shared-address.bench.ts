import { GrpcClient } from '../test/adapters/grpc/client.ts'
import { register } from '../test/adapters/grpc/requests.ts'
import { formatTable, median, round } from './dns/report.ts'
import { startCairn, type Cairn } from './dns/subjects.ts'
import { cpuSince, describeMachine, pinSelf, readCpu } from './process.ts'

// `node bench/shared-address.bench.ts`: the cost of a registration while 10 or 1,000 connections
// hold the same address. Each registration has new metadata, so it displaces the listed one.

const HOLDER_COUNTS = [10, 1_000]
const REGISTRATIONS = 10_000
const CONCURRENT_REQUESTS = 10
const RUNS = 3

/** Returns the server's CPU time per registration, in microseconds. */
async function measure({ subject: { pid }, grpcPort }: Cairn, holders: number): Promise<number> {
  using stack = new DisposableStack()
  const clients: GrpcClient[] = []
  while (clients.length < holders) {
    const client = stack.use(new GrpcClient(grpcPort))
    client.setUp({ abilityTable: {} })
    await client.next()
    await registerVersion(client, 0)
    clients.push(client)
  }
  const before = readCpu(pid)
  for (let sent = 0; sent < REGISTRATIONS; sent += CONCURRENT_REQUESTS) {
    const group = clients.slice(sent % holders, (sent % holders) + CONCURRENT_REQUESTS)
    await Promise.all(group.map((client, index) => registerVersion(client, sent + index)))
  }
  return cpuSince(pid, before).run / 1_000 / REGISTRATIONS
}

function registerVersion(client: GrpcClient, version: number): Promise<unknown> {
  const metadata = { version: String(version) }
  return client.request('InstanceRequest', register('shared', 1, { metadata }))
}

await pinSelf()
console.error(describeMachine())
await using stack = new AsyncDisposableStack()
const cairn = await startCairn({})
stack.use(cairn.subject)
const results = HOLDER_COUNTS.map((holders) => ({ holders, costs: [] as number[] }))
// The first run only warms the server up.
for (let run = 0; run <= RUNS; run++) {
  for (const { holders, costs } of results) costs.push(await measure(cairn, holders))
}
const rows = results.map(({ holders, costs }) => ({
  holders: String(holders),
  'µs CPU per registration': round(median(costs.slice(1)), 1),
}))
console.log(formatTable(rows))
