import { DEFAULT_CLUSTER, type ClusterName } from '../../registry/ids.ts'
import type { Instance } from '../../registry/instance.ts'
import type { Route } from '../../registry/routing.ts'
import type { RegistryService } from '../../registry/state.ts'
import { encodeLabel } from '../labels.ts'
import { LABEL_MAX } from '../name.ts'
import {
  BLOCK,
  BLOCK_FLAG,
  BLOCK_KIND,
  LOCALITY,
  ROLES_UNTIL_BYTES,
  SECTION,
  SECTION_FLAG,
  SERVICE,
} from '../table/layout.ts'
import { ipv4ToNumber, isPublishableHost, parseNonIPv4Host } from './address.ts'
import { buildAddressTable, isUneven } from './address-table.ts'
import {
  configuredAnswers,
  effectiveTtl,
  configuredLocality,
  type AnswerPolicy,
} from '../../routing/answer-policy.ts'
import type { BlockBuilder } from './block-builder.ts'
import {
  trafficAtSite,
  trafficOf,
  trafficOnBothSides,
  routesWithinClusters,
  type Traffic,
} from '../../routing/traffic.ts'
import { mergeByAddress, protocolToken, type MergedHosts } from './record-targets.ts'
import { buildCnames, usesMixedCnames, type NamingOptions } from './cname-targets.ts'
import { buildInstanceRows, type RowOptions } from './instance-rows.ts'
import { metadataIPv6Of, usesMetadataIPv6 } from './metadata-ipv6.ts'
import { buildMongoOptions } from './mongodb-options.ts'
import {
  applySplit,
  lacksRoles,
  partOf,
  usesPercents,
  type RoutePlan,
} from '../../routing/route-plan.ts'
import { buildRoutingNotes } from './routing-notes.ts'
import { buildServiceTxt } from './service-txt.ts'
import { buildSrvs } from './srv-table.ts'
import { serviceRoutingOf } from '../../routing/imported-routes.ts'
import { serviceNameId } from '../table/name-id.ts'

/** Length of `_c-`, the prefix of the label that restricts a query to one cluster. */
const CLUSTER_PREFIX_LENGTH = 3
const DEFAULT_CLUSTER_LABEL = encodeLabel(DEFAULT_CLUSTER, 'cluster')

export interface ServiceOptions extends AnswerPolicy, NamingOptions {
  readonly failOpen: boolean
  /** Number of the zone that holds the service's names and its instances' host names. */
  readonly zone: number
  readonly apex: Uint8Array
}

export interface ServiceBuildResult {
  /** Number of instances omitted because their host cannot appear in a DNS record. */
  readonly unpublished: number
  /**
   * True if DNS returns at least one instance of the service. Always true for a role route, whose
   * empty answer must not pass the name to a service that differs only in case.
   */
  readonly isLive: boolean
}

/**
 * Serializes a service's DNS data into `builder` for the shared zone table, in time proportional to
 * its instance count. `name` is the label of one of the service's extra names, if the block is for
 * that name.
 */
export function buildServiceBlock(
  builder: BlockBuilder,
  service: RegistryService,
  options: ServiceOptions,
  hashLabel: string,
  name?: string,
): ServiceBuildResult {
  const instances = service.instances.list
  const route = routeOf(service, name)
  const whole = trafficOf(service, route, options.failOpen)
  const { plan } = whole
  const { selections, sections } = planSections(instances)
  const hasFailoverSplit = whole.side !== 'any'
  const clusters = selections.slice(1)
  const asked = routesWithinClusters(whole)
    ? clusters.map((each) => trafficOf(service, route, options.failOpen, each.instances))
    : []
  // The traffic of each section, in the order of the layout.
  const traffics = [whole]
  for (const { instances: local } of clusters) traffics.push(trafficAtSite(whole, local))
  if (hasFailoverSplit) traffics.push(trafficOnBothSides(whole))
  for (const traffic of asked) traffics.push(traffic)
  const sectionsEnd = SERVICE.SECTIONS + traffics.length * SECTION.SIZE
  builder.reset(sectionsEnd + (route.isByRole ? ROLES_UNTIL_BYTES : 0))
  builder.setInt32(BLOCK.KIND, BLOCK_KIND.SERVICE)
  builder.setInt32(BLOCK.FLAGS, BLOCK_FLAG.DYNAMIC | roleFlags(service, route))
  if (asked.length > 0) builder.addFlag(BLOCK.FLAGS, BLOCK_FLAG.ASKED_SECTIONS)
  builder.setInt32(BLOCK.ZONE, options.zone)
  builder.setNameId(serviceNameId(service.ref, name))
  const ttl = route.isByRole ? 0 : effectiveTtl(service, options)
  builder.setInt32(SERVICE.TTL, ttl)
  const answers = configuredAnswers(service, options)
  // A larger number would mix the parts of a split in one answer, which clients then sort.
  builder.setInt32(SERVICE.ANSWERS, route.split.length > 0 && answers !== 1 ? 0 : answers)
  builder.setInt32(SERVICE.LOCALITY, MODES[configuredLocality(service, options)])
  builder.setInt32(SERVICE.SECTION_COUNT, selections.length)
  builder.setInt32(SERVICE.ALL, hasFailoverSplit ? selections.length : 0)
  const hasTokens = instances.some((instance) => protocolToken(instance.metadata) !== undefined)
  const hosts = { service, naming: options, isDualStack: usesMetadataIPv6(service.settings) }
  const sectionOptions = { apex: options.apex, ttl, hasTokens, sections, hosts, plan }
  let unpublished = 0
  for (const [i, traffic] of traffics.entries()) {
    const at = SERVICE.SECTIONS + i * SECTION.SIZE
    const skipped = buildSection(builder, at, traffic, sectionOptions)
    buildCluster(builder, at, selections[i]?.label)
    if (i === 0) unpublished = skipped
  }
  if (hasTokens) buildMongoOptions(builder, service)
  buildServiceTxt(builder, service, whole, hashLabel, ttl)
  buildRoutingNotes(builder, service, traffics, name)
  const excludedWithinClusters =
    asked.length === 0
      ? plan.excluded
      : new Map(asked.flatMap((each) => Array.from(each.plan.excluded)))
  buildInstanceRows(builder, instances, sectionOptions, plan.excluded, excludedWithinClusters)
  return { unpublished, isLive: route.isByRole || whole.chosen.length > 0 }
}

