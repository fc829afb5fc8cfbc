import { accessSync, constants, existsSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import { findServerPath } from '../../../adapters/files/server-user.ts'
import { readSettingsDirectory } from '../../../adapters/backup/settings-files.ts'
import {
  writeBackup,
  type BackupWriteOptions,
  type BackupWriteResult,
} from '../../../adapters/backup/write-backup.ts'
import { copyStore } from '../../../adapters/sqlite/copy-store.ts'
import type { BackupFile } from '../../../core/store/backup-files.ts'
import { CairnError, systemErrorCode } from '../../../kernel/errors.ts'
import { localServerFirst, withKey } from '../../server/operator-key.ts'
import { errorWithAdvice, fetchWithKey } from '../../remote/api-client.ts'
import { memberPaths } from '../../cluster/member-paths.ts'
import { DURABLE_DB_FILE, REPLICA_DB_FILE } from '../../server/storage.ts'
import { backUpStoppedStore } from './stopped-store.ts'
import type { Settings } from '../../settings/settings.ts'
import { ServerList } from '../../remote/server-list.ts'
import { displayUrl, routeUrl } from '../../remote/server-url.ts'
import { rejectForeignResponse } from '../../remote/foreign-response.ts'
import { localServerUrl } from '../local-server-url.ts'
import { FILES_DIRECTORY } from '../../settings/secret-files.ts'
import type { RemoteResponse } from '../../remote/http-client.ts'
import { makeScratchDirectory } from './scratch-directory.ts'
import { backUpOwnCopy, backUpWithoutServer, type SourcedBackup } from './stopped-member.ts'

export interface BackupArgs {
  readonly settings: Settings
  /** Path of the backup file. */
  readonly target: string
}

export type PrintLine = (line: string) => void

interface MakeBackupArgs extends BackupArgs, Omit<BackupWriteOptions, 'recipients'> {
  /** The servers from `--server`. Without any, the local server is backed up. */
  readonly urls: readonly string[]
  /** The settings directory to include, if any. */
  readonly settingsDir?: string | undefined
  /** True if a stopped member's own files are wanted, even if its cluster responds. */
  readonly isOwnCopy?: boolean
}

const NEVER_INCLUDED = 'ephemeral instances and service history'

/** Implements `cairn backup FILE`, and reports what the backup leaves out. */
export async function makeBackup(
  args: MakeBackupArgs,
  print: PrintLine,
): Promise<BackupWriteResult> {
  const { target, settingsDir, settings } = args
  if (isMissing(dirname(target))) {
    throw new CairnError('not_found', `cannot write the backup: ${dirname(target)} does not exist`)
  }
  if (settingsDir === undefined) {
    const { source, warnings = [], ...written } = await backUpData(args)
    for (const warning of warnings) print(warning)
    print(`${target}: ${kindOf(written)} of ${source}, ${written.bytes} bytes`)
    print(`not included: settings and zone files (see --with-settings), ${NEVER_INCLUDED}`)
    return written
  }
  const { dataDir } = settings.server
  // Once the members hold the CA key, the copy from `cairn cluster init` needs no backup.
  const caKey = existsSync(memberPaths(dataDir).caKey) ? [join(settingsDir, 'cluster/ca.key')] : []
  const { files, skipped } = readSettingsDirectory(settingsDir, [dataDir, target, ...caKey])
  const root = resolve(settingsDir)
  const all = addSharedFiles(files, dataDir).map(({ path, mode, base64 }) => ({
    path,
    mode,
    base64,
    root,
  }))
  const { source, warnings = [], ...written } = await backUpData({ ...args, files: all })
  for (const warning of warnings) print(warning)
  print(`${target}: ${kindOf(written)} of ${source} and ${settingsDir}, ${written.bytes} bytes`)
  print(`not included: files outside ${settingsDir}, ${NEVER_INCLUDED}`)
  for (const path of [...skipped, ...pathsOutside(settingsDir, settings)]) {
    // The backup has the data, although it lacks the directory's files.
    if (resolve(path) !== resolve(dataDir)) print(`not included: ${path}`)
  }
  if (settings.backup.recipients.length === 0 && findServerPath(dirname(target)) !== undefined) {
    print(
      `warning: the server's user owns ${target}, and can read every file of ${settingsDir} in ` +
        "it, even root's. Write it to another directory, or set backup.recipients.",
    )
  }
  return written
}

function kindOf({ isEncrypted }: BackupWriteResult): string {
  return isEncrypted ? 'encrypted backup' : 'backup'
}

/** Adds the secrets that `join` and `sync` have put into the data directory. */
function addSharedFiles(files: readonly BackupFile[], dataDir: string): readonly BackupFile[] {
  const directory = join(dataDir, FILES_DIRECTORY)
  if (!existsSync(directory)) return files
  const added = [{ path: '', mode: 0o700 }, ...readSettingsDirectory(directory, []).files].map(
    ({ path, mode, base64 }: BackupFile) => ({ path: join(FILES_DIRECTORY, path), mode, base64 }),
  )
  // The settings directory may hold older copies, from an extracted backup.
  return [...new Map([...files, ...added].map((file) => [file.path, file])).values()]
}

/** Returns the zone directory and the TLS and secret files that are not below `directory`. */
function pathsOutside(directory: string, settings: Settings): readonly string[] {
  const { server, dns, http, grpc, oidc, bridge, notify } = settings
  const secrets = [
    oidc.clientSecretFile,
    ...bridge.map(({ passwordFile }) => passwordFile),
    ...notify.map(({ secretFile }) => secretFile),
  ].filter((path) => dirname(path) !== resolve(server.dataDir, FILES_DIRECTORY))
  const pairs = [http, grpc, dns].flatMap(({ tlsCert, tlsKey }) => [tlsCert, tlsKey])
  return [...new Set([dns.zonesDir, ...pairs, ...secrets])].filter(
    (path) => path !== '' && existsSync(path) && relative(directory, path).startsWith('../../'),
  )
}

/**
 * Downloads a backup from the running server, or reads the data directory if no local server is
 * running.
 */
export async function backUpData(args: MakeBackupArgs): Promise<SourcedBackup> {
  const addKey = (url: string): string => withKey(url, args.settings, process.env)
  if (args.urls.length > 1) {
    return downloadFromAny(new ServerList(localServerFirst(args.urls, addKey), addKey), args)
  }
  const [url = localServerUrl(args.settings)] = args.urls
  const isServerGiven = args.urls.length > 0
  const fetched = await fetchBackup(addKey(url), url)
  if (fetched !== undefined) return { source: url, ...(await saveDownload(fetched, args)) }
  const { dataDir } = args.settings.server
  const path = join(dataDir, DURABLE_DB_FILE)
  if (!isServerGiven) checkDirAccess(dataDir, constants.R_OK | constants.X_OK)
  const isLocal = !isServerGiven && existsSync(path)
  const options = { ...args, recipients: args.settings.backup.recipients }
  if (!isLocal) {
    const clusterFiles = [memberPaths(dataDir).etcd, join(dataDir, REPLICA_DB_FILE)]
    if (!isServerGiven && clusterFiles.some((file) => existsSync(file))) {
      const backUp = args.isOwnCopy === true ? backUpOwnCopy : backUpWithoutServer
      return backUp(dataDir, args.target, options)
    }
    const detail = isServerGiven ? '' : `, and ${path} does not exist`
    throw new CairnError('not_found', `cannot connect to ${url}${detail}`)
  }
  // A server that runs as root leaves a database that the directory's owner cannot open.
  const isOfRoot = findServerPath(path) !== undefined && statSync(path).uid === 0
  const isReadOnly = !isWritable(dataDir) || !isWritable(path) || isOfRoot
  using scratch = isReadOnly ? makeScratch(args) : undefined
  if (scratch !== undefined) await copyStore(path, join(scratch.path, DURABLE_DB_FILE))
  // An open database needs no name, and without a name not even SIGKILL leaves the copy behind.
  const onOpen = (): void => scratch?.[Symbol.dispose]()
  const written = await backUpStoppedStore(scratch?.path ?? dataDir, args.target, options, onOpen)
  return { source: dataDir, ...written }
}

/**
 * Encrypts for the server's recipients, or else for those in this host's settings. With settings
 * files, the host's come first, because the server must not choose who can read root's files.
 */
function saveDownload(download: BackupDownload, args: MakeBackupArgs): Promise<BackupWriteResult> {
  const lists = [download.recipients, args.settings.backup.recipients]
  if (args.settingsDir !== undefined) lists.reverse()
  const recipients = lists.find(({ length }) => length > 0) ?? []
  return writeBackup(download.text, args.target, { ...args, recipients })
}

/**
 * Creates a temporary directory beside `target`, unless the server's user could replace it, or that
 * place is meant only for encrypted data.
 */
function makeScratch({ target, settings }: BackupArgs): Disposable & { readonly path: string } {
  const isSafe =
    findServerPath(dirname(target)) === undefined && settings.backup.recipients.length === 0
  return makeScratchDirectory(isSafe ? `${target}.part-` : join(tmpdir(), 'cairn-backup-'))
}

function downloadFromAny(servers: ServerList, args: MakeBackupArgs): ReturnType<typeof backUpData> {
  const download = async (url: string, signal: AbortSignal): ReturnType<typeof backUpData> => {
    const source = displayUrl(url)
    const fetched = await fetchBackup(url, source, signal)
    if (fetched === undefined) throw new CairnError('unavailable', `cannot connect to ${source}`)
    return { source, ...(await saveDownload(fetched, args)) }
  }
  return servers.run(download, { isIdempotent: true })
}

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK)
    return true
  } catch {
    return false
  }
}

