import { formatIPv6 } from '../../../kernel/ip.ts'
import { formatName } from '../name.ts'
import { algorithm } from './dnssec-fields.ts'
import { FIELD_SIZE, type FieldCodec } from './field-codec.ts'
import { zoneSyntaxError, type TokenReader } from './token-reader.ts'
import { parseIPv4Field, parseIPv6Field } from './basic-fields.ts'
import { joinOctets, type RdataReader } from './wire.ts'

/** Codecs for gateway and relay fields, where a type number selects the address format. */

/** Codec for the gateway type, key algorithm and gateway of an IPSECKEY record (RFC 4025 §2). */
export const gateway: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields, origin) => {
    const type = fields.integer('gateway type', 0xff)
    return joinOctets([
      [type],
      algorithm.parse(fields, origin),
      parseGateway(fields, origin, type, 'gateway'),
    ])
  },
  format: (reader) => {
    const type = reader.u8()
    return `${type} ${reader.u8()} ${formatGateway(reader, type)}`
  },
}

/**
 * Codec for the discovery-optional bit, relay type and relay of an AMTRELAY record (RFC 8777 §4).
 */
export const relay: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields, origin) => {
    const discovery = fields.integer('discovery', 1)
    const type = fields.integer('relay type', 0x7f)
    return joinOctets([[(discovery << 7) | type], parseGateway(fields, origin, type, 'relay')])
  },
  format: (reader) => {
    const octet = reader.u8()
    const type = octet & 0x7f
    return `${octet >> 7} ${type} ${formatGateway(reader, type)}`
  },
}

function parseGateway(
  fields: TokenReader,
  origin: Uint8Array,
  type: number,
  label: string,
): ArrayLike<number> {
  if (type === 3) return fields.name(label, origin)
  const { text } = fields.take(label)
  if (type === 1) return parseIPv4Field(text)
  if (type === 2) return parseIPv6Field(text)
  if (type === 0 && text === '.') return []
  throw zoneSyntaxError(
    type === 0 ? `${label} must be "." for type 0` : `unknown ${label} type ${type}`,
  )
}

/** Formats a gateway or relay of the given type. Type 0, meaning none, is written as a dot. */
function formatGateway(reader: RdataReader, type: number): string {
  if (type === 1) return reader.take(4).join('.')
  if (type === 2) return formatIPv6(reader.take(16))
  if (type === 3) return formatName(reader.name())
  if (type === 0) return '.'
  throw zoneSyntaxError(`unknown gateway type ${type}`)
}
