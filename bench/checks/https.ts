import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNginx } from '../../test/adapters/probes/nginx.ts'
import { cpuSince, readCpu } from '../process.ts'
import { CheckBenchFixture } from './fixture.ts'

const [SERVICES, INSTANCES_PER_SERVICE] = [100, 10]
const INTERVAL_S = 10
const SECONDS = 20
/** The first three checks of an instance run at most 7 s apart, whatever the interval. */
const SETTLE_S = 22
const CORE_SHARE_MAX = 0.15
const HEARTBEAT = { serviceName: 'beating', ip: '127.0.0.1', port: '1' }

/**
 * Measures the CPU time of 1,000 HTTPS checks that verify nginx's certificate every 10 s, and the
 * latency of heartbeats with and without them. Fails if the checks use 15% of a core or more.
 */
export async function runHttpsLoad(): Promise<void> {
  const addresses = Array.from({ length: INSTANCES_PER_SERVICE }, (_, n) => `127.0.1.${n + 1}`)
  await using nginx = await startNginx(addresses)
  await using fixture = await CheckBenchFixture.start()
  await fixture.request('POST', '/nacos/v1/ns/instance', HEARTBEAT)
  await measureHeartbeats(fixture, 5)
  const idle = await measureHeartbeats(fixture, SECONDS)
  const ca = readFileSync(nginx.cert, 'utf8')
  const check = { type: 'https', interval: `${INTERVAL_S}s`, server_name: 'localhost', ca }
  for (let n = 0; n < SERVICES; n++) {
    await fixture.registerMany(`s${n}`, addresses, nginx.port)
    const form = { check: JSON.stringify(check) }
    await fixture.request('PUT', `/cairn/v1/service/check?serviceName=s${n}`, form)
  }
  await measureHeartbeats(fixture, SETTLE_S)
  const loaded = await measureHeartbeats(fixture, SECONDS)
  console.log(`heartbeats without checks: ${idle}\nheartbeats with checks: ${loaded}`)
  await measureCpu(fixture)
}

/** Measures the whole server while it does nothing but checks. */
async function measureCpu(fixture: CheckBenchFixture): Promise<void> {
  const { pid } = fixture.server
  const countPassed = () => fixture.metric('cairn_checks_total{type="HTTPS",result="passed"}')
  const passedBefore = await countPassed()
  const before = readCpu(pid)
  await sleep(SECONDS * 1_000)
  const { run, wait } = cpuSince(pid, before)
  const passed = (await countPassed()) - passedBefore
  const expected = (SERVICES * INSTANCES_PER_SERVICE * SECONDS) / INTERVAL_S
  const percent = (ns: number): string => (ns / 1e7 / SECONDS).toFixed(1)
  console.log(
    `${passed} of ${expected} checks passed, ${(run / 1e6 / passed).toFixed(2)} ms of CPU each, ` +
      `${percent(run)}% of a core (${percent(wait)}% waiting for one)`,
  )
  const isWithinLimits = passed > expected * 0.95 && run / 1e9 / SECONDS < CORE_SHARE_MAX
  if (!isWithinLimits) process.exitCode = 1
}

/** Sends about 200 sequential heartbeats per second and describes their latency. */
async function measureHeartbeats(fixture: CheckBenchFixture, seconds: number): Promise<string> {
  const path = `/nacos/v1/ns/instance/beat?${new URLSearchParams(HEARTBEAT).toString()}`
  const latencies: number[] = []
  for (const end = performance.now() + seconds * 1_000; performance.now() < end; await sleep(4)) {
    const start = performance.now()
    await fixture.request('PUT', path)
    latencies.push(performance.now() - start)
  }
  latencies.sort((a, b) => a - b)
  const at = (share: number) => (latencies[Math.floor(latencies.length * share)] ?? 0).toFixed(2)
  return `p50 ${at(0.5)} ms, p99 ${at(0.99)} ms`
}
