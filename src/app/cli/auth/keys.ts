import { ANONYMOUS } from '../../../core/auth/ids.ts'
import { callRoute } from '../../remote/api-client.ts'
import { ChangeReport, confirm, notFoundError, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { formatRows } from '../format-output.ts'
import type { AccessArgs } from './usage.ts'
import { fetchClients, warnOfClients } from './credential-clients.ts'
import { unchecked } from '../../../kernel/encode-params.ts'

interface KeyRow {
  readonly id: string
  readonly user: string
  readonly ends: string | null
  readonly note: string
}

export async function listKeys(
  { positionals: [username = ''], output }: AccessArgs,
  context: ClientCommandContext,
): Promise<void> {
  const { url, write, writeStderr } = context
  const keys = await fetchKeys(url, username)
  const byKey = Map.groupBy(await fetchClients(context, username), ({ key }) => key)
  const rows = keys.map(({ id, user, ends, note }) => {
    const uses = byKey.get(id) ?? []
    const clients = uses.map(({ address }) => address)
    return { id, user, ends, note, used: uses[0]?.last ?? null, clients }
  })
  if (rows.length === 0 && output === 'table') writeStderr('no keys found\n')
  write(formatRows(rows, output, { ends: 'expires' }))
}

export async function addKey(
  { positionals: [username = ''], flags, output }: AccessArgs,
  context: ClientCommandContext,
): Promise<string> {
  const { url, write } = context
  const form = { username, days: unchecked(flags.get('days')), desc: flags.get('note') ?? '' }
  const created = await callRoute(url, 'POST /users/keys', form)
  const row = { key: created.key, ends: created.ends }
  // Print the key on a line of its own so that scripts can capture it.
  write(output === 'table' ? `${row.key}\n` : formatRows([row], output))
  if (username === ANONYMOUS)
    warn(context, 'anonymous represents unauthenticated clients, so its key grants nothing')
  return `created an API key for ${username}`
}

export async function deleteKey(args: AccessArgs, context: ClientCommandContext): Promise<void> {
  // A whole key is reduced to its ID, so that no message repeats the secret.
  const id = (args.positionals[0] ?? '').replace(/^cairn_([^_]+)_.*/s, '$1')
  const key = (await fetchKeys(context.url, '')).find((row) => row.id === id)
  if (key === undefined) throw notFoundError('key', id)
  warnOfClients(context, await fetchClients(context, key.user), id)
  await confirm(args, context, `Delete the key ${id} of ${key.user}?`)
  await callRoute(context.url, 'DELETE /users/keys', { username: key.user, id })
  new ChangeReport(args, context).add(`deleted the key ${id} of ${key.user}`).finish()
}

async function fetchKeys(url: string, username: string): Promise<readonly KeyRow[]> {
  return (await callRoute(url, 'GET /users', { username })).flatMap(({ name, keys }) => {
    return keys.map(({ id, ends, note }) => ({ id, user: name, ends, note }))
  })
}
