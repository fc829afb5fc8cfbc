import type { DnsClient } from '../message/client.ts'
import type { DnsQuery } from '../message/query.ts'
import { COOKIE_STATUS, type ServerCookies } from '../cookie/cookies.ts'
import { AddressSet } from '../message/address-set.ts'
import { RCODE } from '../protocol.ts'
import { RRL_ACTION, ResponseRateLimiter, type RrlRateSettings } from './rate-limiter.ts'
import { RESPONSE_CLASS, hashBaseName, hasEscape } from './response-class.ts'

/**
 * For rate limiting, a response counts as its size divided by this number, rounded up. 512 bytes is
 * the maximum UDP response size without EDNS (RFC 1035 §4.2.1).
 */
const BYTES_PER_ANSWER = 512

/**
 * Controls whether a UDP query that has a client cookie but no valid server cookie gets BADCOOKIE
 * instead of an answer. `auto` does so only if responses were recently rate limited.
 */
export type BadCookieMode = 'auto' | 'always' | 'never'

export interface RrlSettings {
  readonly rate: RrlRateSettings
  /** Networks that are exempt from rate limiting, in CIDR notation. */
  readonly exempt: readonly string[]
  readonly badCookie: BadCookieMode
}

/** The properties of a response that determine its rate limit class and cost. */
export interface RrlResponse {
  readonly rcode: number
  readonly answers: number
  /** Size of the response in bytes. */
  readonly length: number
  /** True if the query name exists itself, rather than matching a wildcard or a delegation. */
  readonly isExactName: boolean
  /** Number of the zone that the response came from. */
  readonly zone: number
}

/**
 * Applies DNS cookies and response rate limiting. Checks cookies and exhausted limits before a
 * response is built, and charges the response afterwards. One instance per thread, allocation-free.
 */
export class RrlPolicy {
  readonly cookies: ServerCookies
  /** The `COOKIE_STATUS` of the last query. */
  cookie: number = COOKIE_STATUS.ABSENT
  /** True if the last query's source address is verified or exempt from rate limiting. */
  isTrusted = true
  readonly #limiter: ResponseRateLimiter
  #exempt: AddressSet
  readonly #badCookie: BadCookieMode
  readonly #seed: readonly [number, number]
  #nameHash = 0
  #isEscaped = false

  constructor(cookies: ServerCookies, settings: RrlSettings, table: SharedArrayBuffer) {
    this.cookies = cookies
    this.#limiter = new ResponseRateLimiter(table, settings.rate)
    this.#exempt = new AddressSet(settings.exempt)
    this.#badCookie = settings.badCookie
    this.#seed = settings.rate.seed
  }

  /** Replaces the exempt networks, which follow the host's addresses. */
  setExempt(networks: readonly string[]): void {
    this.#exempt = new AddressSet(networks)
  }

  /**
   * Checks a query's cookie and sets `isTrusted`. Returns false if the query must get BADCOOKIE.
   */
  admit(query: DnsQuery, client: DnsClient): boolean {
    this.cookie = this.cookies.check(query.cookie, query.cookieSize, client)
    const isVerified = client.isTcp || this.cookie === COOKIE_STATUS.VALID
    this.isTrusted = isVerified || this.isExempt(client)
    if (!this.isTrusted) {
      const [key0, key1] = this.#seed
      // Hash the name now, because following a CNAME overwrites it.
      this.#nameHash = hashBaseName(query, key0, key1)
      this.#isEscaped = hasEscape(query)
    }
    if (isVerified || this.cookie === COOKIE_STATUS.ABSENT || this.#badCookie === 'never')
      return true
    if (this.#badCookie === 'always') return false
    return this.isTrusted || !this.#limiter.isUnderAttack(client.nowMs)
  }

  /**
   * Returns true if the client is never rate limited, whatever its cookie. Such clients may use the
   * fast path.
   */
  isExempt(client: DnsClient): boolean {
    return this.#exempt.has(client)
  }

  /**
   * Checks the rate limit for the query's name and type before the lookup, so that no work is spent
   * on a client that is over the limit. Returns an `RRL_ACTION`. Other limits, such as the one for
   * NXDOMAIN, are checked after the lookup, because those responses are cheap.
   */
  precheck(query: DnsQuery, client: DnsClient): number {
    if (this.isTrusted || !this.#limiter.isEnabled || this.#isEscaped) return RRL_ACTION.SEND
    return this.#limiter.precheck(client, query.type, this.#nameHash)
  }

  /**
   * Counts the response against its rate limit and returns an `RRL_ACTION`. Call `admit` for the
   * query first.
   */
  charge(query: DnsQuery, client: DnsClient, response: RrlResponse): number {
    if (this.isTrusted || !this.#limiter.isEnabled) return RRL_ACTION.SEND
    const { rcode, answers, isExactName, zone } = response
    // A large response is worth as much to an attacker as several small ones.
    const cost = Math.ceil(response.length / BYTES_PER_ANSWER)
    if (rcode === RCODE.NXDOMAIN) {
      return this.#limiter.charge(client, RESPONSE_CLASS.NO_SUCH_NAME, zone, cost)
    }
    if (rcode !== RCODE.NOERROR) {
      // Never slip errors: a TCP retry would fail the same way, and dropping junk is cheapest.
      const limit = this.#limiter.charge(client, RESPONSE_CLASS.ERROR, 0, cost)
      return limit === RRL_ACTION.SLIP ? RRL_ACTION.DROP : limit
    }
    if (!isExactName || this.#isEscaped) {
      return this.#limiter.charge(client, RESPONSE_CLASS.SYNTHESIZED, zone, cost)
    }
    const kind = answers > 0 ? query.type : RESPONSE_CLASS.NO_DATA
    return this.#limiter.charge(client, kind, this.#nameHash, cost)
  }
}
