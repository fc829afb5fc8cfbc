import { accessSync, constants, existsSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { findServerPath } from '../../../adapters/files/server-user.ts'
import {
  writeBackup,
  type BackupWriteOptions,
  type BackupWriteResult,
} from '../../../adapters/backup/write-backup.ts'
import { copyStore } from '../../../adapters/sqlite/copy-store.ts'
import { BUNDLE_PATH, type BackupFile } from '../../../core/store/backup-files.ts'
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
import { unpackBundle } from '../../settings/shared-bundle.ts'
import type { LocalSettings } from '../command-types.ts'
import { findSettingsFile, readHostFiles, type HostFiles } from './host-files.ts'
import type { RemoteResponse } from '../../remote/http-client.ts'
import { makeScratchDirectory } from './scratch-directory.ts'
import { backUpOwnCopy, backUpWithoutServer, type SourcedBackup } from './stopped-member.ts'
import type { ParamsOf } from '../../../api/sent-params.ts'
import { encodeParams } from '../../../kernel/encode-params.ts'

export interface BackupArgs {
  readonly settings: Settings
  /** Path of the backup file. */
  readonly target: string
}

export type PrintLine = (line: string) => void

interface DataBackupArgs extends BackupArgs, Omit<BackupWriteOptions, 'recipients'> {
  /** The servers from `--server`. Without any, the local server is backed up. */
  readonly urls: readonly string[]
  /** Returns the files to include if no server runs, and `files` is undefined. */
  readonly readFiles?: () => readonly BackupFile[]
  /** True if a stopped member's own files are wanted, even if its cluster responds. */
  readonly isOwnCopy?: boolean
}

interface MakeBackupArgs extends LocalSettings, Pick<DataBackupArgs, 'target' | 'urls'> {
  /** The value of `--with-settings`. Undefined without that flag. */
  readonly withSettings?: boolean | undefined
}

const NEVER_INCLUDED = 'ephemeral instances and service history'

/**
 * Implements `cairn backup FILE`, and reports what the backup leaves out.
 *
 * On a host that has a settings file, the settings come from that host's files. Otherwise, the
 * backup keeps those that the server sends, because only the server knows its flags.
 */
export async function makeBackup(
  args: MakeBackupArgs,
  print: PrintLine,
): Promise<BackupWriteResult> {
  const { target, withSettings, urls } = args
  if (isMissing(dirname(target))) {
    throw new CairnError('not_found', `cannot write the backup: ${dirname(target)} does not exist`)
  }
  let included: Omit<HostFiles, 'files'> | undefined
  const readFiles = (): readonly BackupFile[] => {
    const read = readHostFiles(args, target, withSettings === true)
    included = read
    return read.files
  }
  const onFile = ({ path, base64 = '' }: BackupFile): void => {
    if (path === BUNDLE_PATH) included ??= describeDownload(base64)
  }
  const isOnServer = urls.length === 0 && findSettingsFile(args) !== undefined
  const files = withSettings === false ? [] : isOnServer ? readFiles() : undefined
  const backup = await backUpData({ ...args, files, readFiles, onFile })
  const { source, warnings = [], ...written } = backup
  const { subject, notes = ['not included: settings and zone files'] } = included ?? {}
  const sources = subject === undefined ? source : `${source} and ${subject}`
  for (const warning of warnings) print(warning)
  print(`${target}: ${kindOf(written)} of ${sources}, ${written.bytes} bytes`)
  print(`not included: ${NEVER_INCLUDED}`)
  for (const note of notes) print(note)
  return written
}

function describeDownload(packed: string): Omit<HostFiles, 'files'> {
  const lacking = ["secrets in settings, TLS files and the host's own settings"]
  const notes = [...lacking, ...unpackBundle(packed).omitted].map((it) => `not included: ${it}`)
  return { subject: 'the shared settings and zone files', notes }
}

function kindOf({ isEncrypted }: BackupWriteResult): string {
  return isEncrypted ? 'encrypted backup' : 'backup'
}

/**
 * Downloads a backup from the running server, or reads the data directory if no local server is
 * running.
 */
export async function backUpData(args: DataBackupArgs): Promise<SourcedBackup> {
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
  const files = args.files ?? (isServerGiven ? undefined : args.readFiles?.())
  const options = { ...args, files, recipients: args.settings.backup.recipients }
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
function saveDownload(download: BackupDownload, args: DataBackupArgs): Promise<BackupWriteResult> {
  const lists = [download.recipients, args.settings.backup.recipients]
  if ((args.files?.length ?? 0) > 0) lists.reverse()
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

function downloadFromAny(servers: ServerList, args: DataBackupArgs): ReturnType<typeof backUpData> {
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
  const route = routeUrl(target, '/cairn/v1/backup')
  route.search = encodeParams({ clientEncrypts: true } satisfies ParamsOf<'GET /backup'>).toString()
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
