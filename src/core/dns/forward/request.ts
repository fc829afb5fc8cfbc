import type { Rng } from '../../../kernel/rng.ts'
import { CLASS, RCODE, TYPE } from '../protocol.ts'
import type { ForwardQuestion } from './question.ts'

/**
 * Maximum UDP response size accepted from upstreams, small enough to avoid fragmentation (DNS flag
 * day 2020).
 */
export const UPSTREAM_UDP_BYTES = 1_232
/** Maximum size of a UDP response without EDNS (RFC 1035 §2.3.4). */
export const NO_EDNS_UDP_BYTES = 512

const HEADER_BYTES = 12
const OPT_BYTES = 11
const RD = 0x0100
const AD = 0x0020
const CD = 0x0010
const QR = 0x8000
const OPCODE_BITS = 0x7800

// A view of a small new array would make V8 move that array out of its heap, which is slow.
const scratch = new Uint8Array(NO_EDNS_UDP_BYTES)
const view = new DataView(scratch.buffer)

export interface UpstreamRequestOptions {
  /** Whether to randomize the name's letter case (0x20), which the response must echo. */
  readonly randomizesCase: boolean
  readonly hasEdns: boolean
  /**
   * Whether to set the AD bit, so that the upstream reports if it validated the answer (RFC 6840
   * §5.7).
   */
  readonly wantsAuthentic: boolean
}

/**
 * A query packet for one upstream. A response is validated against the ID and question in `packet`.
 */
export interface UpstreamRequest {
  readonly packet: Uint8Array
  readonly hasEdns: boolean
  /** Offset of the end of the question section in `packet`. */
  readonly questionEnd: number
}

/**
 * Builds a query for an upstream. `rng` must be unpredictable, because the ID and letter case
 * authenticate the response (RFC 5452).
 */
export function buildUpstreamRequest(
  question: ForwardQuestion,
  options: UpstreamRequestOptions,
  rng: Rng,
): UpstreamRequest {
  const { name, type, isDnssec, isCheckingDisabled } = question
  const { hasEdns, randomizesCase, wantsAuthentic } = options
  const questionEnd = HEADER_BYTES + name.length + 4
  const end = questionEnd + (hasEdns ? OPT_BYTES : 0)
  scratch.fill(0, 0, end)
  view.setUint16(0, rng.u32() >>> 16)
  view.setUint16(2, RD | (isCheckingDisabled ? CD : 0) | (wantsAuthentic ? AD : 0))
  view.setUint16(4, 1)
  view.setUint16(10, hasEdns ? 1 : 0)
  scratch.set(name, HEADER_BYTES)
  if (randomizesCase) randomizeCase(scratch.subarray(HEADER_BYTES, HEADER_BYTES + name.length), rng)
  view.setUint16(questionEnd - 4, type)
  view.setUint16(questionEnd - 2, CLASS.IN)
  if (hasEdns) {
    view.setUint16(questionEnd + 1, TYPE.OPT)
    view.setUint16(questionEnd + 3, UPSTREAM_UDP_BYTES)
    view.setUint16(questionEnd + 7, isDnssec ? 0x8000 : 0)
  }
  return { packet: scratch.slice(0, end), hasEdns, questionEnd }
}

/**
 * Randomizes the case of each letter. Length octets are below 64, so they are never mistaken for
 * letters.
 */
function randomizeCase(name: Uint8Array, rng: Rng): void {
  let bits = 0
  let bitsLeft = 0
  for (let i = 0; i < name.length; i++) {
    const octet = name[i] ?? 0
    if (octet < 0x61 || octet > 0x7a) continue
    if (bitsLeft === 0) {
      bits = rng.u32()
      bitsLeft = 32
    }
    if (bits & 1) name[i] = octet - 0x20
    bits >>>= 1
    bitsLeft--
  }
}

/**
 * Changes the question of a matching response to lower case. Compressed names point into the
 * question, and would otherwise show its random case to clients.
 */
export function restoreCase(response: Uint8Array, { name }: ForwardQuestion): void {
  response.set(name, HEADER_BYTES)
}

/** How a received packet matches an upstream request. */
export const RESPONSE_MATCH = {
  /** The packet is not a response to the request and is ignored. */
  MISMATCH: 0,
  EXACT: 1,
  /**
   * The packet matches except for the letter case of the name. Either the upstream does not
   * preserve case or the packet is forged.
   */
  OTHER_CASE: 2,
  /** An error without a question section, as sent by old servers and by Unbound's access list. */
  HEADER_ONLY_ERROR: 3,
} as const

/**
 * Matches a packet against a request (RFC 5452 §9.1) and returns a `RESPONSE_MATCH`. The socket
 * must check the source address and port.
 */
export function matchResponse({ packet, questionEnd }: UpstreamRequest, bytes: Uint8Array): number {
  if (bytes.length < HEADER_BYTES) return RESPONSE_MATCH.MISMATCH
  const flags = ((bytes[2] ?? 0) << 8) | (bytes[3] ?? 0)
  const isReply = (flags & QR) !== 0 && (flags & OPCODE_BITS) === 0
  if (!isReply || bytes[0] !== packet[0] || bytes[1] !== packet[1]) return RESPONSE_MATCH.MISMATCH
  const questions = ((bytes[4] ?? 0) << 8) | (bytes[5] ?? 0)
  if (questions === 0) {
    const rcode = flags & 15
    const isError = rcode !== RCODE.NOERROR && rcode !== RCODE.NXDOMAIN
    return isError ? RESPONSE_MATCH.HEADER_ONLY_ERROR : RESPONSE_MATCH.MISMATCH
  }
  if (questions !== 1 || bytes.length < questionEnd) return RESPONSE_MATCH.MISMATCH
  return compareQuestion(packet, bytes, questionEnd)
}

function compareQuestion(packet: Uint8Array, bytes: Uint8Array, end: number): number {
  let match: number = RESPONSE_MATCH.EXACT
  for (let i = HEADER_BYTES; i < end; i++) {
    const [sent = 0, received = 0] = [packet[i], bytes[i]]
    if (sent === received) continue
    const isLetter = (sent | 0x20) >= 0x61 && (sent | 0x20) <= 0x7a
    if (i >= end - 4 || !isLetter || (sent ^ received) !== 0x20) return RESPONSE_MATCH.MISMATCH
    match = RESPONSE_MATCH.OTHER_CASE
  }
  return match
}