/** Returns the route of a service's extra name, or of its own name if `name` is undefined. */
export function routeOf(service: RegistryService, name: string | undefined): Route {
  const { route, names } = serviceRoutingOf(service)
  return (name === undefined ? undefined : names.get(name)) ?? route
}

function roleFlags(service: RegistryService, route: Route): number {
  if (!route.isByRole) return 0
  return BLOCK_FLAG.BY_ROLE | (lacksRoles(service, route) ? BLOCK_FLAG.ROLES_UNKNOWN : 0)
}

const SIDE_FLAGS = {
  any: 0,
  here: SECTION_FLAG.LOCAL_ONLY,
  there: SECTION_FLAG.FAILOVER_ONLY,
} as const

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
    const isDefault = first.cluster === DEFAULT_CLUSTER
    const label = isDefault ? DEFAULT_CLUSTER_LABEL : encodeLabel(first.cluster, 'cluster')
    return { selections: [{ label, instances }], sections }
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
  readonly plan: RoutePlan<Instance>
}

function buildSection(
  builder: BlockBuilder,
  at: number,
  traffic: Traffic,
  options: SectionOptions,
): number {
  const { plan } = options
  const isSplit = plan.route.split.length > 0
  const { v4, v6, named } = isSplit
    ? splitByType(traffic.chosen, options)
    : mergeByAddress(traffic.chosen, options.hosts.isDualStack)
  const isV4Uneven = isSplit || isUneven(v4)
  const isV6Uneven = isSplit || isUneven(v6)
  const flags =
    (traffic.isProtected ? SECTION_FLAG.PROTECTED : 0) |
    (traffic.includesClosed ? SECTION_FLAG.INCLUDES_CLOSED : 0) |
    (options.hasTokens ? SECTION_FLAG.TOKENS : 0) |
    SIDE_FLAGS[traffic.side] |
    (isSplit ? SECTION_FLAG.SPLIT : 0) |
    (isV4Uneven ? SECTION_FLAG.A_UNEQUAL : 0) |
    (isV6Uneven ? SECTION_FLAG.AAAA_UNEQUAL : 0)
  builder.setInt32(at + SECTION.FLAGS, flags)
  builder.setFloat64(at + SECTION.CAPACITY, traffic.capacity)
  builder.setInt32(at + SECTION.HEALTHY, traffic.healthy)
  builder.setInt32(at + SECTION.TOTAL, traffic.total)
  builder.setInt32(at + SECTION.A_COUNT, v4.length)
  builder.setInt32(at + SECTION.A_TABLE, buildAddressTable(builder, v4, isV4Uneven))
  builder.setInt32(at + SECTION.AAAA_COUNT, v6.length)
  builder.setInt32(at + SECTION.AAAA_TABLE, buildAddressTable(builder, v6, isV6Uneven))
  if (buildCnames(builder, named, v4.length + v6.length > 0, options.hosts)) {
    builder.addFlag(at + SECTION.FLAGS, SECTION_FLAG.CNAME)
    if (at === SERVICE.SECTIONS) builder.addFlag(BLOCK.FLAGS, BLOCK_FLAG.CNAME)
  }
  if (!isSplit) return buildSrvs(builder, at, traffic.chosen, options)
  const targets = traffic.chosen.filter(({ ip }) => isPublishableHost(ip))
  const findPart = usesPercents(targets, plan) ? (item: Instance) => partOf(item, plan) : undefined
  buildSrvs(builder, at, applySplit(targets, plan), options, findPart)
  return traffic.chosen.length - targets.length
}

/**
 * Applies a split separately to the instances that can answer each record type, so that it holds
 * for both A and AAAA.
 */
function splitByType(chosen: readonly Instance[], { plan, hosts }: SectionOptions): MergedHosts {
  const { isDualStack, service } = hosts
  const { named } = mergeByAddress(chosen, false)
  // With `dns.cname`, host names compete with the addresses. Otherwise they never share an answer.
  const competing = new Set(usesMixedCnames(service.settings) ? named : [])
  const merge = (hasAddress: (instance: Instance) => boolean): MergedHosts => {
    const instances = chosen.filter((instance) => hasAddress(instance) || competing.has(instance))
    return mergeByAddress(applySplit(instances, plan), isDualStack, (item) => partOf(item, plan))
  }
  const a = merge(({ ip }) => ipv4ToNumber(ip) >= 0)
  const aaaa = merge((instance) =>
    ipv4ToNumber(instance.ip) >= 0
      ? isDualStack && metadataIPv6Of(instance) !== undefined
      : parseNonIPv4Host(instance.ip).family === 6,
  )
  return { v4: a.v4, v6: aaaa.v6, named: competing.size > 0 ? a.named : applySplit(named, plan) }
}
