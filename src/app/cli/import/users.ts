import { verifyPassword } from '../../../adapters/passwords/hashes.ts'
import { asObject, asString } from '../../../kernel/json.ts'
import type { User } from '../../../api/administration.ts'
import { ANONYMOUS } from '../../../core/auth/ids.ts'
import { actionOf, parseRight, resourceOf } from '../../../core/auth/permissions.ts'
import { ADMIN_ROLE } from '../../../core/auth/roles.ts'
import { bcryptSaltOf } from '../../../core/auth/state.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { fetchAllPages } from '../../remote/api-client.ts'
import { totalOf } from '../../remote/nacos-http.ts'
import { undefinedIfNotFound, type NacosHttpSession } from '../../remote/nacos-session.ts'
import type { ImportKind, ImportReport } from './report.ts'
import { isRegexResource, translateResource } from './regex-resources.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import { importedRoleName } from './role-names.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import type { RawEnvelope, RawAuthRecord } from '../../remote/nacos-responses.ts'
import { unchecked } from '../../../kernel/encode-params.ts'

const PAGE_SIZE = 100

/**
 * The name prefix of users that Nacos creates at their first LDAP login. Such users have a fixed
 * default password.
 */
const LDAP_PREFIX = 'LDAP_'
const DEFAULT_PASSWORD = 'nacos'
const NACOS_ADMIN_ROLE = 'ROLE_ADMIN'

/**
 * For each kind of auth record, the API path in Nacos 1 and 2, the list path in Nacos 3, and the
 * fields that identify a record.
 */
const KINDS = {
  users: ['/v1/auth/users', '/v3/auth/user/list', ['username']],
  roles: ['/v1/auth/roles', '/v3/auth/role/list', ['role', 'username']],
  permissions: ['/v1/auth/permissions', '/v3/auth/permission/list', ['role', 'resource', 'action']],
} as const satisfies Partial<Record<ImportKind, readonly [string, string, readonly string[]]>>

type AuthKind = keyof typeof KINDS

/** Permissions on what Cairn does not have: AI resources, and routes or pages of Nacos. */
const FOREIGN_RESOURCE = /^(?:\/|console\/|[^:]*:[^:]*:ai\/)/

/** `revoked` is the outcome for a record that somebody has deleted or revoked in Cairn. */
type Outcome = 'created' | 'same' | 'skipped' | 'revoked'

/**
 * Copies users with their password hashes, roles and permissions. Existing records are left
 * unchanged. What was deleted or revoked in Cairn stays so, unless `isForced` is set.
 */
export async function copyUsers(
  from: NacosHttpSession,
  to: NacosHttpSession,
  report: ImportReport,
  { isForced, isFromCairn }: Readonly<Record<'isForced' | 'isFromCairn', boolean>>,
): Promise<void> {
  const lists = new Map<AuthKind, readonly RawAuthRecord[]>()
  for (const kind of ['users', 'roles', 'permissions'] as const) {
    const listed = await listAll(from, kind).catch(undefinedIfNotFound)
    if (listed === undefined) {
      report.reject(kind, 'list', `this Nacos server cannot list ${kind}; omit --users`)
      return
    }
    lists.set(kind, listed)
  }
  const existing = {
    users: await to.call('GET /users'),
    permissions: await listAll(to, 'permissions'),
  }
  const copier = new AccountCopier(to, report, {
    ...existing,
    isFromCairn,
    removals: isForced ? new Set() : await readRemovals(to, existing),
    sourceUsers: new Set(lists.get('users')?.map(({ username }) => asString(username))),
    sourceRoles: new Set([...lists.values()].flat().map(({ role }) => asString(role))),
  })
  for (const [kind, listed] of lists) {
    const totals = { imported: 0, skipped: 0 }
    for (const [name, item] of new Map(listed.map((entry) => [nameOf(kind, entry), entry]))) {
      await report.attempt(kind, name, async () => {
        const outcome = await copier[kind](item)
        if (outcome === 'revoked') report.keepEdit(kind, name)
        else if (outcome !== 'skipped') report.add(kind, outcome)
        totals[outcome === 'skipped' || outcome === 'revoked' ? 'skipped' : 'imported']++
      })
    }
    const source = totalOf(await readPage(from, kind, 1))
    report.compare(kind, 'all namespaces', { source, ...totals })
  }
  copier.warnOfExtraUsers()
  copier.warnOfExtraPermissions()
}

