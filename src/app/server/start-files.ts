/** Judges the files that a start reads, with the readers that a start uses. */
import { accessSync, constants, existsSync, readdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { chooseStartPair, type TlsPaths } from '../../adapters/tls/tls-files.ts'
import { serverFault, type ServerFault } from '../../core/problems/server-faults.ts'
import type { Engine } from '../../engine/engine.ts'
import { errorMessage, invalid, systemErrorCode } from '../../kernel/errors.ts'
import type { Settings } from '../settings/settings.ts'
import { AcceptedPair } from './accepted-pair.ts'
import { peerNameOf, readClusterTls, readEtcdPassword } from './cluster-credentials.ts'
import { readFirstAdmin } from './first-admin.ts'
import { isLoopbackOnly } from './listen-addresses.ts'
import { findTlsPaths } from './listener-tls.ts'
import type { ReloaderOptions } from './reload.ts'
import { DURABLE_DB_FILE, EPHEMERAL_DB_FILE, REPLICA_DB_FILE } from './storage.ts'

/** The default of `dns.zones_dir`. Unlike a configured directory, it does not have to exist. */
export const DEFAULT_ZONES = './zones'
const DETAIL_LENGTH_MAX = 400
/** The readers of settings keep only the text of a system error. */
const RESOURCE_SHORTAGE = /\b(?:EMFILE|ENFILE|ENOMEM|ENOBUFS)\b/

type AccessState = Pick<Engine, 'accounts' | 'anonymousAccess'>

/** Returns the faults of the files on disk, or undefined if resources are lacking to read them. */
export function inspectStartFiles(
  read: ReloaderOptions['read'],
  running: Settings,
  engine: AccessState,
): readonly ServerFault[] | undefined {
  const faults = [...inspectZonesDirectory(running)]
  try {
    const next = read()
    const obstacle = 'settings' in next ? findObstacle(next.settings, engine) : next.text
    const detail = obstacle?.split('\n')[0]?.slice(0, DETAIL_LENGTH_MAX)
    if (detail !== undefined) faults.push(serverFault('start_blocked', '', detail))
  } catch (error) {
    faults.push(serverFault('start_blocked', '', errorMessage(error)))
  }
  return faults.some(({ detail }) => RESOURCE_SHORTAGE.test(detail)) ? undefined : faults
}

export function inspectZonesDirectory({ dns }: Settings): readonly ServerFault[] {
  try {
    readdirSync(dns.zonesDir)
    return []
  } catch (error) {
    const isOptional = dns.zonesDir === DEFAULT_ZONES && systemErrorCode(error) === 'ENOENT'
    return isOptional ? [] : [serverFault('zones_unreadable', '', errorMessage(error))]
  }
}

function findObstacle(settings: Settings, engine: AccessState): string | undefined {
  for (const { keys, read } of startupReaders(settings, engine.accounts.hasAdministrator)) {
    try {
      read()
    } catch (error) {
      const message = errorMessage(error)
      return keys.some((key) => message.startsWith(key)) ? message : `${keys[0]}: ${message}`
    }
  }
  checkDataFiles(settings)
  return engine.anonymousAccess.findStartObstacle({
    isLocal: isLoopbackOnly(settings.server.listen),
    mayBeOpen: settings.access.open,
    isMember: settings.cluster.etcd.length > 0,
  })
}

/**
 * Throws if a start could not open the databases. Opens none of them, because closing a descriptor
 * would release the locks that SQLite holds in this process.
 */
function checkDataFiles({ server, cluster }: Settings): void {
  const isMember = cluster.etcd.length > 0
  const store = resolve(server.dataDir, isMember ? REPLICA_DB_FILE : DURABLE_DB_FILE)
  const copy = resolve(server.dataDir, EPHEMERAL_DB_FILE)
  for (const path of [resolve(server.dataDir), store, copy]) {
    if (existsSync(path)) accessSync(path, constants.R_OK | constants.W_OK)
  }
  // The running server still has the deleted file open, so its data can be saved.
  if (!isMember && !server.startEmpty && !existsSync(store) && existsSync(copy))
    throw invalid(`${store} is missing; run \`cairn backup FILE\` now, and restore that file`)
}

interface StartupReader {
  /** The settings that name the files. */
  readonly keys: readonly string[]
  /**
   * Reads the files. Throws if a problem would prevent startup. Returns a warning for a lesser
   * problem, or undefined if there is none.
   */
  readonly read: () => string | undefined
}

/**
 * Yields a loader for each group of related files that the server reads at startup, such as a TLS
 * certificate and its key.
 */
export function* startupReaders(
  settings: Settings,
  hasAdministrator = false,
): Iterable<StartupReader> {
  const { access, cluster, server } = settings
  for (const section of ['dns', 'grpc', 'http'] as const) {
    const paths = findTlsPaths(settings, section)
    if (paths === undefined) continue
    const keys = [`${section}.tls_cert`, `${section}.tls_key`]
    yield { keys, read: () => judgeTlsFiles(server.dataDir, paths) }
  }
  if (access.firstAdminFile !== '' && !hasAdministrator) {
    yield {
      keys: ['access.first_admin_file'],
      read: () => void readFirstAdmin(access.firstAdminFile),
    }
  }
  if (cluster.etcd.length === 0) return
  yield {
    keys: ['cluster.ca', 'cluster.cert', 'cluster.key'],
    read: () => readClusterTls(cluster, peerNameOf(settings)).defect,
  }
  yield { keys: ['cluster.etcd_password_file'], read: () => readEtcdPassword(cluster).defect }
}

function judgeTlsFiles(dataDir: string, paths: TlsPaths): string | undefined {
  const { refusal, warning } = chooseStartPair(paths, new AcceptedPair(dataDir, paths).read())
  return refusal === undefined ? warning : `${refusal}; a start keeps the previous certificate`
}
