import { formatName } from '../../../src/core/dns/name.ts'
import { readName, type NormalizedAnswer } from './answer.ts'
import type { DiffQuery } from './queries.ts'

export interface AnswerDifference {
  readonly question: DiffQuery
  readonly server: 'knot' | 'nsd'
  readonly ours: NormalizedAnswer
  readonly theirs: NormalizedAnswer
  /**
   * Whether both UDP answers had the same TC flag. If either was truncated, the TCP answers are
   * compared.
   */
  readonly isFitEqual: boolean
}

/** An acceptable difference between Cairn and a reference server, with its RFC source. */
export interface AllowedDifference {
  readonly why: string
  readonly rfc: string
  readonly fits: (difference: AnswerDifference) => boolean
}

const CNAME = 5
const DNAME = 39
const RRSIG = 46
const NSEC = 47
const ANY = 255

export const ALLOWED: readonly AllowedDifference[] = [
  {
    why: 'ANY: either HINFO or any one RRset',
    rfc: 'RFC 8482 §4',
    fits: ({ question: { type } }) => type === ANY,
  },
  {
    why: 'RRSIG: all signatures, or those of one RRset',
    rfc: 'RFC 8482 §4.1, RFC 4034 §3',
    fits: ({ question: { type }, ours, theirs }) =>
      type === RRSIG && theirs.answer.length > 0 && isSubset(theirs.answer, ours.answer),
  },
  {
    why: 'TC: truncation depends on name compression; the responses over TCP are identical',
    rfc: 'RFC 1035 §4.1.4, RFC 2181 §9',
    fits: ({ isFitEqual, ours, theirs }) =>
      !isFitEqual && JSON.stringify(ours) === JSON.stringify(theirs),
  },
  {
    why: 'for a literal wildcard name, NSD also proves that no closer match exists',
    rfc: 'RFC 5155 §7.2.3 requires less than §7.2.5',
    fits: ({ question: { name }, server, ours, theirs }) =>
      server === 'nsd' &&
      name[0] === 1 &&
      name[1] === 0x2a &&
      isSameExceptAuthority(ours, theirs) &&
      isSubset(ours.authority, theirs.authority),
  },
  {
    why: 'NSEC and RRSIG of a CNAME: NSD follows the CNAME; Knot and Cairn return the records at the name',
    rfc: 'RFC 2181 §10.1, RFC 4035 §2.5',
    fits: ({ question: { type }, server, ours, theirs }) =>
      server === 'nsd' &&
      (type === NSEC || type === RRSIG) &&
      ours.answer.length === 0 &&
      theirs.answer.some((line) => line.includes(` ${CNAME} `)),
  },
  {
    why: 'a DNAME whose target is below its owner: the number of substitutions differs',
    rfc: 'RFC 1034 §3.6.2 sets no limit: Knot and NSD stop at the second iteration, Cairn after 16 names',
    fits: ({ question: { name }, ours, theirs }) =>
      formatName(name).includes('dnloop.') && isSubset(theirs.answer, ours.answer),
  },
  {
    why: 'below a wildcard DNAME: Knot expands the DNAME; NSD and Cairn treat it literally',
    rfc: 'RFC 4592 §4.4, RFC 6672 §2.1',
    fits: ({ question: { name }, server }) =>
      server === 'knot' && readName(name).includes('.*.dnw.'),
  },
  {
    why: 'NSD returns a different or smaller proof for the target of a DNAME',
    rfc: 'RFC 4035 §3.1.3: Knot returns the same proof as Cairn',
    fits: ({ question: { wantsDnssec }, server, ours, theirs }) =>
      server === 'nsd' &&
      wantsDnssec &&
      theirs.answer.some((line) => line.includes(` ${DNAME} `)) &&
      isSameExceptAuthority(ours, theirs),
  },
  {
    why: 'NSD treats an NSEC3 owner as an existing name and returns a different proof below it',
    rfc: 'RFC 5155 §7.2.8: Knot and Cairn do not',
    fits: ({ question: { name }, server, ours, theirs }) =>
      server === 'nsd' &&
      /(?:^|\.)[0-9a-v]{32}\./.test(readName(name)) &&
      isSameExceptAuthority(ours, theirs),
  },
  {
    why: 'NSD returns a different proof at and below an empty non-terminal that has no NSEC3 (opt-out)',
    rfc: 'RFC 5155 §7.2.1, §7.2.4: Knot returns the same proof as Cairn',
    fits: ({ question: { name }, server, ours, theirs }) =>
      server === 'nsd' &&
      readName(name).endsWith('insecure.out.test.') &&
      isSameExceptAuthority(ours, theirs),
  },
  {
    why: 'the NSEC of a wildcard is both answer and proof: Knot returns it once, NSD and Cairn twice',
    rfc: 'RFC 4035 §3.1.3.3',
    fits: ({ question: { type }, server, ours, theirs }) =>
      server === 'knot' &&
      type === NSEC &&
      isSameExceptAuthority(ours, theirs) &&
      ours.authority.length > 0 &&
      theirs.authority.length === 0,
  },
]

/** Compares two answers, ignoring the authority section. */
function isSameExceptAuthority(a: NormalizedAnswer, b: NormalizedAnswer): boolean {
  return JSON.stringify({ ...a, authority: [] }) === JSON.stringify({ ...b, authority: [] })
}

function isSubset(part: readonly string[], whole: readonly string[]): boolean {
  return part.every((line) => whole.includes(line))
}
