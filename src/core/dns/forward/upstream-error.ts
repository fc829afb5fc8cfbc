/**
 * Carries an upstream server's reason for a failure in the place of an `EDE` code, for `cairn why`.
 * The codes are in the private range of RFC 8914, and no client gets the code of a SERVFAIL.
 */
import { EDE, RCODE } from '../protocol.ts'

const PRIVATE_RANGE = 0xc000
const NO_DETAIL = 0xff
/** The extended errors of validators and filters (RFC 8914 §4). */
const DETAILS: Readonly<Record<number, string>> = {
  6: 'DNSSEC bogus',
  7: 'signature expired',
  8: 'signature not yet valid',
  9: 'DNSKEY missing',
  10: 'RRSIGs missing',
  12: 'NSEC missing',
  15: 'blocked',
  18: 'prohibited',
  22: 'no reachable authority',
}

export function encodeUpstreamError(rcode: number, extendedError: number = NO_DETAIL): number {
  return PRIVATE_RANGE | ((rcode & 0x3f) << 8) | Math.min(extendedError, NO_DETAIL)
}

/** Returns the ordinary `EDE` code that stands for `code` in the stable texts of `_why`. */
export function withoutUpstreamError(code: number): number {
  return isUpstreamError(code) ? EDE.NO_REACHABLE_AUTHORITY : code
}

function isUpstreamError(code: number): boolean {
  return code >= PRIVATE_RANGE && code <= 0xffff
}

/** Returns text such as `SERVFAIL (DNSSEC bogus)`, or undefined for an ordinary `EDE` code. */
export function describeUpstreamError(code: number): string | undefined {
  if (!isUpstreamError(code)) return undefined
  const [rcode, detail] = [(code >> 8) & 0x3f, code & 0xff]
  const [name = `code ${rcode}`] = Object.entries(RCODE).find(([, value]) => value === rcode) ?? []
  const reason = detail === NO_DETAIL ? '' : ` (${DETAILS[detail] ?? `extended error ${detail}`})`
  return name + reason
}
