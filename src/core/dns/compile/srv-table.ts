import type { ClusterName } from '../../registry/ids.ts'
import type { Instance } from '../../registry/instance.ts'
import { instanceStatusOf, isHealthy } from '../../routing/instance-status.ts'
import { CLASS, TYPE } from '../protocol.ts'
import { SECTION, SRV } from '../table/layout.ts'
import { srvScale, srvWeight } from '../table/srv-weights.ts'
import { ipv4ToNumber, isPublishableHost, parseNonIPv4Host } from './address.ts'
import type { BlockBuilder } from './block-builder.ts'
import { mergeTargets, type SrvTarget } from './record-targets.ts'
import { buildSrvGroups, fillSrvTable, reserveSrvTable, type SrvRow } from './srv-groups.ts'

/** SRV priority of failover instances in another data centre. */
const FAILOVER_PRIORITY = 10

export interface SrvOptions {
  /** TTL of the SRV records, in seconds. */
  readonly ttl: number
  /** Apex of the zone that holds the instances' host names. */
  readonly apex: Uint8Array
  /**
   * Maps each Nacos cluster to the index of its own set of precompiled answers. Empty if the
   * service has at most one cluster.
   */
  readonly sections: ReadonlyMap<ClusterName, number>
  /**
   * True if any instance of the service declares a protocol. Unhealthy instances count too.
   * Otherwise, when the last gRPC instance failed, a `_grpc._tcp` query would return all the
   * remaining instances.
   */
  readonly hasTokens: boolean
}

/**
 * Writes the SRV records for the `chosen` instances of a service or of one of its clusters. Returns
 * the number of instances skipped because their host is not a valid SRV target. `partOf` returns an
 * instance's part of the split.
 */
export function buildSrvs(
  builder: BlockBuilder,
  section: number,
  chosen: readonly Instance[],
  options: SrvOptions,
  partOf?: (instance: Instance) => number,
): number {
  const targets = chosen.every(isPublishable) ? chosen : chosen.filter(isPublishable)
  const merged = mergeTargets(targets)
  const scale = srvScale(merged)
  // Place the table before the records, because it is read first.
  const table = reserveSrvTable(builder, merged.length)
  // Once optimized, `map` returns another kind of array, and V8 would recompile all its readers.
  const rows: SrvRow[] = []
  for (const { instance, hostIndex, weight } of sortByCluster(merged, options)) {
    const record = buildSrv(builder, instance, srvWeight(weight, scale), options)
    builder.setInt32(record + SRV.HOST, hostIndex)
    builder.setInt32(record + SRV.SECTION, sectionOf(instance, options))
    if (!isHealthy(instanceStatusOf(instance))) builder.setU8(record + SRV.IS_UNHEALTHY, 1)
    if (partOf !== undefined) builder.setU16(record + SRV.PART, partOf(instance))
    rows.push({ instance, record, weight })
  }
  builder.setInt32(section + SECTION.SRV_COUNT, rows.length)
  fillSrvTable(builder, table, rows)
  builder.setInt32(section + SECTION.SRV_TABLE, table)
  buildSrvGroups(builder, section, table, rows, options.hasTokens)
  return chosen.length - targets.length
}

function isPublishable({ ip }: Instance): boolean {
  return isPublishableHost(ip)
}

/** Returns the index of the section (precompiled set of answers) for an instance's cluster. */
export function sectionOf({ cluster }: Instance, { sections }: SrvOptions): number {
  return sections.size === 0 ? 0 : (sections.get(cluster) ?? 0)
}

/**
 * Sorts SRV targets by the index of their Nacos cluster, so that each cluster's records are
 * contiguous.
 */
function sortByCluster(targets: readonly SrvTarget[], options: SrvOptions): readonly SrvTarget[] {
  if (options.sections.size === 0) return targets
  const clusters = Map.groupBy(targets, ({ instance }) => sectionOf(instance, options))
  return [...clusters].toSorted(([a], [b]) => a - b).flatMap(([, members]) => members)
}

function buildSrv(
  builder: BlockBuilder,
  instance: Instance,
  weight: number,
  { ttl, apex }: SrvOptions,
): number {
  builder.align()
  const at = builder.skip(SRV.RECORD)
  const start = builder.length
  builder.pushU16(TYPE.SRV)
  builder.pushU16(CLASS.IN)
  builder.pushU32(ttl)
  // RDLENGTH is filled in below. The priority never reflects health; locality may change it at
  // query time.
  builder.pushU16(0)
  builder.pushU16(instance.far === true ? FAILOVER_PRIORITY : 0)
  builder.pushU16(weight)
  builder.pushU16(instance.port)
  pushTarget(builder, at, instance.ip, apex)
  builder.setU16(start + 8, builder.length - start - 10)
  builder.setInt32(at + SRV.RECORD_BYTES, builder.length - start)
  return at
}

/**
 * Appends the uncompressed SRV target name (RFC 2782). If `host` is an IP address, the target is a
 * name such as `10-0-0-6.nacos`, and the address is also stored for the additional section.
 */
function pushTarget(builder: BlockBuilder, at: number, host: string, apex: Uint8Array): void {
  const v4 = ipv4ToNumber(host)
  const parsed = v4 >= 0 ? undefined : parseNonIPv4Host(host)
  if (parsed?.family === 'name') {
    if (parsed.target !== undefined) builder.pushBytes(parsed.target)
    return
  }
  if (parsed === undefined) builder.pushIPv4Label(host)
  else builder.pushText(parsed.label)
  builder.pushBytes(apex)
  builder.setU8(at + SRV.ADDRESS_BYTES, parsed === undefined ? 4 : 16)
  if (parsed === undefined) builder.setU32(at + SRV.ADDRESS, v4)
  else builder.setBytes(at + SRV.ADDRESS, parsed.octets)
}
