import { DOMAIN_NAME_MAX, isSubdomain, lowerOctet, lowerOctets } from '../name.ts'
import { RCODE, TYPE } from '../protocol.ts'
import { CNAME_LINKS_MAX, ENTRY_FLAG, type CacheEntry } from './cache-entry.ts'
import { EntryDraft } from './entry-draft.ts'
import type { ForwardQuestion } from './question.ts'
import { ReplyIndex, type ReplyRecord } from './reply-index.ts'
import type { ForwardRoute } from './routes.ts'
import type { Upstream } from './upstream.ts'

/**
 * Seconds for which a negative answer without an SOA is cached. This deviates from RFC 2308 §5,
 * which advises against caching such answers.
 */
const NO_SOA_TTL = 5
/**
 * Upper limit for the TTLs of a fallback's answer, in seconds. The preferred server may give
 * another answer when it is back. A fallback's denial gets a TTL of 0.
 */
const FALLBACK_TTL_MAX = 30
/** Offsets in the RDATA of an RRSIG (RFC 4034 §3.1). */
const LABELS_AT = 3
const SIGNER_AT = 18

/** Upper limits for cached TTLs, in seconds. */
export interface TtlLimits {
  readonly ttlMax: number
  readonly negativeTtlMax: number
}

/**
 * Builds a cache entry from the trustworthy records of an upstream response. Keeps the CNAME chain
 * from the query name, the records at its end, and the SOA of a negative answer. If the query set
 * the DO bit, also keeps their signatures and denial proofs. Drops everything else, including the
 * additional section, to prevent cache poisoning (RFC 2181 §5.4.1).
 */
class ReplyReader {
  /** The response, which the caller parses before `read`. */
  readonly reply: ReplyIndex = new ReplyIndex()
  readonly #draft = new EntryDraft()
  /** The current name of the chain, in lower case, and its position in the chain. */
  readonly #name = new Uint8Array(DOMAIN_NAME_MAX)
  #nameLength = 0
  #link = 0
  readonly #owner = new Uint8Array(DOMAIN_NAME_MAX)
  /** The indexes of the signatures in the answer section of the draft. */
  readonly #signatures = new Set<number>()
  #wantsSignatures = false
  #ttlMax = 0
  #negativeTtlMax = 0

  /**
   * Returns the entry for the parsed response, whose question must have matched. The entry is valid
   * until the next call. Returns undefined if the response is an error or a referral, contradicts
   * itself or is too large, or if its CNAME chain loops or is too long.
   */
  read(
    question: ForwardQuestion,
    route: ForwardRoute,
    upstream: Upstream,
    limits: TtlLimits,
  ): CacheEntry | undefined {
    const { reply } = this
    if (reply.rcode !== RCODE.NOERROR && reply.rcode !== RCODE.NXDOMAIN) return undefined
    const isFallback = upstream.tier > (route.upstreams[0]?.tier ?? 0)
    this.#ttlMax = isFallback ? Math.min(limits.ttlMax, FALLBACK_TTL_MAX) : limits.ttlMax
    this.#negativeTtlMax = isFallback ? 0 : limits.negativeTtlMax
    this.#begin(question)
    const ending = this.#readChain(question, route)
    if (ending === undefined) return undefined
    const flags =
      ending |
      (isFallback ? ENTRY_FLAG.FALLBACK : 0) |
      (upstream.isTrusted && reply.isAuthentic ? ENTRY_FLAG.AUTHENTIC : 0)
    const rcode = ending === ENTRY_FLAG.DENIAL ? reply.rcode : RCODE.NOERROR
    return this.#draft.finish(rcode, flags, upstream.id)
  }

  #begin({ name, type, isDnssec }: ForwardQuestion): void {
    this.reply.lowerQuestion()
    this.#draft.begin(name, this.#ttlMax)
    for (let i = 0; i < name.length; i++) this.#name[i] = name[i] ?? 0
    this.#nameLength = name.length
    this.#link = 0
    this.#wantsSignatures = isDnssec && type !== TYPE.RRSIG
    if (this.#signatures.size > 0) this.#signatures.clear()
  }

