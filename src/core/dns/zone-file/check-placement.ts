import { formatName, nameKey } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { SIGNATURES } from '../table/layout.ts'
import {
  describeZoneRecord,
  type ZoneDiagnostics,
  type SourceRrset,
  type ZoneNode,
} from './diagnostics.ts'

/**
 * Maximum NSEC3 iteration count. More iterations only help attackers; RFC 9276 §3.1 recommends
 * zero.
 */
const ITERATIONS_MAX = 150
/**
 * NSEC3 iteration count above which resolvers treat a zone as unsigned (RFC 9276 §3.2,
 * CVE-2023-50868).
 */
const ITERATIONS_VALIDATED = 50

/**
 * Checks where records appear in a zone: DNAMEs, delegations, NSEC and NSEC3, and types that belong
 * only at the apex or a cut.
 */
export function checkPlacement(
  nodes: ReadonlyMap<string, ZoneNode>,
  apex: Uint8Array,
  errors: ZoneDiagnostics,
  warnings: ZoneDiagnostics,
): void {
  const apexKey = nameKey(apex)
  let hasDname = false
  for (const [key, node] of nodes) {
    const isApex = key === apexKey
    checkDname(node, isApex, errors)
    checkDenial(node, errors)
    checkCut(key, node, isApex, errors, warnings)
    checkNsec3(node, isApex, errors, warnings)
    hasDname ||= node.has(TYPE.DNAME)
  }
  if (hasDname) for (const [key, node] of nodes) checkBelowDname(key, node, nodes, errors)
}

/** Reports a second DNAME at a name, or a DNAME next to a delegation (RFC 6672 §2.4). */
function checkDname(node: ZoneNode, isApex: boolean, errors: ZoneDiagnostics): void {
  const [first, ...extras] = recordsOf(node, TYPE.DNAME)
  if (first === undefined) return
  for (const extra of extras)
    errors.add(extra.position, `${describeZoneRecord(extra)} is a second DNAME at this name`)
  if (node.has(TYPE.NS) && !isApex) {
    errors.add(
      first.position,
      `${describeZoneRecord(first)} cannot coexist with a delegation (RFC 6672 §2.4)`,
    )
  }
}

/** Reports a second NSEC or NSEC3 record at a name, which could only contradict the first. */
function checkDenial(node: ZoneNode, errors: ZoneDiagnostics): void {
  for (const type of [TYPE.NSEC, TYPE.NSEC3]) {
    for (const extra of recordsOf(node, type).slice(1)) {
      errors.add(
        extra.position,
        `${describeZoneRecord(extra)} is a second record of this type at this name`,
      )
    }
  }
}

function checkCut(
  key: string,
  node: ZoneNode,
  isApex: boolean,
  errors: ZoneDiagnostics,
  warnings: ZoneDiagnostics,
): void {
  const [cut] = recordsOf(node, TYPE.NS)
  if (cut !== undefined && key.startsWith('\u0001*')) {
    errors.add(
      cut.position,
      `${describeZoneRecord(cut)}: a wildcard cannot be delegated (RFC 4592 §4.2)`,
    )
  }
  const [ds] = recordsOf(node, TYPE.DS)
  if (ds === undefined) return
  if (isApex)
    errors.add(ds.position, `${describeZoneRecord(ds)} is not allowed at the apex (RFC 4035 §2.4)`)
  else if (cut === undefined)
    warnings.add(
      ds.position,
      `${describeZoneRecord(ds)} requires a delegation at the same name (RFC 4035 §2.4)`,
    )
}

function checkNsec3(
  node: ZoneNode,
  isApex: boolean,
  errors: ZoneDiagnostics,
  warnings: ZoneDiagnostics,
): void {
  for (const type of [TYPE.NSEC3, TYPE.NSEC3PARAM]) {
    for (const record of recordsOf(node, type)) {
      const iterations = (record.rdata[2] ?? 0) * 256 + (record.rdata[3] ?? 0)
      const prefix = `${describeZoneRecord(record)} has ${iterations} iterations, more than`
      if (iterations > ITERATIONS_MAX) {
        errors.add(record.position, `${prefix} ${ITERATIONS_MAX} (RFC 9276)`)
      } else if (iterations > ITERATIONS_VALIDATED && type === TYPE.NSEC3PARAM) {
        const effect = 'many resolvers no longer validate the zone (RFC 9276)'
        warnings.add(record.position, `${prefix} ${ITERATIONS_VALIDATED}: ${effect}`)
      }
    }
  }
  const [params] = recordsOf(node, TYPE.NSEC3PARAM)
  if (params === undefined || isApex) return
  warnings.add(params.position, `${describeZoneRecord(params)} has no effect outside the apex`)
}

/**
 * Reports records below a DNAME (RFC 6672 §2.4). NSEC3 records are exempt, because the DNAME may be
 * at the apex.
 */
function checkBelowDname(
  key: string,
  node: ZoneNode,
  nodes: ReadonlyMap<string, ZoneNode>,
  errors: ZoneDiagnostics,
): void {
  const [record] = [...node].flatMap(([type, set]) => (isNsec3(type) ? [] : set.records))
  if (record === undefined) return
  for (let at = 0; at < key.length - 1;) {
    at += 1 + key.charCodeAt(at)
    const [dname] = recordsOf(nodes.get(key.slice(at)), TYPE.DNAME)
    if (dname === undefined) continue
    const prefix = `${describeZoneRecord(record)} is below the DNAME of ${formatName(dname.owner)}`
    errors.add(record.position, `${prefix} (RFC 6672 §2.4)`)
    return
  }
}

function isNsec3(type: number): boolean {
  return (type & ~SIGNATURES) === TYPE.NSEC3
}

function recordsOf(node: ZoneNode | undefined, type: number): SourceRrset['records'] {
  return node?.get(type)?.records ?? []
}
