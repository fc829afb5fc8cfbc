/**
 * Finds the callers that ask for only a part of a service, and would lose it while the whole name
 * keeps answering. A part is a cluster, as in `_c-east.web.nacos` or a subscriber's filter, or a
 * protocol, as in `_grpc._tcp.web.nacos`.
 */
import { protocolToken } from '../dns/compile/record-targets.ts'
import { encodeLabel } from '../dns/labels.ts'
import { listUsableInstances } from '../nacos/client-list.ts'
import type { ClusterName } from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'
import type { RegistryService } from '../registry/state.ts'
import { listAnswer, listLabels } from './service-view.ts'

export interface Versions {
  readonly before: RegistryService
  readonly after: RegistryService
  /** The server's setting. */
  readonly failOpen: boolean
}

export interface LostPart {
  /** The label of an extra name, or undefined for the service's own name. */
  readonly label: string | undefined
  /** The labels that a query puts before the name, such as `_c-east`. */
  readonly prefix: string
}

/** Lists the names of clusters and protocols whose answers get worse than that of their service. */
export function findLostParts({ before, after, failOpen }: Versions): readonly LostPart[] {
  const clusters = hasOneCluster(before, after) ? [] : listClusterLabels(before)
  const protocols = new Set(before.instances.list.flatMap((one) => protocolOf(one) ?? []))
  if (clusters.length + protocols.size === 0) return []
  const keptLabels = new Set(listLabels(after))
  return listLabels(before).flatMap((label): readonly LostPart[] => {
    if (!keptLabels.has(label)) return []
    const answersFor = (cluster?: string): Answers => ({
      before: listAnswer(before, label, failOpen, { cluster }),
      after: listAnswer(after, label, failOpen, { cluster }),
    })
    const whole = answersFor()
    if (getsWorse(whole)) return []
    const lostClusters = clusters.filter((cluster) => getsWorse(answersFor(cluster)))
    const lostProtocols = [...protocols].filter((protocol) => {
      const speaks = (instance: Instance): boolean => protocolOf(instance) === protocol
      return getsWorse({ before: whole.before.filter(speaks), after: whole.after.filter(speaks) })
    })
    const prefixes = lostClusters.map((cluster) => `_c-${cluster}`)
    prefixes.push(...lostProtocols.map((protocol) => `_${protocol}._tcp`))
    return prefixes.map((prefix) => ({ label, prefix }))
  })
}

/** Returns false if no subscriber can be cut off, so that nobody has to list the subscribers. */
export function mayCutOffSubscribers(versions: Versions): boolean {
  const { before, after } = versions
  if (hasOneCluster(before, after) || cutsOff(versions, [])) return false
  const clusters = new Set(before.instances.list.map(({ cluster }) => cluster))
  return clusters.values().some((cluster) => cutsOff(versions, [cluster]))
}

/** Returns true if a Nacos client with this filter loses its last instance. None means all. */
export function cutsOff(
  { before, after, failOpen }: Versions,
  filter: readonly ClusterName[],
): boolean {
  const clusters = new Set(filter)
  return getsWorse({
    before: listUsableInstances(before, clusters, failOpen),
    after: listUsableInstances(after, clusters, failOpen),
  })
}

type Answers<Item = Instance> = Readonly<Record<'before' | 'after', readonly Item[]>>

/** An answer with a healthy instance must keep one, and one that fails open must keep any. */
function getsWorse({ before, after }: Answers<Pick<Instance, 'healthy'>>): boolean {
  if (before.some(({ healthy }) => healthy)) return !after.some(({ healthy }) => healthy)
  return before.length > 0 && after.length === 0
}

function hasOneCluster(before: RegistryService, after: RegistryService): boolean {
  const first = before.instances.list[0]?.cluster
  return [before, after].every(({ instances }) =>
    instances.list.every((it) => it.cluster === first),
  )
}

function listClusterLabels({ instances }: RegistryService): readonly string[] {
  const clusters = new Set(instances.list.map(({ cluster }) => cluster))
  return [...new Set(clusters.values().flatMap((it) => [encodeLabel(it, 'cluster')]))]
}

function protocolOf({ metadata }: Instance): string | undefined {
  return protocolToken(metadata)
}
