import { RebalancePlanner, type ClientLoad } from '../../core/cluster/rebalance.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import type { GrpcClients } from './clients.ts'
import type { GrpcConnection } from './connection.ts'

/** Longer than the 3 s in which the Java client registers again after a move. */
const ROUND_MS = millis(5_000)

export interface RebalancerDeps {
  readonly self: string
  readonly clients: GrpcClients
  readonly clock: Pick<EngineClock, 'now' | 'every'>
  readonly telemetry: Pick<Telemetry, 'event'>
  /** Returns the loads of all live members, or undefined if one of them did not reply. */
  readonly loads: () => Promise<readonly ClientLoad[] | undefined>
  /** Returns the `host:port` of a member's HTTP API, which clients have in their server lists. */
  readonly addressOf: (member: string) => string
}

/** Sends this member's excess gRPC clients to the members that have too few. */
export function startRebalancer(deps: RebalancerDeps): Disposable {
  const { clients, clock, telemetry } = deps
  const planner = new RebalancePlanner(deps.self)
  let asked: readonly GrpcConnection[] = []
  const runRound = (loads: readonly ClientLoad[] | undefined): void => {
    if (loads === undefined) return
    // The Python client ignores the request.
    planner.recordMoves(asked.filter(({ closedAt }) => closedAt > 0).length)
    asked = []
    const round = planner.plan(loads, clock.now())
    if (round === undefined || round.targets.length === 0) return
    const movable = [...clients].filter(({ setup, since, redirectedAt = -Infinity }) => {
      // A client that stayed after an earlier request, when no other member was up, can move now.
      return setup !== undefined && since <= round.connectedBy && redirectedAt < round.connectedBy
    })
    // Clients of one kind tend to connect together, so take them from the whole list.
    const step = Math.max(1, Math.floor(movable.length / round.targets.length))
    asked = movable.filter((_, index) => index % step === 0).slice(0, round.targets.length)
    for (const [index, connection] of asked.entries()) {
      clients.redirect([connection], deps.addressOf(round.targets[index] ?? ''))
    }
    if (asked.length > 0) telemetry.event('info', 'clients_rebalanced', { count: asked.length })
  }
  return clock.every(ROUND_MS, () => void deps.loads().then(runRound))
}
