/**
 * Outside the server, an ALIAS is a TYPE65401 record in the generic form (RFC 3597), because BIND
 * reads that. PowerDNS uses the same code for its aliases to any name, which Cairn
 * treats like any unknown type.
 */
import { tryParse } from '../../../kernel/try-parse.ts'
import { PSEUDO_TYPE } from '../protocol.ts'
import { formatRdata } from '../rdata/rdata.ts'
import type { OtherZones } from './name-source.ts'
import { listSuffixes } from './names.ts'
import { parseValue, toRdata } from './values.ts'

export const GENERIC_ALIAS_TYPE = 65_401

interface TypedValues {
  readonly type: number | undefined
  readonly values: readonly string[]
}

export function toGenericAlias(target: string): string {
  return formatRdata(GENERIC_ALIAS_TYPE, toRdata(PSEUDO_TYPE.ALIAS, target))
}

/** Returns the name in a TYPE65401 set. Returns undefined unless the set has exactly one name. */
export function readGenericAlias({ type, values }: TypedValues): string | undefined {
  if (type !== GENERIC_ALIAS_TYPE || values.length !== 1) return undefined
  return tryParse(() => parseValue(PSEUDO_TYPE.ALIAS, values[0] ?? ''))
}

/** Returns true for a name below a service zone that has no query prefix. */
export function mayBeAliasTarget(target: string | undefined, { services }: OtherZones): boolean {
  if (target === undefined || /^[_*]/.test(target)) return false
  const [, ...above] = listSuffixes(target)
  return above.some((apex) => services.has(apex))
}
