import { startLarge } from './large-registry.ts'
import { measureUnderFlood } from './flood-latency.ts'

/**
 * `src/launcher/node bench/hostile/fairness.ts` measures registration latency while another address
 * floods the server with each of these request kinds.
 */
const GREEDS = [
  'polls',
  'lists',
  'short requests',
  'connections',
  'calls',
  'listens',
  'acks',
] as const
await using server = await startLarge(500)
for (const greed of [undefined, ...GREEDS]) {
  const { registrations, p50, p99 } = await measureUnderFlood(server, greed)
  const waits = `p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms`
  console.log(`${greed ?? 'nothing'}: ${registrations} registrations, ${waits}`)
}
