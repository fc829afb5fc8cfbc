import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import type { GrpcClients } from './clients.ts'
import type { GrpcConnection } from './connection.ts'

const ROUND_MS = millis(1_000)
/** The rounds over which the clients move. The majority keeps their instances for a minute. */
const ROUNDS = 10
/**
 * The client that is known to give up a recommended server. The Go client retries it forever, so
 * all others are left to take the next server in their own list. The Go client then stays.
 */
const JAVA_AGENT = 'Nacos-Java-Client'

export interface MinorityExitDeps {
  readonly clients: GrpcClients
  readonly clock: Pick<EngineClock, 'every'>
  readonly telemetry: Pick<Telemetry, 'event'>
  /** Returns the addresses of the unreachable members if they are a majority, or else none. */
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
    const targets = deps.lostMajority()
    if (targets.length === 0) {
      remaining = undefined
      return
    }
    if (remaining === undefined) {
      remaining = [...clients]
      const count = remaining.length
      perRound = Math.ceil(count / ROUNDS)
      if (count > 0) telemetry.event('warn', 'clients_sent_to_majority', { count })
    }
    for (const [index, connection] of remaining.splice(0, perRound).entries()) {
      const target = targets[(remaining.length + index) % targets.length] ?? ''
      const isJava = connection.setup?.version.startsWith(JAVA_AGENT) === true
      if (connection.isOpen) clients.redirect([connection], isJava ? target : '')
    }
  })
}
