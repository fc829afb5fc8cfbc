import type { AccountName } from '../../core/access/ids.ts'
import { isBcrypt, type SigningKey } from '../../core/access/state.ts'
import { sessionId } from '../../core/access/signed-out.ts'
import { makeToken, readToken } from '../../core/access/tokens.ts'
import { CairnError, ignore, LimitedError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/ids.ts'
import type { Rng } from '../../kernel/rng.ts'
import { REFUSALS, type Access, type Grant } from './access.ts'
import type { Admin, ChangePassword } from './wanted.ts'
import type { AccountAdmin } from './account-admin.ts'
import type { Accounts } from './accounts.ts'
import { Guesses } from './guesses.ts'
import type { Logins } from './logins.ts'
import type { Clock, Passwords } from '../ports.ts'

const HOUR_MS = 3_600_000
/** What clients hear of the life of a token by default: most notice nothing earlier. */
const SHOWN_MS: Millis = millis(HOUR_MS)
/**
 * How long a token really lives. Java's client for configs logs in once, where it has few cores:
 * 2.0 with one, 3.0 with two. A new password and a removed account end it at once.
 */
const LIFE_MS: number = 30 * 24 * HOUR_MS
const SESSION_BYTES = 4
/** Clients that started together come back one after the other. */
const SPREAD = 0.1
const KEY_LIFE_MS: number = 30 * 24 * HOUR_MS
/** Time until all members have read a new key. */
const KEY_WAIT_MS = 60_000

/**
 * New passwords that somebody sets for the own account: so many at once, then one after each pause.
 * To make a hash keeps logins waiting, and the list of changes has room for 1,000.
 */
const CHANGES = 5
const CHANGE_PAUSE_MS = 60_000
const ACCOUNTS_MAX = 10_000

/** What a client gets for its password. */
export interface Session {
  /** undefined: nobody is known, and the server is open. */
  readonly token: string | undefined
  readonly account: AccountName | undefined
  readonly isAdmin: boolean
  readonly shownMs: Millis
}

/** While a server is open, clients with a wrong password come back soon. */
const OPEN: Session = {
  token: undefined,
  account: undefined,
  isAdmin: true,
  shownMs: millis(600_000),
}

export interface SessionParts {
  readonly accounts: Accounts
  readonly accountAdmin: Pick<AccountAdmin, 'setPassword' | 'loginRecords'>
  readonly logins: Logins
  readonly access: Pick<Access, 'countRefused'>
  readonly passwords: Passwords
  readonly clock: Pick<Clock, 'now' | 'wall'>
  readonly rng: Rng
  /** What clients hear of the life of a token; an hour when absent. */
  readonly loginMs?: Millis | undefined
}

/** Gives tokens for passwords, and keeps the keys that sign them. */
export class Sessions {
  readonly #parts: SessionParts
  /** A key that is being written: thousands may log in meanwhile. */
  #newKey: Promise<SigningKey> | undefined
  readonly #renewing = new Set<AccountName>()
  readonly #changes = new Guesses(CHANGES, CHANGE_PAUSE_MS, ACCOUNTS_MAX)

  constructor(parts: SessionParts) {
    this.#parts = parts
  }

  /**
   * Rejects with `permission_denied` after a wrong password, unless the server is open. `browser`:
   * somebody may end it before its time.
   */
  async begin(
    username: string,
    password: string,
    client: string,
    kind: 'program' | 'browser' = 'program',
  ): Promise<Session> {
    const { accounts, access, logins, clock, rng, loginMs = SHOWN_MS } = this.#parts
    const { account, fault, key: used } = await logins.login(username, password, client)
    if (fault !== undefined) {
      if (accounts.isOpen) return OPEN
      access.countRefused('http', fault)
      throw new CairnError('permission_denied', REFUSALS[fault])
    }
    const key = await this.#key()
    const found = accounts.find(account)
    if (found !== undefined && used === undefined && isBcrypt(found)) {
      this.#renewHash(account, password)
    }
    const stamp = found?.stamp
    if (stamp === undefined) throw new CairnError('permission_denied', REFUSALS.wrong_password)
    const now = clock.wall()
    const endsAt = millis(Math.min(now + LIFE_MS, used?.endsAt ?? Infinity))
    const shownMs = millis(Math.min(loginMs * (1 - SPREAD * rng.f64()), endsAt - now))
    const session = kind === 'browser' ? this.#newId(now) : undefined
    const token = makeToken({ account, stamp, endsAt, keyId: used?.id, session }, key)
    return { token, account, isAdmin: accounts.isAdmin(account), shownMs }
  }

  /** Signs a browser out, at all members; what is no valid token has ended already. */
  async end(token: string): Promise<void> {
    const { accounts, accountAdmin, clock } = this.#parts
    const claims = readToken(token, accounts.signingKeys, clock.wall())
    if (typeof claims === 'string' || claims.session === undefined) return
    await accountAdmin.loginRecords.endSession(claims, LIFE_MS)
  }

  /** Thousands may log in meanwhile. It is tried again at the next login. */
  #renewHash(account: AccountName, password: string): void {
    if (this.#renewing.has(account)) return
    this.#renewing.add(account)
    this.#parts.accountAdmin.loginRecords
      .renewHash(account, password)
      .catch(ignore)
      .finally(() => this.#renewing.delete(account))
  }

  /** Ends the logins of all accounts, everywhere. Programs log in again; keys of machines stay. */
  async endAll(grant: Grant<Admin>): Promise<void> {
    await this.#parts.accountAdmin.loginRecords.replaceSigningKeys(
      grant,
      this.#makeKey(this.#parts.clock.wall()),
    )
  }

  #newId(now: Millis): string {
    return sessionId(now, this.#parts.passwords.random(SESSION_BYTES))
  }

  /**
   * Who changes the own password must know the old one: a token, or a key of a machine, may be from
   * somebody's log. Administrators need none, but one that they give must be right.
   */
  async changePassword(
    grant: Grant<ChangePassword>,
    password: string,
    old: string,
  ): Promise<'done' | 'not_found'> {
    const { accountAdmin, clock, logins } = this.#parts
    const { account } = grant.wanted
    if (!grant.isAdmin || old !== '') {
      const { fault } = await logins.checkPassword(account, old, grant.client)
      if (fault !== undefined) {
        throw new CairnError('permission_denied', 'oldPassword is not the right one')
      }
    }
    if (!grant.isAdmin && !this.#changes.take(account, clock.now())) {
      const message = 'this password has changed several times: try again in a minute'
      throw new LimitedError(message, CHANGE_PAUSE_MS / 1_000)
    }
    return accountAdmin.setPassword(grant, account, password)
  }

  /** The newest key that all members have; every 30 days a new one. */
  async #key(): Promise<SigningKey> {
    const now = this.#parts.clock.wall()
    const keys = this.#parts.accounts.signingKeys.toSorted((a, b) => b.from - a.from)
    const [newest] = keys
    if (newest === undefined) return this.#addKey(now, [])
    if (now - newest.from > KEY_LIFE_MS) {
      const ended = keys.slice(1).filter(({ from }) => now - from > 2 * KEY_LIFE_MS)
      // Tokens go on being signed with the old one if this cannot be written.
      this.#addKey(millis(now + KEY_WAIT_MS), ended).catch(ignore)
    }
    return keys.find(({ from }) => from <= now) ?? newest
  }

  #addKey(from: Millis, ended: readonly SigningKey[]): Promise<SigningKey> {
    this.#newKey ??= this.#writeKey(from, ended).finally(() => (this.#newKey = undefined))
    return this.#newKey
  }

  async #writeKey(from: Millis, ended: readonly SigningKey[]): Promise<SigningKey> {
    const key = this.#makeKey(from)
    await this.#parts.accountAdmin.loginRecords.addSigningKey(key, ended)
    return key
  }

  #makeKey(from: Millis): SigningKey {
    const { passwords } = this.#parts
    return { id: passwords.random(6).toHex(), secret: passwords.random(32), from }
  }
}
