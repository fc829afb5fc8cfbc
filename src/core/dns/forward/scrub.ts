import { isSubdomain, lowerName, sameName } from '../name.ts'
import { CLASS, RCODE, TYPE } from '../protocol.ts'
import { soaMinimum } from '../records/wire.ts'
import { EntryBuilder, CNAME_LINKS_MAX, type CacheEntry } from './cache-entry.ts'
import type { ForwardQuestion } from './question.ts'
import type { AnswerRecord, UpstreamResponse } from './parse-response.ts'

/**
 * Seconds for which a negative answer without an SOA is cached. This deviates from RFC 2308 §5,
 * which advises against caching such answers.
 */
const NO_SOA_TTL = 5
/** Offsets in the RDATA of an RRSIG (RFC 4034 §3.1). */
const LABELS_AT = 3
const SIGNER_AT = 18

export interface ScrubRules {
  /** Whether to trust the upstream's AD bit. */
  readonly isTrusted: boolean
  /** Upper limit for TTLs, in seconds. */
  readonly ttlMax: number
  readonly negativeTtlMax: number
  /** Returns true if this upstream is responsible for the name. */
  readonly isInBailiwick: (name: Uint8Array) => boolean
}

/**
 * Builds a cache entry from the trustworthy records of an upstream response. Keeps the CNAME chain
 * from the query name, the records at its end, and the SOA of a negative answer. If the query set
 * the DO bit, also keeps their signatures and denial proofs. Drops everything else, including the
 * additional section, to prevent cache poisoning (RFC 2181 §5.4.1). Returns undefined if the
 * response is a referral or contradicts itself, or if its CNAME chain loops or is too long.
 */
export function scrubResponse(
  answer: UpstreamResponse,
  question: ForwardQuestion,
  rules: ScrubRules,
): CacheEntry | undefined {
  return new Scrubber(answer, question, rules).run()
}

class Scrubber {
  readonly #answer: UpstreamResponse
  readonly #question: ForwardQuestion
  readonly #rules: ScrubRules
  readonly #builder = new EntryBuilder()
  #name: Uint8Array
  #link = 0
  /** The signed zones in which a wildcard has matched a name of the chain. */
  readonly #wildcardZones: Uint8Array[] = []
  #ttl: number

  constructor(answer: UpstreamResponse, question: ForwardQuestion, rules: ScrubRules) {
    this.#answer = answer
    this.#question = question
    this.#rules = rules
    this.#name = question.name
    this.#ttl = rules.ttlMax
  }

  run(): CacheEntry | undefined {
    const { isTrusted } = this.#rules
    const isAuthentic = isTrusted && this.#answer.isAuthentic
    for (;;) {
      const data = this.#recordsOf(this.#name)
      if (data.length > 0) {
        // NXDOMAIN with data for the name is contradictory, so trust neither. With a CNAME, it
        // refers to the target.
        const isAlias = data[0]?.type === TYPE.CNAME
        if (this.#answer.rcode === RCODE.NXDOMAIN && !isAlias) return undefined
        this.#addData(data)
        this.#addProofs()
        return this.#build(RCODE.NOERROR, isAuthentic, false)
      }
      if (!this.#followAlias()) return this.#endNegative(isAuthentic)
      // The chain is a loop or too long to be answered (RFC 1034 §3.6.2).
      if (this.#link > CNAME_LINKS_MAX) return undefined
      if (!this.#rules.isInBailiwick(this.#name)) {
        return this.#build(RCODE.NOERROR, isAuthentic, true)
      }
    }
  }

  #build(rcode: number, isAuthentic: boolean, isUnfinished: boolean): CacheEntry | undefined {
    if (isUnfinished) this.#addWildcardProofs()
    return this.#builder.build({ rcode, isAuthentic, isUnfinished, ttl: this.#ttl })
  }

  /** Returns the name's records of the queried type, or all its records for ANY. */
  #recordsOf(name: Uint8Array): readonly AnswerRecord[] {
    const { type } = this.#question
    return this.#answer.answers.filter(
      (record) =>
        (record.type === type || type === TYPE.ANY) &&
        record.class === CLASS.IN &&
        sameName(record.owner, name),
    )
  }

