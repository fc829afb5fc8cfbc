import type { RoleJson, PermissionJson } from '../../../api/administration.ts'
import {
  ANONYMOUS,
  parseAccountName,
  parseRoleName,
  type AccountName,
  type RoleName,
} from '../../../core/auth/ids.ts'
import {
  actionOf,
  parseRight,
  resourceOf,
  type Permission,
} from '../../../core/auth/permissions.ts'
import {
  parseRecordRight,
  recordResourceOf,
  type RecordRight,
} from '../../../core/auth/record-rights.ts'
import {
  ADMIN_ROLE,
  builtInPermissions,
  extendsBuiltInRole,
  isBuiltInRole,
} from '../../../core/auth/roles.ts'
import { requiredParam } from '../../../core/nacos/params.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import type { ApiRequest } from '../messages/request.ts'
import type { HttpDeps } from '../dependencies.ts'
import { admin } from '../auth-actions.ts'
import { EMPTY_JSON_REPLY, jsonReply } from './json-replies.ts'
import { userChangeReply, lastAdminError, userNotFound } from './users.ts'

type RoleDeps = Pick<HttpDeps, 'accounts' | 'accountAdmin'>

/** Returns the endpoints behind `cairn role`. */
export function cairnRoleEndpoints(deps: RoleDeps): readonly AnyEndpoint[] {
  return [listEndpoint(deps), ...assignmentEndpoints(deps), ...permissionEndpoints(deps)]
}

/**
 * Returns the endpoint that lists all roles, both those assigned to accounts and those created
 * explicitly.
 */
function listEndpoint({ accounts }: RoleDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /roles',
    isAboutAccounts: true,
    parse: () => undefined,
    access: admin,
    handle(_, grant) {
      const users = new Map<RoleName, string[]>()
      for (const { name } of accounts.listRoles(grant)) users.set(name, [])
      for (const { name, roles } of accounts.list(grant)) {
        for (const role of roles) users.getOrInsertComputed(role, () => []).push(name)
      }
      const rows = [...users].map(([role, names]): RoleJson => {
        return { role, rights: permissionsToJson(accounts, role), users: names }
      })
      return jsonReply(rows)
    },
  })
}

function permissionsToJson(
  accounts: RoleDeps['accounts'],
  role: RoleName,
): readonly PermissionJson[] {
  const permissions = accounts.role(role)?.rights ?? builtInPermissions(role) ?? []
  const rights = permissions.map((permission): PermissionJson => {
    return {
      resource: resourceOf(permission),
      action: actionOf(permission),
      except: permission.except,
      // Only the permission that opens the remaining namespaces has exceptions.
      isAdded:
        (permission.except === undefined && extendsBuiltInRole(role, permission)) || undefined,
    }
  })
  const recordRights = (accounts.role(role)?.recordRights ?? []).map((right) => {
    return {
      resource: recordResourceOf(right),
      action: right.action,
      isAdded: isBuiltInRole(role) || undefined,
    }
  })
  return [...rights, ...recordRights]
}

function assignmentEndpoints({ accounts, accountAdmin }: RoleDeps): readonly AnyEndpoint[] {
  const assign = apiEndpoint({
    route: 'POST /roles/users',
    isAboutAccounts: true,
    parse: parseUserAndRole,
    access: admin,
    async handle({ name, role }, grant) {
      await accountAdmin.sync(grant)
      const isRepeated = role === ADMIN_ROLE && accounts.isAdmin(name)
      const outcome = await (role === ADMIN_ROLE
        ? accountAdmin.setAdmin(grant, name, true)
        : accountAdmin.assignRole(grant, name, role))
      if (outcome === 'not_found') return userChangeReply(outcome, name)
      return jsonReply({ changed: outcome === 'done' && !isRepeated })
    },
  })
  const revoke = apiEndpoint({
    route: 'DELETE /roles/users',
    isAboutAccounts: true,
    parse: parseUserAndRole,
    access: admin,
    async handle({ name, role }, grant) {
      await accountAdmin.sync(grant)
      const isRepeated = role === ADMIN_ROLE && !accounts.isAdmin(name)
      const outcome = await (role === ADMIN_ROLE
        ? accountAdmin.setAdmin(grant, name, false)
        : accountAdmin.revokeRole(grant, name, role))
      if (outcome === 'last_administrator') throw lastAdminError(name)
      if (outcome === 'done') return jsonReply({ changed: !isRepeated })
      const exists =
        name === ANONYMOUS || accounts.list(grant).some((account) => account.name === name)
      if (!exists) throw userNotFound(name)
      throw new CairnError('not_found', `user ${name} does not have role ${role}`)
    },
  })
  return [assign, revoke]
}

function permissionEndpoints({ accountAdmin }: RoleDeps): readonly AnyEndpoint[] {
  const allow = apiEndpoint({
    route: 'POST /roles/rights',
    isAboutAccounts: true,
    parse: parseRolePermission,
    access: admin,
    async handle({ role, right }, grant) {
      const outcome = await ('names' in right
        ? accountAdmin.setRecordRight(grant, role, right, true)
        : accountAdmin.addPermission(grant, role, right))
      return jsonReply({ changed: outcome === 'done' })
    },
  })
  const forbid = apiEndpoint({
    route: 'DELETE /roles/rights',
    isAboutAccounts: true,
    parse: parseRolePermission,
    access: admin,
    async handle({ role, right }, grant) {
      const outcome = await ('names' in right
        ? accountAdmin.setRecordRight(grant, role, right, false)
        : accountAdmin.removePermission(grant, role, right))
      if (outcome === 'done') return EMPTY_JSON_REPLY
      const permission =
        'names' in right
          ? `${recordResourceOf(right)} ${right.action}`
          : `${resourceOf(right)} ${actionOf(right)}`
      throw new CairnError('not_found', `role ${role} does not have permission ${permission}`)
    },
  })
  return [allow, forbid]
}

function parseUserAndRole({ params }: ApiRequest): {
  readonly name: AccountName
  readonly role: RoleName
} {
  return {
    name: parseAccountName(requiredParam(params, 'username')),
    role: parseRoleName(requiredParam(params, 'role')),
  }
}

function parseRolePermission({ params }: ApiRequest): {
  readonly role: RoleName
  readonly right: Permission | RecordRight
} {
  const role = parseRoleName(requiredParam(params, 'role'))
  const resource = requiredParam(params, 'resource')
  const action = requiredParam(params, 'action')
  return { role, right: parseRecordRight(resource, action) ?? parseRight(resource, action) }
}
