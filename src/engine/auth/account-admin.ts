import {
  ANONYMOUS,
  checkDistinctName,
  securityStamp,
  type AccountName,
  type RoleName,
  type SecurityStamp,
} from '../../core/auth/ids.ts'
import {
  accountEntry,
  ACCOUNT_PREFIX,
  administratorsEntry,
  roleEntry,
  ROLE_PREFIX,
} from '../../core/auth/storage-format.ts'
import {
  isKeyExpired,
  canLogIn,
  formatApiKey,
  generateApiKey,
  newPassword,
  secretHash,
} from '../../core/auth/api-keys.ts'
import {
  actionOf,
  isSamePermission,
  resourceOf,
  type Permission,
} from '../../core/auth/permissions.ts'
import {
  ADMIN_ROLE,
  ANONYMOUS_ACCOUNT,
  builtInPermissions,
  extendsBuiltInRole,
  isBuiltInRole,
  METRICS_ROLE,
} from '../../core/auth/roles.ts'
import {
  bcryptSaltOf,
  API_KEYS_MAX,
  PERMISSIONS_MAX,
  ROLES_PER_ACCOUNT_MAX,
  type Account,
  type ApiKey,
} from '../../core/auth/state.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { recordResourceOf, type RecordRight } from '../../core/auth/record-rights.ts'
import { CairnError, invalid } from '../../kernel/errors.ts'
import type { Grant } from './authorizer.ts'
import type { AdminAction, ChangePassword } from './actions.ts'
import type { Accounts } from './accounts.ts'
import type { Audit } from './audit.ts'
import { LoginRecords } from './login-records.ts'
import type { StoreClient, MaybePromise } from '../store/store-client.ts'
import type { EngineClock, Passwords } from '../ports.ts'
import { isExternal, type ExternalUser } from '../../core/auth/external-users.ts'
import { isWeakPassword } from '../../core/auth/weak-passwords.ts'
import { firstPasswordIdOf } from '../../core/auth/credential.ts'

const ACCOUNTS_MAX = 10_000
const ROLES_MAX = 10_000

const NOT_FOUND = { changes: [], outcome: 'not_found' } as const
const EXISTS = { changes: [], outcome: 'exists' } as const
const LAST_ADMIN = { changes: [], outcome: 'last_administrator' } as const
const UNCHANGED = { changes: [], outcome: 'unchanged' } as const
const DONE = 'done'

type Done = typeof DONE

const CANNOT_REMOVE_ANONYMOUS =
  ANONYMOUS + ' represents unauthenticated clients and cannot be removed: revoke its roles instead'

export interface NewAccount {
  readonly name: AccountName
  /** Undefined for an account that authenticates only with machine keys. */
  readonly password: string | undefined
  /** A password hash in Nacos' format, used instead of `password`. */
  readonly hash?: string | undefined
  /** Set for an account that `cairn import nacos` creates. */
  readonly isImported?: true | undefined
  readonly roles: readonly RoleName[]
  readonly isAdmin: boolean
}

export interface AccountAdminDeps {
  readonly accounts: Accounts
  readonly durable: Pick<StoreClient, 'write' | 'afterSync'>
  readonly passwords: Pick<Passwords, 'hash' | 'verify' | 'random'>
  readonly audit: Pick<Audit, 'write'>
  readonly clock: Pick<EngineClock, 'wall'>
}

const STAMP_BYTES = 8
const PASSWORD_BYTES_MIN = 8
const PASSWORD_BYTES_MAX = 256

/** Administrative operations on accounts, roles and machine keys. Every change is audited. */
export class AccountAdmin {
  readonly loginRecords: LoginRecords
  readonly #deps: AccountAdminDeps

  constructor(deps: AccountAdminDeps) {
    this.#deps = deps
    this.loginRecords = new LoginRecords(deps)
  }

  /**
   * Waits until this server has applied all writes acknowledged in the cluster. Call it before
   * looking up data on which a change depends.
   */
  sync(grant: Grant<AdminAction>): MaybePromise<void> {
    return this.#deps.durable.afterSync(grant, () => undefined)
  }

