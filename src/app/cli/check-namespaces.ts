/** The part of `cairn server --check-config` that compares the settings with the namespaces. */
import { join } from 'node:path'
import { readStoredNamespaces } from '../../adapters/sqlite/stored-namespaces.ts'
import type { NamedNamespace } from '../../core/registry/namespace-keys.ts'
import { PUBLIC_INFO } from '../../core/registry/namespaces.ts'
import { ignore } from '../../kernel/errors.ts'
import { callRoute } from '../remote/api-client.ts'
import { hasOperatorKey, withKey } from '../server/operator-key.ts'
import { DURABLE_DB_FILE, EPHEMERAL_DB_FILE, REPLICA_DB_FILE } from '../server/storage.ts'
import { findKeyDefects, listNamespaceKeys } from '../settings/namespace-keys.ts'
import type { Settings } from '../settings/settings.ts'
import { localServerUrl } from './local-server-url.ts'

const TIMEOUT_MS = 3_000

/**
 * Returns a warning for each setting that names a namespace in vain. The namespaces come from the
 * database of a stopped server, or else from the running one. This never fails, because such a
 * setting must not block a start or an upgrade.
 */
export async function checkNamespaces(settings: Settings): Promise<readonly string[]> {
  const keys = listNamespaceKeys(settings).filter(({ text }) => text !== PUBLIC_INFO.id)
  if (keys.length === 0) return []
  const namespaces = readStopped(settings) ?? (await fetchRunning(settings).catch(ignore))
  if (namespaces === undefined) {
    const texts = [...new Set(keys.map(({ text }) => `"${text}"`))].join(', ')
    return [`cannot check that the namespaces ${texts} exist; after the start, see cairn status`]
  }
  return findKeyDefects(settings, namespaces).map(({ setting, text }) => `${setting}: ${text}`)
}

function readStopped({ server, cluster }: Settings): readonly NamedNamespace[] | undefined {
  const store = cluster.etcd.length > 0 ? REPLICA_DB_FILE : DURABLE_DB_FILE
  try {
    const durable = readStoredNamespaces(join(server.dataDir, store))
    const ephemeral = durable && readStoredNamespaces(join(server.dataDir, EPHEMERAL_DB_FILE))
    return durable && [PUBLIC_INFO, ...durable, ...(ephemeral ?? [])]
  } catch {
    return undefined
  }
}

async function fetchRunning(settings: Settings): Promise<readonly NamedNamespace[] | undefined> {
  // Without that key, the settings are not those of a server on this host.
  if (!hasOperatorKey(settings.server.dataDir)) return undefined
  const url = withKey(localServerUrl(settings), settings, {})
  const me = await callRoute(url, 'GET /me', {}, AbortSignal.timeout(TIMEOUT_MS))
  // Only an administrator sees all namespaces.
  return me.isAdmin ? me.namespaces : undefined
}
