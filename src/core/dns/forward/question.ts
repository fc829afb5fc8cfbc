import type { FastQuery } from '../message/fast-query.ts'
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
  /**
   * True if the client takes larger responses than Cairn's own queries over UDP do. Such a question
   * shares the cache with the others, but not their running lookups.
   */
  readonly isRoomy?: boolean
}

const DO_BIT = 1
const CD_BIT = 2
const PARENT_BIT = 4
const TYPE_SHIFT = 3
const FLAG_MASK = (1 << TYPE_SHIFT) - 1
/** Only in a `questionKey`, where the type has a character of its own. */
const ROOMY_BIT = FLAG_MASK + 1
/** The CD flag in the header of a query. */
const CD = 0x0010

/** Packs the type and the flags into one number, which tells the questions for a name apart. */
export function tagOf({
  type,
  isDnssec,
  isCheckingDisabled,
  isParentSide,
}: ForwardQuestion): number {
  return packTag(type, isDnssec, isCheckingDisabled) | (isParentSide ? PARENT_BIT : 0)
}

/** Returns the `tagOf` the question in a query. */
export function tagOfQuery({ type, wantsDnssec, idAndFlags }: FastQuery): number {
  return packTag(type, wantsDnssec, (idAndFlags & CD) !== 0)
}

/** Returns a Map key: the name, followed by one character for the type and one for the flags. */
export function questionKey(question: ForwardQuestion): string {
  const flags = (tagOf(question) & FLAG_MASK) | (question.isRoomy === true ? ROOMY_BIT : 0)
  return latin1(question.name) + String.fromCharCode(question.type, flags)
}

export function isSameQuestion(a: ForwardQuestion, b: ForwardQuestion): boolean {
  if ((a.isRoomy === true) !== (b.isRoomy === true)) return false
  return tagOf(a) === tagOf(b) && hasName(a, b.name, b.name.length)
}

export function isQuestionOf(question: ForwardQuestion, query: FastQuery): boolean {
  return tagOf(question) === tagOfQuery(query) && hasName(question, query.key, query.nameLength)
}

function hasName({ name }: ForwardQuestion, other: Uint8Array, length: number): boolean {
  if (name.length !== length) return false
  for (let i = 0; i < length; i++) if (name[i] !== other[i]) return false
  return true
}

function packTag(type: number, isDnssec: boolean, isCheckingDisabled: boolean): number {
  return (type << TYPE_SHIFT) | (isDnssec ? DO_BIT : 0) | (isCheckingDisabled ? CD_BIT : 0)
}
