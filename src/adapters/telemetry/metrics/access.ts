import type { Registry } from 'prom-client'
import type { Engine } from '../../../engine/engine.ts'
import { createCollectors } from './collectors.ts'

/** Access keys that expire within this time are counted in `cairn_keys_ending`. */
const EXPIRY_WARNING_MS = 14 * 86_400_000

export function declareAccessMetrics(
  registry: Registry,
  engine: () => Engine | undefined,
  isOpenToNetwork: () => boolean | undefined,
): void {
  createCollectors(registry, isOpenToNetwork).gauge(
    'cairn_open',
    '1 if the server listens on the network with authentication disabled.',
    Number,
  )
  const { gauge, counter } = createCollectors(registry, engine)
  gauge('cairn_keys_ending', 'API keys that expire within 14 days.', ({ accounts }) =>
    countExpiring([...accounts.keyExpiryTimes()], Date.now()),
  )
  counter(
    'cairn_logins_total',
    'Login attempts, by result.',
    ({ logins }) => logins.counts,
    'result',
  )
  counter(
    'cairn_refused_total',
    'Requests and logins denied for lack of credentials or permission, by protocol and reason.',
    ({ access }) => access.denialCounts,
    'front',
    'reason',
  )
}

function countExpiring(ends: readonly number[], now: number): number {
  return ends.filter((end) => end > now && end - now < EXPIRY_WARNING_MS).length
}
