import type { ClientLedger } from './client.ts'
import type { ListedInstances } from './instance-list.ts'

/** The time within which a change must reach every member. */
const PROPAGATION_MS = 1_000
/** A client without a confirmed heartbeat for longer than this may be missing. */
const HEARTBEAT_AGE_MAX_MS = 8_000

/** The timing of a query, as `performance.now()` values in ms. */
export interface QueryTimes {
  readonly sentAt: number
  readonly receivedAt: number
  /** When the member was partitioned, or Infinity if it is connected. */
  readonly cutSince: number
}

export interface ListViolation {
  readonly what: 'missing' | 'unhealthy' | 'ghost' | 'stranger'
  readonly instance: string
  readonly kind: ClientLedger['kind'] | 'nobody'
}

/**
 * Returns the contradictions between a member's instance list and the acknowledgements that clients
 * received.
 */
export function compare(
  ledgers: readonly ClientLedger[],
  listed: ListedInstances,
  times: QueryTimes,
): readonly ListViolation[] {
  const violations: ListViolation[] = []
  const unknown = new Set(listed.hosts.keys())
  for (const ledger of ledgers) {
    const { ip: instance, kind } = ledger
    unknown.delete(instance)
    const what = findViolation(ledger, listed, times)
    if (what !== undefined) violations.push({ what, instance, kind })
  }
  for (const instance of unknown) violations.push({ what: 'stranger', instance, kind: 'nobody' })
  return violations
}

function findViolation(
  ledger: ClientLedger,
  listed: ListedInstances,
  times: QueryTimes,
): ListViolation['what'] | undefined {
  const { registeredAt, lastSeenAt, goneAt, ip } = ledger
  const { sentAt, receivedAt, cutSince } = times
  // A partitioned member cannot have received later changes.
  const changedAt = registeredAt ?? goneAt ?? 0
  if (changedAt > cutSince - PROPAGATION_MS) return undefined
  const isHealthy = listed.hosts.get(ip)
  const isSure = registeredAt !== undefined && sentAt - registeredAt > PROPAGATION_MS
  if (isSure && receivedAt - lastSeenAt < HEARTBEAT_AGE_MAX_MS) {
    if (isHealthy === undefined) return listed.isComplete ? 'missing' : undefined
    return isHealthy ? undefined : 'unhealthy'
  }
  const isGone = goneAt !== undefined && sentAt - goneAt > PROPAGATION_MS
  return isGone && isHealthy !== undefined ? 'ghost' : undefined
}
