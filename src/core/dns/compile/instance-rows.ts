import { isClosed, type Instance } from '../../registry/instance.ts'
import { instanceStatusOf } from '../../routing/instance-status.ts'
import {
  ROW,
  ROW_CLOSED,
  ROW_EXCLUDED,
  ROW_FAMILY,
  ROW_FAILOVER,
  SERVICE,
} from '../table/layout.ts'
import { ipv4ToNumber, parseNonIPv4Host, pushAddress } from './address.ts'
import type { BlockBuilder } from './block-builder.ts'
import { protocolToken } from './record-targets.ts'
import { classifyHostName, type ServiceScope } from './cname-targets.ts'
import { metadataIPv6Of } from './metadata-ipv6.ts'
import { sectionOf, type SrvOptions } from './srv-table.ts'

/** The instances that the routing excludes, each with the status to report. */
type Exclusions = ReadonlyMap<Instance, number>

export interface RowOptions extends SrvOptions {
  readonly hosts: HostOptions
}

/** Determines how the hosts of a service's instances appear in A and AAAA answers. */
interface HostOptions extends ServiceScope {
  /** True if addresses from the instances' `IPv6` metadata are used. */
  readonly isDualStack: boolean
}

/**
 * Appends a fixed-size description (a row) of each instance to a service's compiled data, including
 * instances that DNS does not return. Diagnostics, such as `_why` TXT queries and the explain API,
 * read these rows. A row costs 40 bytes and about 40 ns, little compared with an SRV record.
 */
export function buildInstanceRows(
  builder: BlockBuilder,
  instances: readonly Instance[],
  options: RowOptions,
  excluded: Exclusions,
  excludedWithinClusters: Exclusions,
): void {
  builder.align()
  const rows = builder.skip(instances.length * ROW.SIZE)
  builder.setInt32(SERVICE.ROW_COUNT, instances.length)
  builder.setInt32(SERVICE.ROWS, rows)
  for (let i = 0; i < instances.length; i++) {
    const instance = instances[i]
    if (instance === undefined) break
    const at = rows + i * ROW.SIZE
    builder.setFloat64(at + ROW.SINCE, instance.since)
    builder.setFloat64(at + ROW.WEIGHT, instance.weight)
    builder.setInt32(at + ROW.PORT, instance.port)
    const status = statusBitsOf(instance, excluded)
    const isSame = excludedWithinClusters === excluded
    builder.setU16(at + ROW.STATUS, status)
    builder.setU16(
      at + ROW.ASKED_STATUS,
      isSame ? status : statusBitsOf(instance, excludedWithinClusters),
    )
    builder.setInt32(at + ROW.SECTION, sectionOf(instance, options))
    buildHost(builder, at, instance, options.hosts)
    const token = options.hasTokens ? protocolToken(instance.metadata) : undefined
    if (token !== undefined) builder.setInt32(at + ROW.TOKEN, builder.pushText(token))
  }
}

function statusBitsOf(instance: Instance, excluded: Exclusions): number {
  const exclusion = excluded.size === 0 ? undefined : excluded.get(instance)
  const status = exclusion === undefined ? instanceStatusOf(instance) : exclusion | ROW_EXCLUDED
  return status | (instance.far === true ? ROW_FAILOVER : 0) | (isClosed(instance) ? ROW_CLOSED : 0)
}

function buildHost(
  builder: BlockBuilder,
  at: number,
  instance: Instance,
  options: HostOptions,
): void {
  const host = instance.ip
  const v6 = options.isDualStack ? metadataIPv6Of(instance) : undefined
  if (v6 !== undefined) {
    builder.setInt32(at + ROW.FAMILY, ROW_FAMILY.DUAL)
    builder.setInt32(at + ROW.HOST, builder.length)
    pushAddress(builder, v6)
    pushAddress(builder, host)
    return
  }
  const v4 = ipv4ToNumber(host)
  if (v4 >= 0) {
    builder.setInt32(at + ROW.FAMILY, ROW_FAMILY.V4)
    builder.setInt32(at + ROW.HOST, v4 | 0)
    return
  }
  const parsed = parseNonIPv4Host(host)
  if (parsed.family === 6) {
    builder.setInt32(at + ROW.FAMILY, ROW_FAMILY.V6)
    builder.setInt32(at + ROW.HOST, builder.pushBytes(parsed.octets))
    return
  }
  const { target } = parsed
  const family = target === undefined ? ROW_FAMILY.INVALID : classifyHostName(target, options)
  builder.setInt32(at + ROW.FAMILY, family)
  builder.setInt32(at + ROW.HOST, builder.pushText(host))
}
