import { evictOldest } from '../../kernel/evict-oldest.ts'
import {
  ANONYMOUS,
  OPERATOR_ACCOUNT,
  parseAccountName,
  type AccountName,
  type SecurityStamp,
} from '../../core/auth/ids.ts'
import {
  isKeyExpired,
  isValidKey,
  formatApiKey,
  generateApiKey,
  parseApiKey,
  secretHash,
} from '../../core/auth/api-keys.ts'
import type { Account, ApiKey, SigningKey } from '../../core/auth/state.ts'
import { isSessionRevoked } from '../../core/auth/revoked-sessions.ts'
import { CREDENTIAL_BYTES_MAX } from '../../core/auth/tokens.ts'
import { CairnError, LimitedError } from '../../kernel/errors.ts'
import { hmacSha256 } from '../../kernel/hash.ts'
import { millis } from '../../kernel/brand.ts'
import type { MaybePromise } from '../store/store-client.ts'
import { PasswordQueue } from './password-queue.ts'
import type { DenialAudit } from './denial-audit.ts'
import { RepeatedFailures } from '../../kernel/repeated-failures.ts'
import { TokenCache } from './token-cache.ts'
import type { EngineClock, Passwords } from '../ports.ts'
import { LoginThrottle, type Guess, type LoginRank } from './login-throttle.ts'
import {
  judgeCredential,
  type Credential,
  type CredentialState,
} from '../../core/auth/credential.ts'

/** The credentials sent with a request. Missing values are empty strings. */
export interface Credentials {
  readonly token: string
  readonly username: string
  readonly password: string
  /** The client application's self-reported name, for display only. */
  readonly program: string
  readonly front: 'http' | 'grpc'
  /** Whether the request comes from a browser session, including one that has signed out. */
  readonly hasSession?: boolean
  /** Whether the request is signed with an access key of a hosted Nacos, which Cairn ignores. */
  readonly hasAccessKey?: boolean
  /** State shared by all requests on the client's connection. */
  readonly client?: ConnectionIdentity
}

/** Authentication state of a connection, whose requests all come from one application. */
export interface ConnectionIdentity {
  /** The account that the connection most recently authenticated as. */
  account: AccountName
  credential?: Credential | undefined
  /** Set once a subscription has needed this identity, because its own credential was refused. */
  isReliedOn?: true
}

/**
 * Records the account that a connection has authenticated as. An anonymous request does not reset
 * the account, because even logged-in clients send some anonymous requests. Returns true if the
 * connection's subscriptions may have regained access.
 */
export function bindAccount(
  client: ConnectionIdentity | undefined,
  { account, credential }: Pick<RequestIdentity, 'account' | 'credential'>,
): boolean {
  if (client === undefined || account === ANONYMOUS) return false
  const isNew = account !== client.account || credential !== client.credential
  client.account = account
  client.credential = credential
  return isNew && client.isReliedOn === true
}

export const NO_CREDENTIALS: Credentials = {
  token: '',
  username: '',
  password: '',
  program: '',
  front: 'http',
}

/** Possible results of a login with a password or machine key. */
const RESULTS = ['ok', 'remembered', 'key', 'wrong', 'limited', 'overloaded'] as const
type LoginResult = (typeof RESULTS)[number]

/** The reason that a request is unauthenticated. */
export type AuthFailure = 'none' | 'invalid' | 'expired' | 'wrong_password'

/** The messages of Nacos for authentication failures, on which its console shows the login page. */
export const AUTH_FAILURE_MESSAGES: Readonly<Record<AuthFailure, string>> = {
  none: 'unknown user!',
  wrong_password: 'unknown user!',
  invalid: 'token invalid!',
  expired: 'token expired!',
}

/** The result of authenticating a request. If `fault` is set, the account is `anonymous`. */
export interface RequestIdentity {
  readonly account: AccountName
  readonly fault: AuthFailure | undefined
  /** The machine key that was presented instead of a password, if any. */
  readonly key?: ApiKey | undefined
  /** Absent if the caller has used no stored password or key. */
  readonly credential?: Credential | undefined
  /** Returns true if the browser session has ended since authentication. */
  readonly isSessionEnded?: () => boolean
}

