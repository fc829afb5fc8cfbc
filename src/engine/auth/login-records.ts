import type { AccountName } from '../../core/auth/ids.ts'
import {
  accountEntry,
  encodeSigningKey,
  SIGNING_KEY_PREFIX,
} from '../../core/auth/storage-format.ts'
import { isBcrypt, type SigningKey } from '../../core/auth/state.ts'
import { isSessionRevoked, revokeSession } from '../../core/auth/revoked-sessions.ts'
import type { Claims } from '../../core/auth/tokens.ts'
import type { EntryChange } from '../../core/store/write.ts'
import type { Millis } from '../../kernel/brand.ts'
import type { Grant } from './authorizer.ts'
import type { AdminAction } from './actions.ts'
import type { Accounts } from './accounts.ts'
import type { Audit } from './audit.ts'
import { INTERNAL_WRITE, type StoreClient, type MaybePromise } from '../store/store-client.ts'
import type { EngineClock, Passwords } from '../ports.ts'

const NO_CHANGE = { changes: [], outcome: undefined } as const
const DONE = 'done'

type Done = typeof DONE

export interface LoginRecordsDeps {
  readonly accounts: Accounts
  readonly durable: Pick<StoreClient, 'write'>
  readonly passwords: Pick<Passwords, 'hash' | 'random'>
  readonly audit: Pick<Audit, 'write'>
  readonly clock: Pick<EngineClock, 'wall'>
}

/**
 * Writes login state to the durable store: upgraded password hashes, signing keys and ended
 * sessions.
 */
export class LoginRecords {
  readonly #deps: LoginRecordsDeps

  constructor(deps: LoginRecordsDeps) {
    this.#deps = deps
  }

  /**
   * Replaces a bcrypt hash imported from Nacos with one in the current format. Existing tokens stay
   * valid.
   */
  async upgradeHash(name: AccountName, password: string): Promise<void> {
    // The length is not validated, because Nacos has no length rule.
    const hash = await this.#deps.passwords.hash(password)
    await this.#deps.durable.write(INTERNAL_WRITE, () => {
      const account = this.#deps.accounts.find(name)
      if (account === undefined || !isBcrypt(account)) return NO_CHANGE
      return { changes: [accountEntry({ ...account, password: hash })], outcome: undefined }
    })
  }

  makeSigningKey(from: Millis): SigningKey {
    const { passwords } = this.#deps
    return { id: passwords.random(6).toHex(), secret: passwords.random(32), from }
  }

  /**
   * Returns the store entry for a new token signing key, or no entries if a key already exists. The
   * caller writes it together with a new account, so that logging in needs no store write.
   */
  firstSigningKeyEntries(): readonly EntryChange[] {
    const { accounts, clock } = this.#deps
    if (accounts.signingKeys.length > 0) return []
    return signingEntries(this.makeSigningKey(clock.wall()), [])
  }

  /**
   * Stores a new token signing key and deletes the retired keys in `ended`. If several cluster
   * members add keys concurrently, all the new keys are valid.
   */
  addSigningKey(key: SigningKey, ended: readonly SigningKey[]): MaybePromise<Done> {
    const changes = signingEntries(key, ended)
    return this.#deps.durable.write(INTERNAL_WRITE, () => ({ changes, outcome: DONE }))
  }

  /** Replaces all signing keys with one new key, which invalidates all existing tokens. */
  replaceSigningKeys(grant: Grant<AdminAction>, key: SigningKey): MaybePromise<Done> {
    return this.#deps.audit.write(grant, 'all_logins_ended', '', () => {
      return { changes: signingEntries(key, this.#deps.accounts.signingKeys), outcome: DONE }
    })
  }

  /** Signs out one browser session. Does nothing if the session has already ended. */
  endSession({ account: name, stamp, session = '' }: Claims, lifeMs: number): MaybePromise<void> {
    return this.#deps.durable.write(INTERNAL_WRITE, () => {
      const account = this.#deps.accounts.find(name)
      if (account?.stamp !== stamp || isSessionRevoked(account.signedOut, session)) return NO_CHANGE
      const signedOut = revokeSession(account.signedOut, session, this.#deps.clock.wall(), lifeMs)
      return { changes: [accountEntry({ ...account, signedOut })], outcome: undefined }
    })
  }
}

function signingEntries(key: SigningKey, ended: readonly SigningKey[]): readonly EntryChange[] {
  const removed = ended.map(({ id }) => ({ key: SIGNING_KEY_PREFIX + id, value: undefined }))
  return [{ key: SIGNING_KEY_PREFIX + key.id, value: encodeSigningKey(key) }, ...removed]
}
