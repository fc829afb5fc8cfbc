import {
  CONSOLE_SESSION_DEFAULTS,
  type ConsoleSessionLimits,
} from '../../core/auth/console-sessions.ts'
import { ANONYMOUS, SSO_ACCOUNT, type AccountName } from '../../core/auth/ids.ts'
import { isBcrypt, type Account, type SigningKey } from '../../core/auth/state.ts'
import { sessionId, sessionStart } from '../../core/auth/revoked-sessions.ts'
import { signToken, verifyToken, type Claims } from '../../core/auth/tokens.ts'
import { CairnError, ignore, LimitedError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { Rng } from '../../kernel/rng.ts'
import { AUTH_FAILURE_MESSAGES } from './authenticator.ts'
import { internalGrant, type Authorizer, type Grant } from './authorizer.ts'
import type { AdminAction, ChangePassword } from './actions.ts'
import type { AccountAdmin } from './account-admin.ts'
import type { Accounts } from './accounts.ts'
import { TokenBucket } from '../../kernel/token-bucket.ts'
import { NO_CREDENTIALS, type Authenticator } from './authenticator.ts'
import type { EngineClock, Passwords } from '../ports.ts'
import type { ExternalUser } from '../../core/auth/external-users.ts'

const HOUR_MS = 3_600_000
/**
 * Default token lifetime reported to clients. Most clients log in again only when this time has
 * passed, even if their token was revoked. Tokens actually stay valid for the longer
 * `TOKEN_TTL_MS`.
 */
const REPORTED_TTL_MS: Millis = millis(HOUR_MS)
/**
 * Actual token lifetime. It is long because the Java config client never renews its token on hosts
 * with few CPU cores (one core for client 2.0, two for 3.0). Changing the password or removing the
 * account still revokes a token immediately.
 */
const TOKEN_TTL_MS: number = 30 * 24 * HOUR_MS
const SESSION_BYTES = 4
const CONSOLE_SECRET_BYTES = 16
/**
 * Jitter on the reported token lifetime, so that clients that started together do not renew
 * together.
 */
const TTL_JITTER = 0.1
const KEY_ROTATION_MS: number = 30 * 24 * HOUR_MS
/** Delay before a new signing key is used, so that all members have read it. */
const KEY_PROPAGATION_MS = 60_000

/**
 * Maximum number of password changes that a non-administrator may make in a burst. Each change
 * needs a hash, which delays logins, and displaces one of the 1,000 audit records.
 */
const CHANGE_BURST = 5
const CHANGE_REFILL_MS = 60_000
const ACCOUNTS_MAX = 10_000

/** The result of a successful login. */
export interface Session {
  /** The access token. Undefined if the credentials were invalid but authentication is disabled. */
  readonly token: string | undefined
  readonly account: AccountName | undefined
  readonly isAdmin: boolean
  readonly ttlMs: Millis
}

/**
 * Login result for invalid credentials while authentication is disabled. Its short lifetime makes
 * clients retry soon.
 */
const ANONYMOUS_SESSION: Session = {
  token: undefined,
  account: undefined,
  isAdmin: true,
  ttlMs: millis(600_000),
}

export interface SessionsDeps {
  readonly accounts: Accounts
  readonly accountAdmin: Pick<AccountAdmin, 'admit' | 'setPassword' | 'loginRecords'>
  readonly logins: Authenticator
  readonly access: Pick<Authorizer, 'countDenial'>
  readonly passwords: Passwords
  readonly clock: Pick<EngineClock, 'now' | 'wall'>
  readonly rng: Rng
  /** Token lifetime reported to clients. Defaults to one hour. */
  readonly loginMs?: Millis | undefined
  readonly consoleSession?: ConsoleSessionLimits | undefined
}

/** Issues access tokens at login and rotates the keys that sign them. */
export class Sessions {
  readonly #deps: SessionsDeps
  /** The signing key being stored, shared by all logins that arrive meanwhile. */
  #pendingKey: Promise<SigningKey> | undefined
  readonly #upgrading = new Set<AccountName>()
  readonly #changes = new TokenBucket(CHANGE_BURST, CHANGE_REFILL_MS, ACCOUNTS_MAX)

  constructor(deps: SessionsDeps) {
    this.#deps = deps
  }

  /**
   * Verifies a password and issues a token. Rejects with `permission_denied` if the password is
   * wrong, unless authentication is disabled. If `kind` is `browser` or `console`, the session can
   * be ended with `logout`. A `console` token is also short-lived, must be extended with `renew`,
   * and contains a random secret.
   */
  async login(
    username: string,
    password: string,
    client: string,
    kind: 'program' | 'browser' | 'console' = 'program',
  ): Promise<Session> {
    const { accounts, access, logins, clock, rng, loginMs = REPORTED_TTL_MS } = this.#deps
    const { account, fault, key: machineKey } = await logins.login(username, password, client)
    if (fault !== undefined) {
      if (accounts.isOpen) return ANONYMOUS_SESSION
      access.countDenial('http', fault)
      throw new CairnError('permission_denied', AUTH_FAILURE_MESSAGES[fault])
    }
    const key = await this.#signingKey()
    const stored = accounts.find(account)
    if (stored !== undefined && machineKey === undefined && isBcrypt(stored)) {
      this.#upgradeHash(account, password)
    }
    const stamp = stored?.stamp
    if (stamp === undefined)
      throw new CairnError('permission_denied', AUTH_FAILURE_MESSAGES.wrong_password)
    const now = clock.wall()
    if (kind === 'console')
      return this.#startConsoleSession({ account, stamp, keyId: machineKey?.id }, key)
    const endsAt = millis(Math.min(now + TOKEN_TTL_MS, machineKey?.endsAt ?? Infinity))
    const reportedTtlMs = millis(Math.min(loginMs * (1 - TTL_JITTER * rng.f64()), endsAt - now))
    const session = kind === 'browser' ? this.#newSessionId(now) : undefined
    const token = signToken({ account, stamp, endsAt, keyId: machineKey?.id, session }, key)
    return { token, account, isAdmin: accounts.isAdmin(account), ttlMs: reportedTtlMs }
  }

  /** Starts a console session for a user whom the OpenID provider has authenticated. */
  async loginExternal(user: ExternalUser, address: string): Promise<Session> {
    const grant = internalGrant({ action: 'admin' }, address, SSO_ACCOUNT)
    const { name, stamp } = await this.#deps.accountAdmin.admit(grant, user)
    return this.#startConsoleSession({ account: name, stamp }, await this.#signingKey())
  }

  #startConsoleSession(claims: Omit<Claims, 'endsAt'>, key: SigningKey): Session {
    const { passwords, clock } = this.#deps
    const secret = passwords.random(CONSOLE_SECRET_BYTES).toHex()
    const session = this.#newSessionId(clock.wall())
    return this.#consoleSession({ ...claims, session, secret }, key)
  }

  /**
   * Restarts the idle timeout of a web console session by issuing a token that differs only in its
   * later expiry. Renewal needs no store write, so any member can do it. Rejects with
   * `unauthenticated` if the session has ended.
   */
  async renew(token: string, client: string): Promise<Session> {
    const { accounts, logins, clock } = this.#deps
    const { fault } = await logins.identify({ ...NO_CREDENTIALS, token }, client)
    const claims = verifyToken(token, accounts.signingKeys, clock.wall())
    if (fault !== undefined || typeof claims === 'string' || claims.secret === undefined) {
      throw new CairnError('unauthenticated', 'there is no console session to renew: sign in again')
    }
    return this.#consoleSession(claims, await this.#signingKey())
  }

  #consoleSession(claims: Omit<Claims, 'endsAt'>, key: SigningKey): Session {
    const { accounts, clock, consoleSession: limits = CONSOLE_SESSION_DEFAULTS } = this.#deps
    const { account, session = '' } = claims
    const now = clock.wall()
    const latest = sessionStart(session) + limits.lifetimeMs
    const endsAt = millis(Math.min(now + limits.idleTimeoutMs, latest))
    const token = signToken({ ...claims, endsAt }, key)
    const shownMs = millis(Math.max(0, endsAt - now))
    return { token, account, isAdmin: accounts.isAdmin(account), ttlMs: shownMs }
  }

  /**
   * Stores a signing key in the background if there are accounts but no key, as in the data of
   * older versions. If the write fails, the first login tries again.
   */
  prepareSigningKey(): void {
    const { accounts } = this.#deps
    const hasUsers = Iterator.from(accounts.names()).some((name) => name !== ANONYMOUS)
    if (hasUsers && accounts.signingKeys.length === 0) this.#signingKey().catch(ignore)
  }

  /** Signs out a browser session on all members. Does nothing if the token is invalid. */
  async logout(token: string): Promise<void> {
    const { accounts, accountAdmin, clock } = this.#deps
    const claims = verifyToken(token, accounts.signingKeys, clock.wall())
    if (typeof claims === 'string' || claims.session === undefined) return
    await accountAdmin.loginRecords.endSession(claims, TOKEN_TTL_MS)
  }

  /**
   * Upgrades an imported password hash in the background, once for all concurrent logins. A failure
   * is retried at the next login.
   */
  #upgradeHash(account: AccountName, password: string): void {
    if (this.#upgrading.has(account)) return
    this.#upgrading.add(account)
    this.#deps.accountAdmin.loginRecords
      .upgradeHash(account, password)
      .catch(ignore)
      .finally(() => this.#upgrading.delete(account))
  }

  /**
   * Revokes the tokens of all accounts on all members. Clients must log in again; machine keys stay
   * valid.
   */
  async revokeAll(grant: Grant<AdminAction>): Promise<void> {
    await this.#deps.accountAdmin.loginRecords.replaceSigningKeys(
      grant,
      this.#deps.accountAdmin.loginRecords.makeSigningKey(this.#deps.clock.wall()),
    )
  }

  #newSessionId(now: Millis): string {
    return sessionId(now, this.#deps.passwords.random(SESSION_BYTES))
  }

  /**
   * Changes a password. Users must supply the old one, because a token or machine key may have
   * leaked through a log. Administrators may omit it, but it is verified if supplied.
   */
  async changePassword(
    grant: Grant<ChangePassword>,
    password: string,
    oldPassword: string,
    check?: (before: Account) => void,
  ): Promise<'done' | 'not_found'> {
    const { accountAdmin, clock, logins } = this.#deps
    const { account } = grant.action
    if (!grant.isAdmin || oldPassword !== '') {
      const { fault } = await logins.checkPassword(account, oldPassword, grant.client)
      if (fault !== undefined) {
        throw new CairnError('permission_denied', 'oldPassword is incorrect')
      }
    }
    if (!grant.isAdmin && !this.#changes.take(account, clock.now())) {
      const message = 'too many password changes: try again in a minute'
      throw new LimitedError(message, CHANGE_REFILL_MS / 1_000, { reason: 'password_limit' })
    }
    return accountAdmin.setPassword(grant, account, password, check)
  }

  /** Returns the newest signing key that all members have. Rotates the key every 30 days. */
  async #signingKey(): Promise<SigningKey> {
    const now = this.#deps.clock.wall()
    const keys = this.#deps.accounts.signingKeys.toSorted((a, b) => b.from - a.from)
    const [newest] = keys
    if (newest === undefined) return this.#addKey(now, [])
    if (now - newest.from > KEY_ROTATION_MS) {
      const ended = keys.slice(1).filter(({ from }) => now - from > 2 * KEY_ROTATION_MS)
      // If the new key cannot be stored, tokens are still signed with the old one.
      this.#addKey(millis(now + KEY_PROPAGATION_MS), ended).catch(ignore)
    }
    return keys.find(({ from }) => from <= now) ?? newest
  }

  #addKey(from: Millis, ended: readonly SigningKey[]): Promise<SigningKey> {
    this.#pendingKey ??= this.#writeKey(from, ended).finally(() => (this.#pendingKey = undefined))
    return this.#pendingKey
  }

  async #writeKey(from: Millis, ended: readonly SigningKey[]): Promise<SigningKey> {
    const key = this.#deps.accountAdmin.loginRecords.makeSigningKey(from)
    await this.#deps.accountAdmin.loginRecords.addSigningKey(key, ended)
    return key
  }
}
