import { optionalParam } from '../../../core/nacos/params.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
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
    parse: ({ params }) => optionalParam(params, 'name'),
    access: admin,
    handle: async (name, grant) => ({
      status: 200,
      type: BACKUP_TYPE,
      body: await (name === '' ? deps.backup(grant) : deps.storedBackup(grant, name)),
    }),
  })
  const list = endpoint({
    route: 'GET /backups',
    parse: ({ params }) => parseListLimit(params),
    access: admin,
    handle: async (limit, grant) => jsonReply(await deps.backups(grant, limit)),
  })
  return [read, list]
}
