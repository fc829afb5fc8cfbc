import type { CredentialClientJson } from '../../../api/administration.ts'
import { callRoute } from '../../remote/api-client.ts'
import { errorMessage } from '../../../kernel/errors.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'

/**
 * Returns the clients of a user, or of all users, newest first. A failure is only a warning,
 * because it must not keep anybody from revoking a credential.
 */
export async function fetchClients(
  context: ClientCommandContext,
  username: string,
): Promise<readonly CredentialClientJson[]> {
  const response = await callRoute(context.url, 'GET /users/clients', { username }).catch(
    (error: unknown) => warn(context, `the clients are unknown: ${errorMessage(error)}`),
  )
  if (response === undefined) return []
  const silent = response.silentMembers.join(', ')
  if (silent !== '') warn(context, `the clients of these members are unknown: ${silent}`)
  return response.clients
}

/** Names the clients of a credential that ends. `key` is a key's ID, or '' for the password. */
export function warnOfClients(
  context: ClientCommandContext,
  clients: readonly CredentialClientJson[],
  key?: string,
): void {
  for (const client of clients.filter((each) => key === undefined || each.key === key)) {
    const credential = client.key === '' ? 'the old password' : `the key ${client.key}`
    const program = client.program && ` (${client.program})`
    warn(context, `${client.address}${program} last used ${credential} at ${client.last}`)
  }
}
