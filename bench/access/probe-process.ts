import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { round, type Row } from '../dns/report.ts'
import type { Cairn } from '../dns/subjects.ts'
import { post } from './secured-server.ts'

const PROGRAM = fileURLToPath(new URL('probe.ts', import.meta.url))

/** Registers the service used by the latency probe. */
export async function registerProbed(httpPort: number): Promise<void> {
  const instance = { serviceName: 'probed', ip: '10.0.0.1', port: '80' }
  await post(`http://127.0.0.1:${httpPort}/nacos/v1/ns/instance`, instance)
}

/**
 * Starts the latency probe on a core. Returns a function that stops it and returns the latencies.
 */
export function startProbe(
  { httpPort, dnsPort }: Pick<Cairn, 'httpPort' | 'dnsPort'>,
  core: number,
  token: string = '',
): () => Promise<Row> {
  const args = [PROGRAM, String(httpPort), String(dnsPort), token]
  const probe = spawn('taskset', ['-c', String(core), process.execPath, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  let output = ''
  probe.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
  return async () => {
    probe.kill('SIGTERM')
    await once(probe, 'close')
    const { dns, beat } = JSON.parse(output) as Readonly<Record<'dns' | 'beat', readonly number[]>>
    return {
      'DNS p50 / p99, ms': spread(dns),
      'heartbeat p50 / p99, ms': spread(beat),
    }
  }
}

function spread(times: readonly number[]): string {
  const sorted = times.toSorted((a, b) => a - b)
  return [0.5, 0.99]
    .map((part) => round(sorted[Math.floor(part * sorted.length)] ?? 0, 1))
    .join(' / ')
}
