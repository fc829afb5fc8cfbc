import { DEFAULT_GROUP, parseServiceName, PUBLIC_NAMESPACE } from '../../../core/registry/ids.ts'
import type { ServiceRef } from '../../../core/registry/state.ts'
import type { Engine } from '../../../engine/engine.ts'
import type { MetricCollectors } from './collectors.ts'

/**
 * Made-up services used to estimate this member's share of all services. The estimate is the
 * fraction of these 256 for which this member is responsible (expiry and health checks).
 */
const SAMPLE: readonly ServiceRef[] = Array.from({ length: 256 }, (_, i) => {
  return {
    namespace: PUBLIC_NAMESPACE,
    group: DEFAULT_GROUP,
    name: parseServiceName(`sample-${i}`),
  }
})

/**
 * Declares the metrics for cluster membership and Distro replication. A standalone server reports
 * no values for them.
 */
export function declareClusterMetrics({
  gauge,
  counter,
}: MetricCollectors<NonNullable<Engine['cluster']>>): void {
  gauge(
    'cairn_members',
    'Cluster members by state, as seen by this member.',
    ({ membership }) => {
      const counts = { alive: 0, suspect: 0, dead: 0 }
      for (const { state } of membership.members) counts[state]++
      return counts
    },
    'state',
  )
  gauge(
    'cairn_owned_services_ratio',
    'Fraction of services for which this member tracks heartbeats and runs health checks.',
    ({ membership }) => SAMPLE.filter((ref) => membership.isOwner(ref)).length / SAMPLE.length,
  )
  gauge(
    'cairn_distro_records',
    'Ephemeral instance records on this member: live (known) and tombstones (gone).',
    ({ distro }) => {
      const { size, tombstoneCount: gone } = distro.records.replicas
      return { known: size - gone, gone }
    },
    'state',
  )
  gauge(
    'cairn_distro_late_seconds',
    'Maximum replication delay of changes from other members since the last scrape.',
    ({ distro }) => distro.takeMaxLag() / 1_000,
  )
  counter(
    'cairn_distro_repaired_total',
    'Ephemeral instance records resent because another member was missing them.',
    ({ distro }) => distro.antiEntropy.repaired,
  )
  gauge(
    'cairn_services_over_limit',
    'Services that exceed a naming.* limit after concurrent registrations on several members.',
    ({ distro }) => distro.records.quota.overCount,
  )
}
