import { formatAddress } from '../../../kernel/address.ts'
import { ignore } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import type { InstanceParams } from '../../../api/sent-params.ts'

/** What ends the sessions of a database, by the type of the check that has read its role. */
const SESSION_ENDERS: ReadonlyMap<string, string> = new Map([
  ['REDIS', 'CLIENT KILL TYPE normal'],
  ['POSTGRES', 'pg_terminate_backend'],
  ['PATRONI', 'pg_terminate_backend'],
  ['MYSQL', 'KILL'],
])

/**
 * Says how to end the sessions of a primary that has just been drained. DNS cannot move them, and
 * some pools keep writing to a demoted server for good. The note is advice, so its lookup may fail.
 */
export async function adviseOnPrimarySessions(
  { url, writeStderr }: ClientCommandContext,
  instance: InstanceParams,
): Promise<void> {
  const { serviceName, ip, port } = instance
  const checks = await callRoute(url, 'GET /instance/checks', instance).catch(ignore)
  const statement = SESSION_ENDERS.get(checks?.checker ?? '')
  const fact = `${formatAddress(ip, port)} is the primary of ${serviceName}`
  const step = `after you demote it, end them${statement === undefined ? '' : ` with ${statement}`}`
  writeStderr(`${sanitizeForTerminal(fact)}, and open sessions keep using it; ${step}\n`)
  writeStderr('see docs/services/database-failover.md\n')
}
