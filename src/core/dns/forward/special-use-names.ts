import { concat, u32 } from '../../../kernel/bytes.ts'
import { parseName } from '../name.ts'
import { RCODE, TYPE } from '../protocol.ts'
import type { CacheEntry } from './cache-entry.ts'
import { buildLocalEntry } from './entry-draft.ts'
import type { ForwardQuestion } from './question.ts'
import { SuffixTable } from './suffix-table.ts'

/**
 * Says where two kinds of question may go if no rule covers them: `true` to all servers of the
 * default route, `auto` only to its private servers, and `false` nowhere.
 */
export interface SpecialUseSettings {
  /** For reverse lookups of private addresses. */
  readonly forwardsPrivateReverse: boolean | 'auto'
  /** For names without a dot. `false` denies only addresses, and treats other types as `auto`. */
  readonly forwardsSingleLabels: boolean | 'auto'
}

/** How names below a special-use suffix are answered. */
type SpecialUseKind = 'localhost' | 'loopback' | 'none' | 'empty' | 'private' | 'site'

interface SpecialUseDomain {
  readonly kind: SpecialUseKind
  readonly suffix: Uint8Array
}

/**
 * Special-use domains and reverse zones whose names always get NXDOMAIN. See RFC 6761, 7686 and
 * 9476 for the domains, and RFC 6303 for the reverse zones.
 */
const NONEXISTENT: readonly string[] = [
  'invalid.',
  'onion.',
  'alt.',
  '0.in-addr.arpa.',
  '255.255.255.255.in-addr.arpa.',
]
/**
 * Special-use domains that no public server knows, but in which sites have names of their own, as
 * with Active Directory. See RFC 6761, 6762 and 8375.
 */
const SITE_DOMAINS: readonly string[] = ['test.', 'local.', 'home.arpa.']
/** The reverse lookup name of ::1. */
const LOOPBACK6 = `1.${'0.'.repeat(31)}ip6.arpa.`
/**
 * Reverse zones of private (RFC 1918), shared (RFC 7793), link-local (RFC 3927, RFC 4291) and
 * unique local (RFC 4193) addresses.
 */
const PRIVATE = [
  ...['10', '168.192', '254.169'].map((net) => `${net}.in-addr.arpa.`),
  ...Array.from({ length: 16 }, (_, i) => `${16 + i}.172.in-addr.arpa.`),
  ...Array.from({ length: 64 }, (_, i) => `${64 + i}.100.in-addr.arpa.`),
  ...['c.f', 'd.f', '8.e.f', '9.e.f', 'a.e.f', 'b.e.f'].map((net) => `${net}.ip6.arpa.`),
]
const DOMAINS = new SuffixTable([
  ...NONEXISTENT.map((name) => toRow(name, 'none')),
  ...SITE_DOMAINS.map((name) => toRow(name, 'site')),
  ...PRIVATE.map((name) => toRow(name, 'private')),
  toRow('localhost.', 'localhost'),
  toRow('127.in-addr.arpa.', 'loopback'),
  toRow(LOOPBACK6, 'loopback'),
  // Discovery of encrypted resolvers (RFC 9462). This server advertises none.
  toRow('resolver.arpa.', 'empty'),
])

/** TTL in seconds of answers for special-use names, which never change. */
const TTL = 3_600
const LOCALHOST = parseName('localhost.')
const SOA_MAILBOX = parseName('nobody.invalid.')
/** SOA serial, refresh, retry, expire and minimum for locally served zones (RFC 6303 §3). */
const SOA_TIMES = concat([1, 3_600, 1_200, 604_800, TTL].map(u32))
const IN_ADDR_LABELS = 6
/** The types that a validating client asks of a top-level domain, which has no dot either. */
const VALIDATION_TYPES: ReadonlySet<number> = new Set([
  TYPE.DS,
  TYPE.DNSKEY,
  TYPE.NS,
  TYPE.SOA,
  TYPE.RRSIG,
  TYPE.NSEC,
])

/** Returns the local answer for a special-use name, or undefined if the name may be forwarded. */
export function answerSpecialUse(
  question: ForwardQuestion,
  settings: SpecialUseSettings,
): CacheEntry | undefined {
  const { name, type } = question
  const match = DOMAINS.find(name)
  if (match === undefined) {
    const isBlocked = settings.forwardsSingleLabels === false && isSingleLabel(name)
    return isBlocked && isAddressType(type) ? denyPrivateQuestion(question) : undefined
  }
  const at = name.length - match.suffix.length
  switch (match.kind) {
    case 'private':
      return settings.forwardsPrivateReverse === false ? denyPrivateQuestion(question) : undefined
    case 'site':
      return undefined
    case 'none':
      return negativeEntry(name, at, RCODE.NXDOMAIN)
    case 'localhost':
      return positiveEntry(question, localhostData(type)) ?? negativeEntry(name, at, RCODE.NOERROR)
    case 'loopback': {
      const isFullAddress = at === 0 || countLabels(name) === IN_ADDR_LABELS
      const data = type === TYPE.PTR && isFullAddress ? LOCALHOST : undefined
      return positiveEntry(question, data) ?? negativeEntry(name, at, RCODE.NOERROR)
    }
    default:
      return negativeEntry(name, at, RCODE.NOERROR)
  }
}

