import type { Millis } from '../../kernel/brand.ts'
import type { AccountName, RoleName, SecurityStamp } from './ids.ts'
import type { Permission } from './permissions.ts'
import type { RecordRight } from './record-rights.ts'
import type { RevokedSessions } from './revoked-sessions.ts'

/**
 * A stored API key, which applications use instead of a password. Only the hash of its secret is
 * stored.
 */
export interface ApiKey {
  readonly id: string
  /** SHA-256 of the secret, in hexadecimal digits. */
  readonly hash: string
  /** Wall-clock expiry time, or undefined if the key never expires. */
  readonly endsAt: Millis | undefined
  readonly note: string
}

/** The account of a user or an application. */
export interface Account {
  readonly name: AccountName
  /**
   * Password hash: argon2id in PHC format, or bcrypt if imported from Nacos. Undefined if the
   * account has no password.
   */
  readonly password: string | undefined
  readonly stamp: SecurityStamp
  /**
   * The `first` stamp of the current password, if release 0.6 has set that password again. Holds
   * only while `last` is the account's stamp.
   */
  readonly samePassword?: { readonly first: string; readonly last: string } | undefined
  /** The ID of the account's first password, once that has changed. */
  readonly firstPasswordId?: string | undefined
  readonly roles: readonly RoleName[]
  readonly keys: readonly ApiKey[]
  /** Revoked browser sessions. Undefined if no session has signed out. */
  readonly signedOut?: RevokedSessions | undefined
  /** Set if `cairn import nacos` created the account. Release 0.2 did not set it. */
  readonly isImported?: true | undefined
  /** The salt of the imported hash, which outlives that hash. Release 0.3 did not set it. */
  readonly importedSalt?: string | undefined
  /** The issuer and subject of a single sign-on account, separated by a space. */
  readonly externalId?: string | undefined
}

/**
 * Returns true if the password hash was imported from Nacos and has not yet been upgraded by a
 * login.
 */
export function isBcrypt({ password }: Account): boolean {
  return password?.startsWith('$2') === true
}

/** Returns the salt of a bcrypt hash. Nacos chooses a new salt whenever a password is set. */
export function bcryptSaltOf(hash: string | undefined): string | undefined {
  return hash?.startsWith('$2') === true ? hash.slice(7, 29) : undefined
}

export interface Role {
  readonly name: RoleName
  readonly rights: readonly Permission[]
  /** The permissions for DNS records. */
  readonly recordRights?: readonly RecordRight[] | undefined
}

/** The accounts that have full access. */
export interface Administrators {
  readonly names: ReadonlySet<AccountName>
  /**
   * Why `anonymous` was made an administrator automatically: the server was reachable only on
   * loopback, or was upgraded from a version without authentication.
   */
  readonly opened?: 'on_loopback' | 'by_update' | undefined
}

/**
 * A key that signs login tokens. Every cluster member holds all signing keys whose tokens are still
 * accepted.
 */
export interface SigningKey {
  readonly id: string
  readonly secret: Uint8Array
  /** Wall-clock time from which this key signs new tokens. */
  readonly from: Millis
}

export const API_KEYS_MAX = 20
export const PERMISSIONS_MAX = 1_000
export const ROLES_PER_ACCOUNT_MAX = 100

/** Returns a value that changes only when an account gets a different password. */
export function passwordIdOf({ samePassword, stamp }: Account): string {
  return samePassword?.last === stamp ? samePassword.first : stamp
}