  #addData(data: readonly AnswerRecord[]): void {
    const { type } = this.#question
    const capped = data.map((record) =>
      this.#capTtl(record.type === TYPE.CNAME ? this.#addDname(record) : record),
    )
    const isAddress = type === TYPE.A || type === TYPE.AAAA
    if (isAddress) this.#builder.addAddresses(capped, this.#link)
    else for (const record of capped) this.#builder.addAnswer(record, this.#link, 0)
    if (type !== TYPE.ANY) this.#addSignatures(type)
  }

  /** Follows one CNAME of the chain. Returns false at the end of the chain. */
  #followAlias(): boolean {
    const { answers } = this.#answer
    const alias = answers.find(
      (record) =>
        record.type === TYPE.CNAME &&
        record.class === CLASS.IN &&
        sameName(record.owner, this.#name),
    )
    if (alias === undefined) return false
    this.#builder.addAnswer(this.#capTtl(this.#addDname(alias)), this.#link, 0)
    this.#addSignatures(TYPE.CNAME)
    this.#name = alias.data
    this.#link++
    return true
  }

  /**
   * Adds the DNAME from which a CNAME was synthesized, if any (RFC 6672 §3.1). Returns the CNAME,
   * without the random case that a synthesized target inherits from the query.
   */
  #addDname(alias: AnswerRecord): AnswerRecord {
    const dname = this.#answer.answers.find(
      (record) =>
        record.type === TYPE.DNAME &&
        record.class === CLASS.IN &&
        record.owner.length < this.#name.length &&
        isSubdomain(this.#name, record.owner) &&
        this.#rules.isInBailiwick(record.owner),
    )
    if (dname === undefined) return alias
    const skip = this.#name.length - dname.owner.length
    this.#builder.addAnswer(this.#capTtl(dname), this.#link, skip)
    this.#addSignatures(TYPE.DNAME, skip)
    return { ...alias, data: lowerName(alias.data) }
  }

  /** Adds the signatures of an RRset whose owner is the current name without `skip` octets. */
  #addSignatures(covered: number, skip = 0): void {
    if (!this.#question.isDnssec || this.#question.type === TYPE.RRSIG) return
    const owner = this.#name.subarray(skip)
    for (const record of this.#answer.answers) {
      if (!isSignatureOf(record, covered) || !sameName(record.owner, owner)) continue
      this.#builder.addAnswer(this.#capTtl(record), this.#link, skip)
      const zone = findWildcardSigner(record)
      if (zone !== undefined) this.#wildcardZones.push(zone)
    }
  }

  /** Builds a negative entry, whose TTL comes from the SOA (RFC 2308 §5). */
  #endNegative(isAuthentic: boolean): CacheEntry | undefined {
    const { rcode, authorities, isAuthoritative, isRecursive } = this.#answer
    const soa = authorities.find(
      (record) =>
        record.type === TYPE.SOA &&
        record.class === CLASS.IN &&
        isSubdomain(this.#name, record.owner),
    )
    if (soa === undefined) {
      // The response ends in a CNAME, whose target must be resolved separately.
      if (this.#link > 0 && rcode === RCODE.NOERROR) return this.#build(rcode, isAuthentic, true)
      // NS records without an SOA make a referral, not a denial (RFC 2308 §2.2), unless a
      // recursive server names the zone of the name.
      const isReferral = authorities.some(
        ({ type, owner }) =>
          type === TYPE.NS && !(isRecursive && owner.length > 1 && isSubdomain(this.#name, owner)),
      )
      if (rcode === RCODE.NOERROR && isReferral && !isAuthoritative) return undefined
      return this.#buildDenial(isAuthentic, Math.min(NO_SOA_TTL, this.#rules.negativeTtlMax))
    }
    const ttl = Math.min(soa.ttl, soaMinimum(soa.data), this.#rules.negativeTtlMax)
    this.#builder.addAuthority({ ...soa, ttl }, this.#link, this.#name.length - soa.owner.length)
    this.#addProofs()
    return this.#buildDenial(isAuthentic, ttl)
  }

  #buildDenial(isAuthentic: boolean, ttl: number): CacheEntry | undefined {
    this.#ttl = Math.min(this.#ttl, ttl)
    const entry = this.#build(this.#answer.rcode, isAuthentic, false)
    return entry && { ...entry, isDenial: true }
  }

  /** Adds the authority records that a validating client needs: NSEC, NSEC3 and signatures. */
  #addProofs(authorities = this.#answer.authorities): void {
    if (!this.#question.isDnssec) return
    for (const record of authorities) {
      const isProof =
        record.type === TYPE.NSEC ||
        record.type === TYPE.NSEC3 ||
        [TYPE.NSEC, TYPE.NSEC3, TYPE.SOA].some((covered) => isSignatureOf(record, covered))
      if (isProof && record.class === CLASS.IN) this.#builder.addProof(this.#capTtl(record))
    }
  }

  /** Adds the proofs for a chain that is cut, but not the upstream's denial of its target. */
  #addWildcardProofs(): void {
    const isWanted = (record: AnswerRecord): boolean =>
      !isSignatureOf(record, TYPE.SOA) &&
      this.#wildcardZones.some((zone) => isSubdomain(record.owner, zone))
    this.#addProofs(this.#answer.authorities.filter(isWanted))
  }

  #capTtl(record: AnswerRecord): AnswerRecord {
    const ttl = Math.min(record.ttl, this.#rules.ttlMax)
    this.#ttl = Math.min(this.#ttl, ttl)
    return { ...record, ttl }
  }
}

/** Returns the signer of an RRSIG that was made for a wildcard (RFC 4035 §5.3.4), or undefined. */
function findWildcardSigner({ owner, data }: AnswerRecord): Uint8Array | undefined {
  let labels = 0
  for (let at = 0; (owner[at] ?? 0) > 0; at += 1 + (owner[at] ?? 0)) labels++
  let end = SIGNER_AT
  while ((data[end] ?? 0) > 0) end += 1 + (data[end] ?? 0)
  const isWildcard = end < data.length && (data[LABELS_AT] ?? 0) < labels
  return isWildcard ? data.subarray(SIGNER_AT, end + 1) : undefined
}

function isSignatureOf(record: AnswerRecord, covered: number): boolean {
  const { type, data } = record
  return (
    type === TYPE.RRSIG &&
    record.class === CLASS.IN &&
    ((data[0] ?? 0) << 8) + (data[1] ?? 0) === covered
  )
}
