import type { AccessResponse, AccessRecordJson } from '../../../api/administration.ts'
import { checkNamespace, callRoute } from '../../remote/api-client.ts'
import { formatJson, formatRows, type OutputRow } from '../format-output.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { ANONYMOUS } from '../../../core/auth/ids.ts'
import { DENIAL_REASONS } from '../../../core/auth/denial-reason.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { requireAuthOffline } from './require-auth-offline.ts'
import { isLocalServerUrl } from '../../server/operator-key.ts'
import type { AccessArgs } from './usage.ts'
import { displayUrl } from '../../remote/server-url.ts'
import { describeLeftoverGrants } from './leftover-grants.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { isOn } from '../flags.ts'

export interface AccessCommandContext extends ClientCommandContext {
  /** The settings of the server on the local host. */
  readonly local: { readonly settings: { readonly server: { readonly dataDir: string } } }
}

/** A client seen within this period counts as still active. */
const ACTIVE_WINDOW_MS = 600_000

/**
 * Runs `cairn auth status`, which prints the authentication mode and the recent anonymous and
 * denied clients.
 */
export async function showAccess(
  { output }: AccessArgs,
  { url, write, writeStderr }: ClientCommandContext,
): Promise<void> {
  const access = await fetchAccess(url)
  if (output === 'json') return write(formatJson(access))
  write(`${describeAuthMode(access, url)}\n${describeLeftoverGrants(access)}`)
  const anonymous = access.onlyByAnonymous
  writeStderr(unreachableWarning(access))
  if (anonymous.length > 0)
    writeStderr('\nClients that relied on anonymous access, newest first:\n')
  write(formatRows(anonymous.map(accessRow), output, HEADINGS))
  const denied = recentRecords(access, 'refused')
  if (denied.length > 0) {
    const rows = formatRows(denied.map(deniedRow), output, HEADINGS)
    write(`\nRequests denied in the last 10 minutes, newest first:\n${rows}`)
  }
  write(describePlainClients(access))
}

/** Also lists earlier clients, because an application that uses gRPC logs in only once an hour. */
export function describePlainClients(access: AccessResponse): string {
  const recent = recentRecords(access, 'withoutTls')
  // The records are sorted newest first.
  const earlier = (access.withoutTls ?? []).slice(recent.length)
  const silent = (access.silentOnTls ?? []).join(', ')
  return [
    plainTable(
      'Clients without TLS in the last 10 minutes, which required TLS would refuse',
      recent,
    ),
    plainTable('Earlier clients without TLS. Check that you have switched them since', earlier),
    silent && `\nThese members did not say which clients lack TLS: ${silent}\n`,
  ].join('')
}

function plainTable(title: string, records: readonly AccessRecordJson[]): string {
  if (records.length === 0) return ''
  return `\n${title}:\n${formatRows(records.map(plainRow), 'table', HEADINGS)}`
}

const HEADINGS = { program: 'client', does: 'operation', last: 'last seen', why: 'reason' }

const WHY: Readonly<Record<string, string>> = DENIAL_REASONS

/** Returns a warning that names the cluster members that did not respond, or '' if all did. */
function unreachableWarning({ silentMembers }: AccessResponse): string {
  const unreachable = silentMembers.join(', ')
  return unreachable === ''
    ? ''
    : `Unreachable members: ${unreachable}. Their clients may be missing from the list.\n`
}

function describeAuthMode(access: AccessResponse, url: string): string {
  const { open, locked, closedNamespaces, anonymousRoles, gaps } = access
  if (open) {
    const server = isLocalServerUrl(url) ? '' : displayUrl(url)
    const advice = `To enable it: ${formatCommand('auth enable', [], { server })}`
    return `Authentication is disabled: all clients have full access. ${advice}`
  }
  const roles = anonymousRoles.filter((role) => role !== 'metrics')
  const rolesNote =
    roles.length === 0 ? '' : `; anonymous clients have the roles ${roles.join(', ')}`
  const lockedHint = locked
    ? '\nNo administrator exists yet. Create one: cairn user add NAME --admin'
    : ''
  if (closedNamespaces === null) return `Authentication is enabled${rolesNote}.${lockedHint}`
  const closed = closedNamespaces.join(' ')
  const notes = `${gaps.map(describeGap).join('')}${lockedHint}`
  if (closed === '') return `${SERVER_ONLY_MESSAGE}${notes}`
  const scope = `in ${closed} and for server administration`
  return `Authentication is enabled ${scope}, and disabled in all other namespaces.${notes}`
}

const SERVER_ONLY_MESSAGE =
  'Authentication is enabled only for server administration. To disable it: cairn auth disable'

function describeGap({ role, namespaces }: AccessResponse['gaps'][number]): string {
  const where = namespaces.join(' ')
  const fix = formatCommand('role revoke', ['anonymous', role])
  return `\nThe role ${role} still allows anonymous access to ${where}. To remove it: ${fix}`
}

/**
 * Runs `cairn auth enable`, which makes authentication required. Unless `--yes` is set, changes
 * nothing if active clients would be locked out.
 */
