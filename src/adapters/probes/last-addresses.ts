import type { HealthCheck, ProbeResult } from '../../core/health/check.ts'
import { NAME_DENIED, NAME_NOT_FOUND } from '../../core/health/opinions.ts'

/** When this many destinations are remembered, the older half is forgotten. */
const DESTINATIONS_MAX = 100_000

/**
 * The addresses to which checked host names last resolved. NXDOMAIN may come from a public fallback
 * behind a stub resolver, so only these addresses show whether a host is gone.
 */
export class LastAddresses {
  #recent = new Map<string, readonly string[]>()
  #older = new Map<string, readonly string[]>()

  remember(check: HealthCheck, addresses: readonly string[]): void {
    if (this.#recent.size >= DESTINATIONS_MAX / 2)
      [this.#older, this.#recent] = [this.#recent, new Map()]
    this.#recent.set(keyOf(check), addresses)
  }

  find(check: HealthCheck): readonly string[] | undefined {
    return this.#recent.get(keyOf(check)) ?? this.#older.get(keyOf(check))
  }
}

/** Converts the result of a connection to a denied name's last addresses to that of the check. */
export function judgeDeniedName(connection: ProbeResult): ProbeResult {
  const { outcome } = connection
  if (outcome === 'untried') return connection
  if (outcome === 'passed') return { outcome: 'untried', error: NAME_DENIED }
  // Silence stays silence, because Cairn's own network may be the cause of the denial too.
  return { outcome: outcome === 'silent' ? 'silent' : 'untried', error: NAME_NOT_FOUND }
}

function keyOf({ ip, port }: HealthCheck): string {
  return `${ip} ${port}`
}
