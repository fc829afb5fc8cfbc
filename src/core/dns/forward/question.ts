import { latin1 } from '../name.ts'

/** A class IN question to send to an upstream server. */
export interface ForwardQuestion {
  /** The query name in lower-case wire format. */
  readonly name: Uint8Array
  readonly type: number
  /** True if the client set the DO bit to request DNSSEC records. */
  readonly isDnssec: boolean
  /** True if the client set the CD bit to accept data that fails validation (RFC 4035 §3.2.2). */
  readonly isCheckingDisabled: boolean
  /** Set for the DS record of a local or forwarded zone, if the parent's servers are asked. */
  readonly isParentSide?: true
}

export const DO_BIT = 1
export const CD_BIT = 2
const PARENT_BIT = 8

export function questionKey(question: ForwardQuestion): string {
  return buildKey(question.name, question.type, bitsOf(question))
}

/**
 * Builds a cache key: the name, followed by one character for the query type and one for the flag
 * bits.
 */
function buildKey(name: Uint8Array, type: number, bits: number): string {
  return latin1(name) + String.fromCharCode(type, bits)
}

/** Returns the `nameKey` of the name in a cache key. */
export function nameInKey(key: string): string {
  return key.slice(0, -2)
}

function bitsOf({ isDnssec, isCheckingDisabled, isParentSide }: ForwardQuestion): number {
  return (
    (isDnssec ? DO_BIT : 0) | (isCheckingDisabled ? CD_BIT : 0) | (isParentSide ? PARENT_BIT : 0)
  )
}