/** A time at which no token or key has expired. */
const EPOCH = millis(0)
/** Maximum number of cached correct passwords, and of wrong ones. */
const CACHED_CHECKS_MAX = 20_000

/**
 * Maximum number of queued password checks. A full queue takes about two minutes to process. Some
 * Java clients wait 50 s for a login; others retry.
 */
const QUEUED_CHECKS_MAX = 2_000
/** How long a request that carries a password instead of a token waits for the password check. */
const CHECK_TIMEOUT_MS = millis(3_000)

export interface AuthenticatorDeps {
  readonly accounts: {
    readonly isOpen: boolean
    readonly signingKeys: readonly SigningKey[]
    find(name: AccountName): Account | undefined
    ownerOf(keyId: string): Account | undefined
  }
  readonly passwords: Passwords
  readonly clock: Pick<EngineClock, 'now' | 'wall' | 'after'>
  readonly denialAudit: Pick<DenialAudit, 'logLogin'>
}

/** Identifies the caller from a token, a machine key, or a username and password. */
export class Authenticator {
  readonly #deps: AuthenticatorDeps
  /** The digests of correct passwords, which are kept apart so that guesses cannot evict them. */
  readonly #correct = new Map<SecurityStamp, string>()
  readonly #wrong = new Set<string>()
  readonly #expired = new RepeatedFailures<readonly [AccountName, address: string]>()
  readonly #replaced = new RepeatedFailures<readonly [AccountName, address: string]>()
  readonly #tokens = new TokenCache()
  /**
   * Password checks in flight, shared so that many clients with the same credentials need only one.
   */
  readonly #checks = new Map<string, Promise<RequestIdentity>>()
  readonly #throttle = new LoginThrottle()
  readonly #queue = new PasswordQueue(QUEUED_CHECKS_MAX)
  /**
   * Random per-process HMAC key for deriving cache keys from passwords, so that the cache keys are
   * useless without it.
   */
  readonly #pepper: Uint8Array
  /** Key that grants full access to this member. It is regenerated at each start. */
  readonly operatorKey: string
  readonly #operator: ApiKey
  readonly #counts = new Map<LoginResult, number>(RESULTS.map((result) => [result, 0]))

  constructor(deps: AuthenticatorDeps) {
    this.#deps = deps
    const { passwords } = deps
    this.#pepper = passwords.random(32)
    const key = generateApiKey((bytes) => passwords.random(bytes))
    this.operatorKey = formatApiKey(key)
    this.#operator = { id: key.id, hash: secretHash(key.secret), endsAt: undefined, note: '' }
  }

  /** The number of login attempts, by result. */
  get counts(): Iterable<readonly [result: string, count: number]> {
    return this.#counts
  }

  /** The accounts whose expired token or key an application keeps sending, with its address. */
  get expiredClients(): ReadonlyMap<AccountName, string> {
    const { accounts, clock } = this.#deps
    // Without authentication, the application is served all the same.
    const clients = accounts.isOpen ? [] : this.#expired.list(clock.now())
    return new Map(clients.filter(([name]) => accounts.find(name) !== undefined))
  }

  /** The applications that keep sending the token of a changed password or of a deleted key. */
  get replacedClients(): readonly (readonly [AccountName, address: string])[] {
    return this.#replaced.list(this.#deps.clock.now())
  }

  /**
   * Authenticates a request. Returns a promise only if a password must be verified. The promise
   * rejects with `limited` after too many wrong passwords, or with `overloaded` if too many checks
   * are queued.
   */
  identify(
    { token, username, password }: Credentials,
    client: string,
  ): MaybePromise<RequestIdentity> {
    if (token !== '') {
      const verified = this.#verifyToken(token)
      if (verified.fault !== undefined) this.#recordIfExpired(token, client)
      if (verified.fault === 'invalid') this.#recordIfReplaced(token, client)
      return verified
    }
    if (username === '') return anonymousIdentity('none')
    const identity = this.login(username, password, client)
    return identity instanceof Promise ? this.#withTimeout(identity) : identity
  }

