import { lowerName } from '../name.ts'
import { FIELD_SIZE } from './field-codec.ts'
import { RDATA_SCHEMAS } from './rdata-schemas.ts'
import { typeNumber } from './type-names.ts'
import { RdataReader } from './wire.ts'

const SIZES: ReadonlyMap<number, readonly number[]> = new Map(
  Object.entries(RDATA_SCHEMAS).flatMap(([type, schema]) => {
    const sizes = schema.map(({ size }) => size)
    return sizes.includes(FIELD_SIZE.NAME) ? [[typeNumber(type) ?? 0, sizes]] : []
  }),
)

/**
 * Returns the size of each RDATA field of a record type, for locating the domain names in its
 * RDATA. Returns undefined if the type has no compressible, case-insensitive names (RFC 3597 §4,
 * RFC 4034 §6.2).
 */
export function compressibleFieldSizes(type: number): readonly number[] | undefined {
  return SIZES.get(type)
}

/**
 * Returns RDATA in canonical form for comparison, with its case-insensitive names in lower case.
 */
export function canonicalRdata(type: number, rdata: Uint8Array): Uint8Array {
  const sizes = SIZES.get(type)
  if (sizes === undefined) return rdata
  const canonical = rdata.slice()
  const reader = new RdataReader(rdata)
  let at = 0
  for (const size of sizes) {
    if (size === FIELD_SIZE.REST) break
    const octets =
      size === FIELD_SIZE.NAME ? reader.name() : reader.take(size < 0 ? reader.u8() : size)
    if (size === FIELD_SIZE.NAME) canonical.set(lowerName(octets), at)
    at += octets.length + (size === FIELD_SIZE.TEXT ? 1 : 0)
  }
  return canonical
}
