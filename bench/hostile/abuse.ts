import { readFileSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { DnsClient } from '../../test/support/dns-client.ts'
import type { TestServer } from '../../test/support/server.ts'
import { HANG_MS } from '../../test/support/eventually.ts'
import { CpuStopwatch, threadsOf } from '../cpu-stopwatch.ts'
import type { Attack } from './attackers.ts'

export interface AbuseOptions {
  readonly connections: number
  /** Number of well-behaved clients that send heartbeats. */
  readonly beating: number
  readonly seconds: number
  /** If true, all connections come from one client and pipeline lists that it never reads. */
  readonly isUnreadLists?: boolean
}

export interface Outcome {
  /** Peak server memory, in MiB. */
  readonly peakMb: number
  readonly beats: number
  /** Heartbeats that failed, including one immediate retry. */
  readonly lost: number
  /** Median heartbeat latency in wall-clock ms. */
  readonly beatP50: number
  /** Clients not listed as healthy at the end. */
  readonly expired: number
  readonly questions: number
  readonly unanswered: number
  /** p99 of DNS latency over UDP in ms, excluding time spent waiting for a CPU. */
  readonly p99: number
  readonly wallP99: number
}

const BEAT_MS = 5_000
const QUERY_INTERVAL_MS = 5
const SERVICE = '/nacos/v1/ns/instance'

/** Runs abusive connections while well-behaved clients send heartbeats and DNS queries. */
export async function measureUnderAbuse(
  server: TestServer,
  options: AbuseOptions,
): Promise<Outcome> {
  const { connections, beating, seconds, isUnreadLists = false } = options
  const honest = new WellBehavedClients(server.http)
  for (let i = 0; i < beating; i++) await honest.call('POST', i)
  const workerData: Attack = { http: server.http, dns: server.dns, connections, isUnreadLists }
  const attackers = new Worker(new URL('./attackers.ts', import.meta.url), { workerData })
  const until = performance.now() + seconds * 1_000
  const all = Array.from({ length: beating }, (_, i) => honest.beatOn(i, until, i / beating))
  const querying = measureDns(server, until)
  await Promise.all(all)
  const answers = await querying
  // Like a heartbeat, this request can meet a connection that the server has just closed.
  const expired = beating - (await honest.healthy().catch(() => honest.healthy()))
  await attackers.terminate()
  honest.close()
  const { beats, lost, times } = honest
  const beatP50 = quantile(times, 0.5)
  return { peakMb: peakMb(server.pid), beats, lost, beatP50, expired, ...answers }
}

function peakMb(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1_024)
}

class WellBehavedClients {
  beats = 0
  lost = 0
  readonly times: number[] = []
  readonly #port: number
  readonly #agent = new Agent({ keepAlive: true })

  constructor(port: number) {
    this.#port = port
  }

  close(): void {
    this.#agent.destroy()
  }

  async beatOn(client: number, until: number, phase: number): Promise<void> {
    await sleep(phase * BEAT_MS)
    while (performance.now() < until) {
      const started = performance.now()
      this.beats++
      // As clients do: a connection that was closed meanwhile is opened again.
      const isAccepted = (await this.#beat(client)) || (await this.#beat(client))
      if (!isAccepted) this.lost++
      this.times.push(performance.now() - started)
      await sleep(Math.max(0, started + BEAT_MS - performance.now()))
    }
  }

  async healthy(): Promise<number> {
    const text = await this.#request('GET', `${SERVICE}/list?serviceName=honest&healthyOnly=true`)
    return (JSON.parse(text) as { hosts: readonly object[] }).hosts.length
  }

  async call(method: string, client: number, path: string = SERVICE): Promise<string> {
    const ip = `10.9.${client >> 8}.${client & 255}`
    return await this.#request(method, `${path}?serviceName=honest&ip=${ip}&port=80`)
  }

  async #beat(client: number): Promise<boolean> {
    try {
      const body = await this.call('PUT', client, `${SERVICE}/beat`)
      return body.includes('"code":10200')
    } catch {
      return false
    }
  }

  async #request(method: string, path: string): Promise<string> {
    const { promise, resolve, reject } = Promise.withResolvers<string>()
    const to = { host: '127.0.0.1', port: this.#port, agent: this.#agent, timeout: HANG_MS }
    const sent = request({ ...to, method, path }, (response) => {
      let text = ''
      response.setEncoding('utf8')
      response.on('data', (chunk: string) => (text += chunk))
      response.on('end', () => resolve(text))
      response.on('error', reject)
    })
    sent.on('timeout', () => sent.destroy(new Error('no response')))
    sent.on('error', reject)
    sent.end()
    return await promise
  }
}

type Answers = Pick<Outcome, 'questions' | 'unanswered' | 'p99' | 'wallP99'>

async function measureDns(server: TestServer, until: number): Promise<Answers> {
  using client = new DnsClient(server.dns)
  const workers = threadsOf(server.pid, 'dns-')
  const own: number[] = []
  const wall: number[] = []
  let questions = 0
  while (performance.now() < until) {
    questions++
    const started = performance.now()
    const time = new CpuStopwatch(workers)
    try {
      await client.query('honest.nacos', 'A')
      own.push(time.ms)
      wall.push(performance.now() - started)
    } catch {
      // Counted below.
    }
    await sleep(QUERY_INTERVAL_MS)
  }
  const unanswered = questions - own.length
  return { questions, unanswered, p99: quantile(own, 0.99), wallP99: quantile(wall, 0.99) }
}

function quantile(times: readonly number[], share: number): number {
  return times.toSorted((a, b) => a - b)[Math.floor(times.length * share)] ?? Number.NaN
}
