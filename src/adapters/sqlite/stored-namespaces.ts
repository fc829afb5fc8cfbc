import { existsSync, statSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import { CONFIG_PREFIX } from '../../core/config/keys.ts'
import { parseNamespaceId } from '../../core/registry/ids.ts'
import type { NamedNamespace } from '../../core/registry/namespace-keys.ts'
import { NAMESPACE_PREFIX, readNamespace } from '../../core/registry/namespaces.ts'
import { INSTANCE_PREFIX, SERVICE_PREFIX } from '../../core/registry/storage-format.ts'

/** The keys below each of these prefixes begin with a namespace's ID and a slash. */
const CONTENT_PREFIXES = [SERVICE_PREFIX, INSTANCE_PREFIX, CONFIG_PREFIX]

/**
 * Returns the namespaces that a stopped server's database has a record or any content of. Returns
 * undefined if the file is missing or has a write-ahead log, as after a crash or while a server
 * runs. Throws if it cannot be read.
 *
 * The file is opened as immutable. That takes no lock and creates no file, so it can neither keep a
 * server from starting nor leave it a file of another owner.
 */
export function readStoredNamespaces(path: string): readonly NamedNamespace[] | undefined {
  const logBytes = statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0
  if (logBytes > 0 || !existsSync(path)) return undefined
  using database = new DatabaseSync(new URL('?immutable=1', pathToFileURL(path)), {
    readOnly: true,
  })
  const records = database
    .prepare('SELECT key, value FROM entries WHERE key GLOB ?')
    .all(`${NAMESPACE_PREFIX}*`)
    .map(({ key, value }) => {
      const id = parseNamespaceId(String(key).slice(NAMESPACE_PREFIX.length))
      return readNamespace(id, String(value))
    })
  const selectIds = database.prepare(
    `SELECT DISTINCT substr(rest, 1, instr(rest, '/') - 1) AS id
     FROM (SELECT substr(key, ?) AS rest FROM entries WHERE key GLOB ?)`,
  )
  const ids = CONTENT_PREFIXES.flatMap((prefix) => selectIds.all(prefix.length + 1, `${prefix}*`))
  return [...records, ...ids.map(({ id }) => ({ id: String(id), name: String(id) }))]
}
