import { formatName, isSubdomain, nameKey, ROOT, sameName } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { canonicalRdata } from '../rdata/rdata-names.ts'
import { typeName } from '../rdata/type-names.ts'
import { coveredType } from '../rdata/wire.ts'
import { SIGNATURES } from '../table/layout.ts'
import { checkPlacement } from './check-placement.ts'
import {
  describeZoneRecord,
  type ZoneDiagnostics,
  type SourceRecord,
  type SourceRrset,
  type ZoneNode,
  type ZoneRecord,
} from './diagnostics.ts'

/**
 * Maps NS, MX and SRV to the offset of the target name in their RDATA. Such a target must have an
 * address and must not be a CNAME (RFC 2181 §10.3, RFC 2782).
 */
const TARGET_AT: ReadonlyMap<number, number> = new Map([
  [TYPE.NS, 0],
  [TYPE.MX, 2],
  [TYPE.SRV, 6],
])

/** Maximum size of a DNS message (RFC 1035 §4.2.2). */
const MESSAGE_MAX = 65_535
/** Size of a DNS message's header and question, excluding the question name. */
const START_BYTES = 12 + 4
/** Size of a record excluding RDATA: owner pointer, type, class, TTL and length. */
const RECORD_BYTES = 2 + 10

/**
 * Validates a zone as a whole. Returns its records in file order, without duplicates and with one
 * TTL per RRset (RFC 2181 §5.2).
 */
export function checkZone(
  records: readonly SourceRecord[],
  apex: Uint8Array,
  errors: ZoneDiagnostics,
  warnings: ZoneDiagnostics,
): ZoneRecord[] {
  const nodes = new Map<string, ZoneNode>()
  const kept: { record: SourceRecord; set: SourceRrset }[] = []
  for (const record of records) {
    if (!checkOwner(record, apex, errors)) continue
    const set = ensureRrset(nodes, record)
    lowerTtl(set, record, warnings)
    if (isDuplicate(set, record)) {
      warnings.add(record.position, `${describeZoneRecord(record)} appears twice`)
    } else {
      set.records.push(record)
      kept.push({ record, set })
    }
  }
  checkApex(nodes.get(nameKey(apex)), apex, errors)
  for (const node of nodes.values()) {
    checkAliases(node, errors)
    for (const set of node.values()) checkSize(set, warnings)
  }
  checkPlacement(nodes, apex, errors, warnings)
  for (const { record } of kept) {
    if (record.type === TYPE.CNAME) checkAliasTarget(record, nodes, apex, warnings)
    else checkTarget(record, nodes, apex, warnings)
  }
  return kept.map(({ record: { owner, type, rdata }, set: { ttl } }) => ({
    owner,
    type,
    ttl,
    rdata,
  }))
}

/** Validates the records of one name, which have no duplicates. An oversized set is an error. */
export function checkName(
  records: readonly SourceRecord[],
  isApex: boolean,
  errors: ZoneDiagnostics,
): void {
  const nodes = new Map<string, ZoneNode>()
  for (const record of records) ensureRrset(nodes, record).records.push(record)
  for (const node of nodes.values()) {
    checkAliases(node, errors)
    for (const set of node.values()) checkSize(set, errors)
  }
  checkPlacement(nodes, (isApex ? records[0]?.owner : undefined) ?? ROOT, errors, errors)
}

function checkOwner(record: SourceRecord, apex: Uint8Array, errors: ZoneDiagnostics): boolean {
  if (!isSubdomain(record.owner, apex)) {
    errors.add(
      record.position,
      `${describeZoneRecord(record)} is outside the zone ${formatName(apex)}`,
    )
    return false
  }
  if (record.type === TYPE.SOA && !sameName(record.owner, apex)) {
    errors.add(
      record.position,
      `${describeZoneRecord(record)} is not at the apex ${formatName(apex)}`,
    )
    return false
  }
  return true
}

/** Returns a record's canonical RDATA as a string, for duplicate detection. */
function rdataKey({ type, rdata }: ZoneRecord): string {
  return canonicalRdata(type, rdata).toHex()
}

function ensureRrset(nodes: Map<string, ZoneNode>, record: SourceRecord): SourceRrset {
  const key = nameKey(record.owner)
  const node = nodes.get(key) ?? new Map<number, SourceRrset>()
  // RRSIGs form one set per covered type, because each has the TTL of the RRset that it covers.
  const isSignature = record.type === TYPE.RRSIG
  const type = isSignature ? SIGNATURES | coveredType(record.rdata) : record.type
  const set = node.get(type) ?? { records: [], ttl: record.ttl, rdataKeys: undefined }
  nodes.set(key, node.set(type, set))
  return set
}

function isDuplicate(set: SourceRrset, record: SourceRecord): boolean {
  if (set.records.length === 0) return false
  set.rdataKeys ??= new Set(set.records.map(rdataKey))
  const data = rdataKey(record)
  if (set.rdataKeys.has(data)) return true
  set.rdataKeys.add(data)
  return false
}

function lowerTtl(set: SourceRrset, record: SourceRecord, warnings: ZoneDiagnostics): void {
  if (record.ttl === set.ttl) return
  const ttl = Math.min(record.ttl, set.ttl)
  warnings.add(
    record.position,
    `${describeZoneRecord(record)} has different TTLs: the lowest, ${ttl}, is used`,
  )
  set.ttl = ttl
}