/**
 * Returns the recorded changes, as in `role_taken shop buyers`. Omits the deletion of a user or
 * role that exists again, so that it can get new roles or permissions.
 */
async function readRemovals(
  server: NacosHttpSession,
  { users, permissions }: Pick<InitialState, 'users' | 'permissions'>,
): Promise<ReadonlySet<string>> {
  const revocations = await server.call('GET /access/changes', { revocations: true })
  // What a release before 0.12.0 has revoked is only in the audit log.
  const log = await server.call('GET /access/changes')
  const changes = [...revocations.changes, ...log.changes]
  const removals = new Set(changes.map(({ what, subject }) => `${what} ${subject}`))
  for (const { name } of users) removals.delete(`account_removed ${name}`)
  for (const { role } of permissions) removals.delete(`role_removed ${asString(role)}`)
  return removals
}

interface InitialState {
  /** True if the source is another Cairn, whose permissions are no regular expressions. */
  readonly isFromCairn: boolean
  /** The result of `readRemovals`. It matters only for what Cairn lacks now. */
  readonly removals: ReadonlySet<string>
  /** The users and permissions of Cairn before the import. */
  readonly users: readonly User[]
  readonly permissions: readonly RawAuthRecord[]
  /** The names of all users and roles in Nacos. */
  readonly sourceUsers: ReadonlySet<string>
  readonly sourceRoles: ReadonlySet<string>
}

/** Copies single auth records without granting anyone more than they have in Nacos. */
class AccountCopier {
  readonly #to: NacosHttpSession
  readonly #report: ImportReport
  readonly #initial: InitialState
  readonly #users: ReadonlyMap<string, User>
  readonly #permissions: ReadonlySet<string>
  /** The roles and permissions found in Nacos so far, as Cairn names them. */
  readonly #seenRoles = new Set<string>()
  readonly #seenPermissions = new Set<string>()
  /** The permissions that stand for the regular expressions found in Nacos so far. */
  readonly #translations = new Set<string>()
  /** The role assignments found in Nacos so far, as `ROLE USER`. */
  readonly #seenAssignments = new Set<string>()

  constructor(to: NacosHttpSession, report: ImportReport, initial: InitialState) {
    this.#to = to
    this.#report = report
    this.#initial = initial
    this.#users = new Map(initial.users.map((user) => [user.name, user]))
    this.#permissions = new Set(initial.permissions.map((item) => nameOf('permissions', item)))
    warnOfLdapPasswords(initial.users, report)
  }

