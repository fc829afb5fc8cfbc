import type { Rng } from '../../../kernel/rng.ts'
import { CLASS, RCODE, TYPE } from '../protocol.ts'
import type { ForwardQuestion } from './question.ts'
import type { RouteRule } from './routes.ts'
import type { CaseRandomization, Upstream } from './upstream.ts'

/**
 * Maximum UDP response size accepted from upstreams, small enough to avoid fragmentation (DNS flag
 * day 2020).
 */
export const UPSTREAM_UDP_BYTES = 1_232
/** Maximum size of a UDP response without EDNS (RFC 1035 §2.3.4). */
const NO_EDNS_UDP_BYTES = 512

const HEADER_BYTES = 12
const OPT_BYTES = 11
const TC = 0x0200
const RD = 0x0100
const AD = 0x0020
const CD = 0x0010
const QR = 0x8000
const OPCODE_BITS = 0x7800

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
  /** The size of the largest response that the upstream may send over UDP. */
  readonly responseBytesMax: number
}

/** Returns how to ask an upstream of a route, given what is known about that upstream. */
export function chooseRequestOptions(
  { isDnssec }: ForwardQuestion,
  upstream: Upstream,
  route: RouteRule,
  randomization: CaseRandomization,
  now: number,
): UpstreamRequestOptions {
  const isPublicDefault = route.suffix.length === 1 && upstream.hasPublicAddress
  const wantsCase = randomization === 'auto' ? isPublicDefault : randomization
  return {
    randomizesCase: wantsCase && upstream.preservesCase(now),
    // Only EDNS can ask for signatures, so it is always worth a try.
    hasEdns: isDnssec || upstream.hasEdns(now),
    wantsAuthentic: upstream.isTrusted,
  }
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
  // A DataView would make V8 move this small array out of its heap, which is slow.
  const packet = new Uint8Array(questionEnd + (hasEdns ? OPT_BYTES : 0))
  putUint16(packet, 0, rng.u32() >>> 16)
  putUint16(packet, 2, RD | (isCheckingDisabled ? CD : 0) | (wantsAuthentic ? AD : 0))
  putUint16(packet, 4, 1)
  putUint16(packet, 10, hasEdns ? 1 : 0)
  for (let i = 0; i < name.length; i++) packet[HEADER_BYTES + i] = name[i] ?? 0
  if (randomizesCase) randomizeCase(packet, HEADER_BYTES + name.length, rng)
  putUint16(packet, questionEnd - 4, type)
  putUint16(packet, questionEnd - 2, CLASS.IN)
  if (hasEdns) {
    putUint16(packet, questionEnd + 1, TYPE.OPT)
    putUint16(packet, questionEnd + 3, UPSTREAM_UDP_BYTES)
    putUint16(packet, questionEnd + 7, isDnssec ? 0x8000 : 0)
  }
  const responseBytesMax = hasEdns ? UPSTREAM_UDP_BYTES : NO_EDNS_UDP_BYTES
  return { packet, hasEdns, questionEnd, responseBytesMax }
}

function putUint16(packet: Uint8Array, at: number, value: number): void {
  packet[at] = value >> 8
  packet[at + 1] = value
}

/**
 * Randomizes the case of each letter of the query name. Length octets are below 64, so they are
 * never mistaken for letters.
 */
function randomizeCase(packet: Uint8Array, nameEnd: number, rng: Rng): void {
  let bits = 0
  let bitsLeft = 0
  for (let i = HEADER_BYTES; i < nameEnd; i++) {
    const octet = packet[i] ?? 0
    if (octet < 0x61 || octet > 0x7a) continue
    if (bitsLeft === 0) {
      bits = rng.u32()
      bitsLeft = 32
    }
    if (bits & 1) packet[i] = octet - 0x20
    bits >>>= 1
    bitsLeft--
  }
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
  /** A response that is truncated before its question section. */
  HEADER_ONLY_TRUNCATED: 4,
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
    if (isError) return RESPONSE_MATCH.HEADER_ONLY_ERROR
    return (flags & TC) === 0 ? RESPONSE_MATCH.MISMATCH : RESPONSE_MATCH.HEADER_ONLY_TRUNCATED
  }
  if (questions !== 1 || bytes.length < questionEnd) return RESPONSE_MATCH.MISMATCH
  return compareQuestion(packet, bytes, questionEnd)
}

function compareQuestion(packet: Uint8Array, bytes: Uint8Array, end: number): number {
  let match: number = RESPONSE_MATCH.EXACT
  for (let i = HEADER_BYTES; i < end; i++) {
    const sent = packet[i] ?? 0
    const received = bytes[i] ?? 0
    if (sent === received) continue
    const isLetter = (sent | 0x20) >= 0x61 && (sent | 0x20) <= 0x7a
    if (i >= end - 4 || !isLetter || (sent ^ received) !== 0x20) return RESPONSE_MATCH.MISMATCH
    match = RESPONSE_MATCH.OTHER_CASE
  }
  return match
}
