import { TYPE } from '../protocol.ts'
import { CNAME_SET, SECTION, SECTION_FLAG } from '../table/layout.ts'
import type { Selectors } from './selectors.ts'

/** Size of an entry in a section's AAAA table: the cumulative weight and the address. */
const AAAA_ENTRY_BYTES = 24

/** Returns true if a section has a `CNAME_SET`. */
export function hasCnames(table: DataView, section: number): boolean {
  return (table.getInt32(section + SECTION.FLAGS, true) & SECTION_FLAG.CNAME) !== 0
}

/** Returns the table offset of the `CNAME_SET` of a section that has one. */
export function cnameSetOf(table: DataView, block: number, section: number): number {
  const size = table.getInt32(section + SECTION.AAAA_COUNT, true)
  return block + table.getInt32(section + SECTION.AAAA_TABLE, true) + size * AAAA_ENTRY_BYTES
}

/**
 * Returns the number of host names from which a section may choose the CNAME for a query.
 *
 * If the section also has addresses (`dns.cname=true`), `_all` returns those. So does AAAA if all
 * of them are IPv4: it would otherwise always return a CNAME, and clients that prefer IPv6 would
 * ignore the weights.
 */
export function countCnames(
  table: DataView,
  { block, section }: { readonly block: number; readonly section: number },
  type: number,
  selectors: Selectors,
): number {
  if (section === 0 || !hasCnames(table, section)) return 0
  // In a cache, a CNAME would hide the other records of the ALIAS's name, even with TTL 0.
  if (selectors.isForAlias) return 0
  if (type !== TYPE.A && type !== TYPE.AAAA && type !== TYPE.CNAME) return 0
  const v6Count = table.getInt32(section + SECTION.AAAA_COUNT, true)
  if (v6Count + table.getInt32(section + SECTION.A_COUNT, true) > 0) {
    if (selectors.answers < 0 || type === TYPE.CNAME) return 0
    if (type === TYPE.AAAA && v6Count === 0) return 0
  }
  return table.getInt32(cnameSetOf(table, block, section) + CNAME_SET.COUNT, true)
}
