import {
  parseAccountName,
  parseRoleName,
  type AccountName,
  type RoleName,
} from '../../../core/auth/ids.ts'
import { optionalParam, requiredParam, type RequestParams } from '../../../core/nacos/params.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { AdminAction } from '../../../engine/auth/actions.ts'
import { endpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { HttpReply } from '../messages/send.ts'
import { admin } from '../auth-actions.ts'
import {
  nameFilter,
  listEndpoint,
  searchEndpoint,
  listLoginUsers,
  type AuthApiVersion,
} from './api-version.ts'

/** The Nacos role of administrators, who have every permission. */
export const ROLE_ADMIN = 'ROLE_ADMIN'

type RoleDeps = Pick<HttpDeps, 'accounts' | 'accountAdmin'>

/** Returns the Nacos role endpoints, which manage the assignment of roles to users. */
export function nacosRoleEndpoints(
  deps: RoleDeps,
  path: `/${string}`,
  version: AuthApiVersion,
): readonly AnyEndpoint[] {
  return [...writeEndpoints(deps, path, version), ...readEndpoints(deps, path, version)]
}

function listBindings({ accounts }: RoleDeps, grant: Grant<AdminAction>): readonly RoleBinding[] {
  return listLoginUsers(accounts, grant).flatMap(({ name, roles }) => {
    const userRoles = accounts.isAdmin(name) ? [ROLE_ADMIN, ...roles] : roles
    return userRoles.map((role) => ({ role, username: name }))
  })
}

/**
 * Revokes the administrator role from user `name`. Returns undefined on success, or an error
 * message if nothing was revoked. Revoking nothing must count as an error, because Nacos always
 * rejects this request.
 */
async function revokeAdmin(
  { accounts, accountAdmin }: RoleDeps,
  grant: Grant<AdminAction>,
  name: string,
): Promise<string | undefined> {
  if (name === '') return `role '${ROLE_ADMIN}' is not permitted to delete!`
  const username = parseAccountName(name)
  await accountAdmin.sync(grant)
  if (!accounts.isAdmin(username)) return `user '${name}' has no role '${ROLE_ADMIN}'!`
  const outcome = await accountAdmin.setAdmin(grant, username, false)
  return outcome === 'done' ? undefined : `'${name}' is the last administrator who can log in`
}

/**
 * Revokes a role from one user. If `name` is empty, revokes the role from all users and deletes it.
 */
async function revokeRole(
  { accounts, accountAdmin }: RoleDeps,
  grant: Grant<AdminAction>,
  role: RoleName,
  name: string,
): Promise<void> {
  if (name !== '') return void (await accountAdmin.revokeRole(grant, parseAccountName(name), role))
  await accountAdmin.sync(grant)
  for (const account of accounts.list(grant)) {
    if (account.roles.includes(role)) await accountAdmin.revokeRole(grant, account.name, role)
  }
  await accountAdmin.removeRole(grant, role)
}

function writeEndpoints(
  deps: RoleDeps,
  path: `/${string}`,
  version: AuthApiVersion,
): readonly AnyEndpoint[] {
  const { accountAdmin } = deps
  const assign = endpoint({
    route: `POST ${path}`,
    isAboutAccounts: true,
    parse: parseRoleBinding,
    access: admin,
    handle({ role, username }, grant): HttpReply | Promise<HttpReply> {
      const assigned =
        role === ROLE_ADMIN
          ? accountAdmin.setAdmin(grant, username, true)
          : accountAdmin.assignRole(grant, username, parseRoleName(role))
      return mapMaybePromise(assigned, (outcome) => {
        if (outcome === 'done') return version.success('add role ok!')
        if (outcome === 'not_found') return version.failure(`user '${username}' not found!`)
        return version.failure(`user '${username}' already bound to the role '${role}'!`)
      })
    },
  })
  const revoke = endpoint({
    route: `DELETE ${path}`,
    isAboutAccounts: true,
    parse: ({ params }) => ({
      role: requiredParam(params, 'role'),
      username: optionalParam(params, 'username'),
    }),
    access: admin,
    async handle({ role, username }, grant) {
      if (role === ROLE_ADMIN) {
        const error = await revokeAdmin(deps, grant, username)
        if (error !== undefined) return version.failure(error)
      } else await revokeRole(deps, grant, parseRoleName(role), username)
      return version.success(`delete role of user ${username} ok!`)
    },
  })
  return [assign, revoke]
}

function readEndpoints(
  deps: RoleDeps,
  path: `/${string}`,
  version: AuthApiVersion,
): readonly AnyEndpoint[] {
  const list = listEndpoint(path, version, (params, grant) => {
    const isRole = nameFilter(params, 'role')
    const isUser = nameFilter(params, 'username')
    return listBindings(deps, grant).filter(
      ({ role, username }) => isRole(role) && isUser(username),
    )
  })
  const search = searchEndpoint(path, version, 'role', (grant) =>
    listBindings(deps, grant).map(({ role }) => role),
  )
  return [list, search]
}

interface RoleBinding {
  readonly role: string
  readonly username: AccountName
}

function parseRoleBinding({ params }: { readonly params: RequestParams }): RoleBinding {
  return {
    role: requiredParam(params, 'role'),
    username: parseAccountName(requiredParam(params, 'username')),
  }
}
