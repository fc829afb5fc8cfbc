import { tryParse } from '../../kernel/try-parse.ts'
import { parseNamespaceId } from '../registry/ids.ts'
import { ANONYMOUS, NO_STAMP, parseRoleName, type RoleName } from './ids.ts'
import {
  isSamePermission,
  permissionCovers,
  appliesToNamespace,
  type RequiredPermission,
  type Permission,
} from './permissions.ts'
import { coversRecord, type RecordRight } from './record-rights.ts'
import type { Account, Role } from './state.ts'
import type { ServiceScope } from '../registry/rules/scopes.ts'

/**
 * Role name that is displayed for administrators. It is not a stored role, because administrators
 * are kept in a separate list. No real role can have this name.
 */
export const ADMIN_ROLE: RoleName = parseRoleName('admin')

/** The role that may read the server's metrics. */
export const METRICS_ROLE: RoleName = parseRoleName('metrics')

/**
 * The `anonymous` account of a store that has no record of it, which means an installation from
 * before 0.12.0. A new installation stores the account without roles.
 */
export const ANONYMOUS_ACCOUNT: Account = {
  name: ANONYMOUS,
  password: undefined,
  stamp: NO_STAMP,
  roles: [METRICS_ROLE],
  keys: [],
}

/**
 * The role that lets unauthenticated clients read and write the namespaces that do not require a
 * login yet. It allows enabling authentication one namespace at a time.
 */
export const STILL_OPEN_ROLE: RoleName = parseRoleName('still-open')

export function stillOpenRole(except: readonly string[]): Role {
  const all = { namespace: '*', group: '*', subject: '*', name: '*', read: true, write: true }
  return { name: STILL_OPEN_ROLE, rights: [{ ...all, subject: '*', except }] }
}

/** Built-in roles that exist for every namespace, such as `reader@prod`. */
const NAMESPACE_ROLES: ReadonlyMap<
  string,
  readonly Pick<Permission, 'subject' | 'read' | 'write'>[]
> = new Map([
  // For applications, which register, discover services and read configs.
  [
    'client',
    [
      { subject: 'naming', read: true, write: true },
      { subject: 'config', read: true, write: false },
    ],
  ],
  ['reader', [{ subject: '*', read: true, write: false }]],
  ['writer', [{ subject: '*', read: true, write: true }]],
])

/**
 * Returns the permissions of a built-in role, or undefined if the role is not built in. A role for
 * an invalid namespace ID has no permissions.
 */
export function builtInPermissions(role: RoleName): readonly Permission[] | undefined {
  if (role === METRICS_ROLE) return []
  const at = role.indexOf('@')
  const permissions = NAMESPACE_ROLES.get(role.slice(0, at))
  if (at < 0 || permissions === undefined) return undefined
  const namespace = tryParse(() => parseNamespaceId(role.slice(at + 1)))
  if (namespace === undefined) return []
  return permissions.map(({ subject, read, write }) => {
    return { namespace, group: '*', subject, name: '*', read, write }
  })
}

/**
 * Returns true if a permission would make a built-in role grant more than its name says. Its own
 * permissions may be given back after they were revoked.
 */
export function extendsBuiltInRole(role: RoleName, permission: Permission): boolean {
  const own = role === STILL_OPEN_ROLE ? [] : builtInPermissions(role)
  return own !== undefined && !own.some((other) => isSamePermission(other, permission))
}

export function isBuiltInRole(role: RoleName): boolean {
  return role === STILL_OPEN_ROLE || builtInPermissions(role) !== undefined
}

/** Everything that an account may do, combined from its roles. */
export interface EffectivePermissions {
  readonly isAdmin: boolean
  readonly roles: ReadonlySet<RoleName>
  readonly permissions: readonly Permission[]
  /** Absent if there are none. */
  readonly recordRights?: readonly RecordRight[] | undefined
}

export const NO_PERMISSIONS: EffectivePermissions = {
  isAdmin: false,
  roles: new Set(),
  permissions: [],
}

/** Combines the permissions of the given roles. Unknown roles grant nothing. */
export function resolvePermissions(
  isAdmin: boolean,
  roles: readonly RoleName[],
  find: (name: RoleName) => Role | undefined,
): EffectivePermissions {
  const permissions = roles.flatMap((name) => find(name)?.rights ?? builtInPermissions(name) ?? [])
  const recordRights = roles.flatMap((name) => find(name)?.recordRights ?? [])
  const all = { isAdmin, roles: new Set(roles), permissions }
  return recordRights.length === 0 ? all : { ...all, recordRights }
}

export function mergePermissions(
  a: EffectivePermissions,
  b: EffectivePermissions,
): EffectivePermissions {
  return {
    isAdmin: a.isAdmin || b.isAdmin,
    roles: a.roles.union(b.roles),
    permissions: b.permissions.length === 0 ? a.permissions : [...a.permissions, ...b.permissions],
    recordRights: b.recordRights?.concat(a.recordRights ?? []) ?? a.recordRights,
  }
}

export function hasPermissions(granted: EffectivePermissions): boolean {
  return granted.permissions.length > 0 || hasRecordRight(granted, 'read')
}

/** Returns true if the verb is permitted on at least one DNS record. */
export function hasRecordRight(
  { isAdmin, recordRights = [] }: EffectivePermissions,
  verb: RequiredPermission['verb'],
): boolean {
  return isAdmin || recordRights.some(({ action }) => verb === 'read' || action !== 'r')
}

export function isPermittedOnRecord(
  { isAdmin, recordRights = [] }: EffectivePermissions,
  verb: RequiredPermission['verb'],
  name: string,
  isBelow: boolean,
): boolean {
  return isAdmin || recordRights.some((right) => coversRecord(right, verb, name, isBelow))
}

export function isPermitted(granted: EffectivePermissions, required: RequiredPermission): boolean {
  return (
    granted.isAdmin ||
    granted.permissions.some((permission) => permissionCovers(permission, required))
  )
}

/** Returns true if any permission applies to the namespace. */
export function canAccessNamespace(
  { isAdmin, permissions }: EffectivePermissions,
  namespace: string,
): boolean {
  return isAdmin || permissions.some((permission) => appliesToNamespace(permission, namespace))
}

/** Returns true if the verb is permitted on at least one resource of this type in the namespace. */
export function isPermittedOnAny(
  { isAdmin, permissions }: EffectivePermissions,
  { verb, subject, namespace }: Pick<RequiredPermission, 'verb' | 'subject' | 'namespace'>,
): boolean {
  return (
    isAdmin ||
    permissions.some((permission) => {
      const matchesType = permission.subject === '*' || permission.subject === subject
      return permission[verb] && matchesType && appliesToNamespace(permission, namespace)
    })
  )
}

/** Returns true if the permissions allow writing at least one config in any namespace. */
export function mayWriteAnyConfig({ isAdmin, permissions }: EffectivePermissions): boolean {
  return isAdmin || permissions.some(({ write, subject }) => write && subject !== 'naming')
}

/** Returns the services that the permissions allow reading or writing. */
export function permittedServices(
  { isAdmin, permissions }: EffectivePermissions,
  verb: RequiredPermission['verb'],
): readonly ServiceScope[] {
  if (isAdmin) return [{ namespace: '*', group: '*', name: '*' }]
  return permissions
    .filter((permission) => permission[verb] && permission.subject !== 'config')
    .map(({ namespace, group, name, except }) => ({ namespace, group, name, except }))
}
