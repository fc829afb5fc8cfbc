import { Worker } from 'node:worker_threads'
import type { TestServer } from '../../test/support/server.ts'
import type { FloodKind, FloodOptions } from './flood-client.ts'

export interface RegistrationLatency {
  readonly registrations: number
  /** Median registration latency, in ms. */
  readonly p50: number
  readonly p99: number
}

interface FloodSize {
  readonly connections: number
  readonly seconds: number
}

export const FLOOD_KINDS: readonly FloodKind[] = [
  'polls',
  'lists',
  'short requests',
  'connections',
  'calls',
  'listens',
  'acks',
]

/** Time for the flood to start, in ms. */
const BEGIN_MS = 1_000

/** Measures one client's registration latency while another address floods the server. */
export async function measureUnderFlood(
  server: TestServer,
  greed: FloodKind | undefined,
  { connections, seconds }: FloodSize = { connections: 200, seconds: 5 },
): Promise<RegistrationLatency> {
  const { http, grpc } = server
  const workerData: FloodOptions | undefined = greed && { http, grpc, connections, greed }
  const worker =
    workerData && new Worker(new URL('./flood-client.ts', import.meta.url), { workerData })
  const from = performance.now() + BEGIN_MS
  const times: number[] = []
  for (let i = 0; performance.now() < from + seconds * 1_000; i++) {
    const began = performance.now()
    const query = `serviceName=honest&ip=10.9.0.${i % 250}&port=80`
    const answer = await fetch(`${server.url}/nacos/v1/ns/instance?${query}`, { method: 'POST' })
    if ((await answer.text()) !== 'ok') throw new Error(`rejected: ${answer.status}`)
    if (began > from) times.push(performance.now() - began)
  }
  await worker?.terminate()
  const sorted = times.toSorted((a, b) => a - b)
  const at = (share: number): number => sorted[Math.floor(sorted.length * share)] ?? Number.NaN
  return { registrations: times.length, p50: at(0.5), p99: at(0.99) }
}
