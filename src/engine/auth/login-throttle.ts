import { evictOldest } from '../../kernel/evict-oldest.ts'
import { LimitedError } from '../../kernel/errors.ts'
import type { Millis } from '../../kernel/brand.ts'
import { TokenBucket } from './token-bucket.ts'

/**
 * Wrong passwords allowed in a burst for one account from one client. One more is allowed every 10
 * s.
 */
const ACCOUNT_BURST = 5
const ACCOUNT_REFILL_MS = 10_000
/**
 * Wrong passwords allowed in a burst from one client across all accounts. High because many
 * applications may share an address.
 */
const CLIENT_BURST = 60
const CLIENT_REFILL_MS = 2_000
/**
 * After this many wrong passwords in half an hour, a client's password checks get the lowest queue
 * priority.
 */
const DEMOTION_FAILURES = 3
const DEMOTION_REFILL_MS = 600_000
const CLIENTS_MAX = 20_000

/** Priority of a queued password check. Lower numbers go first. */
export type LoginRank = 0 | 1 | 2

/**
 * Limits how many wrong passwords a client may try. There is no account-wide limit, since attackers
 * could use it to lock out the owner. Guesses from many addresses are slowed by queueing instead.
 */
export class LoginThrottle {
  readonly #byAccount = new TokenBucket(ACCOUNT_BURST, ACCOUNT_REFILL_MS, CLIENTS_MAX)
  readonly #byClient = new TokenBucket(CLIENT_BURST, CLIENT_REFILL_MS, CLIENTS_MAX)
  readonly #failures = new TokenBucket(DEMOTION_FAILURES, DEMOTION_REFILL_MS, CLIENTS_MAX)
  /** Pairs of username and client that have logged in successfully, from oldest to newest. */
  readonly #trusted = new Set<string>()

  /** Throws `limited` if the client must wait before its next login attempt. */
  check(username: string, client: string, now: Millis): void {
    const pair = pairOf(username, client)
    const clientWaitMs = this.#trusted.has(pair) ? 0 : this.#byClient.waitMs(client, now)
    const waitMs = Math.max(this.#byAccount.waitMs(pair, now), clientWaitMs)
    if (waitMs === 0) return
    const seconds = Math.ceil(waitMs / 1_000)
    throw new LimitedError(`too many failed logins: try again in ${seconds} s`, seconds)
  }

  rankOf(username: string, client: string, now: Millis): LoginRank {
    if (this.#trusted.has(pairOf(username, client))) return 0
    return this.#failures.waitMs(client, now) === 0 ? 1 : 2
  }

  recordFailure(username: string, client: string, now: Millis): void {
    this.#byAccount.take(pairOf(username, client), now)
    this.#byClient.take(client, now)
    this.#failures.take(client, now)
  }

  recordSuccess(username: string, client: string): void {
    const pair = pairOf(username, client)
    this.#byAccount.reset(pair)
    this.#trusted.delete(pair)
    this.#trusted.add(pair)
    evictOldest(this.#trusted, CLIENTS_MAX)
  }
}

function pairOf(username: string, client: string): string {
  return `${client}\n${username}`
}
