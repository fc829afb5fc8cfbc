import type { FieldCodec } from './field-codec.ts'
import { zoneSyntaxError, type TokenReader } from './token-reader.ts'
import { takeHex, upperHex } from './binary-fields.ts'
import { RDATA_SCHEMAS } from './rdata-schemas.ts'
import { typeName, typeNumber } from './type-names.ts'
import { joinOctets, RdataReader } from './wire.ts'
import { PSEUDO_TYPE } from '../protocol.ts'
import { domainName } from './basic-fields.ts'

const SCHEMAS_BY_TYPE: ReadonlyMap<number, readonly FieldCodec[]> = new Map(
  Object.entries(RDATA_SCHEMAS).map(([name, schema]) => [typeNumber(name) ?? 0, schema]),
).set(PSEUDO_TYPE.ALIAS, [domainName('target')])

/**
 * Marker of the generic RDATA syntax `\# length hex…`, which is valid for every type (RFC 3597 §5).
 */
const GENERIC_MARK = '\\#'

/** Parses RDATA from zone file tokens, in the type's own syntax or the generic one. */
export function parseRdata(type: number, tokens: TokenReader, origin: Uint8Array): Uint8Array {
  const schema = SCHEMAS_BY_TYPE.get(type)
  if (tokens.takeIf(GENERIC_MARK) !== undefined) {
    const rdata = parseGeneric(tokens)
    // Generic data must still be valid for a known type. Formatting it performs that check.
    if (schema !== undefined) formatFields(schema, rdata)
    return rdata
  }
  if (schema === undefined)
    throw zoneSyntaxError(`${typeName(type)} must use the generic form \\# length hex`)
  const rdata = joinOctets(schema.map((codec) => codec.parse(tokens, origin)))
  tokens.expectEnd()
  return rdata
}

export function formatRdata(type: number, rdata: Uint8Array): string {
  const schema = SCHEMAS_BY_TYPE.get(type)
  return schema === undefined ? formatGeneric(rdata) : formatFields(schema, rdata)
}

/** Formats RDATA with its type's schema. Throws if the data does not match the schema exactly. */
function formatFields(schema: readonly FieldCodec[], rdata: Uint8Array): string {
  const reader = new RdataReader(rdata)
  const parts = schema.map((codec) => codec.format(reader))
  reader.expectEnd()
  return parts.filter((part) => part !== '').join(' ')
}

function parseGeneric(tokens: TokenReader): Uint8Array {
  const length = tokens.integer('length', 0xffff)
  const rdata = tokens.hasMore ? takeHex(tokens, 'the data') : new Uint8Array(0)
  if (rdata.length === length) return rdata
  throw zoneSyntaxError(
    `the record data is ${rdata.length} bytes, but its declared length is ${length}`,
  )
}

function formatGeneric(rdata: Uint8Array): string {
  return `${GENERIC_MARK} ${rdata.length} ${upperHex(rdata)}`.trimEnd()
}
