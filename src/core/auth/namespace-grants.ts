// Roles name a namespace by its ID, so they also apply to a later namespace with that ID.

import type { EntryChange } from '../store/write.ts'
import type { AuditRecord } from './audit-records.ts'
import { ANONYMOUS, type RoleName } from './ids.ts'
import type { Permission } from './permissions.ts'
import { accountEntry, roleEntry } from './storage-format.ts'
import { builtInPermissions } from './roles.ts'
import type { Account, Role } from './state.ts'

type FindRole = (name: RoleName) => Role | undefined

/** A user's role that names a namespace. */
export interface NamespaceGrant {
  readonly namespace: string
  readonly account: string
  readonly role: string
}

/** Lists the grants of an account. A pattern such as `team-*` names no single namespace. */
export function listNamespaceGrants(
  { name: account, roles }: Account,
  findRole: FindRole,
): readonly NamespaceGrant[] {
  return roles.flatMap((role) => {
    const ids = new Set(permissionsOf(role, findRole).map(({ namespace }) => namespace))
    return [...ids]
      .filter((id) => !id.includes('*'))
      .map((namespace) => ({ namespace, account, role }))
  })
}

/**
 * Returns the writes that end the grants of `anonymous` for a namespace. A role that also covers
 * other namespaces loses only those permissions, and stays unchanged if a named user has it too.
 */
export function planAnonymousRevocation(
  namespace: string,
  accounts: readonly Account[],
  findRole: FindRole,
): readonly EntryChange[] {
  const anonymous = accounts.find(({ name }) => name === ANONYMOUS)
  if (anonymous === undefined) return []
  const changes: EntryChange[] = []
  const roles = new Set(anonymous.roles)
  for (const name of anonymous.roles) {
    const all = permissionsOf(name, findRole)
    const rights = all.filter((permission) => permission.namespace !== namespace)
    if (rights.length === all.length) continue
    if (rights.length + (findRole(name)?.recordRights?.length ?? 0) === 0) roles.delete(name)
    else if (!accounts.some((other) => other !== anonymous && other.roles.includes(name)))
      changes.push(roleEntry({ ...findRole(name), name, rights }))
  }
  if (roles.size === anonymous.roles.length) return changes
  return [...changes, accountEntry({ ...anonymous, roles: [...roles] })]
}

/** Returns true if the namespace was deleted after the grant was made. `audit` is newest first. */
export function predatesDeletion(
  { namespace, account, role }: NamespaceGrant,
  audit: readonly AuditRecord[],
): boolean {
  const latest = audit.find(({ what, subject }) => {
    if (what === 'role_given') return subject === `${account} ${role}`
    if (what === 'right_given') return subject.startsWith(`${role} ${namespace}:`)
    return (what === 'opened' || what === 'namespace_removed') && subject === namespace
  })
  return latest?.what === 'namespace_removed'
}

function permissionsOf(role: RoleName, findRole: FindRole): readonly Permission[] {
  return findRole(role)?.rights ?? builtInPermissions(role) ?? []
}
