import { startLarge } from './large-registry.ts'
import { FLOOD_KINDS, measureUnderFlood } from './flood-latency.ts'

/**
 * `src/launcher/node bench/hostile/fairness.ts` measures registration latency while another address
 * floods the server with each kind of request.
 */
await using server = await startLarge(500)
for (const greed of [undefined, ...FLOOD_KINDS]) {
  const { registrations, p50, p99 } = await measureUnderFlood(server, greed)
  const waits = `p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms`
  console.log(`${greed ?? 'nothing'}: ${registrations} registrations, ${waits}`)
}
