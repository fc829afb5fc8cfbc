import { booleanParam, optionalParam } from '../../../core/nacos/params.ts'
import { apiEndpoint, endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { admin } from '../auth-actions.ts'
import { parseListLimit } from './limit-param.ts'
import { jsonReply } from './json-replies.ts'

const BACKUP_TYPE = 'application/x-ndjson'

/**
 * Returns the endpoints for the `cairn backup` command. They list the stored backups, and download
 * either a stored backup or a new backup of the current data.
 */
export function backupEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const read = endpoint({
    route: 'GET /backup',
    file: BACKUP_TYPE,
    parse: ({ params }) => ({
      name: optionalParam(params, 'name'),
      // `cairn backup` encrypts by itself, after it has verified the backup and added the settings.
      clientEncrypts: booleanParam(params, 'clientEncrypts', false),
    }),
    access: admin,
    async handle({ name, clientEncrypts }, grant) {
      const recipients = clientEncrypts && name === '' ? [] : deps.backupRecipients
      return {
        status: 200,
        type: recipients.length > 0 ? 'application/octet-stream' : BACKUP_TYPE,
        body: await (name === '' ? deps.backup(grant, recipients) : deps.storedBackup(grant, name)),
        ...(clientEncrypts && { headers: { 'cairn-recipients': deps.backupRecipients.join(' ') } }),
      }
    },
  })
  const list = apiEndpoint({
    route: 'GET /backups',
    parse: ({ params }) => parseListLimit(params),
    access: admin,
    handle: async (limit, grant) => jsonReply(await deps.backups(grant, limit)),
  })
  return [read, list]
}
