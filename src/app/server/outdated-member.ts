import type { ClusterView } from '../../adapters/http/dependencies.ts'
import type { PeerNetwork } from '../../adapters/peers/peer-network.ts'
import type { SqliteReplica } from '../../adapters/sqlite/sqlite-replica.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import type { GrpcSubsystem } from './grpc.ts'

const POLL_MS = millis(1_000)

interface OutdatedMemberDeps {
  readonly replica: Pick<SqliteReplica, 'isBlocked'>
  readonly peers: Pick<PeerNetwork, 'announce' | 'infoOf' | 'others'>
  readonly view: Pick<ClusterView, 'members'>
  readonly grpc: Pick<GrpcSubsystem, 'moveClients'>
  readonly clock: Pick<EngineClock, 'every'>
  readonly telemetry: Pick<Telemetry, 'event'>
}

/**
 * Moves this member's gRPC clients away while its replica cannot follow the cluster. They stay if
 * no other member is better off, because their instances need a connection.
 */
export function moveClientsWhileOutdated(deps: OutdatedMemberDeps): Disposable {
  const { replica, peers, view, grpc, clock, telemetry } = deps
  let isOutdated = false
  let moving: Promise<void> | undefined
  return clock.every(POLL_MS, () => {
    if (replica.isBlocked !== isOutdated) {
      isOutdated = replica.isBlocked
      peers.announce({ isOutdated })
      if (isOutdated) telemetry.event('error', 'member_outdated', {})
    }
    if (!isOutdated || moving !== undefined) return
    const targets = clientTargets(view, peers)
    if (targets.length === 0) return
    moving = grpc.moveClients(targets).finally(() => (moving = undefined))
  })
}

/** Returns the addresses of the other members to which clients may be sent. */
export function clientTargets(
  view: OutdatedMemberDeps['view'],
  peers: OutdatedMemberDeps['peers'] | undefined,
): readonly string[] {
  const current = new Set<string>(peers?.others.filter((name) => !peers.infoOf(name)?.isOutdated))
  return view
    .members()
    .flatMap(({ name, state, address }) => (state === 'UP' && current.has(name) ? address : []))
}
