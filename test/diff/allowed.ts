import { formatName } from '../../src/core/dns/name.ts'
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
    why: 'ANY: HINFO or one RRset, whichever',
    rfc: 'RFC 8482 §4',
    fits: ({ question: { type } }) => type === ANY,
  },
  {
    why: 'RRSIG: all signatures, or those of one set',
    rfc: 'RFC 8482 §4.1, RFC 4034 §3',
    fits: ({ question: { type }, ours, theirs }) =>
      type === RRSIG && theirs.answer.length > 0 && isSubset(theirs.answer, ours.answer),
  },
  {
    why: 'TC: what fits depends on how well names are compressed; over TCP the answers are the same',
    rfc: 'RFC 1035 §4.1.4, RFC 2181 §9',
    fits: ({ isFitEqual, ours, theirs }) =>
      !isFitEqual && JSON.stringify(ours) === JSON.stringify(theirs),
  },
  {
    why: 'NSD proves of a name that is a wildcard itself that nothing matches it better',
    rfc: 'RFC 5155 §7.2.3 asks for less than §7.2.5',
    fits: ({ question: { name }, server, ours, theirs }) =>
      server === 'nsd' &&
      name[0] === 1 &&
      name[1] === 0x2a &&
      isSameExceptAuthority(ours, theirs) &&
      isSubset(ours.authority, theirs.authority),
  },
  {
    why: 'NSEC and RRSIG of an alias: NSD follows the alias, Knot and we say what is there',
    rfc: 'RFC 2181 §10.1, RFC 4035 §2.5',
    fits: ({ question: { type }, server, ours, theirs }) =>
      server === 'nsd' &&
      (type === NSEC || type === RRSIG) &&
      ours.answer.length === 0 &&
      theirs.answer.some((line) => line.includes(` ${CNAME} `)),
  },
  {
    why: 'a DNAME that leads below itself: how often it is followed',
    rfc: 'RFC 1034 §3.6.2 sets no limit: they stop at the second turn, we after 16 names',
    fits: ({ question: { name }, ours, theirs }) =>
      formatName(name).includes('dnloop.') && isSubset(theirs.answer, ours.answer),
  },
  {
    why: 'below a DNAME that a wildcard owns: Knot expands the DNAME, NSD and we take it as it is',
    rfc: 'RFC 4592 §4.4, RFC 6672 §2.1',
    fits: ({ question: { name }, server }) =>
      server === 'knot' && readName(name).includes('.*.dnw.'),
  },
  {
    why: 'NSD proves something else, or less, of the name that a DNAME leads to',
    rfc: 'RFC 4035 §3.1.3: Knot proves what we prove',
    fits: ({ question: { wantsDnssec }, server, ours, theirs }) =>
      server === 'nsd' &&
      wantsDnssec &&
      theirs.answer.some((line) => line.includes(` ${DNAME} `)) &&
      isSameExceptAuthority(ours, theirs),
  },
  {
    why: 'NSD takes the owner of an NSEC3 for a name that exists, and proves something else below it',
    rfc: 'RFC 5155 §7.2.8: Knot and we do not',
    fits: ({ question: { name }, server, ours, theirs }) =>
      server === 'nsd' &&
      /(?:^|\.)[0-9a-v]{32}\./.test(readName(name)) &&
      isSameExceptAuthority(ours, theirs),
  },
  {
    why: 'at and below an empty name that opt-out left without NSEC3, NSD proves something else',
    rfc: 'RFC 5155 §7.2.1, §7.2.4: Knot proves what we prove',
    fits: ({ question: { name }, server, ours, theirs }) =>
      server === 'nsd' &&
      readName(name).endsWith('insecure.out.test.') &&
      isSameExceptAuthority(ours, theirs),
  },
  {
    why: 'the NSEC of a wildcard is asked for and proves itself: Knot tells it once, NSD and we twice',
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
