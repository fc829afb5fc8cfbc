/** The query with which a server asks a secondary for its serial. */
import { soaSerial } from './serial.ts'
import { concat, u16 } from '../../../kernel/bytes.ts'
import { CLASS, RCODE, TYPE } from '../protocol.ts'
import { readName } from '../message/read-name.ts'
import { formatName, sameName } from '../name.ts'

const QR = 0x8000
const AA = 0x0400
const HEADER_BYTES = 12
/** Two root names and five numbers. */
const SOA_BYTES_MIN = 22
/** EDNS with the DO bit, which reveals a secondary that signs the zone. */
const OPT = [0, ...[TYPE.OPT, 1_232, 0, 0x8000, 0].flatMap(u16)]

/** What the SOA of a zone tells of the version that a server has. */
export interface SoaFacts {
  readonly serial: number
  /** The RNAME, in lower case. */
  readonly mailbox: string
  readonly isSigned: boolean
}

export type SoaResult = SoaFacts | 'refused' | 'absent' | 'failing' | 'silent'

/** The query asks for no recursion, because a resolver's answer could be this server's own. */
export function makeSoaQuery(apex: Uint8Array, id: number): Uint8Array {
  return concat([[id, 0, 1, 0, 0, 1].flatMap(u16), apex, u16(TYPE.SOA), u16(CLASS.IN), OPT])
}

/** Returns undefined if the datagram is not a response to the query. */
export function readSoaResponse(
  response: Uint8Array,
  apex: Uint8Array,
  id: number,
): SoaResult | undefined {
  if (response.length < HEADER_BYTES) return undefined
  const view = new DataView(response.buffer, response.byteOffset, response.byteLength)
  const flags = view.getUint16(2)
  if (view.getUint16(0) !== id || (flags & QR) === 0) return undefined
  const rcode = flags & 15
  if (rcode === RCODE.SERVFAIL) return 'failing'
  if (rcode !== RCODE.NOERROR && rcode !== RCODE.NXDOMAIN) return 'refused'
  const answers = view.getUint16(6)
  if ((flags & AA) === 0 || answers === 0) return 'absent'
  const owner = readName(response, HEADER_BYTES + apex.length + 4)
  if (owner === undefined || owner.end + 10 > response.length) return undefined
  if (!sameName(owner.name, apex) || view.getUint16(owner.end) !== TYPE.SOA) return 'absent'
  const length = view.getUint16(owner.end + 8)
  const rdata = response.subarray(owner.end + 10, owner.end + 10 + length)
  if (length < SOA_BYTES_MIN || rdata.length < length) return undefined
  const mailbox = readSoaMailbox(response, owner.end + 10)
  if (mailbox === undefined) return undefined
  return { serial: soaSerial(rdata), mailbox, isSigned: answers > 1 }
}

/** Returns the mailbox of the SOA whose RDATA begins at `start`. Undefined if malformed. */
export function readSoaMailbox(message: Uint8Array, start: number): string | undefined {
  const primary = readName(message, start)
  const mailbox = primary && readName(message, primary.end)
  return mailbox && formatName(mailbox.name).toLowerCase()
}