interface BackupDownload {
  readonly text: AsyncIterable<Uint8Array>
  /** The server's `backup.recipients`, for which the caller must encrypt the text. */
  readonly recipients: readonly string[]
}

/**
 * Downloads a backup from a running server as a stream. Returns undefined if the connection is
 * refused. `target` is the server URL with its access key; `url` is the same URL without the key,
 * for error messages.
 */
export async function fetchBackup(
  target: string,
  url: string,
  signal: AbortSignal | null = null,
): Promise<BackupDownload | undefined> {
  const route = routeUrl(target, '/cairn/v1/backup?clientEncrypts=true')
  const response = await fetchWithKey(route, { signal }).catch((error: unknown) => {
    if (systemErrorCode(error) === 'ECONNREFUSED') return undefined
    throw new CairnError('unavailable', `cannot connect to ${url}: ${String(error)}`)
  })
  if (response === undefined) return undefined
  await rejectForeignResponse(response, response.url)
  const recipients = String(response.headers['cairn-recipients'] ?? '').match(/\S+/g) ?? []
  if (response.ok) return { text: streamBody(response, url), recipients }
  if (response.status === 403) throw await errorWithAdvice(response, target)
  const body = (await response.text()).slice(0, 200)
  throw new CairnError('unavailable', `${url} returned HTTP ${response.status}: ${body}`)
}

async function* streamBody(response: RemoteResponse, url: string): AsyncGenerator<Uint8Array> {
  try {
    yield* response.stream()
  } catch (cause) {
    const message = `${url} stopped sending the backup; see the server log for the cause`
    throw new CairnError('unavailable', message, { cause })
  }
}

/** Returns true if a path does not exist. Unlike `existsSync`, throws if it is inaccessible. */
export function isMissing(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false }) === undefined
}

/**
 * Throws if an existing directory is inaccessible, because it would otherwise appear to be empty.
 */
export function checkDirAccess(dir: string, mode: number): void {
  try {
    accessSync(dir, mode)
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT') throw error
  }
}
