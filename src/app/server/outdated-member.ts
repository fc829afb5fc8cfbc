import type { PeerNetwork } from '../../adapters/peers/peer-network.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import type { ConditionReader } from '../../engine/status/condition.ts'
import type { GrpcSubsystem } from './grpc.ts'

const POLL_MS = millis(1_000)

interface OutdatedMemberDeps {
  readonly condition: Pick<ConditionReader, 'read'>
  readonly peers: Pick<PeerNetwork, 'announce'>
  readonly grpc: Pick<GrpcSubsystem, 'moveClients'>
  readonly clock: Pick<EngineClock, 'every'>
  readonly telemetry: Pick<Telemetry, 'event'>
}

/**
 * Moves this member's gRPC clients away while its replica cannot follow the cluster. They stay if
 * no other member is better off, because their instances need a connection.
 */
export function moveClientsWhileOutdated(deps: OutdatedMemberDeps): Disposable {
  const { condition, peers, grpc, clock, telemetry } = deps
  let wasOutdated = false
  let moving: Promise<void> | undefined
  return clock.every(POLL_MS, () => {
    const { isOutdated, clientTargets } = condition.read()
    if (isOutdated !== wasOutdated) {
      wasOutdated = isOutdated
      peers.announce({ isOutdated })
      if (isOutdated) telemetry.event('error', 'member_outdated', {})
    }
    if (!isOutdated || clientTargets.length === 0) return
    moving ??= grpc.moveClients(clientTargets).finally(() => (moving = undefined))
  })
}
