import type { HealthCheck, ProbeResult } from '../../core/health/check.ts'
import { NAME_DENIED, NAME_NOT_FOUND } from '../../core/health/opinions.ts'

/** When this many destinations are remembered, the older half is forgotten. */
const DESTINATIONS_MAX = 100_000

export interface KnownHost {
  readonly addresses: readonly string[]
  /** The number of checks since the name last resolved that took the host for alive. */
  survivals: number
}

/**
 * The addresses to which checked host names last resolved. NXDOMAIN may come from a public fallback
 * behind a stub resolver, so only these addresses show whether a host is gone.
 */
export class LastAddresses {
  #recent = new Map<string, KnownHost>()
  #older = new Map<string, KnownHost>()

  remember(check: HealthCheck, addresses: readonly string[]): void {
    if (this.#recent.size >= DESTINATIONS_MAX / 2)
      [this.#older, this.#recent] = [this.#recent, new Map()]
    this.#recent.set(keyOf(check), { addresses, survivals: 0 })
  }

  find(check: HealthCheck): KnownHost | undefined {
    return this.#recent.get(keyOf(check)) ?? this.#older.get(keyOf(check))
  }
}

/**
 * Returns true if a check should connect to a host whose name is denied. MySQL blocks a client
 * after 100 connections without a login (`max_connect_errors`), so their distance doubles.
 */
export function isConnectionDue({ checker }: HealthCheck, { survivals }: KnownHost): boolean {
  return checker.type !== 'MYSQL' || (survivals & (survivals - 1)) === 0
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
