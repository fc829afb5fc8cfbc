import type { ClusterName } from '../../registry/ids.ts'
import type { Instance } from '../../registry/instance.ts'
import { onSide, type FailoverSide } from '../../registry/select.ts'
import type { RegistryService } from '../../registry/state.ts'
import { encodeLabel } from '../labels.ts'
import { LABEL_MAX } from '../name.ts'
import {
  BLOCK,
  BLOCK_FLAG,
  BLOCK_KIND,
  LOCALITY,
  SECTION,
  SECTION_FLAG,
  SERVICE,
} from '../table/layout.ts'
import { pushAddress } from './address.ts'
import {
  configuredAnswers,
  effectiveTtl,
  configuredLocality,
  type AnswerPolicy,
} from './answer-policy.ts'
import type { BlockBuilder } from './block-builder.ts'
import {
  chooseCandidates,
  dnsSideOf,
  mergeByAddress,
  protocolToken,
  type Candidates,
  type WeightedAddresses,
} from './candidates.ts'
import { buildCnames, type NamingOptions } from './cname-targets.ts'
import { buildInstanceRows, type RowOptions } from './instance-rows.ts'
import { usesMetadataIPv6 } from './metadata-ipv6.ts'
import { buildMongoOptions } from './mongodb-options.ts'
import { buildServiceTxt } from './service-txt.ts'
import { buildSrvs } from './srv-table.ts'

/** Length of `_c-`, the prefix of the label that restricts a query to one cluster. */
const CLUSTER_PREFIX_LENGTH = 3

export interface ServiceOptions extends AnswerPolicy, NamingOptions {
  readonly failOpen: boolean
  /** Number of the zone that holds the service's names and its instances' host names. */
  readonly zone: number
  readonly apex: Uint8Array
}

export interface ServiceBuildResult {
  /** Number of instances omitted because their host cannot appear in a DNS record. */
  readonly unpublished: number
  /** True if DNS returns at least one instance of the service. */
  readonly isLive: boolean
}

/**
 * Serializes a service's DNS data into `builder` for the shared zone table, in time proportional to
 * its instance count.
 */
export function buildServiceBlock(
  builder: BlockBuilder,
  service: RegistryService,
  options: ServiceOptions,
  hashLabel: string,
): ServiceBuildResult {
  const instances = service.instances.list
  const { selections, sections } = planSections(instances)
  const hasFailoverSplit = dnsSideOf(instances) !== 'any'
  const all: readonly SectionInput[] = hasFailoverSplit
    ? [{ label: undefined, instances, includesFailover: true }]
    : []
  builder.reset(SERVICE.SECTIONS + (selections.length + all.length) * SECTION.SIZE)
  builder.setInt32(BLOCK.KIND, BLOCK_KIND.SERVICE)
  builder.setInt32(BLOCK.FLAGS, BLOCK_FLAG.DYNAMIC)
  builder.setInt32(BLOCK.ZONE, options.zone)
  const ttl = effectiveTtl(service, options)
  builder.setInt32(SERVICE.TTL, ttl)
  builder.setInt32(SERVICE.ANSWERS, configuredAnswers(service, options))
  builder.setInt32(SERVICE.LOCALITY, MODES[configuredLocality(service, options)])
  builder.setInt32(SERVICE.SECTION_COUNT, selections.length)
  builder.setInt32(SERVICE.ALL, hasFailoverSplit ? selections.length : 0)
  const hasTokens = instances.some((instance) => protocolToken(instance.metadata) !== undefined)
  const hosts = { service, naming: options, isDualStack: usesMetadataIPv6(service.settings) }
  const sectionOptions = { apex: options.apex, ttl, hasTokens, sections, hosts }
  const { protectThreshold } = service.settings
  let unpublished = 0
  let overall: Candidates = NO_CANDIDATES
  for (const [i, selection] of [...selections, ...all].entries()) {
    const side = selection.includesFailover === true ? 'any' : dnsSideOf(selection.instances)
    const onActiveSide = onSide(selection.instances, side)
    const chosen = chooseCandidates(onActiveSide, protectThreshold, options.failOpen)
    const at = SERVICE.SECTIONS + i * SECTION.SIZE
    const skipped = buildSection(builder, at, chosen, { ...sectionOptions, side })
    buildCluster(builder, at, selection.label)
    if (i > 0) continue
    overall = chosen
    unpublished = skipped
  }
  if (hasTokens) buildMongoOptions(builder, service)
  buildServiceTxt(builder, service, overall, hashLabel, ttl)
  buildInstanceRows(builder, instances, sectionOptions)
  return { unpublished, isLive: overall.chosen.length > 0 }
}

const SIDE_FLAGS = {
  any: 0,
  here: SECTION_FLAG.LOCAL_ONLY,
  there: SECTION_FLAG.FAILOVER_ONLY,
} as const

const NO_CANDIDATES: Candidates = chooseCandidates([], 0, false)

const MODES = {
  off: LOCALITY.OFF,
  prefer: LOCALITY.PREFER,
  spill: LOCALITY.SPILL,
  only: LOCALITY.ONLY,
} as const

interface SectionPlan {
  readonly selections: readonly SectionInput[]
  /**
   * Maps each Nacos cluster to the index in `selections` of the subset with that cluster's
   * instances. Empty if the service has at most one cluster.
   */
  readonly sections: ReadonlyMap<ClusterName, number>
}

