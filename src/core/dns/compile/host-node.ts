import { IPV6_LABEL_LENGTH } from '../labels.ts'
import { CLASS, TYPE } from '../protocol.ts'
import { BLOCK, BLOCK_FLAG, BLOCK_KIND, NODE, RRSET } from '../table/layout.ts'
import { ipv4ToNumber, pushAddress } from './address.ts'
import { INFRASTRUCTURE_TTL } from './apex.ts'
import type { BlockBuilder } from './block-builder.ts'
import type { HostReference } from './host-references.ts'
import {
  beginTextRecord,
  endTextRecord,
  POINTER_TO_QNAME,
  pushPair,
  pushServiceName,
  setRrsetDescriptor,
} from './node-block.ts'

/** Identifies a zone by its number in the table and its apex name. */
export interface ZoneId {
  readonly zone: number
  readonly apex: Uint8Array
}

/**
 * Maximum number of instances listed in an address's TXT answer. More would not fit in a datagram.
 */
export const TXT_RECORDS_MAX = 8

const ADDRESS_SET = NODE.RRSETS
const TXT_SET: number = NODE.RRSETS + RRSET.SIZE

/**
 * Serializes the records of a host name such as `10-0-0-6.nacos`: its A or AAAA record, and a TXT
 * record for each instance at that address. Uses the format of `buildNode` but avoids intermediate
 * arrays, because it runs for every changed instance.
 */
export function buildHostNode(
  builder: BlockBuilder,
  { zone, apex }: ZoneId,
  ip: string,
  references: readonly HostReference[],
): void {
  const isV4 = ipv4ToNumber(ip) >= 0
  builder.reset(NODE.RRSETS + 2 * RRSET.SIZE)
  builder.setInt32(BLOCK.KIND, BLOCK_KIND.NODE)
  builder.setInt32(BLOCK.FLAGS, BLOCK_FLAG.DYNAMIC)
  builder.setInt32(BLOCK.ZONE, zone)
  builder.setInt32(NODE.NAME_LENGTH, 1 + (isV4 ? ip.length : IPV6_LABEL_LENGTH) + apex.length)
  builder.setInt32(NODE.RRSET_COUNT, 2)
  const start = builder.length
  const type = isV4 ? TYPE.A : TYPE.AAAA
  builder.pushU16(POINTER_TO_QNAME)
  builder.pushU16(type)
  builder.pushU16(CLASS.IN)
  builder.pushU32(INFRASTRUCTURE_TTL)
  builder.pushU16(isV4 ? 4 : 16)
  pushAddress(builder, ip)
  setRrsetDescriptor(builder, ADDRESS_SET, type, 1, start)
  const txtStart = builder.length
  const txtCount = Math.min(references.length, TXT_RECORDS_MAX)
  for (let i = 0; i < txtCount; i++) {
    const reference = references[i]
    if (reference !== undefined) pushInstanceTxt(builder, reference)
  }
  setRrsetDescriptor(builder, TXT_SET, TYPE.TXT, txtCount, txtStart)
}

/**
 * Appends an instance's TXT record: `"svc=GROUP@@name" "ns=public" "port=8080" "cluster=DEFAULT"
 * "weight=1" "healthy=true"`.
 */
function pushInstanceTxt(
  builder: BlockBuilder,
  { ref, port, cluster, weight, isUp }: HostReference,
): void {
  builder.pushU16(POINTER_TO_QNAME)
  const start = beginTextRecord(builder, INFRASTRUCTURE_TTL)
  pushServiceName(builder, ref)
  pushPair(builder, 'port=', String(port))
  pushPair(builder, 'cluster=', cluster)
  pushPair(builder, 'weight=', String(weight))
  builder.pushText(isUp ? 'healthy=true' : 'healthy=false')
  endTextRecord(builder, start)
}
