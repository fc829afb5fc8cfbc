import type { ServiceRef } from '../../registry/state.ts'
import { CLASS, TYPE } from '../protocol.ts'
import {
  BLOCK,
  BLOCK_FLAG,
  BLOCK_KIND,
  NEGATIVE_SOA,
  NODE,
  RRSET,
  SIGNATURES,
} from '../table/layout.ts'
import type { BlockBuilder } from './block-builder.ts'
import { recordNameId } from '../table/name-id.ts'

/** An RRset to compile: all records of one owner and type, with a single TTL (RFC 2181 §5.2). */
export interface NodeRrset {
  /**
   * The record type code. For RRSIG records, the type that they cover with the `SIGNATURES` flag
   * bit set.
   */
  readonly type: number
  readonly ttl: number
  /** RDATA of each record in wire format, with uncompressed names. */
  readonly rdatas: readonly Uint8Array[]
}

export interface NodeContent {
  /** Owner name in wire format. */
  readonly owner: Uint8Array
  readonly zone: number
  readonly flags: number
  readonly sets: readonly NodeRrset[]
  /** The lower-case name for which lookups of the node count, if any. */
  readonly observedName?: Uint8Array
}

/**
 * Compression pointer to the question name, at offset 12 of every message. Compiled records use it
 * as their owner.
 */
export const POINTER_TO_QNAME = 0xc00c

/**
 * Serializes the RRsets of one name for the zone table: a descriptor per RRset, followed by
 * wire-format records that can be copied straight into responses.
 */
export function buildNode(builder: BlockBuilder, node: NodeContent): void {
  const sets = node.flags & BLOCK_FLAG.APEX ? withNegativeSoa(node.sets) : node.sets
  builder.reset(NODE.RRSETS + sets.length * RRSET.SIZE)
  builder.setInt32(BLOCK.KIND, BLOCK_KIND.NODE)
  builder.setInt32(BLOCK.FLAGS, node.flags)
  builder.setInt32(BLOCK.ZONE, node.zone)
  if (node.observedName && sets.length > 0) builder.setNameId(recordNameId(node.observedName))
  builder.setInt32(NODE.NAME_LENGTH, node.owner.length)
  builder.setInt32(NODE.RRSET_COUNT, sets.length)
  for (const [i, set] of sets.entries()) buildSet(builder, NODE.RRSETS + i * RRSET.SIZE, set)
}

function buildSet(builder: BlockBuilder, entry: number, set: NodeRrset): void {
  const start = builder.length
  for (const rdata of set.rdatas) {
    builder.pushU16(POINTER_TO_QNAME)
    pushRecord(builder, typeOnWire(set.type), set.ttl, rdata)
  }
  setRrsetDescriptor(builder, entry, set.type, set.rdatas.length, start)
}

/**
 * Writes an RRset's type, record count, offset and size into its descriptor at offset `entry`. The
 * records must extend from `start` to the current end of `builder`.
 */
export function setRrsetDescriptor(
  builder: BlockBuilder,
  entry: number,
  type: number,
  count: number,
  start: number,
): void {
  builder.setInt32(entry + RRSET.TYPE, type)
  builder.setInt32(entry + RRSET.COUNT, count)
  builder.setInt32(entry + RRSET.OFFSET, start)
  builder.setInt32(entry + RRSET.BYTES, builder.length - start)
}

function typeOnWire(type: number): number {
  if (type & SIGNATURES) return TYPE.RRSIG
  return type === NEGATIVE_SOA ? TYPE.SOA : type
}

/** Appends a record without its owner name. */
function pushRecord(builder: BlockBuilder, type: number, ttl: number, rdata: Uint8Array): void {
  builder.pushU16(type)
  builder.pushU16(CLASS.IN)
  builder.pushU32(ttl)
  builder.pushU16(rdata.length)
  builder.pushBytes(rdata)
}

/**
 * Starts a TXT record without its owner name. Call `pushText` for each string, then
 * `endTextRecord`.
 */
export function beginTextRecord(builder: BlockBuilder, ttl: number): number {
  const start = builder.length
  builder.pushU16(TYPE.TXT)
  builder.pushU16(CLASS.IN)
  builder.pushU32(ttl)
  builder.pushU16(0)
  return start
}

export function endTextRecord(builder: BlockBuilder, start: number): void {
  builder.setU16(start + 8, builder.length - start - 10)
}

/** Appends the TXT strings `"svc=GROUP@@name" "ns=public"`. */
export function pushServiceName(
  builder: BlockBuilder,
  { group, name, namespace }: ServiceRef,
): void {
  const at = builder.beginText()
  builder.addText('svc=')
  builder.addText(group)
  builder.addText('@@')
  builder.addText(name)
  builder.endText(at)
  pushPair(builder, 'ns=', namespace)
}

/** Appends the TXT string `"key=value"`. `key` must include the `=`. */
export function pushPair(builder: BlockBuilder, key: string, value: string): void {
  const at = builder.beginText()
  builder.addText(key)
  builder.addText(value)
  builder.endText(at)
}

/**
 * Returns the RRsets plus a copy of the SOA for use in negative answers. The copy's TTL is the
 * smaller of the SOA's TTL and its MINIMUM field (RFC 2308 §5). The SOA's signatures are copied
 * with the same TTL.
 */
function withNegativeSoa(sets: readonly NodeRrset[]): readonly NodeRrset[] {
  const soa = sets.find((set) => set.type === TYPE.SOA)
  const rdata = soa?.rdatas[0]
  if (soa === undefined || rdata === undefined) return sets
  const minimum = new DataView(rdata.buffer, rdata.byteOffset + rdata.length - 4, 4).getUint32(0)
  const ttl = Math.min(soa.ttl, minimum)
  const signatures = sets.find((set) => set.type === (SIGNATURES | TYPE.SOA))
  const negative = { type: NEGATIVE_SOA, ttl, rdatas: [rdata] }
  if (signatures === undefined) return [...sets, negative]
  return [...sets, negative, { ...signatures, type: SIGNATURES | NEGATIVE_SOA, ttl }]
}
