import { fileURLToPath } from 'node:url'

import { CLIENT_CORE, run, sleep } from '../process.ts'
import { UdpLoadGenerator } from './blast.ts'
import { Churn } from './churn.ts'
import { runDnsperf } from './dnsperf.ts'
import { Meter, type Metered } from './meter.ts'
import { type Libc, openLibc } from './libc.ts'
import { buildPackets, isStream, questionsOf } from './packets.ts'
import { runBlast } from './native.ts'
import type { DnsMeasurement, DnsLoad } from './load-types.ts'
import type { Latency, QueryCounts } from './query-counts.ts'
import { TcpLoadGenerator } from './tcp.ts'

/** Runs the generator on its core and returns what it measured. */
export async function generate(load: DnsLoad, core: number = CLIENT_CORE): Promise<DnsMeasurement> {
  const { native } = load
  if (!isStream(load.mix) && native !== undefined) return await runBlast(load, native)
  if (!isStream(load.mix) && openLibc() === undefined) return await runDnsperf(load, core)
  const withinMs = (load.seconds + load.warmupSeconds) * 1_000 + 30_000
  const out = await run(
    [
      'taskset',
      '-c',
      String(core),
      process.execPath,
      '--disable-warning=ExperimentalWarning',
      fileURLToPath(import.meta.url),
      JSON.stringify(load),
    ],
    withinMs,
  )
  return JSON.parse(out) as DnsMeasurement
}

async function main(load: DnsLoad): Promise<void> {
  const libc = openLibc()
  const measured =
    isStream(load.mix) || libc === undefined ? await measureTcp(load) : measureUdp(libc, load)
  process.stdout.write(JSON.stringify(measured))
}

function measureUdp(libc: Libc, load: DnsLoad): DnsMeasurement {
  const questions = questionsOf(load.mix, load.names, load.instances, load.firstName)
  // Where weights differ, an answer may hold fewer records: that is how DNS expresses weights.
  const least = load.churn === undefined ? undefined : { answers: 1 }
  const packets = buildPackets(questions.map((question) => Object.assign(question, least)))
  const { port, isSpread, sockets, window } = load
  const clients = isSpread === true ? { sockets: sockets * window, window: 1 } : { sockets, window }
  const blast = new UdpLoadGenerator(libc, packets, { port, ...clients })
  const churn = load.churn === undefined ? undefined : new Churn(libc, load, load.churn)
  drive(blast, load, load.warmupSeconds, churn)
  // Errors during warm-up count, but its counters and timings do not.
  const warmFaults = blast.startOver().faults
  churn?.startOver()
  const meter = new Meter(load.pid, load.cores)
  drive(blast, load, load.seconds, churn)
  const metered = meter.stop()
  const answered = blast.tally.answered
  const late = blast.tally.late
  blast.drain()
  churn?.close()
  blast.close()
  return {
    ...summarize(blast.tally, 'ffi', metered),
    answered,
    late,
    faults: { ...warmFaults, ...blast.tally.faults },
    ...(load.rate === undefined ? {} : readLatency(blast.tally, metered.seconds)),
    ...(churn === undefined ? {} : { churn: churn.read(metered.seconds) }),
  }
}

function drive(
  blast: UdpLoadGenerator,
  load: DnsLoad,
  seconds: number,
  churn: Churn | undefined,
): void {
  if (load.rate === undefined) blast.runClosed(seconds * 1_000)
  else blast.runOpen(load.rate, seconds * 1_000, (now) => churn?.turn(now))
}

async function measureTcp(load: DnsLoad): Promise<DnsMeasurement> {
  const packets = buildPackets(questionsOf(load.mix, load.names, load.instances), 2)
  const { port, window, certificate } = load
  const options = { port, window, connections: load.sockets }
  using blast = await TcpLoadGenerator.open(
    packets,
    certificate === undefined ? options : { ...options, certificate },
  )
  blast.start()
  if (load.warmupSeconds > 0) await sleep(load.warmupSeconds * 1_000)
  const warmFaults = load.warmupSeconds > 0 ? blast.startOver().faults : {}
  const meter = new Meter(load.pid, load.cores)
  await sleep(load.seconds * 1_000)
  const metered = meter.stop()
  const { answered } = blast.tally
  await blast.drain(500)
  const faults = { ...warmFaults, ...blast.tally.faults }
  return { ...summarize(blast.tally, 'tcp', metered), answered, faults }
}

function readLatency(tally: QueryCounts, seconds: number): { latency: Latency; stalled: number } {
  return { latency: tally.latency.read(), stalled: tally.stalledMs / 1_000 / seconds }
}

type Summary = Omit<DnsMeasurement, 'faults'>

function summarize(tally: QueryCounts, tool: 'ffi' | 'tcp', metered: Metered): Summary {
  const { sent, answered, late, lost, skipped } = tally
  return { ...metered, tool, sent, answered, late, lost, skipped }
}

if (import.meta.main) await main(JSON.parse(process.argv[2] ?? '{}') as DnsLoad)
