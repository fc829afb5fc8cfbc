import { PSEUDO_TYPE, TYPE } from '../protocol.ts'

const NUMBERS: ReadonlyMap<string, number> = new Map(Object.entries(TYPE))
const NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries({ ...TYPE, ...PSEUDO_TYPE }).map(([name, number]) => [number, name]),
)

/**
 * Parses a record type such as `MX` or the generic `TYPE731` (RFC 3597 §5), ignoring case. Returns
 * undefined if it is unknown.
 */
export function typeNumber(text: string): number | undefined {
  const upper = text.toUpperCase()
  const code = NUMBERS.get(upper)
  if (code !== undefined) return code
  const match = /^TYPE(\d{1,5})$/.exec(upper)
  const number = Number(match?.[1] ?? Number.NaN)
  return number <= 0xffff ? number : undefined
}

/** Like `typeNumber`, but also knows the types that only stored records have. */
export function storedTypeNumber(text: string): number | undefined {
  const upper = text.toUpperCase()
  return upper === 'ALIAS' || upper === 'UNREADABLE' ? PSEUDO_TYPE[upper] : typeNumber(text)
}

export function typeName(type: number): string {
  return NAMES.get(type) ?? `TYPE${type}`
}

/** First of the meta-type codes 128 … 254, which do not denote stored data (RFC 6895 §3.1). */
const META_FIRST = 128
const META_LAST = 254

/**
 * Returns true for types that cannot exist as zone data, such as OPT and AXFR. Returns false for
 * ANY.
 */
export function isMetaType(type: number): boolean {
  return type === 0 || type === TYPE.OPT || (type >= META_FIRST && type <= META_LAST)
}
