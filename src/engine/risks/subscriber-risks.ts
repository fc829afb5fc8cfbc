/**
 * Finds the Nacos clients that ask for some clusters of a service, and that a change would cut off.
 * Listing a service's subscribers takes a query of all members, so it happens only if a cluster is
 * at stake.
 */
import { isSameMetadata } from '../../core/registry/instance.ts'
import type { NameView } from '../../core/risks/name-view.ts'
import { cutsOff, mayCutOffSubscribers, type Versions } from '../../core/risks/part-risks.ts'
import type { Risk } from '../../core/risks/risk.ts'
import type { ServiceChange } from '../../core/risks/service-view.ts'
import type { AnswerPolicy } from '../../core/routing/answer-policy.ts'
import {
  findExcludedClusters,
  mayBeCutOff,
  nameClusters,
  type ExcludedCluster,
} from '../../core/routing/excluded-clusters.ts'
import { createPacer } from '../time/time-slicer.ts'
import type { LocalNames } from './local-names.ts'
import { describeSubscribers, type RiskReporterDeps } from './risk-reporter.ts'

/**
 * The services whose subscribers are listed together. A silent member costs each group a second.
 */
const QUERIES_AT_ONCE = 25

interface Deps extends Pick<RiskReporterDeps, 'listSubscribers' | 'clock'> {
  readonly localNames: Pick<LocalNames, 'nameOf'>
  readonly answers: AnswerPolicy
}

interface Suspect extends Versions {
  readonly excluded: readonly ExcludedCluster[]
  readonly losesCluster: boolean
}

/** `view` has the names as they are before the change. */
export async function findSubscriberRisks(
  deps: Deps,
  view: NameView,
  services: readonly ServiceChange[],
): Promise<readonly Risk[]> {
  const pace = createPacer(deps.clock)
  const suspects: Suspect[] = []
  for (const { ref, after } of services) {
    const before = view.services.find(ref)
    if (before === undefined || after === undefined || before === after) continue
    const versions = { before, after, failOpen: deps.answers.failOpen ?? true }
    const [excluded, losesCluster] = [listNewlyExcluded(versions), mayCutOffSubscribers(versions)]
    if (losesCluster || excluded.length > 0) suspects.push({ ...versions, excluded, losesCluster })
    await pace()
  }
  const risks: Risk[] = []
  for (let at = 0; at < suspects.length; at += QUERIES_AT_ONCE) {
    const group = suspects.slice(at, at + QUERIES_AT_ONCE)
    risks.push(...(await Promise.all(group.map((it) => findRisksOf(deps, it)))).flat())
  }
  return risks
}

async function findRisksOf(deps: Deps, suspect: Suspect): Promise<readonly Risk[]> {
  const { before, excluded, losesCluster } = suspect
  const name = deps.localNames.nameOf(before.ref)
  const all = await deps.listSubscribers(before.ref)
  const byFilter = Map.groupBy(losesCluster ? all : [], ({ clusters = [] }) => clusters.join())
  const unserved = [...byFilter.values()]
    .filter(([first]) => cutsOff(suspect, first?.clusters ?? []))
    .flat()
  const suspected = all.filter((it) => mayBeCutOff(excluded, it.agent) && !unserved.includes(it))
  const risks: Risk[] = []
  if (unserved.length > 0) {
    const asked = new Set(unserved.flatMap(({ clusters = [] }) => clusters))
    const clusters = nameClusters(Array.from(asked, (cluster) => ({ cluster })))
    risks.push({ kind: 'subscriber_unserved', name, clusters, ...describeSubscribers(unserved) })
  }
  if (suspected.length > 0) {
    const clusters = nameClusters(excluded)
    risks.push({ kind: 'cluster_excluded', name, clusters, ...describeSubscribers(suspected) })
  }
  return risks
}

/** A drain that moves a route to another step serves that route's purpose, and does not count. */
function listNewlyExcluded({ before, after }: Versions): readonly ExcludedCluster[] {
  if (isSameMetadata(before.settings.metadata, after.settings.metadata)) return []
  const known = new Set(findExcludedClusters(before).map(({ cluster }) => cluster))
  return findExcludedClusters(after).filter(({ cluster }) => !known.has(cluster))
}
