import type { TokenReader } from './token-reader.ts'
import type { RdataReader } from './wire.ts'

/**
 * Converts one RDATA field between zone file text and wire format. Domain names in the wire format
 * are uncompressed.
 */
export interface FieldCodec {
  /** The field's wire size in octets, or a `FIELD_SIZE` value if it varies. */
  readonly size: number
  /**
   * Consumes the field's zone file tokens and returns its wire format. The caller checks for
   * leftover tokens.
   */
  parse(fields: TokenReader, origin: Uint8Array): ArrayLike<number>
  /**
   * Reads the field's wire format and returns its zone file text. Throws on data that `parse` could
   * not produce.
   */
  format(reader: RdataReader): string
}

/** Size markers for variable-length RDATA fields. */
export const FIELD_SIZE = {
  /** A length octet followed by that many octets. */
  TEXT: -1,
  /** A domain name that other servers may compress and that is compared case-insensitively. */
  NAME: -2,
  /** The rest of the RDATA, or a length that only the field's codec can determine. */
  REST: -3,
} as const