const ONE_SECTION: ReadonlyMap<ClusterName, number> = new Map()

interface SectionInput {
  /**
   * DNS label of the Nacos cluster that all these instances belong to. Undefined if they span
   * several clusters.
   */
  readonly label: string | undefined
  readonly instances: readonly Instance[]
  /**
   * True if failover instances in other data centres are served together with the local ones, as
   * `_all` queries require.
   */
  readonly includesFailover?: boolean
}

/**
 * Splits a service's instances into sections, the subsets for which answers are precompiled: first
 * the whole service, then one per cluster if there are several. Clusters whose names differ only in
 * case share a section, because they share a DNS label.
 */
function planSections(instances: readonly Instance[]): SectionPlan {
  const first = instances[0]
  const sections = ONE_SECTION
  if (first === undefined) return { selections: [{ label: undefined, instances }], sections }
  if (instances.every((instance) => instance.cluster === first.cluster)) {
    return { selections: [{ label: encodeLabel(first.cluster, 'cluster'), instances }], sections }
  }
  const labels = new Map(
    [...new Set(instances.map((instance) => instance.cluster))].map((cluster) => [
      cluster,
      encodeLabel(cluster, 'cluster'),
    ]),
  )
  const clusters = new Map(
    [...Map.groupBy(instances, (instance) => labels.get(instance.cluster) ?? '')].toSorted(
      ([a], [b]) => (sortKeyOf(a) < sortKeyOf(b) ? -1 : 1),
    ),
  )
  const perCluster = [...clusters].map(([label, members]) => ({ label, instances: members }))
  // Section 0 is the whole service.
  const numbers = new Map([...clusters.keys()].map((label, i) => [label, i + 1]))
  return {
    selections: [{ label: undefined, instances }, ...perCluster],
    sections: new Map([...labels].map(([name, label]) => [name, numbers.get(label) ?? 0])),
  }
}

/**
 * Returns true if a query can select the cluster with this label, that is, if `_c-` plus the label
 * fits the DNS label limit.
 */
function isSelectable(label: string): boolean {
  return CLUSTER_PREFIX_LENGTH + label.length <= LABEL_MAX
}

/**
 * Returns the key by which a service's clusters are sorted for binary search. A label that is too
 * long for a `_c-<cluster>` query is not stored, so it must sort last.
 */
function sortKeyOf(label: string): string {
  return isSelectable(label) ? label : `~${label}`
}

function buildCluster(builder: BlockBuilder, at: number, label: string | undefined): void {
  if (label === undefined || !isSelectable(label)) return
  builder.setInt32(at + SECTION.CLUSTER, builder.pushText(label))
}

interface SectionOptions extends RowOptions {
  readonly side: FailoverSide
}

function buildSection(
  builder: BlockBuilder,
  at: number,
  candidates: Candidates,
  options: SectionOptions,
): number {
  const { v4, v6, named } = mergeByAddress(candidates.chosen, options.hosts.isDualStack)
  const flags =
    (candidates.isProtected ? SECTION_FLAG.PROTECTED : 0) |
    (options.hasTokens ? SECTION_FLAG.TOKENS : 0) |
    SIDE_FLAGS[options.side] |
    (isUneven(v4) ? SECTION_FLAG.A_UNEQUAL : 0) |
    (isUneven(v6) ? SECTION_FLAG.AAAA_UNEQUAL : 0)
  builder.setInt32(at + SECTION.FLAGS, flags)
  builder.setFloat64(at + SECTION.CAPACITY, candidates.capacity)
  builder.setInt32(at + SECTION.HEALTHY, candidates.healthy)
  builder.setInt32(at + SECTION.TOTAL, candidates.total)
  builder.setInt32(at + SECTION.A_COUNT, v4.hosts.length)
  builder.setInt32(at + SECTION.A_TABLE, buildAddresses(builder, v4))
  builder.setInt32(at + SECTION.AAAA_COUNT, v6.hosts.length)
  builder.setInt32(at + SECTION.AAAA_TABLE, buildAddresses(builder, v6))
  if (buildCnames(builder, named, v4.hosts.length + v6.hosts.length > 0, options.hosts)) {
    builder.addFlag(at + SECTION.FLAGS, SECTION_FLAG.CNAME)
    if (at === SERVICE.SECTIONS) builder.addFlag(BLOCK.FLAGS, BLOCK_FLAG.CNAME)
  }
  return buildSrvs(builder, at, candidates.chosen, options)
}

function isUneven({ weights }: WeightedAddresses): boolean {
  return weights.some((weight) => weight !== weights[0])
}

/**
 * Writes the list from which A or AAAA answers are sampled: the running totals of the weights,
 * followed by the addresses. Returns its offset.
 */
function buildAddresses(builder: BlockBuilder, { hosts, weights }: WeightedAddresses): number {
  builder.align()
  const table = builder.skip(weights.length * 8)
  let sum = 0
  for (let i = 0; i < weights.length; i++) {
    sum += weights[i] ?? 0
    builder.setFloat64(table + i * 8, sum)
  }
  for (const host of hosts) pushAddress(builder, host)
  return table
}