/**
 * Returns true if the name is in a special-use domain, such as `localhost.`, that this server
 * answers itself for every query type.
 */
export function isSpecialUse(name: Uint8Array, settings: SpecialUseSettings): boolean {
  const kind = DOMAINS.find(name)?.kind
  if (kind === 'private') return settings.forwardsPrivateReverse === false
  return kind !== undefined && kind !== 'site'
}

/** Returns true if the question would tell a public server about the site's hosts. */
export function isPrivateQuestion(
  name: Uint8Array,
  type: number,
  { forwardsSingleLabels, forwardsPrivateReverse }: SpecialUseSettings,
): boolean {
  const match = DOMAINS.find(name)
  if (match?.kind === 'site' || (match?.kind === 'private' && forwardsPrivateReverse !== true)) {
    // A validating client accepts the unsigned answers of a zone such as `10.in-addr.arpa` only
    // after the public parent zone has proved that there is no DS record.
    // `local` and `test` have no delegation to prove.
    return type !== TYPE.DS || match.suffix.length < name.length || isSingleLabel(name)
  }
  return isSingleLabel(name) && forwardsSingleLabels !== true && !VALIDATION_TYPES.has(type)
}

/** Returns the answer to a private question that no upstream server may get. */
export function denyPrivateQuestion({ name, type }: ForwardQuestion): CacheEntry | undefined {
  const zoneAt = name.length - (DOMAINS.find(name)?.suffix.length ?? 1)
  // The label may be a top-level domain, for which NXDOMAIN would deny every name below it. Only
  // address lookups get that code, which lets them go on to their next search domain.
  const mayBeDomain = isSingleLabel(name) && !isAddressType(type) && !isSiteName(name)
  return negativeEntry(name, zoneAt, mayBeDomain ? RCODE.NOERROR : RCODE.NXDOMAIN)
}

/** Returns true for a name in a domain such as `local.`, which only private servers may get. */
export function isSiteName(name: Uint8Array): boolean {
  return DOMAINS.find(name)?.kind === 'site'
}

export function isPrivateReverseName(name: Uint8Array): boolean {
  return DOMAINS.find(name)?.kind === 'private'
}

export function isSingleLabel(name: Uint8Array): boolean {
  return name.length === (name[0] ?? 0) + 2
}

function isAddressType(type: number): boolean {
  return type === TYPE.A || type === TYPE.AAAA
}

/** Returns the special-use domain, such as `onion.`, in which a name always gets NXDOMAIN. */
export function findNonexistentDomain(name: Uint8Array): Uint8Array | undefined {
  const match = DOMAINS.find(name)
  return match?.kind === 'none' ? match.suffix : undefined
}

function localhostData(type: number): Uint8Array | undefined {
  if (type === TYPE.A) return Uint8Array.of(127, 0, 0, 1)
  return type === TYPE.AAAA ? new Uint8Array(16).fill(1, 15) : undefined
}

function positiveEntry(
  { name, type }: ForwardQuestion,
  data: Uint8Array | undefined,
): CacheEntry | undefined {
  return data && buildLocalEntry(name, { rcode: RCODE.NOERROR, type, ttl: TTL, data })
}

/**
 * Builds a negative answer with an SOA record, so that clients can cache it. The SOA's owner is the
 * suffix of `name` that starts at offset `at`.
 */
function negativeEntry(name: Uint8Array, at: number, rcode: number): CacheEntry | undefined {
  const data = concat([name.subarray(at), SOA_MAILBOX, SOA_TIMES])
  return buildLocalEntry(name, { rcode, type: TYPE.SOA, ttl: TTL, data, zoneAt: at })
}

function countLabels(name: Uint8Array): number {
  let count = 0
  for (let at = 0; (name[at] ?? 0) > 0; at += 1 + (name[at] ?? 0)) count++
  return count
}

function toRow(domain: string, kind: SpecialUseKind): readonly [Uint8Array, SpecialUseDomain] {
  const suffix = parseName(domain)
  return [suffix, { kind, suffix }]
}