  /** Generates a random password, for callers that do not supply one. */
  generatePassword(): string {
    return newPassword((bytes) => this.#deps.passwords.random(bytes))
  }

  /** Creates an administrator, or promotes the account of that name. */
  async createFirstAdmin(
    grant: Grant<AdminAction>,
    name: AccountName,
    password: string,
  ): Promise<void> {
    const outcome = await this.create(grant, { name, password, roles: [], isAdmin: true })
    if (outcome === 'exists') await this.setAdmin(grant, name, true)
  }

  async create(grant: Grant<AdminAction>, input: NewAccount): Promise<Done | 'exists'> {
    const { password, hash: importedHash, isAdmin, ...fields } = input
    for (const role of fields.roles) checkRole(role)
    if (isAdmin && password !== undefined) checkAdminPassword(password)
    const hash = importedHash ?? (password === undefined ? undefined : await this.#hash(password))
    const importedSalt = bcryptSaltOf(importedHash)
    const account = { ...fields, password: hash, importedSalt, stamp: this.#newStamp(), keys: [] }
    const { name } = account
    const subject = [name, ...(isAdmin ? [ADMIN_ROLE] : []), ...fields.roles].join(' ')
    return this.#deps.audit.write(grant, 'account_created', subject, () => {
      if (this.#exists(name) || name === ANONYMOUS) return EXISTS
      this.#checkNewName(name)
      const changes = [accountEntry(account), ...this.loginRecords.firstSigningKeyEntries()]
      if (isAdmin) changes.push(this.#adminEntry(name, true))
      return { changes, outcome: DONE }
    })
  }

  /**
   * Creates or updates the account of a single sign-on user, and returns it. Writes only if the
   * roles have changed, so known users sign in without a quorum. A user without roles loses the
   * account, and so all sessions, and is rejected with `permission_denied`.
   */
  async admit(grant: Grant<AdminAction>, user: ExternalUser): Promise<Account> {
    if (this.#planAdmission(user).length > 0) {
      const subject = [this.#findExternal(user)?.name ?? user.name, ...user.roles].join(' ')
      // A lagging replica must not hide a local user, nor bring back a former administrator.
      await this.sync(grant)
      await this.#deps.audit.write(grant, 'sso_roles_set', subject, () => {
        return { changes: this.#planAdmission(user), outcome: DONE }
      })
    }
    const account = this.#findExternal(user)
    if (account !== undefined && user.roles.length > 0) return account
    const problem = `no group of ${user.name} has a role in oidc.roles`
    throw new CairnError('permission_denied', `${problem}: ${user.groupsText}`)
  }

  #planAdmission(user: ExternalUser): readonly EntryChange[] {
    const { accounts } = this.#deps
    const known = this.#findExternal(user)
    if (known === undefined && user.roles.length === 0) return []
    const account = known ?? this.#newExternal(user)
    const { name } = account
    const isAdmin = user.roles.includes(ADMIN_ROLE)
    const roles = user.roles.filter((role) => role !== ADMIN_ROLE)
    if (roles.length > ROLES_PER_ACCOUNT_MAX)
      throw limitError('roles per account', ROLES_PER_ACCOUNT_MAX)
    const admins = accounts.isAdmin(name) === isAdmin ? [] : [this.#adminEntry(name, isAdmin)]
    if (user.roles.length === 0)
      return [{ key: ACCOUNT_PREFIX + name, value: undefined }, ...admins]
    if (admins.length === 0 && known?.roles.join() === roles.join()) return []
    const signingKeys = this.loginRecords.firstSigningKeyEntries()
    return [accountEntry({ ...account, roles }), ...admins, ...signingKeys]
  }

  #findExternal({ externalId }: ExternalUser): Account | undefined {
    const { accounts } = this.#deps
    return Array.from(accounts.names(), (name) => accounts.find(name)).find(
      (account) => account?.externalId === externalId && isExternal(account),
    )
  }

  #newExternal({ name, externalId, emailCheckFailure }: ExternalUser): Account {
    if (emailCheckFailure !== undefined) {
      const problem = 'cannot find out whether your email address is verified'
      throw new CairnError('permission_denied', `${problem}: ${emailCheckFailure}`)
    }
    if (this.#find(name) !== undefined) {
      throw new CairnError('permission_denied', `the user name ${name} belongs to another account`)
    }
    this.#checkNewName(name)
    return { name, externalId, password: undefined, stamp: this.#newStamp(), roles: [], keys: [] }
  }

  #checkNewName(name: AccountName): void {
    const { accounts } = this.#deps
    checkDistinctName(name, accounts.names())
    if (accounts.sizes.accounts >= ACCOUNTS_MAX) throw limitError('accounts', ACCOUNTS_MAX)
  }

  /** Changes the password and invalidates its tokens. The present password changes nothing. */
  async setPassword(
    grant: Grant<AdminAction | ChangePassword>,
    name: AccountName,
    password: string,
    check?: (before: Account) => void,
  ): Promise<Done | 'not_found'> {
    const hash = await this.#hash(password)
    const stamp = this.#newStamp()
    // A lagging replica must not take a former password for the present one.
    await this.#deps.durable.afterSync(grant, () => undefined)
    const before = this.#find(name)
    const isSame = await this.#deps.passwords.verify(password, before?.password)
    const outcome = await this.#deps.audit.write(grant, 'password_changed', name, () => {
      const account = this.#find(name)
      if (account === undefined) return NOT_FOUND
      requireLocal(account)
      check?.(account)
      if (isSame && account.stamp === before?.stamp) return UNCHANGED
      if (name !== ANONYMOUS && this.#deps.accounts.isAdmin(name)) checkAdminPassword(password)
      const firstPasswordId = firstPasswordIdOf(account)
      const changed = { ...account, password: hash, stamp, firstPasswordId, signedOut: undefined }
      return { changes: [accountEntry(changed)], outcome: DONE }
    })
    return outcome === 'not_found' ? outcome : DONE
  }

