import { measureUndisturbed } from '../dns/meter.ts'
import { median } from '../dns/report.ts'
import { startCairn, type Cairn } from '../dns/subjects.ts'
import { loadHttp } from '../http/load.ts'
import { populate } from '../http/populate.ts'
import { pinSelf } from '../process.ts'

const SERVICES = 10_000
const ROUNDS = 7

/** Returns the CPU time of all threads per state-changing HTTP registration, in µs. */
async function measure({ httpPort, subject }: Cairn): Promise<number> {
  // Ephemeral instances expire after 30 s without a heartbeat.
  await populate(httpPort, { services: SERVICES, instances: 'ephemeral', perService: 1 })
  const load = { kind: 'register', httpPort, pid: subject.pid, services: SERVICES } as const
  const { cpu, requests, errors } = await measureUndisturbed(() => {
    return loadHttp({ ...load, seconds: 3, warmupSeconds: 1, connections: 64 })
  })
  if (errors > 0) throw new Error(`${errors} registrations failed`)
  return cpu.run / 1_000 / requests
}

/** Compares the server cost of a client's change with and without history. */
export async function measureServers(): Promise<void> {
  await pinSelf()
  await using running = new AsyncDisposableStack()
  const servers = [await startCairn({ hasHistory: false }), await startCairn()]
  for (const { subject } of servers) running.use(subject)
  const costs = servers.map((): number[] => [])
  for (let round = 0; round < ROUNDS; round++) {
    for (const [i, server] of servers.entries()) costs[i]?.push(await measure(server))
  }
  const [without = 0, together = 0] = costs.map((one) => median(one))
  const [a, b] = [without, together].map((one) => one.toFixed(1))
  console.log(`per HTTP registration: ${a} µs; with history ${b} µs`)
}
