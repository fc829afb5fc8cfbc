import { ANONYMOUS, type AccountName, type RoleName } from '../../core/auth/ids.ts'
import {
  AUTH_PREFIX,
  ADMINISTRATORS_KEY,
  readAuthEntry,
  type AuthEntry,
} from '../../core/auth/storage-format.ts'
import {
  METRICS_ROLE,
  NO_PERMISSIONS,
  resolvePermissions,
  type EffectivePermissions,
} from '../../core/auth/roles.ts'
import type { Account, Administrators, Role, SigningKey } from '../../core/auth/state.ts'
import type { Millis } from '../../kernel/brand.ts'
import type { EntryChange } from '../../core/store/write.ts'
import type { Grant } from './authorizer.ts'
import type { AdminAction } from './actions.ts'
import type { EntryConsumer } from '../store/store-client.ts'

const NO_ADMINISTRATORS: Administrators = { names: new Set() }

/**
 * In-memory replica of the stored accounts and roles. Each member authorizes requests from its own
 * replica.
 */
export class Accounts implements EntryConsumer<AuthEntry> {
  readonly prefix: string = AUTH_PREFIX
  readonly #accounts = new Map<AccountName, Account>()
  readonly #roles = new Map<RoleName, Role>()
  /** Maps a machine key id to the account that owns the key. */
  readonly #owners = new Map<string, AccountName>()
  readonly #signingKeysById = new Map<string, SigningKey>()
  #signingKeys: readonly SigningKey[] = []
  /** The set of administrators, or undefined if access control has never been configured. */
  #administrators: Administrators | undefined
  /** Effective permissions by account, cached until the next change. */
  readonly #permissionCache = new Map<AccountName, EffectivePermissions>()
  /** Called after accounts, roles or permissions change. */
  onChange: (() => void) | undefined
  /**
   * Called when the stored list of administrators changes. `isLost` is true if the list has
   * disappeared from the store.
   */
  onAdministratorsChange: ((isLost: boolean) => void) | undefined

  read(change: EntryChange): AuthEntry {
    try {
      return readAuthEntry(change)
    } catch (error) {
      // Fail closed: an unreadable administrators entry must not disable authentication.
      if (change.key === ADMINISTRATORS_KEY) this.#administrators ??= NO_ADMINISTRATORS
      throw error
    }
  }

  /**
   * Whether authentication is disabled, so that requests without valid credentials have full
   * access.
   */
  get isOpen(): boolean {
    return this.#administrators?.names.has(ANONYMOUS) ?? true
  }

  /** Whether an existing account other than `anonymous` is an administrator. */
  get hasAdministrator(): boolean {
    return [...(this.#administrators?.names ?? [])].some((name) => {
      return name !== ANONYMOUS && this.#accounts.has(name)
    })
  }

  /** The set of administrators, or undefined if access control has never been configured. */
  get administrators(): Administrators | undefined {
    return this.#administrators
  }

  /** Yields the wall-clock expiry time of each machine key that has one. */
  *keyExpiryTimes(): Iterable<Millis> {
    for (const name of new Set(this.#owners.values())) {
      yield* this.#accounts.get(name)?.keys.flatMap(({ endsAt }) => endsAt ?? []) ?? []
    }
  }

  /** The number of accounts and of roles. */
  get sizes(): { readonly accounts: number; readonly roles: number } {
    return { accounts: this.#accounts.size, roles: this.#roles.size }
  }

  /**
   * The token signing keys. The array is replaced whenever a key changes, so it can be compared by
   * identity.
   */
  get signingKeys(): readonly SigningKey[] {
    return this.#signingKeys
  }

  /** Returns the names of all accounts. The caller is responsible for authorization. */
  names(): Iterable<AccountName> {
    return this.#accounts.keys()
  }

  /** Looks up a role. The caller is responsible for authorization. */
  role(name: RoleName): Role | undefined {
    return this.#roles.get(name)
  }

  /** Looks up an account. The caller is responsible for authorization. */
  find(name: AccountName): Account | undefined {
    return this.#accounts.get(name)
  }

  /** Returns the account that owns a machine key. */
  ownerOf(keyId: string): Account | undefined {
    const name = this.#owners.get(keyId)
    return name && this.#accounts.get(name)
  }

  /**
   * Returns an account's effective permissions; an unknown account has none. The caller is
   * responsible for authorization.
   */
  permissionsOf(name: AccountName): EffectivePermissions {
    const cached = this.#permissionCache.get(name)
    if (cached !== undefined) return cached
    const account = this.#accounts.get(name)
    if (account === undefined && name !== ANONYMOUS) return NO_PERMISSIONS
    const permissions = resolvePermissions(
      this.isAdmin(name),
      account?.roles ?? [METRICS_ROLE],
      (role) => this.#roles.get(role),
    )
    this.#permissionCache.set(name, permissions)
    return permissions
  }

  isAdmin(name: AccountName): boolean {
    return this.#administrators === undefined
      ? name === ANONYMOUS
      : this.#administrators.names.has(name)
  }

  list(_grant: Grant<AdminAction>): readonly Account[] {
    // The record of `anonymous` on a new installation only says that it has no role.
    return [...this.#accounts.values()].filter(
      ({ name, roles, keys }) => name !== ANONYMOUS || roles.length + keys.length > 0,
    )
  }

  listRoles(_grant: Grant<AdminAction>): readonly Role[] {
    return [...this.#roles.values()]
  }

  apply(entries: readonly AuthEntry[]): void {
    this.#permissionCache.clear()
    for (const entry of entries) {
      if (entry.kind === 'account') this.#put(entry.name, entry.account)
      else if (entry.kind === 'role') setOrDelete(this.#roles, entry.name, entry.role)
      else if (entry.kind === 'signing') {
        setOrDelete(this.#signingKeysById, entry.id, entry.key)
        this.#signingKeys = [...this.#signingKeysById.values()]
        // This entry is never deleted on purpose. If the store loses it, keep the previous
        // restrictions.
      } else this.#administrators = entry.all ?? this.#administrators
    }
    this.onChange?.()
    const list = entries.findLast((entry) => entry.kind === 'administrators')
    if (list !== undefined) this.onAdministratorsChange?.(list.all === undefined)
  }

  #put(name: AccountName, account: Account | undefined): void {
    for (const { id } of this.#accounts.get(name)?.keys ?? []) this.#owners.delete(id)
    for (const { id } of account?.keys ?? []) this.#owners.set(id, name)
    setOrDelete(this.#accounts, name, account)
  }
}

function setOrDelete<K, V>(map: Map<K, V>, key: K, value: V | undefined): void {
  if (value === undefined) map.delete(key)
  else map.set(key, value)
}
