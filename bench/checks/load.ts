import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { encode } from 'dns-packet'
import { readCpu, cpuSince } from '../process.ts'
import { startListener } from './listener.ts'
import { CheckBenchFixture } from './fixture.ts'

const TARGETS = 10_000
const SECONDS = 20

/** Measures the CPU cost of checking 10,000 loopback instances, and the effect on DNS latency. */
export async function runCheckLoad(): Promise<void> {
  using listener = await startListener()
  await using fixture = await CheckBenchFixture.start()
  const { pid } = fixture.server
  const measure = async (what: string): Promise<void> => {
    const before = readCpu(pid)
    const checks = await fixture.metric('cairn_checks_total{type="TCP",result="passed"}')
    const latencies = await measureDnsLatency(fixture.server.dns, SECONDS)
    const { run, wait } = cpuSince(pid, before)
    const more = (await fixture.metric('cairn_checks_total{type="TCP",result="passed"}')) - checks
    const p = (part: number): string => {
      return (latencies[Math.floor(latencies.length * part)] ?? 0).toFixed(2)
    }
    const rate = Number.isNaN(more) ? 0 : more / SECONDS
    console.log(
      `${what}: ${rate.toFixed(0)} checks/s, ${share(run)} % of a core ` +
        `(${share(wait)} % waiting for one), ` +
        `DNS p50 ${p(0.5)} ms, p99 ${p(0.99)} ms of ${latencies.length} answers`,
    )
  }
  await fixture.register('one', '127.0.0.1', listener.port)
  await measure('1 target')
  const addresses = Array.from({ length: TARGETS }, (_, n) => `127.1.${n >> 8}.${n & 255}`)
  for (let from = 0; from < TARGETS; from += 1_000) {
    await fixture.registerMany(`s${from}`, addresses.slice(from, from + 1_000), listener.port)
  }
  await sleep(10_000)
  const before = await readLate(fixture)
  await measure(`${TARGETS} targets`)
  const after = await readLate(fixture)
  const late = BOUNDS.map((bound, i) => `${bound} s: ${(after[i] ?? 0) - (before[i] ?? 0)}`)
  console.log(`checks that began late by at most ${late.join(', ')}`)
}

const BOUNDS = ['0.05', '0.25', '1', '2', '+Inf'] as const

/** Reads all lateness buckets from one scrape, because checks continue meanwhile. */
async function readLate(fixture: CheckBenchFixture): Promise<readonly number[]> {
  const page = await fixture.request('GET', '/metrics')
  return BOUNDS.map((le) =>
    Number(page.split(`late_seconds_bucket{le="${le}"} `)[1]?.split('\n')[0]),
  )
}

/** The share of a core during a measurement, from nanoseconds. */
function share(ns: number): string {
  return (ns / 1e7 / SECONDS).toFixed(1)
}

/** Sends about 200 sequential queries per second and returns the sorted latencies in ms. */
async function measureDnsLatency(port: number, seconds: number): Promise<readonly number[]> {
  const socket = createSocket('udp4')
  socket.connect(port, '127.0.0.1')
  await once(socket, 'connect')
  const question = { type: 'A', name: 'one.nacos' } as const
  const latencies: number[] = []
  const end = performance.now() + 1_000 * seconds
  for (let id = 1; performance.now() < end; id = (id % 65_535) + 1) {
    const start = performance.now()
    socket.send(encode({ type: 'query', id, questions: [question] }))
    await once(socket, 'message')
    latencies.push(performance.now() - start)
    await sleep(5)
  }
  socket.close()
  return latencies.toSorted((a, b) => a - b)
}
