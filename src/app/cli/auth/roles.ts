import type { PermissionJson, RoleChangeResponse, RoleJson } from '../../../api/administration.ts'
import { parseRoleName } from '../../../core/auth/ids.ts'
import { actionOf, resourceOf } from '../../../core/auth/permissions.ts'
import { ADMIN_ROLE, builtInPermissions, isBuiltInRole } from '../../../core/auth/roles.ts'
import { errorMessage, invalid } from '../../../kernel/errors.ts'
import { callRoute, callNacosApi, checkNamespace } from '../../remote/api-client.ts'
import { didYouMean } from '../../settings/suggest.ts'
import { ChangeReport, confirm, notFoundError } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { formatJson, formatObject, formatRows } from '../format-output.ts'
import type { AccessArgs } from './usage.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { unchecked } from '../../../kernel/encode-params.ts'

export async function grantRole(args: AccessArgs, context: ClientCommandContext): Promise<string> {
  const [username = '', role = ''] = args.positionals
  const response = await callRoute(context.url, 'POST /roles/users', { username, role })
  context.writeStderr(await emptyRoleWarnings(context.url, [role]))
  const effect =
    username === 'anonymous' && role === ADMIN_ROLE ? ', which disables authentication' : ''
  return (
    report(args, context, response, `granted role ${role} to ${username}${effect}`) ??
    `${username} already has role ${role}; nothing changed`
  )
}

export async function revokeRole(args: AccessArgs, context: ClientCommandContext): Promise<string> {
  const [username = '', role = ''] = args.positionals
  const response = await callRoute(context.url, 'DELETE /roles/users', { username, role })
  const effect =
    username === 'anonymous' && role === ADMIN_ROLE ? ', which enables authentication' : ''
  return (
    report(args, context, response, `revoked role ${role} from ${username}${effect}`) ??
    `${username} does not have role ${role}; nothing changed`
  )
}

export async function allow(args: AccessArgs, context: ClientCommandContext): Promise<string> {
  const [role = '', resource = '', action = ''] = args.positionals
  const isNew = (await findRole(context.url, role)) === undefined
  const response = await callRoute(context.url, 'POST /roles/rights', {
    role,
    resource,
    action: unchecked(action),
  })
  const permission = `the permission ${resource} ${action}`
  const change = isNew
    ? `created role ${role} with ${permission}`
    : `added ${permission} to role ${role}`
  return (
    report(args, context, response, change) ??
    `role ${role} already has ${permission}; nothing changed`
  )
}

export async function disallow(
  args: AccessArgs,
  context: ClientCommandContext,
): Promise<string | undefined> {
  const [role = '', resource = '', action = ''] = args.positionals
  const response = await callRoute(context.url, 'DELETE /roles/rights', {
    role,
    resource,
    action: unchecked(action),
  })
  return report(
    args,
    context,
    response,
    `removed the permission ${resource} ${action} from role ${role}`,
  )
}

/** Prints the JSON or YAML of a change. Returns `change`, unless the server changed nothing. */
function report(
  args: AccessArgs,
  context: ClientCommandContext,
  response: RoleChangeResponse,
  change: string,
): string | undefined {
  const made = response.changed === false ? undefined : change
  if (args.output !== 'table') new ChangeReport(args, context).add(made).finish()
  return made
}

export async function showRole(
  { positionals: [name = ''], output }: AccessArgs,
  { url, write }: ClientCommandContext,
): Promise<void> {
  const role = await findRole(url, name)
  if (role === undefined) throw notFoundError('role', name)
  const implied = { admin: 'all', metrics: 'read /metrics' }
  const permissions = [
    name === 'admin' || name === 'metrics' ? implied[name] : '',
    ...role.rights.map(formatPermission),
  ]
  write(
    formatObject(
      output === 'table' ? { role: name, permissions, users: role.users } : role,
      output,
    ),
  )
}

export async function deleteRole(args: AccessArgs, context: ClientCommandContext): Promise<void> {
  const role = parseRoleName(args.positionals[0] ?? '')
  const found = await findRole(context.url, role)
  if (found === undefined) throw notFoundError('role', role)
  if (role === ADMIN_ROLE || isBuiltInRole(role)) {
    throw invalid(`the role ${role} is built in and cannot be deleted; see cairn role revoke`)
  }
  const { users } = found
  await confirm(args, context, `Delete the role ${role} of ${users.join(', ') || 'no user'}?`)
  await callNacosApi(context.url, 'DELETE', 'auth/role', { role })
  new ChangeReport(args, context)
    .add(...users.map((user) => `revoked role ${role} from ${user}`), `deleted the role ${role}`)
    .finish()
}

/** Finds a role. The server lists neither `admin` nor the built-in roles that nobody has. */
async function findRole(url: string, name: string): Promise<RoleJson | undefined> {
  if (name === ADMIN_ROLE) {
    const admins = (await callRoute(url, 'GET /users')).filter(({ roles }) => roles.includes(name))
    return { role: name, rights: [], users: admins.map((user) => user.name) }
  }
  const listed = (await callRoute(url, 'GET /roles')).find(({ role }) => role === name)
  const rights = builtInPermissions(parseRoleName(name))?.map((right) => ({
    resource: resourceOf(right),
    action: actionOf(right),
  }))
  return listed ?? (rights && { role: name, rights, users: [] })
}

/**
 * Returns warnings for roles that grant no permissions. Such a role may be defined later, but is
 * usually a typo.
 */
export async function emptyRoleWarnings(url: string, names: readonly string[]): Promise<string> {
  const toCheck = names.filter((name) => !['admin', 'metrics'].includes(name))
  if (toCheck.length === 0) return ''
  const roles = await callRoute(url, 'GET /roles')
  const warnings = toCheck.map(async (name) => {
    const permissions = roles.find(({ role }) => role === name)?.rights ?? []
    if (permissions.length === 0) return emptyRoleWarning(name, roles)
    const [, namespace = ''] = /^(?:client|reader|writer)@(.*)$/.exec(name) ?? []
    return checkNamespace(namespace, url).then(
      () => '',
      (error: unknown) => `warning: ${errorMessage(error)}\n`,
    )
  })
  return (await Promise.all(warnings)).join('')
}

function emptyRoleWarning(name: string, roles: readonly RoleJson[]): string {
  const [, namespace] = name.split('@')
  const builtIn =
    namespace === undefined
      ? ['admin', 'metrics']
      : ['client', 'reader', 'writer'].map((kind) => `${kind}@${namespace}`)
  const defined = roles.filter(({ rights }) => rights.length > 0).map(({ role }) => role)
  const suggestion = didYouMean(name, [...new Set([...builtIn, ...defined])])
  const advice =
    suggestion || `. To add one: ${formatCommand('role allow', [name, 'NAMESPACE:*:*', 'r'])}`
  return `warning: the role ${name} has no permissions${advice}\n`
}

export async function listRoles(
  { output }: AccessArgs,
  { url, write, writeStderr }: ClientCommandContext,
): Promise<void> {
  const roles = await callRoute(url, 'GET /roles')
  if (output === 'json') return write(formatJson(roles))
  if (roles.length === 0) writeStderr('no user has a role yet; see cairn help role\n')
  const rows = roles.map(({ role, rights, users }) => {
    const permissions = rights.map(formatPermission).join(', ')
    return { role, users: users.join(' '), rights: permissions }
  })
  write(formatRows(rows, output, { rights: 'permissions' }))
}

function formatPermission({ resource, action, except }: PermissionJson): string {
  const all = `${resource} ${action}`
  const closed = (except ?? []).join(' ')
  return closed === '' ? all : `${all} except in ${closed}`
}
