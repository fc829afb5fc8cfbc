import type { EngineClock } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import type { GrpcClients } from './clients.ts'
import type { GrpcConnection } from './connection.ts'

const TICK_MS = millis(100)
/** The longest time over which clients are redirected. The unit's stop timeout is 30 s. */
const SPREAD_MAX_MS = 15_000
/**
 * The time after which a redirected client is disconnected. The Python client ignores the request,
 * and a Java client without another server retries without a pause while it is still connected.
 */
const LEAVE_MS = 1_000
/** The longest time that `drainGradually` takes. */
export const DRAIN_MAX_MS: number = SPREAD_MAX_MS + LEAVE_MS
/** The registrations and subscriptions per second that a drain causes, unless it lacks the time. */
const REQUESTS_PER_SECOND = 2_500
/** The cost of a new connection, in requests. */
const CONNECT_COST = 10

/**
 * Redirects all clients to the addresses in `peers` in turn, at a pace at which those members can
 * take their registrations and subscriptions. Resolves when all are disconnected.
 */
export function drainGradually(
  clients: GrpcClients,
  peers: readonly string[],
  requestsOf: (connection: GrpcConnection) => number,
  clock: Pick<EngineClock, 'now' | 'every'>,
): Promise<void> {
  const costs = new Map([...clients].map((client) => [client, CONNECT_COST + requestsOf(client)]))
  const total = costs.values().reduce((sum, cost) => sum + cost, 0)
  const perMs = Math.max(REQUESTS_PER_SECOND / 1_000, total / SPREAD_MAX_MS)
  const startedAt = clock.now()
  const leaving = new Set<GrpcConnection>()
  const { promise, resolve } = Promise.withResolvers<void>()
  let spent = 0
  const tick = (): void => {
    const now = clock.now()
    for (const [connection, cost] of costs) {
      if (spent > (now - startedAt + TICK_MS) * perMs) break
      spent += cost
      costs.delete(connection)
      leaving.add(connection)
      // Left to themselves, clients with the same list all choose the same next server.
      clients.redirect([connection], peers[costs.size % peers.length] ?? '')
    }
    for (const connection of leaving) {
      const isLate = now - (connection.redirectedAt ?? startedAt) >= LEAVE_MS
      if (isLate && connection.isOpen) connection.retire()
      if (isLate || !connection.isOpen) leaving.delete(connection)
    }
    if (costs.size + leaving.size > 0 && now - startedAt < DRAIN_MAX_MS) return
    timer[Symbol.dispose]()
    resolve()
  }
  const timer = clock.every(TICK_MS, tick)
  tick()
  return promise
}