  /** Returns how the chain ends: 0 for data, the flag `DENIAL` or `UNFINISHED`, or undefined. */
  #readChain(question: ForwardQuestion, route: ForwardRoute): number | undefined {
    for (;;) {
      const first = this.#findAnswer(question.type, 0)
      if (first >= 0) return this.#endWithData(first, question, route)
      const alias = this.#findAnswer(TYPE.CNAME, 0)
      if (alias < 0) return this.#endWithoutData(question)
      this.#followAlias(alias, route)
      // The chain is a loop or too long to be answered (RFC 1034 §3.6.2).
      if (this.#link > CNAME_LINKS_MAX) return undefined
      if (!route.isInBailiwick(this.#name.subarray(0, this.#nameLength))) return this.#cutChain()
    }
  }

  /** Returns the current name's next answer record of a type, which may be ANY, or −1. */
  #findAnswer(type: number, from: number): number {
    const { reply } = this
    for (let i = from; i < reply.answers; i++) {
      const hasType = type === TYPE.ANY || reply.typeOf(i) === type
      if (hasType && reply.isInternet(i) && this.#skipToOwner(i) === 0) return i
    }
    return -1
  }

  /** Returns where a record's owner begins as a suffix of the current name, or −1. */
  #skipToOwner(i: number): number {
    if (this.#link === 0 && this.reply.pointsToQuestion(i)) return 0
    const name = this.#name
    const owner = this.#owner
    const length = this.reply.copyOwner(i, owner, 0)
    let skip = 0
    while (this.#nameLength - skip > length) skip += 1 + (name[skip] ?? 0)
    if (this.#nameLength - skip !== length) return -1
    for (let k = 0; k < length; k++) if (name[skip + k] !== lowerOctet(owner[k] ?? 0)) return -1
    return skip
  }

  #endWithData(first: number, question: ForwardQuestion, route: ForwardRoute): 0 | undefined {
    const { reply } = this
    const { type } = question
    // NXDOMAIN with data for the name is contradictory, so trust neither. With a CNAME, it refers
    // to the target.
    if (reply.rcode === RCODE.NXDOMAIN && reply.typeOf(first) !== TYPE.CNAME) return undefined
    const mayBeAlias = type === TYPE.CNAME || type === TYPE.ANY
    const hasDname = mayBeAlias && this.#findAnswer(TYPE.CNAME, 0) >= 0 && this.#addDname(route)
    let count = 0
    for (let i = first; i >= 0; i = this.#findAnswer(type, i + 1), count++)
      this.#add(i, 0, this.#ttlMax, hasDname && reply.typeOf(i) === TYPE.CNAME)
    if (type === TYPE.A || type === TYPE.AAAA) this.#draft.markAddresses(count)
    if (type !== TYPE.ANY) this.#addSignatures(type, 0)
    this.#draft.endAnswers()
    if (question.isDnssec) this.#addProofs()
    return 0
  }

  #followAlias(alias: number, route: ForwardRoute): void {
    this.#add(alias, 0, this.#ttlMax, this.#addDname(route))
    this.#addSignatures(TYPE.CNAME, 0)
    this.#nameLength = this.reply.copyData(alias, this.#name, 0)
    lowerOctets(this.#name, 0, this.#nameLength)
    this.#link++
  }

  /**
   * Adds the DNAME from which the current name's CNAME was synthesized (RFC 6672 §3.1). Returns
   * false if there is none.
   */
  #addDname(route: ForwardRoute): boolean {
    const { reply } = this
    for (let i = 0; i < reply.answers; i++) {
      const skip = reply.typeOf(i) === TYPE.DNAME && reply.isInternet(i) ? this.#skipToOwner(i) : 0
      if (skip <= 0) continue
      const owner = this.#name.subarray(skip, this.#nameLength)
      // A rule gives its domain to its servers, even inside a local zone.
      const isInRule = route.suffix.length > 1 && owner.length >= route.suffix.length
      if (!isInRule && !route.isInBailiwick(owner)) continue
      this.#add(i, skip, this.#ttlMax, false)
      this.#addSignatures(TYPE.DNAME, skip)
      return true
    }
    return false
  }

  /** Adds the signatures of an RRset whose owner is the current name without `skip` octets. */
  #addSignatures(covered: number, skip: number): void {
    const { reply } = this
    for (let i = 0; this.#wantsSignatures && i < reply.answers; i++) {
      if (reply.coveredTypeOf(i) !== covered || !reply.isInternet(i)) continue
      if (this.#skipToOwner(i) !== skip) continue
      this.#add(i, skip, this.#ttlMax, false)
      this.#signatures.add(i)
    }
  }

  /** Ends a negative answer, whose TTL comes from the SOA (RFC 2308 §5). */
  #endWithoutData({ isDnssec }: ForwardQuestion): number | undefined {
    const { reply } = this
    this.#draft.endAnswers()
    for (let i = reply.answers; i < reply.records; i++) {
      const skip = reply.typeOf(i) === TYPE.SOA && reply.isInternet(i) ? this.#skipToOwner(i) : -1
      if (skip < 0) continue
      this.#add(i, skip, Math.min(reply.minimumOf(i), this.#negativeTtlMax), false)
      if (isDnssec) this.#addProofs()
      return ENTRY_FLAG.DENIAL
    }
    if (reply.rcode === RCODE.NOERROR) {
      // The response ends in a CNAME, whose target must be resolved separately.
      if (this.#link > 0) return this.#cutChain()
      if (this.#isReferral()) return undefined
    }
    this.#draft.capTtl(Math.min(NO_SOA_TTL, this.#negativeTtlMax))
    return ENTRY_FLAG.DENIAL
  }

  /**
   * NS records without an SOA make a referral, not a denial (RFC 2308 §2.2), unless a recursive
   * server names the zone of the name.
   */
  #isReferral(): boolean {
    const { reply } = this
    for (let i = reply.answers; i < reply.records && !reply.isAuthoritative; i++) {
      if (reply.typeOf(i) !== TYPE.NS) continue
      const skip = reply.isRecursive ? this.#skipToOwner(i) : -1
      if (skip < 0 || skip === this.#nameLength - 1) return true
    }
    return false
  }

  /** Ends the chain at its last CNAME, with the proofs for wildcards, but not for the target. */
  #cutChain(): number {
    const { reply } = this
    this.#draft.endAnswers()
    const zones = [...this.#signatures].flatMap((i) => findWildcardSigner(reply.recordAt(i)) ?? [])
    for (let i = reply.answers; i < reply.records && zones.length > 0; i++) {
      if (!this.#isProof(i) || reply.coveredTypeOf(i) === TYPE.SOA) continue
      const owner = this.#owner.subarray(0, reply.copyOwner(i, this.#owner, 0))
      if (zones.some((zone) => isSubdomain(owner, zone))) this.#addProof(i)
    }
    return ENTRY_FLAG.UNFINISHED
  }

  #addProofs(): void {
    const { answers, records } = this.reply
    for (let i = answers; i < records; i++) if (this.#isProof(i)) this.#addProof(i)
  }

  /** Returns true for what a validating client needs: NSEC, NSEC3 and signatures. */
  #isProof(i: number): boolean {
    const covered = this.reply.coveredTypeOf(i)
    const type = covered < 0 ? this.reply.typeOf(i) : covered
    const isProof = type === TYPE.NSEC || type === TYPE.NSEC3 || covered === TYPE.SOA
    return isProof && this.reply.isInternet(i)
  }

  /** Adds a record whose owner is not part of the CNAME chain. */
  #addProof(i: number): void {
    this.#draft.addWithOwner(this.reply, i, this.#ttlMax)
  }

  /**
   * Adds a record whose owner is the current name without `skip` octets. The target of a
   * synthesized CNAME loses the random case that it has inherited from the query.
   */
  #add(i: number, skip: number, ttlMax: number, isSynthesized: boolean): void {
    this.#draft.add(this.reply, i, { link: this.#link, skip, ttlMax, lowersData: isSynthesized })
  }
}

/** The thread's reader. Responses are read one at a time, so they can share its memory. */
export const REPLY_READER: ReplyReader = new ReplyReader()

/** Returns the signer of an RRSIG that was made for a wildcard (RFC 4035 §5.3.4), or undefined. */
function findWildcardSigner({ owner, data }: ReplyRecord): Uint8Array | undefined {
  let labels = 0
  for (let at = 0; (owner[at] ?? 0) > 0; at += 1 + (owner[at] ?? 0)) labels++
  let end = SIGNER_AT
  while ((data[end] ?? 0) > 0) end += 1 + (data[end] ?? 0)
  const isWildcard = end < data.length && (data[LABELS_AT] ?? 0) < labels
  return isWildcard ? data.subarray(SIGNER_AT, end + 1) : undefined
}