  /** Removes an account, unless it is the last administrator that can log in. */
  remove(
    grant: Grant<AdminAction>,
    name: AccountName,
  ): MaybePromise<Done | 'not_found' | 'last_administrator'> {
    if (name === ANONYMOUS) throw invalid(CANNOT_REMOVE_ANONYMOUS)
    return this.#deps.audit.write(grant, 'account_removed', name, () => {
      if (!this.#exists(name)) return NOT_FOUND
      const changes: EntryChange[] = [{ key: ACCOUNT_PREFIX + name, value: undefined }]
      if (this.#deps.accounts.administrators?.names.has(name) === true) {
        if (this.#isLastAdministrator(name)) return LAST_ADMIN
        changes.push(this.#adminEntry(name, false))
      }
      return { changes, outcome: DONE }
    })
  }

  /**
   * Grants or revokes administrator status. Making `anonymous` an administrator disables
   * authentication.
   */
  setAdmin(
    grant: Grant<AdminAction>,
    name: AccountName,
    isAdmin: boolean,
  ): MaybePromise<Done | 'not_found' | 'last_administrator'> {
    const operation = isAdmin ? 'administrator_added' : 'administrator_removed'
    return this.#deps.audit.write(grant, operation, name, () => {
      if (name !== ANONYMOUS && !this.#exists(name)) return NOT_FOUND
      const { accounts } = this.#deps
      const isUnchanged =
        accounts.administrators !== undefined && accounts.isAdmin(name) === isAdmin
      if (isUnchanged) return { changes: [], outcome: DONE }
      if (isAdmin) requireLocal(accounts.find(name))
      if (!isAdmin && this.#isLastAdministrator(name)) return LAST_ADMIN
      return { changes: [this.#adminEntry(name, isAdmin)], outcome: DONE }
    })
  }

  assignRole(
    grant: Grant<AdminAction>,
    name: AccountName,
    role: RoleName,
  ): MaybePromise<Done | 'not_found' | 'exists'> {
    checkRole(role)
    const subject = `${name} ${role}`
    return this.#deps.audit.write(grant, 'role_given', subject, () => {
      const account = this.#find(name)
      if (account === undefined) return NOT_FOUND
      if (account.roles.includes(role)) return EXISTS
      requireLocal(account)
      if (account.roles.length >= ROLES_PER_ACCOUNT_MAX) {
        throw limitError('roles per account', ROLES_PER_ACCOUNT_MAX)
      }
      return {
        changes: [accountEntry({ ...account, roles: [...account.roles, role] })],
        outcome: DONE,
      }
    })
  }

  /**
   * Removes a role from an account. Returns `not_found` if the account or the assignment does not
   * exist.
   */
  revokeRole(
    grant: Grant<AdminAction>,
    name: AccountName,
    role: RoleName,
  ): MaybePromise<Done | 'not_found'> {
    return this.#updateAccount(grant, 'role_taken', `${name} ${role}`, name, (account) => {
      const roles = account.roles.filter((assigned) => assigned !== role)
      return roles.length === account.roles.length ? undefined : { ...account, roles }
    })
  }

  /**
   * Creates a machine key and returns its plain text, which is not stored. Returns undefined if the
   * account does not exist.
   */
  async addKey(
    grant: Grant<AdminAction>,
    name: AccountName,
    { endsAt, note }: Pick<ApiKey, 'endsAt' | 'note'>,
  ): Promise<string | undefined> {
    const { passwords, clock } = this.#deps
    const generated = generateApiKey((bytes) => passwords.random(bytes))
    const key = { id: generated.id, hash: secretHash(generated.secret), endsAt, note }
    const subject = `${name} ${generated.id}`
    const outcome = await this.#updateAccount(grant, 'key_added', subject, name, (account) => {
      requireLocal(account)
      // Expired keys stay while there is room, so that the status can name their clients.
      const isFull = account.keys.length >= API_KEYS_MAX
      const keys = account.keys.filter((old) => !isFull || !isKeyExpired(old, clock.wall()))
      if (keys.length >= API_KEYS_MAX) throw limitError('API keys per user', API_KEYS_MAX)
      return { ...account, keys: [...keys, key] }
    })
    return outcome === DONE ? formatApiKey(generated) : undefined
  }

  /**
   * Revokes a machine key. Returns `not_found` for an unknown id, so that a typo cannot leave a
   * leaked key active unnoticed.
   */
  removeKey(
    grant: Grant<AdminAction>,
    name: AccountName,
    id: string,
  ): MaybePromise<Done | 'not_found'> {
    return this.#updateAccount(grant, 'key_removed', `${name} ${id}`, name, (account) => {
      const keys = account.keys.filter((key) => key.id !== id)
      return keys.length === account.keys.length ? undefined : { ...account, keys }
    })
  }

  addPermission(
    grant: Grant<AdminAction>,
    name: RoleName,
    permission: Permission,
  ): MaybePromise<Done | 'exists'> {
    checkRole(name)
    const subject = `${name} ${resourceOf(permission)} ${actionOf(permission)}`
    return this.#deps.audit.write(grant, 'right_given', subject, () => {
      const role = this.#deps.accounts.role(name)
      const permissions = role?.rights ?? builtInPermissions(name) ?? []
      if (permissions.some((other) => isSamePermission(other, permission))) return EXISTS
      if (extendsBuiltInRole(name, permission)) throw builtInRoleError(name)
      if (permissions.length >= PERMISSIONS_MAX)
        throw limitError('permissions per role', PERMISSIONS_MAX)
      if (role === undefined && this.#deps.accounts.sizes.roles >= ROLES_MAX)
        throw limitError('roles', ROLES_MAX)
      return {
        changes: [roleEntry({ ...role, name, rights: [...permissions, permission] })],
        outcome: DONE,
      }
    })
  }

  removePermission(
    grant: Grant<AdminAction>,
    name: RoleName,
    permission: Permission,
  ): MaybePromise<Done | 'not_found'> {
    const subject = `${name} ${resourceOf(permission)} ${actionOf(permission)}`
    return this.#deps.audit.write(grant, 'right_taken', subject, () => {
      const role = this.#deps.accounts.role(name)
      const permissions = role?.rights ?? builtInPermissions(name) ?? []
      const remaining = permissions.filter((other) => !isSamePermission(other, permission))
      if (remaining.length === permissions.length) return NOT_FOUND
      return { changes: [roleEntry({ ...role, name, rights: remaining })], outcome: DONE }
    })
  }

  /** Adds or removes a permission for DNS records. Returns `unchanged` if it already is so. */
  setRecordRight(
    grant: Grant<AdminAction>,
    name: RoleName,
    right: RecordRight,
    isGiven: boolean,
  ): MaybePromise<Done | 'unchanged'> {
    checkRole(name)
    const subject = `${name} ${recordResourceOf(right)} ${right.action}`
    const operation = isGiven ? 'right_given' : 'right_taken'
    return this.#deps.audit.write<Done | 'unchanged'>(grant, operation, subject, () => {
      const role = this.#deps.accounts.role(name)
      const before = role?.recordRights ?? []
      const others = before.filter((it) => it.names !== right.names || it.action !== right.action)
      if (others.length < before.length === isGiven) return { changes: [], outcome: 'unchanged' }
      if (isGiven && isBuiltInRole(name)) throw builtInRoleError(name)
      if (others.length >= PERMISSIONS_MAX)
        throw limitError('permissions per role', PERMISSIONS_MAX)
      if (role === undefined && this.#deps.accounts.sizes.roles >= ROLES_MAX)
        throw limitError('roles', ROLES_MAX)
      const rights = role?.rights ?? builtInPermissions(name) ?? []
      const recordRights = isGiven ? [...others, right] : others
      return { changes: [roleEntry({ ...role, name, rights, recordRights })], outcome: DONE }
    })
  }

  removeRole(grant: Grant<AdminAction>, name: RoleName): MaybePromise<Done | 'not_found'> {
    return this.#deps.audit.write(grant, 'role_removed', name, () => {
      if (this.#deps.accounts.role(name) === undefined) return NOT_FOUND
      return { changes: [{ key: ROLE_PREFIX + name, value: undefined }], outcome: DONE }
    })
  }

  /**
   * Updates an account with an audited write. Returns `not_found` if the account does not exist or
   * `change` returns undefined.
   */
  #updateAccount(
    grant: Grant<AdminAction>,
    operation: string,
    subject: string,
    name: AccountName,
    change: (account: Account) => Account | undefined,
  ): MaybePromise<Done | 'not_found'> {
    return this.#deps.audit.write(grant, operation, subject, () => {
      const account = this.#find(name)
      const changed = account && change(account)
      if (changed === undefined) return NOT_FOUND
      return { changes: [accountEntry(changed)], outcome: DONE }
    })
  }

  async #hash(password: string): Promise<string> {
    checkPasswordLength(password)
    return await this.#deps.passwords.hash(password)
  }

  #newStamp(): SecurityStamp {
    return securityStamp(this.#deps.passwords.random(STAMP_BYTES).toHex())
  }

  #isLastAdministrator(name: AccountName): boolean {
    const { accounts, clock } = this.#deps
    const others = [...(accounts.administrators?.names ?? [])].filter((admin) => admin !== name)
    return !others.some((admin) => {
      const account = accounts.find(admin)
      return admin === ANONYMOUS || (account !== undefined && canLogIn(account, clock.wall()))
    })
  }

  #adminEntry(name: AccountName, isAdmin: boolean): EntryChange {
    const { administrators } = this.#deps.accounts
    const names = new Set(administrators?.names ?? (isAdmin ? [ANONYMOUS] : []))
    if (isAdmin) names.add(name)
    else names.delete(name)
    return administratorsEntry({ ...administrators, names })
  }

  /**
   * Looks up an account. `anonymous` has no stored entry until its roles change, so it falls back
   * to a default.
   */
  #find(name: AccountName): Account | undefined {
    return this.#deps.accounts.find(name) ?? (name === ANONYMOUS ? ANONYMOUS_ACCOUNT : undefined)
  }

  #exists(name: AccountName): boolean {
    return this.#deps.accounts.find(name) !== undefined
  }
}

