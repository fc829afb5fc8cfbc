import type {
  CredentialClientJson,
  CredentialClientsResponse,
} from '../../../api/administration.ts'
import { asObject, asObjects, asString, asStrings } from '../../../kernel/json.ts'
import { getCairnApi } from '../../remote/api-client.ts'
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
  const { clients, silentMembers } = asObject<CredentialClientsResponse>(
    await getCairnApi(context.url, 'users/clients', { username }).catch((error: unknown) => {
      warn(context, `the clients are unknown: ${errorMessage(error)}`)
    }),
  )
  const silent = asStrings(silentMembers).join(', ')
  if (silent !== '') warn(context, `the clients of these members are unknown: ${silent}`)
  return asObjects<CredentialClientJson>(clients).map((json) => ({
    account: asString(json.account),
    key: asString(json.key),
    address: asString(json.address),
    program: asString(json.program),
    last: asString(json.last),
  }))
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
