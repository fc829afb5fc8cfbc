/** Parses the prerequisite and update sections of a dynamic update (RFC 2136 §2). */
import { concat } from '../../../kernel/bytes.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { readName } from '../message/read-name.ts'
import { CLASS, RCODE } from '../protocol.ts'
import { FIELD_SIZE } from '../rdata/field-codec.ts'
import { compressibleFieldSizes } from '../rdata/rdata-names.ts'
import { formatRdata } from '../rdata/rdata.ts'
import { typeName } from '../rdata/type-names.ts'
import { toNameText } from '../stored/names.ts'
import { UpdateError } from './outcome.ts'

const HEADER_BYTES = 12
const FIXED_BYTES = 10
/** Bounds the time for which one update occupies the main thread. */
const RECORDS_MAX = 2_000

export interface UpdateRecord {
  readonly name: string
  readonly type: number
  readonly class: number
  readonly ttl: number
  /** In its stored form. Undefined if the record has no data and only names a set. */
  readonly value: string | undefined
}

export interface DnsUpdate {
  readonly zone: string
  /** The type in the zone section. */
  readonly zoneType: number
  readonly prerequisites: readonly UpdateRecord[]
  readonly changes: readonly UpdateRecord[]
}

/** Throws an `UpdateError` if the message is malformed or too large. */
export function readUpdate(message: Uint8Array): DnsUpdate {
  const view = new DataView(message.buffer, message.byteOffset, message.byteLength)
  const zone = readName(message, HEADER_BYTES)
  if (zone === undefined || zone.end + 4 > message.length) throw malformed('the zone section')
  const count = view.getUint16(6) + view.getUint16(8)
  if (count > RECORDS_MAX) {
    throw new UpdateError(RCODE.REFUSED, `an update may have at most ${RECORDS_MAX} records`)
  }
  let at = zone.end + 4
  const records = Array.from({ length: count }, (_, i): UpdateRecord => {
    const owner = readName(message, at)
    const start = (owner?.end ?? Infinity) + FIXED_BYTES
    if (owner === undefined || start > message.length) throw malformed('a record')
    at = start + view.getUint16(start - 2)
    if (at > message.length) throw malformed('a record')
    const type = view.getUint16(owner.end)
    const kind = view.getUint16(owner.end + 2)
    // Empty data is a value only where one is expected, and only for some types.
    const hasValue =
      at > start || kind === CLASS.IN || (kind === CLASS.NONE && i >= view.getUint16(6))
    const value = hasValue ? readValue(message.subarray(0, at), start, type) : undefined
    const ttl = view.getUint32(owner.end + 4)
    return { name: toNameText(owner.name), type, class: kind, ttl, value }
  })
  return {
    zone: toNameText(zone.name),
    zoneType: view.getUint16(zone.end),
    prerequisites: records.slice(0, view.getUint16(6)),
    changes: records.slice(view.getUint16(6)),
  }
}

/** Reads the data from `start` to the end of `message`, and expands its compressed names. */
function readValue(message: Uint8Array, start: number, type: number): string {
  const parts: Uint8Array[] = []
  let at = start
  for (const size of compressibleFieldSizes(type) ?? []) {
    if (size === FIELD_SIZE.REST) break
    const end = at + (size === FIELD_SIZE.TEXT ? 1 + (message[at] ?? 0) : size)
    const field =
      size === FIELD_SIZE.NAME ? readName(message, at) : { name: message.subarray(at, end), end }
    if (field === undefined) throw malformed(`a name in ${typeName(type)} data`)
    parts.push(field.name)
    at = field.end
  }
  try {
    return formatRdata(type, concat([...parts, message.subarray(at)]))
  } catch (error) {
    if (!(error instanceof CairnError)) throw error
    throw new UpdateError(RCODE.FORMERR, `invalid ${typeName(type)} data: ${error.message}`)
  }
}

function malformed(part: string): UpdateError {
  return new UpdateError(RCODE.FORMERR, `${part} is malformed`)
}
