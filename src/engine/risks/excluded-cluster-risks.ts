import type { RegistryService } from '../../core/registry/state.ts'
import type { Risk } from '../../core/risks/risk.ts'
import {
  findExcludedClusters,
  mayBeCutOff,
  nameClusters,
} from '../../core/routing/excluded-clusters.ts'
import { describeSubscribers, type RiskReporterDeps } from './risk-reporter.ts'

/**
 * Returns the risk that a change of a service's routing cuts off subscribers that filter by
 * cluster. It asks the other members for their subscribers only if a cluster is newly excluded.
 */
export async function findExcludedClusterRisk(
  { listSubscribers }: Pick<RiskReporterDeps, 'listSubscribers'>,
  name: string,
  before: RegistryService,
  after: RegistryService,
): Promise<Risk | undefined> {
  const known = new Set(findExcludedClusters(before).map(({ cluster }) => cluster))
  const excluded = findExcludedClusters(after).filter(({ cluster }) => !known.has(cluster))
  if (excluded.length === 0) return undefined
  const all = await listSubscribers(after.ref)
  const affected = all.filter(({ agent }) => mayBeCutOff(excluded, agent))
  if (affected.length === 0) return undefined
  const clusters = nameClusters(excluded)
  return { kind: 'cluster_excluded', name, clusters, ...describeSubscribers(affected) }
}