export async function closeAccess(
  { positionals, flags, output }: AccessArgs,
  context: AccessCommandContext,
): Promise<number> {
  const { url, write } = context
  const writeText = output === 'table' ? write : context.writeStderr
  const [namespaceId = ''] = positionals
  const access = await fetchAccess(url).catch(async (error: unknown) => {
    const isStopped =
      error instanceof CairnError && error.code === 'unavailable' && isLocalServerUrl(url)
    if (!isStopped || namespaceId !== '') throw error
    if (await requireAuthOffline(context.local.settings.server.dataDir)) return undefined
    throw error
  })
  if (access === undefined) {
    writeText('Authentication will be enabled when the server starts.\n')
    return 0
  }
  const isForced = isOn(flags, 'yes')
  const missing = isForced ? '' : unreachableWarning(access)
  const lockedOut = isForced ? [] : activeAnonymousClients(access, namespaceId)
  if (lockedOut.length > 0) {
    const warning = lockedOut.some(({ does }) => does === 'writes') ? WRITERS_WARNING : ''
    if (output === 'json') write(formatJson(lockedOut))
    else {
      write('Anonymous access in the last 10 minutes:\n')
      write(formatRows(lockedOut.map(accessRow), output, HEADINGS))
      write(`
Nothing was changed, because these clients would be locked out.
${warning}Configure their credentials (see cairn help user) and wait 10 minutes, or add --yes.
${missing}`)
    }
    return 1
  }
  if (missing !== '') {
    writeText(
      `${missing}Nothing was changed: try again when all members are reachable, or add --yes.\n`,
    )
    return 1
  }
  await checkNamespace(namespaceId, url)
  // Without credentials this command is locked out too, so fetch the administrators first.
  const administrators = access.open ? await describeAdministrators(url) : ''
  await callRoute(url, 'POST /access/close', { namespaceId })
  const { isAdmin } = await callRoute(url, 'GET /me')
  const state = isAdmin ? await fetchAccess(url) : undefined
  if (state !== undefined && isSameMode(access, state)) context.writeStderr(UNCHANGED)
  if (output !== 'table') return 0
  write(
    `${state === undefined ? lockedOutMessage(namespaceId) : describeAuthMode(state, url)}\n` +
      administrators,
  )
  if (state === undefined && administrators === '') write(NO_ADMINISTRATOR)
  return 0
}

const UNCHANGED = 'nothing changed\n'

function isSameMode(a: AccessResponse, b: AccessResponse): boolean {
  const [first, second] = [a, b].map(({ open, closedNamespaces, anonymousRoles }) =>
    JSON.stringify([open, closedNamespaces, anonymousRoles]),
  )
  return first === second
}

const WRITERS_WARNING = 'Any ephemeral instances that they registered would be removed from DNS.\n'

function lockedOutMessage(namespaceId: string): string {
  const where = namespaceId === '' ? '' : ` in ${namespaceId} and for server administration`
  const advice = 'Further commands need an API key in CAIRN_KEY (see cairn help user).'
  return `Authentication is enabled${where}. ${advice}`
}

const NO_ADMINISTRATOR = `
No administrator exists yet. Run this as root on the server, without CAIRN_SERVER or --server:
cairn user add NAME --admin
`.trimStart()

/**
 * Returns a message that lists the administrator accounts, or '' if there are none. Printed when
 * authentication is enabled, because until then anyone could have created an administrator.
 */
async function describeAdministrators(url: string): Promise<string> {
  const users = await callRoute(url, 'GET /users')
  const admins = users.filter(({ name, roles }) => {
    return name !== ANONYMOUS && roles.includes('admin')
  })
  if (admins.length === 0) return ''
  const names = admins.map(({ name }) => name).join(', ')
  const advice = 'Until now anyone could create users, so review them: cairn user list'
  return `Administrators: ${names}. ${advice}\n`
}

export async function openAccess(
  { positionals: [namespaceId = ''], output }: AccessArgs,
  { url, write, writeStderr }: ClientCommandContext,
): Promise<void> {
  const before = await fetchAccess(url)
  // A namespace that requires authentication may be empty by now, so skip the existence check for
  // it.
  const closed = before.closedNamespaces ?? []
  if (!closed.includes(namespaceId)) await checkNamespace(namespaceId, url)
  await callRoute(url, 'POST /access/open', { namespaceId })
  const after = await fetchAccess(url)
  if (isSameMode(before, after)) writeStderr(UNCHANGED)
  if (output === 'table') write(`${describeAuthMode(after, url)}\n`)
}

/**
 * Returns the anonymous or denied requests in `list` that were last seen within `ACTIVE_WINDOW_MS`,
 * according to the server's clock.
 */
function recentRecords(
  access: AccessResponse,
  list: 'onlyByAnonymous' | 'refused' | 'withoutTls',
): readonly AccessRecordJson[] {
  const now = Date.parse(access.now)
  return (access[list] ?? []).filter(({ last }) => now - Date.parse(last) < ACTIVE_WINDOW_MS)
}

function activeAnonymousClients(
  access: AccessResponse,
  namespace: string,
): readonly AccessRecordJson[] {
  return recentRecords(access, 'onlyByAnonymous').filter((record) => {
    // Server-wide operations require authentication as soon as any namespace does.
    const isAffected =
      namespace === '' ||
      record.namespace === namespace ||
      (access.open && record.namespace === null)
    // Ignore inspection with the CLI, including this command. Every server-wide request is recorded
    // as a write.
    const isInspection =
      record.program === 'cairn' && (record.does === 'reads' || record.namespace === null)
    return isAffected && !isInspection
  })
}

function accessRow({
  address,
  program,
  account,
  namespace,
  does,
  last,
}: AccessRecordJson): OutputRow {
  return {
    address,
    program,
    user: account,
    namespace: namespace || '(server)',
    does,
    last,
  }
}

function plainRow({ address, program, protocol, last }: AccessRecordJson): OutputRow {
  return {
    address,
    program,
    protocol: protocol ?? '',
    last,
  }
}

function deniedRow(record: AccessRecordJson): OutputRow {
  return {
    ...accessRow(record),
    why: WHY[record.why ?? ''] ?? '',
    resource: record.resource ?? record.protocol ?? '',
  }
}

async function fetchAccess(url: string): Promise<AccessResponse> {
  return callRoute(url, 'GET /access')
}