/** Throws for a single sign-on account, whose access must end when the provider says so. */
function requireLocal(account: Account | undefined): void {
  if (account === undefined || !isExternal(account)) return
  const rule = 'it gets its roles from oidc.roles, and has no password or API key'
  throw new CairnError('conflict', `${account.name} is a single sign-on account: ${rule}`)
}

function checkRole(role: RoleName): void {
  if (role !== METRICS_ROLE && builtInPermissions(role)?.length === 0) {
    throw invalid(
      `the role ${role} needs a namespace ID after the @: ASCII letters, digits, _ and -`,
    )
  }
  if (role !== ADMIN_ROLE) return
  const reason = 'administrators already have all permissions'
  const message = `the role name ${ADMIN_ROLE} is reserved: ${reason}`
  throw invalid(message)
}

function builtInRoleError(role: RoleName): CairnError {
  const advice = 'add the permission to a role of your own, and grant that role too'
  return invalid(`the role ${role} is built in, so it cannot get further permissions: ${advice}`)
}

function limitError(subject: string, max: number): CairnError {
  const message = `the limit of ${max} ${subject} has been reached`
  return new CairnError('too_large', message, { reason: 'limit', values: [max] })
}

/** Throws `invalid_argument` if the password is too short or too long. */
function checkPasswordLength(password: string): void {
  const bytes = new TextEncoder().encode(password).length
  if (bytes >= PASSWORD_BYTES_MIN && bytes <= PASSWORD_BYTES_MAX) return
  throw invalid(`a password must be ${PASSWORD_BYTES_MIN} to ${PASSWORD_BYTES_MAX} bytes long`)
}

/** Throws `invalid_argument` if the password is invalid, or too common for an administrator. */
export function checkAdminPassword(password: string): void {
  checkPasswordLength(password)
  if (!isWeakPassword(password)) return
  throw invalid('this password is very common, so an administrator cannot have it: choose another')
}