  /**
   * Rejects with `overloaded` if the password check takes too long, because the client may have
   * stopped waiting. The check continues, and its cached result serves the next request.
   */
  #withTimeout(identity: Promise<RequestIdentity>): Promise<RequestIdentity> {
    return new Promise((resolve, reject) => {
      const timer = this.#deps.clock.after(CHECK_TIMEOUT_MS, () => {
        reject(new CairnError('overloaded', 'too many password checks in progress: try again'))
      })
      identity.then(resolve, reject).finally(() => timer[Symbol.dispose]())
    })
  }

  login(username: string, password: string, client: string): MaybePromise<RequestIdentity> {
    const account = this.#find(username)
    const key = account && this.#findValidKey(account, password)
    if (account === undefined || key === undefined) {
      if (account !== undefined && this.#findValidKey(account, password, EPOCH) !== undefined)
        this.#recordIfExpired(password, client)
      return this.checkPassword(username, password, client)
    }
    this.#count('key')
    return { ...identityOf(account, key), key }
  }

  /** Verifies a username and password. Machine keys are not accepted. */
  checkPassword(username: string, password: string, client: string): MaybePromise<RequestIdentity> {
    const account = this.#find(username)
    if (username === '' || password === '' || password.length > CREDENTIAL_BYTES_MAX)
      return anonymousIdentity('wrong_password')
    const guess = { username, client, digest: this.#cacheKeyOf(username, account, password) }
    const now = this.#deps.clock.now()
    try {
      // The limit precedes the cache, which would tell the right password from a wrong one.
      this.#throttle.check(guess, now)
    } catch (error) {
      this.#fail('limited', username, client)
      return Promise.reject(error)
    }
    if (this.#wrong.has(guess.digest))
      return this.#recordResult(guess, this.#fail('wrong', username, client))
    const correct = account && this.#correct.get(account.stamp)
    if (account !== undefined && correct === guess.digest) {
      this.#count('remembered')
      return this.#recordResult(guess, identityOf(account))
    }
    const rank = this.#throttle.rankOf(guess, now)
    this.#throttle.begin(guess, now)
    // Missing the cache has already shown that the guess is wrong, even if its check never runs.
    if (correct !== undefined) this.#throttle.recordFailure(guess, now)
    // The rank is part of the key, so a client that guesses does not get others delayed or
    // rejected.
    const checkKey = `${rank} ${guess.digest}`
    const check = this.#checks.getOrInsertComputed(checkKey, () =>
      this.#check(guess, password, rank).finally(() => this.#checks.delete(checkKey)),
    )
    return check.then((identity) => this.#recordResult(guess, identity))
  }

  #recordResult(guess: Guess, identity: RequestIdentity): RequestIdentity {
    if (identity.fault === undefined) this.#throttle.recordSuccess(guess)
    else this.#throttle.recordFailure(guess, this.#deps.clock.now())
    return identity
  }

  /**
   * Judges the password or API key that once identified a caller. The expiry of a token does not
   * count, because clients renew tokens without subscribing again.
   */
  judge(name: AccountName, credential: Credential): CredentialState {
    return judgeCredential(credential, this.#deps.accounts.find(name), this.#deps.clock.wall())
  }

  /** Records an invalid token if its signature proves an application's earlier login. */
  #recordIfReplaced(token: string, client: string): void {
    const { accounts, clock } = this.#deps
    const claims = this.#tokens.read(token, accounts.signingKeys, clock.wall())
    if (typeof claims === 'string' || claims.session !== undefined) return
    this.#replaced.record(`${claims.account} ${client}`, [claims.account, client], clock.now())
  }

  /** Records a rejected token or key if only its age is wrong. Ignores console sessions. */
  #recordIfExpired(token: string, client: string): void {
    const { account, fault, isSessionEnded } = this.#verifyToken(token, EPOCH)
    if (fault !== undefined || isSessionEnded !== undefined) return
    this.#expired.record(`${account} ${client}`, [account, client], this.#deps.clock.now())
  }

  #verifyToken(token: string, now = this.#deps.clock.wall()): RequestIdentity {
    const { accounts } = this.#deps
    const key = parseApiKey(token)
    if (key?.id === this.#operator.id) {
      const isCorrect = isValidKey(this.#operator, key, now)
      return isCorrect
        ? { account: OPERATOR_ACCOUNT, fault: undefined }
        : anonymousIdentity('invalid')
    }
    if (key !== undefined) {
      const owner = accounts.ownerOf(key.id)
      const valid = owner && this.#findValidKey(owner, token, now)
      return owner && valid ? identityOf(owner, valid) : anonymousIdentity('invalid')
    }
    const claims = this.#tokens.read(token, accounts.signingKeys, now)
    if (typeof claims === 'string') return anonymousIdentity(claims)
    const account = accounts.find(claims.account)
    const { session, keyId } = claims
    // An application that has moved to a key must survive the change of its former password.
    const needsStamp = keyId === undefined || session !== undefined
    if (account === undefined || (needsStamp && account.stamp !== claims.stamp))
      return anonymousIdentity('invalid')
    const usedKey = account.keys.find((each) => each.id === keyId && !isKeyExpired(each, now))
    if (usedKey?.id !== keyId) return anonymousIdentity('invalid')
    if (session === undefined) return identityOf(account, usedKey)
    if (isSessionRevoked(account.signedOut, session)) return anonymousIdentity('invalid')
    return {
      ...identityOf(account, usedKey),
      isSessionEnded: () => this.#verifyToken(token).fault !== undefined,
    }
  }

  #findValidKey(
    { keys }: Account,
    text: string,
    now = this.#deps.clock.wall(),
  ): ApiKey | undefined {
    const key = parseApiKey(text)
    if (key === undefined) return undefined
    return keys.find((stored) => stored.id === key.id && isValidKey(stored, key, now))
  }

  async #check(guess: Guess, password: string, rank: LoginRank): Promise<RequestIdentity> {
    const { username, client } = guess
    const { clock, passwords } = this.#deps
    const before = this.#find(username)
    let isCorrect: boolean
    try {
      // The queue treats all unknown usernames as one account.
      const attempt = { account: before?.name ?? '', client, rank }
      isCorrect = await this.#queue.run(attempt, () => {
        // The client's other attempts may have failed meanwhile.
        this.#throttle.check(guess, clock.now())
        // An unknown username takes as long as a known one, which prevents account enumeration.
        return passwords.verify(password, before?.password)
      })
    } catch (error) {
      if (error instanceof LimitedError) this.#fail('limited', username, client)
      else this.#count('overloaded')
      throw error
    }
    const account = this.#find(username)
    // The password may have changed during the check.
    if (account?.stamp !== before?.stamp) return anonymousIdentity('wrong_password')
    if (!isCorrect || account === undefined) {
      evictOldest(this.#wrong.add(guess.digest), CACHED_CHECKS_MAX)
      return this.#fail('wrong', username, client)
    }
    evictOldest(this.#correct.set(account.stamp, guess.digest), CACHED_CHECKS_MAX)
    this.#count('ok')
    return identityOf(account)
  }

  /**
   * Records a failed login and returns the anonymous identity. Nothing is logged while
   * authentication is disabled, since no password is then needed.
   */
  #fail(result: 'wrong' | 'limited', username: string, client: string): RequestIdentity {
    this.#count(result)
    const { accounts, denialAudit } = this.#deps
    if (!accounts.isOpen) denialAudit.logLogin(username, client)
    return anonymousIdentity('wrong_password')
  }

  #count(result: LoginResult): void {
    this.#counts.set(result, (this.#counts.get(result) ?? 0) + 1)
  }

  /**
   * Returns the cache key for a password check. It includes the account's `stamp`, a random value
   * replaced with each password change, so that a change invalidates cached results.
   */
  #cacheKeyOf(username: string, account: Account | undefined, password: string): string {
    const text = JSON.stringify([username, account?.stamp ?? '', password])
    return hmacSha256(this.#pepper, [text]).toHex()
  }

  #find(username: string): Account | undefined {
    try {
      const name = parseAccountName(username)
      return name === ANONYMOUS ? undefined : this.#deps.accounts.find(name)
    } catch {
      return undefined
    }
  }
}

function identityOf(account: Account, key?: ApiKey): RequestIdentity {
  return { account: account.name, fault: undefined, credential: key ?? account }
}

function anonymousIdentity(fault: AuthFailure): RequestIdentity {
  return { account: ANONYMOUS, fault }
}
