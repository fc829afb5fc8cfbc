import { LOOKUP_RESULT, type NameLookup } from '../answer/lookup.ts'
import { formatName } from '../name.ts'
import { PSEUDO_TYPE, TYPE } from '../protocol.ts'
import { typeName } from '../rdata/type-names.ts'
import { hasCnames } from '../selection/cnames.ts'
import { BLOCK, BLOCK_FLAG, BLOCK_KIND, NODE, RRSET, SECTION, SERVICE } from '../table/layout.ts'
import type { TableMemory } from '../table/memory.ts'

/**
 * Describes a DNS name for diagnostics: how it was found (for example as a service, by wildcard or
 * in a delegated zone), its zone and its record types.
 */
export interface NameLocation {
  readonly kind: (typeof KINDS)[number]
  /** The local zone that contains the name, or undefined if there is none. */
  readonly zone: string | undefined
  /** The record types that exist at the name. */
  readonly types: readonly string[]
}

/**
 * Values of `NameLocation.kind`. All but `service` are indexed by the corresponding
 * `LOOKUP_RESULT`.
 */
const KINDS = [
  'elsewhere',
  'records',
  'wildcard',
  'parent',
  'none',
  'delegated',
  'not_ready',
  'redirected',
  'service',
] as const

/** Highest wire-format record type. Larger values are internal pseudo-types. */
const TYPE_MAX = 0xffff
/**
 * Record types that a service may have, each with the offset of the zone table field that counts
 * its records of that type. TXT and CNAME have no such field.
 */
const SERVICE_TYPES = [
  ['A', SECTION.A_COUNT],
  ['AAAA', SECTION.AAAA_COUNT],
  ['SRV', SECTION.SRV_COUNT],
] as const

/**
 * Describes the name that `lookup` last resolved: its kind, zone and record types. `key` is that
 * name in wire format.
 */
export function locateName(
  { view }: TableMemory,
  lookup: NameLookup,
  key: Uint8Array,
): NameLocation {
  const { result, block, apex } = lookup
  const exists = result === LOOKUP_RESULT.NAME || result === LOOKUP_RESULT.WILDCARD
  const isService = exists && view.getInt32(block + BLOCK.KIND, true) === BLOCK_KIND.SERVICE
  const types = isService ? typesOfService(view, lookup) : exists ? typesOfNode(view, block) : []
  const isEmpty = result === LOOKUP_RESULT.NAME && types.length === 0
  return {
    kind: isService ? 'service' : isEmpty ? 'parent' : (KINDS[result] ?? 'none'),
    zone:
      apex === 0 || lookup.isLoose
        ? undefined
        : formatKey(key, view.getInt32(apex + NODE.NAME_LENGTH, true)),
    types,
  }
}

function typesOfNode(view: DataView, block: number): readonly string[] {
  const count = view.getInt32(block + NODE.RRSET_COUNT, true)
  const types = Array.from({ length: count }, (_, i) => {
    return view.getInt32(block + NODE.RRSETS + i * RRSET.SIZE + RRSET.TYPE, true)
  })
  return types
    .flatMap((type) => (type === PSEUDO_TYPE.ALIAS ? [TYPE.A, TYPE.AAAA] : type))
    .filter((type) => type <= TYPE_MAX && type !== TYPE.RRSIG)
    .map(typeName)
}

function typesOfService(view: DataView, { block, selectors }: NameLookup): readonly string[] {
  if (selectors.isWhy) return ['TXT']
  const counts = block + SERVICE.SECTIONS
  const types = SERVICE_TYPES.filter(([, field]) => view.getInt32(counts + field, true) > 0)
  const names: string[] = types.map(([name]) => name)
  if (names.length === 1 && hasCnames(view, counts)) names.unshift('CNAME')
  if (hasTxt(view, block)) names.push('TXT')
  // `_http._tcp.service` owns SRV records and nothing else.
  return selectors.tokenLength > 0 ? names.filter((name) => name === 'SRV') : names
}

/** Returns true if a service has a TXT record. A MongoDB service has one only with options. */
function hasTxt(view: DataView, block: number): boolean {
  if ((view.getInt32(block + BLOCK.FLAGS, true) & BLOCK_FLAG.MONGODB) === 0) return true
  return view.getUint16(block + view.getInt32(block + SERVICE.TXT_OFFSET, true) - 2) > 1
}

/** Formats the last `octets` octets of a wire name, by default all. */
export function formatKey(key: Uint8Array, octets?: number): string {
  let end = 0
  while ((key[end] ?? 0) > 0) end += 1 + (key[end] ?? 0)
  return formatName(key.slice(octets === undefined ? 0 : end + 1 - octets, end + 1))
}
