import { evictOldest } from '../../kernel/evict-oldest.ts'
import { LimitedError } from '../../kernel/errors.ts'
import type { Millis } from '../../kernel/brand.ts'
import { TokenBucket } from '../../kernel/token-bucket.ts'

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
/** Bounds the memory for arbitrary input. Longer than the name of any account. */
const NAME_LENGTH_MAX = 65

/** Priority of a queued password check. Lower numbers go first. */
export type LoginRank = 0 | 1 | 2

/** One client's attempt with one pair of user name and password. */
export interface Guess {
  readonly username: string
  readonly client: string
  /** A keyed hash of the user name and the password. */
  readonly digest: string
}

/**
 * Limits how many different wrong passwords a client may try. A repeated guess is free, so that an
 * application with an outdated password does not lock out its neighbours behind NAT.
 *
 * There is no account-wide limit, since attackers could use it to lock out the owner. Guesses from
 * many addresses are slowed by queueing instead.
 */
export class LoginThrottle {
  readonly #byAccount = new TokenBucket(ACCOUNT_BURST, ACCOUNT_REFILL_MS, CLIENTS_MAX)
  readonly #byClient = new TokenBucket(CLIENT_BURST, CLIENT_REFILL_MS, CLIENTS_MAX)
  readonly #failures = new TokenBucket(DEMOTION_FAILURES, DEMOTION_REFILL_MS, CLIENTS_MAX)
  /** Pairs of username and client that have logged in successfully, from oldest to newest. */
  readonly #trusted = new Set<string>()
  /** A `begun` guess has been counted for its account, and a `failed` one for its client too. */
  readonly #guesses = new Map<string, 'begun' | 'failed'>()

  /** Throws `limited` if the client must wait before this guess may be judged. */
  check(guess: Guess, now: Millis): void {
    const state = this.#guesses.get(idOf(guess))
    if (state === 'failed') return
    const pair = pairOf(guess)
    const waitMs = Math.max(
      state === 'begun' ? 0 : this.#byAccount.waitMs(pair, now),
      this.#trusted.has(pair) ? 0 : this.#byClient.waitMs(guess.client, now),
    )
    if (waitMs === 0) return
    const seconds = Math.ceil(waitMs / 1_000)
    throw new LimitedError(`too many failed logins: try again in ${seconds} s`, seconds)
  }

  rankOf(guess: Guess, now: Millis): LoginRank {
    if (this.#trusted.has(pairOf(guess))) return 0
    return this.#failures.waitMs(guess.client, now) === 0 ? 1 : 2
  }

  /**
   * Counts a guess for its account before the result is known, so that parallel guesses cannot
   * outrun the limit. The client's limit waits for the result, because many users may log in from
   * one address at once.
   */
  begin(guess: Guess, now: Millis): void {
    if (this.#guesses.has(idOf(guess))) return
    this.#byAccount.take(pairOf(guess), now)
    this.#guesses.set(idOf(guess), 'begun')
    evictOldest(this.#guesses, CLIENTS_MAX)
  }

  recordFailure(guess: Guess, now: Millis): void {
    if (this.#guesses.get(idOf(guess)) === 'failed') return
    this.begin(guess, now)
    this.#guesses.set(idOf(guess), 'failed')
    this.#byClient.take(guess.client, now)
    this.#failures.take(guess.client, now)
  }

  /** Refunds only this guess. Otherwise each login of the owner would give a neighbour new ones. */
  recordSuccess(guess: Guess): void {
    const pair = pairOf(guess)
    if (this.#guesses.delete(idOf(guess))) this.#byAccount.refund(pair)
    this.#trusted.delete(pair)
    this.#trusted.add(pair)
    evictOldest(this.#trusted, CLIENTS_MAX)
  }
}

function pairOf({ username, client }: Guess): string {
  return `${client}\n${username.slice(0, NAME_LENGTH_MAX)}`
}

function idOf({ client, digest }: Guess): string {
  return `${client}\n${digest}`
}