  async users({ username, password }: RawAuthRecord): Promise<Outcome> {
    const name = checkUserName(asString(username))
    const existing = this.#users.get(name)
    if (existing === undefined) {
      if (this.#wasRemoved(`account_removed ${name}`)) return 'revoked'
      await createUser(this.#to, name, asString(password), this.#report)
      return 'created'
    }
    if (isNative(existing)) {
      this.#report.warn(`user ${name} already exists in Cairn and keeps its Cairn password`)
    } else if (!name.startsWith(LDAP_PREFIX)) {
      warnOfNewPassword(existing, asString(password), this.#report)
    }
    return 'same'
  }

  async roles(item: RawAuthRecord): Promise<Outcome> {
    const username = checkUserName(asString(item.username))
    const role = this.#roleOf(item)
    // Nacos keeps the roles of a deleted user.
    if (!this.#initial.sourceUsers.has(username)) {
      this.#report.warn(`role ${role} of user ${username} is skipped: Nacos has no such user`)
      return 'skipped'
    }
    const existing = this.#users.get(username)
    const held = existing?.roles ?? []
    const shownRole = role === NACOS_ADMIN_ROLE ? ADMIN_ROLE : role
    this.#seenAssignments.add(`${shownRole} ${username}`)
    if (held.includes(shownRole)) return 'same'
    const revocation =
      shownRole === ADMIN_ROLE
        ? `administrator_removed ${username}`
        : `role_taken ${username} ${role}`
    if (this.#wasRemoved(revocation, `account_removed ${username}`)) return 'revoked'
    if (existing !== undefined && isNative(existing) && !held.includes(ADMIN_ROLE)) {
      const command = formatCommand('role grant', [username, shownRole])
      const advice = `If both are the same user, run: ${command}`
      throw new CairnError('conflict', `Cairn has its own user ${username}. ${advice}`)
    }
    await this.#to.send('POST', KINDS.roles[0], { role, username })
    return 'created'
  }

  async permissions(item: RawAuthRecord): Promise<Outcome> {
    const role = this.#roleOf(item)
    const resource = asString(item.resource)
    if (FOREIGN_RESOURCE.test(resource)) {
      this.#report.warn(`permission ${resource} of role ${role} has no equivalent in Cairn`)
      return 'skipped'
    }
    const action = asString(item.action)
    // This comes first, because an expression for several namespaces is rejected below.
    if (!this.#initial.isFromCairn && isRegexResource(resource))
      this.#warnOfRegex(role, resource, action)
    const form = permissionForm(role, resource, action)
    const name = nameOf('permissions', form)
    const exists = this.#permissions.has(name) || this.#seenPermissions.has(name)
    const revocation = `right_taken ${role} ${form.resource} ${form.action}`
    if (!exists && this.#wasRemoved(revocation, `role_removed ${role}`)) return 'revoked'
    // Cairn's own API also accepts a permission for a role that currently has no users.
    if (!exists) {
      await this.#to.call('POST /roles/rights', { ...form, action: unchecked(form.action) })
      this.#warnOfOtherHolders(role, `${form.resource} ${form.action}`)
    }
    this.#seenPermissions.add(name)
    return exists ? 'same' : 'created'
  }

  /** Names a permission that Nacos reads as a regular expression, until Cairn grants the same. */
  #warnOfRegex(role: string, resource: string, action: string): void {
    // An alternative that is no resource, such as the `b` of `dev:G:config/a|b`, matches nothing.
    const forms = (translateResource(resource) ?? []).flatMap(
      (pattern) => tryParse(() => permissionForm(role, pattern, action)) ?? [],
    )
    for (const form of forms) this.#translations.add(nameOf('permissions', form))
    const missing = forms.filter((form) => !this.#permissions.has(nameOf('permissions', form)))
    if (forms.length > 0 && missing.length === 0) return
    const allow = (pattern: string): string => formatCommand('role allow', [role, pattern, action])
    const advice =
      forms.length === 0
        ? `No pattern means the same, so allow each name that it needs: ${allow('RESOURCE')}`
        : `To grant the same, run: ${missing.map((form) => allow(form.resource)).join(' && ')}`
    this.#report.warn(
      `permission ${resource} of role ${role} is a regular expression in Nacos, ` +
        `but in Cairn only * is a wildcard. ${advice}`,
    )
  }

  /** Warns about each imported user, and each role of such a user, that Nacos does not have. */
  warnOfExtraUsers(): void {
    for (const [name, { imported, roles }] of this.#users) {
      if (imported !== true) continue
      if (!this.#initial.sourceUsers.has(name)) {
        this.#report.warnOfSurplus(`imported user ${name}`, formatCommand('user delete', [name]))
        continue
      }
      for (const role of roles) {
        if (this.#seenAssignments.has(`${role} ${name}`)) continue
        const command = formatCommand('role revoke', [name, role])
        this.#report.warnOfSurplus(`role ${role} of user ${name}`, command)
      }
    }
  }

  /** Warns about each permission that only Cairn has, in a role of Nacos or of an imported user. */
  warnOfExtraPermissions(): void {
    const imported = this.#initial.users.filter((user) => user.imported === true)
    const roles = this.#seenRoles.union(new Set(imported.flatMap((user) => user.roles)))
    for (const item of this.#initial.permissions) {
      const role = asString(item.role)
      const name = nameOf('permissions', item)
      if (!roles.has(role) || this.#seenPermissions.has(name) || this.#translations.has(name))
        continue
      const right = [role, asString(item.resource), asString(item.action)]
      this.#report.warnOfSurplus(`permission ${name}`, formatCommand('role disallow', right))
    }
  }

  /** Warns if a new permission of `role` reaches users that have the role only in Cairn. */
  #warnOfOtherHolders(role: string, permission: string): void {
    const holders = [...this.#users].flatMap(([name, user]) => {
      if (!user.roles.includes(role)) return []
      return isNative(user) || !this.#seenAssignments.has(`${role} ${name}`) ? [name] : []
    })
    if (holders.length === 0) return
    this.#report.warn(
      `role ${role} already exists in Cairn and gains the permission ${permission}, ` +
        `which now also applies to: ${holders.join(', ')}`,
    )
  }

  #wasRemoved(...changes: readonly string[]): boolean {
    return changes.some((change) => this.#initial.removals.has(change))
  }

  #roleOf({ role }: RawAuthRecord): string {
    const original = asString(role)
    const name = importedRoleName(original, this.#initial.sourceRoles)
    if (name !== original) {
      this.#report.warn(
        `role ${original} is named ${name}: its name is reserved or invalid in Cairn`,
      )
    }
    this.#seenRoles.add(name)
    return name
  }
}

/** Returns a permission as Cairn lists it. Throws if the resource or the action is invalid. */
function permissionForm(
  role: string,
  resource: string,
  action: string,
): Readonly<Record<'role' | 'resource' | 'action', string>> {
  const parsed = parseRight(resource, action)
  return { role, resource: resourceOf(parsed), action: actionOf(parsed) }
}

/** Throws for the name whose roles would apply to every unauthenticated client. */
function checkUserName(name: string): string {
  if (name !== ANONYMOUS) return name
  throw invalid(`${name} stands for unauthenticated clients in Cairn: use another user name`)
}

/** Returns true for a user with credentials that did not come from an import. */
function isNative({ imported, password, keys }: User): boolean {
  return imported !== true && (password || keys.length > 0)
}

async function createUser(
  to: NacosHttpSession,
  username: string,
  sourceHash: string,
  report: ImportReport,
): Promise<void> {
  const isLdap = username.startsWith(LDAP_PREFIX)
  const hash = isLdap ? '' : sourceHash
  await to.call('POST /users', { username, hash, imported: true })
  const command = formatCommand('user set', [username], { password: true })
  if (hash === '') {
    const why = isLdap ? 'Cairn does not support LDAP' : 'Nacos did not return its hash'
    report.warn(`user ${username} has no password, because ${why}. Set one: ${command}`)
  } else if (verifyPassword(DEFAULT_PASSWORD, hash)) {
    report.warn(`user ${username} has the default password of Nacos. Change it: ${command}`)
  }
}

/** Warns if an imported user's password may have been changed in Nacos since its import. */
function warnOfNewPassword(user: User, hash: string, report: ImportReport): void {
  const salt = bcryptSaltOf(hash)
  if (salt === undefined || salt === user.importedSalt) return
  const { name } = user
  const command = formatCommand('user set', [name], { password: true })
  const change = user.importedSalt === undefined ? 'may have' : 'has'
  report.warn(
    `user ${name} ${change} a newer password in Nacos, which is not imported. ` +
      `Unless you have set it in Cairn, do so: ${command}`,
  )
}

/**
 * Warns about each LDAP user that already has a password in Cairn. That password may be Nacos'
 * default, because earlier Cairn releases imported it.
 */
function warnOfLdapPasswords(users: readonly User[], report: ImportReport): void {
  for (const user of users) {
    const { name } = user
    if (!name.startsWith(LDAP_PREFIX) || !user.password) continue
    report.warn(
      `user ${name} may have the default password of Nacos from an earlier import. ` +
        `Unless you have changed it, do so: ` +
        formatCommand('user set', [name], { password: true }),
    )
  }
}

function nameOf(kind: AuthKind, item: RawAuthRecord): string {
  return KINDS[kind][2].map((name) => asString(item[name])).join(' ')
}

async function listAll(
  server: NacosHttpSession,
  kind: AuthKind,
): Promise<readonly RawAuthRecord[]> {
  return fetchAllPages((pageNo) => readPage(server, kind, pageNo))
}

async function readPage(
  server: NacosHttpSession,
  kind: AuthKind,
  pageNo: number,
): Promise<unknown> {
  const [v1Path, v3Path] = KINDS[kind]
  const query = { search: 'accurate', pageNo, pageSize: PAGE_SIZE }
  const page = await server.read(v1Path, query).catch(undefinedIfNotFound)
  return page ?? asObject<RawEnvelope>(await server.read(v3Path, query)).data
}
