import { generate } from '../dns/generator.ts'
import type { DnsLoad, DnsMeasurement } from '../dns/load-types.ts'
import { NativeTools } from '../dns/native.ts'
import { writePackets } from '../dns/packets-file.ts'
import { buildPackets, INSTANCES, questionsOf, type Mix } from '../dns/packets.ts'
import { SERVER_CORE, sleep } from '../process.ts'
import type { Comparison } from './comparison.ts'
import { type DnsContender, startDnsServers } from './dns-servers.ts'

interface DnsRow {
  readonly row: string
  readonly mix: Mix
  /** Queries per second. Without a rate, each client asks again as soon as it has a response. */
  readonly rate?: number
  readonly isUncached?: boolean
  /** The number of source addresses, which all ask for all names. */
  readonly clients?: number
}

const ROWS: readonly DnsRow[] = [
  { row: 'A at saturation', mix: 'a' },
  { row: 'SRV at saturation', mix: 'srv' },
  { row: 'From a zone file, 10,000 per second', mix: 'static', rate: 10_000 },
  { row: 'Cached, 10,000 per second', mix: 'cache', rate: 10_000 },
  { row: 'A, 10,000 per second', mix: 'a', rate: 10_000 },
  { row: 'A from 500 clients, 10,000 per second', mix: 'a', rate: 10_000, clients: 500 },
  { row: 'A from 500 clients at saturation', mix: 'a', clients: 500 },
  { row: 'A over TCP, pipelined', mix: 'tcp' },
  { row: 'Forwarded, 1,000 per second', mix: 'cache', rate: 1_000, isUncached: true },
  { row: 'Forwarded at saturation', mix: 'cache', isUncached: true },
]
/** Enough queries for V8 to compile a path. */
const WARM_UP_QUERIES = 30_000
/** A server that was suspended first runs its overdue timers. */
const RESUME_MS = 200
const LEAD_SECONDS = 0.2
/** More misses per second than a server and its upstream manage, so that no name is repeated. */
const MISSES_MAX = 60_000

/** Measures the CPU time per answer. Only the server under measurement runs. */
export async function compareDns(comparison: Comparison): Promise<void> {
  const { only, isTiny, builds } = comparison.options
  const rows = ROWS.filter(({ row }) => only.test(row))
  if (rows.length === 0) return
  await using stack = new AsyncDisposableStack()
  const native = stack.use(await NativeTools.make())
  if (!native)
    comparison.note('Without a C compiler, the generator has one address, and may not saturate.')
  const names = isTiny ? 100 : 2_000
  const setup = { names, instances: INSTANCES, workers: 1, cores: [SERVER_CORE] }
  const all = await startDnsServers(
    comparison,
    { ...setup, hasStatic: true, withCounters: false },
    stack,
  )
  const contenders = all.filter(({ isForMemory }) => !isForMemory)
  let unusedName = names + 1
  const takeNewNames = (count: number): Pick<DnsLoad, 'names' | 'firstName'> => {
    unusedName += count
    return { names: count, firstName: unusedName - count }
  }
  for (const { row, mix, rate, clients, isUncached = false } of rows) {
    // By default, the peers limit the connections, or the queries on each.
    const able = contenders.filter(({ server, canForward }) =>
      mix === 'tcp' ? builds.has(server.name) : canForward || mix !== 'cache',
    )
    await comparison.takeTurns(row, able, {
      warmUpSeconds: ({ server }) =>
        builds.has(server.name) ? WARM_UP_QUERIES / (rate ?? 10_000) : 1,
      measure: async ({ server, dnsPort }, seconds) => {
        server.resume()
        await sleep(RESUME_MS)
        const load: DnsLoad = {
          ...(isUncached
            ? takeNewNames(Math.ceil((rate ?? MISSES_MAX) * (seconds + 0.5)))
            : { names }),
          // 128 queries fit into a receive buffer of the default size.
          ...(rate === undefined ? { window: 8, isSpread: true } : { window: 256, rate }),
          ...(native && clients && { clients, isSpread: true }),
          sockets: 16,
          port: dnsPort,
          pid: server.pid,
          mix,
          seconds,
          warmupSeconds: LEAD_SECONDS,
        }
        const result = await ask(load, native).finally(() => server.pause())
        const { cpu, answered, sent, lost, skipped, faults, disturbed, latency } = result
        const failed = Object.values(faults).reduce((sum, count) => sum + count, lost + skipped)
        const figures = [{ row, value: cpu.run / 1_000 / answered, unit: ' µs' }]
        if (isUncached && rate === undefined) {
          if (sent > load.names) comparison.note(`${row}: ${server.name} got repeated names.`)
          figures.push({ row: `${row}: answers`, value: answered / seconds, unit: '/s' })
        } else if (isUncached && latency !== undefined) {
          figures.push({ row: `${row}: median latency`, value: latency.p50, unit: ' µs' })
        } else if (rate !== undefined && latency !== undefined) {
          figures.push({ row: `${row}: 99th percentile`, value: latency.p99, unit: ' µs' })
        }
        return {
          figures,
          failedShare: failed / (sent + skipped),
          // The upstream server's work is no disturbance.
          disturbed: isUncached ? 0 : disturbed,
        }
      },
    })
    // The servers get different numbers of uncached names, so memory is read before those.
    if (mix === 'cache' && !isUncached) await compareMemory(comparison, all)
  }
}

async function compareMemory(comparison: Comparison, all: readonly DnsContender[]): Promise<void> {
  const hasInstances = ({ server, isForMemory }: DnsContender): boolean =>
    comparison.options.builds.has(server.name) && !isForMemory
  await comparison.recordSettledMemory({
    'Memory with all names in zone files': all.filter((each) => !hasInstances(each)),
    'Memory with the services as instances': all.filter(hasInstances),
  })
  for (const { server } of all) server.pause()
}

function ask(load: DnsLoad, native: NativeTools | undefined): Promise<DnsMeasurement> {
  if (native === undefined) return generate(load)
  const packets = `${native.directory}/packets`
  writePackets(packets, buildPackets(questionsOf(load.mix, load.names, INSTANCES, load.firstName)))
  return generate({ ...load, native: { blast: native.blast, packets } })
}
