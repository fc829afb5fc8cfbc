import type { ServiceRef } from '../../core/registry/state.ts'
import type { Bridges } from '../bridge/bridges.ts'
import { BridgeOwners } from './bridge-owners.ts'
import type { Registry } from '../registry/registry.ts'
import { Distro } from './distro.ts'
import type { ClientConnections } from '../naming/connections.ts'
import type { StoreClient } from '../store/store-client.ts'
import type { LeaseExpiry } from '../health/lease-expiry.ts'
import { CheckHandover } from '../cluster/check-handover.ts'
import { ClusterQueries } from '../cluster/cluster-queries.ts'
import { OwnedCounts } from '../cluster/owned-counts.ts'
import { Membership } from '../cluster/membership.ts'
import type { ProbeDriver } from '../health/probe-driver.ts'
import type { StallDetector } from '../time/stall-detector.ts'
import type { EnginePorts } from '../ports.ts'
import type { NamingLimits } from '../naming/quota.ts'
import { StallFencing } from '../cluster/stall-fencing.ts'
import { TieBreaker } from '../cluster/tie-breaker.ts'
import { MemberStateMachine } from '../cluster/member-state-machine.ts'

/** The components that coordinate with other members. */
export interface Cluster {
  readonly state: MemberStateMachine
  readonly membership: Membership
  readonly distro: Distro
  readonly owned: OwnedCounts
  readonly queries: ClusterQueries
  readonly handover: CheckHandover
}

interface ClusterDeps {
  readonly registry: Registry
  readonly durable: StoreClient
  readonly health: LeaseExpiry
  readonly connections: ClientConnections
  readonly bridges: Bridges
  readonly stalls: StallDetector
  readonly probes: ProbeDriver
  readonly isCheckedByAll: (ref: ServiceRef) => boolean
}

/** Creates and wires the components. Returns undefined for a standalone server. */
export function joinCluster(
  ports: EnginePorts,
  deps: ClusterDeps,
  limits: NamingLimits,
): Cluster | undefined {
  const { peers, clock, telemetry } = ports
  if (peers === undefined) return undefined
  const state = new MemberStateMachine({ clock, telemetry, stalls: deps.stalls })
  const self = { member: peers.self, start: Math.floor(clock.wall()) }
  const ties = new TieBreaker({ ...deps, clock, self })
  deps.durable.addConsumer(ties)
  const membership = new Membership({ peers, clock, telemetry, state, ties })
  deps.durable.setFencing(new StallFencing({ ...deps, membership, clock, self }))
  const queries = new ClusterQueries(peers, ports)
  const distro = new Distro({ ...deps, ...ports, peers: queries, membership, state, limits, self })
  const owned = new OwnedCounts({ ...deps, membership, clock })
  deps.bridges.join(new BridgeOwners({ clock, membership, distro, queries }))
  const handover = new CheckHandover({ ...deps, clock, self, membership, queries })
  return { state, membership, distro, owned, queries, handover }
}
