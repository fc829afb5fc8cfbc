import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import type { GrpcClients } from './clients.ts'
import type { GrpcConnection } from './connection.ts'

const ROUND_MS = millis(1_000)
/** The rounds over which the clients move. The majority keeps their instances for a minute. */
const ROUNDS = 10
/** These clients give up a recommended server. Others take the next one in their own list. */
const TRIES_TARGET_ONCE = /^Nacos-(Java|Node)-Client/
/**
 * The Python client ignores the request. The Go client ignores one without a server, and retries a
 * recommended server forever.
 */
const CANNOT_MOVE = /^Nacos-(Go|Python)-Client/

export interface MinorityExitDeps {
  readonly clients: GrpcClients
  readonly clock: Pick<EngineClock, 'every'>
  readonly telemetry: Pick<Telemetry, 'event'>
  /** Returns `ServerCondition.lostMajority`. */
  readonly lostMajority: () => readonly string[]
}

/**
 * Asks the gRPC clients to try the majority when this member has lost it, because that side would
 * remove their instances. Only a client can tell whether those members are cut off or down. No
 * client is therefore disconnected, and one that comes back is not asked again.
 */
export function startMinorityExit(deps: MinorityExitDeps): Disposable {
  const { clients, clock, telemetry } = deps
  let remaining: GrpcConnection[] | undefined
  let perRound = 0
  return clock.every(ROUND_MS, () => {
    const lost = deps.lostMajority()
    if (lost.length === 0) {
      remaining = undefined
      return
    }
    if (remaining === undefined) {
      remaining = [...clients].filter(({ setup }) => !CANNOT_MOVE.test(setup?.version ?? ''))
      const count = remaining.length
      perRound = Math.ceil(count / ROUNDS)
      if (count > 0) telemetry.event('warn', 'clients_sent_to_majority', { count })
    }
    for (const [index, connection] of remaining.splice(0, perRound).entries()) {
      const target = lost[(remaining.length + index) % lost.length] ?? ''
      const takesTarget = TRIES_TARGET_ONCE.test(connection.setup?.version ?? '')
      if (connection.isOpen) clients.redirect([connection], takesTarget ? target : '')
    }
  })
}