function checkApex(node: ZoneNode | undefined, apex: Uint8Array, errors: ZoneDiagnostics): void {
  const soas = node?.get(TYPE.SOA)?.records ?? []
  if (soas.length === 0) errors.add(undefined, `the zone ${formatName(apex)} has no SOA`)
  for (const extra of soas.slice(1)) {
    errors.add(extra.position, `the zone ${formatName(apex)} has a second SOA`)
  }
  if (node?.has(TYPE.NS) !== true) {
    errors.add(soas[0]?.position, `the zone ${formatName(apex)} has no NS at its apex`)
  }
}

/** Reports a second CNAME at a name, or a CNAME next to other data (RFC 1034 §3.6.2). */
function checkAliases(node: ZoneNode, errors: ZoneDiagnostics): void {
  const aliases = node.get(TYPE.CNAME)?.records ?? []
  const [first, ...extras] = aliases
  if (first === undefined) return
  for (const extra of extras)
    errors.add(extra.position, `${describeZoneRecord(extra)} is a second CNAME at this name`, {
      reason: 'second_cname',
      values: [formatName(extra.owner)],
    })
  // RRSIG and NSEC records describe the CNAME itself, so they may accompany it (RFC 4034 §2, §4).
  const others = [...node.keys()].filter(
    (type) => type !== TYPE.CNAME && type !== TYPE.NSEC && (type & SIGNATURES) === 0,
  )
  if (others.length === 0) return
  const types = others.map((type) => typeName(type)).join(', ')
  errors.add(
    first.position,
    `${describeZoneRecord(first)} cannot coexist with other data (${types})`,
    { reason: 'cname_conflict', values: [formatName(first.owner), types] },
  )
}

/**
 * Warns about an RRset that exceeds the maximum message size. RRsets are never split (RFC 2181 §9),
 * so it cannot be served.
 */
function checkSize({ records }: SourceRrset, warnings: ZoneDiagnostics): void {
  const [first] = records
  if (first === undefined) return
  let size = START_BYTES + first.owner.length
  for (const { rdata } of records) size += RECORD_BYTES + rdata.length
  if (size <= MESSAGE_MAX) return
  warnings.add(
    first.position,
    `${describeZoneRecord(first)} needs a response of ${size} bytes, ` +
      `above the DNS message limit of ${MESSAGE_MAX}`,
  )
}

/** Warns of a CNAME to nothing in its own zone, which a forgotten final dot causes. */
function checkAliasTarget(
  record: SourceRecord,
  nodes: ReadonlyMap<string, ZoneNode>,
  apex: Uint8Array,
  warnings: ZoneDiagnostics,
): void {
  const target = record.rdata
  if (warnings.isFull || !isSubdomain(target, apex) || nodes.has(nameKey(target))) return
  if (isAnsweredElsewhere(target, record, nodes, apex)) return
  warnings.add(
    record.position,
    `${describeZoneRecord(record)} points to ${formatName(target)}, ` +
      'which has no record in this zone',
  )
}

function checkTarget(
  record: SourceRecord,
  nodes: ReadonlyMap<string, ZoneNode>,
  apex: Uint8Array,
  warnings: ZoneDiagnostics,
): void {
  const targetAt = TARGET_AT.get(record.type)
  if (targetAt === undefined || warnings.isFull) return
  const target = record.rdata.subarray(targetAt)
  // Skip null MX and SRV records, which point to the root, and targets in other zones.
  if (target.length === 1 || !isSubdomain(target, apex)) return
  const node = nodes.get(nameKey(target))
  const isAlias = node?.has(TYPE.CNAME) === true
  if (!isAlias && (hasAddress(node) || isAnsweredElsewhere(target, record, nodes, apex))) return
  const problem = isAlias ? 'is a CNAME (RFC 1912 §2.4)' : 'has no A or AAAA record in this zone'
  warnings.add(
    record.position,
    `${describeZoneRecord(record)} points to ${formatName(target)}, which ${problem}`,
  )
}

function hasAddress(node: ZoneNode | undefined): boolean {
  return node?.has(TYPE.A) === true || node?.has(TYPE.AAAA) === true
}

/** Returns true if a wildcard, a DNAME or a delegated zone may provide the name's address. */
function isAnsweredElsewhere(
  name: Uint8Array,
  referrer: ZoneRecord,
  nodes: ReadonlyMap<string, ZoneNode>,
  apex: Uint8Array,
): boolean {
  const key = nameKey(name)
  // A delegation's own name servers need glue in this zone, because no other zone can provide it.
  const ownCut = referrer.type === TYPE.NS ? nameKey(referrer.owner) : undefined
  for (let at = 0; key.length - at > apex.length;) {
    const suffix = key.slice(at)
    const node = nodes.get(suffix)
    if (suffix !== ownCut && node?.has(TYPE.NS) === true) return true
    if (at > 0 && node?.has(TYPE.DNAME) === true) return true
    at += 1 + key.charCodeAt(at)
    if (nodes.has(`\u0001*${key.slice(at)}`)) return true
  }
  return false
}
