/**
 * Chooses the files of this host that `cairn backup` stores beside the data.
 *
 * Normally that is the whole directory of the settings file. Unless `--with-settings` asks for it,
 * the directory is left out in these cases, and the backup gets only the shared settings:
 *
 * 1. Other programs have their files in it, as in `/etc` or a home directory.
 * 2. The server's user would own the backup, and could read root's files in it.
 * 3. The directory is too large, or the user may not read all of it.
 *
 * Either way, the zone files are included, wherever they are.
 */
import { existsSync, statSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { readSettingsDirectory, readZoneFiles } from '../../../adapters/backup/settings-files.ts'
import { isZoneFile } from '../../../adapters/dns/zone-watcher.ts'
import { findServerPath } from '../../../adapters/files/server-user.ts'
import { ZONES_PATH, type BackupFile } from '../../../core/store/backup-files.ts'
import { errorMessage } from '../../../kernel/errors.ts'
import { memberPaths } from '../../cluster/member-paths.ts'
import { readNamedFile } from '../../server/shared-settings.ts'
import { editSettings } from '../../settings/edit.ts'
import { DEFAULT_FILE } from '../../settings/files.ts'
import { FILES_DIRECTORY, formatSecretReference } from '../../settings/secret-files.ts'
import type { Settings } from '../../settings/settings.ts'
import { findZonesDir } from '../zones-dir.ts'
import type { LocalSettings } from '../command-types.ts'

export interface HostFiles {
  readonly files: readonly BackupFile[]
  /** Words what `files` are, such as `/etc/cairn`. */
  readonly subject: string
  /** The lines that say what the files lack. */
  readonly notes: readonly string[]
}

/** Returns undefined if no settings file was read, or if it is a device such as `/dev/null`. */
export function findSettingsFile({ file }: LocalSettings): string | undefined {
  return file !== undefined && statSync(file, { throwIfNoEntry: false })?.isFile() === true
    ? file
    : undefined
}

/** Reads the files for the backup `target`. `isRequested` is true for `--with-settings`. */
export function readHostFiles(
  local: LocalSettings,
  target: string,
  isRequested: boolean,
): HostFiles {
  const file = findSettingsFile(local)
  if (file === undefined) return readSharedSettings(local, [])
  const directory = dirname(file)
  const isExposed =
    local.settings.backup.recipients.length === 0 && findServerPath(dirname(target)) !== undefined
  if (isRequested) {
    const read = readDirectory(local, directory, target)
    const warning =
      `warning: the server's user owns ${target}, and can read every file of ${directory} in ` +
      "it, even root's. Write it to another directory, or set backup.recipients."
    return isExposed ? { ...read, notes: [...read.notes, warning] } : read
  }
  const leaveOut = (reason: string): HostFiles =>
    readSharedSettings(local, [`not included: the other files of ${directory} (${reason})`])
  if (['/', '/etc', '/usr/local/etc', homedir(), tmpdir()].includes(resolve(directory)))
    return leaveOut('other programs use that directory; see --with-settings')
  if (isExposed) return leaveOut(`the server's user could read them in ${target}`)
  try {
    return readDirectory(local, directory, target)
  } catch (error) {
    return leaveOut(errorMessage(error))
  }
}

function readDirectory(local: LocalSettings, directory: string, target: string): HostFiles {
  const { dataDir } = local.settings.server
  // Once the members hold the CA key, the copy from `cairn cluster init` needs no backup.
  const caKey = existsSync(memberPaths(dataDir).caKey) ? [join(directory, 'cluster/ca.key')] : []
  const { files, skipped } = readSettingsDirectory(directory, [dataDir, target, ...caKey])
  const root = resolve(directory)
  const zonesPath = relative(root, findZonesDir(local))
  const zones = files.some(({ path }) => path === zonesPath) ? NO_ZONES : readZones(local)
  // An extracted backup may have left older copies of the zone files.
  const own = files.filter(({ path }) => path.split('/')[0] !== ZONES_PATH)
  const all = [...addSharedFiles(own, dataDir), ...zones.files]
  // The backup has the data, although it lacks the directory's files.
  const lacking = [...skipped, ...pathsOutside(directory, local.settings)].filter(
    (path) => ![resolve(dataDir), resolve(target)].includes(resolve(path)),
  )
  return {
    files: all.map(({ path, mode, base64 }) => ({ path, mode, base64, root })),
    subject: directory,
    notes: [...lacking.map((path) => `not included: ${path}`), ...zones.notes],
  }
}

function readSharedSettings(local: LocalSettings, notes: readonly string[]): HostFiles {
  const zones = readZones(local)
  return {
    files: [...exportSharedSettings(local), ...zones.files],
    subject: 'the shared settings and zone files',
    notes: [...notes, ...zones.notes],
  }
}

const NO_ZONES: Omit<HostFiles, 'subject'> = { files: [], notes: [] }

/** Zone files that cannot be read only cause a warning, because the data still needs its backup. */
function readZones(local: LocalSettings): Omit<HostFiles, 'subject'> {
  const directory = findZonesDir(local)
  try {
    const read = existsSync(directory) ? readZoneFiles(directory, isZoneFile) : []
    const files = read.map(({ path, mode, base64 }) => ({
      path: join(ZONES_PATH, path),
      mode,
      base64,
    }))
    return { files: [{ path: ZONES_PATH, mode: 0o755 }, ...files], notes: [] }
  } catch (error) {
    return {
      files: [],
      notes: [`warning: the backup lacks the zone files: ${errorMessage(error)}`],
    }
  }
}

/**
 * Returns a settings directory with only this host's shared settings. The real directory may hold
 * root's secrets, which must not get into a backup that the server's user owns.
 */
export function exportSharedSettings({ settings, rows }: LocalSettings): readonly BackupFile[] {
  const values: Record<string, string> = {}
  const files: BackupFile[] = [{ path: FILES_DIRECTORY, mode: 0o700, base64: undefined }]
  for (const { key, formatted, shared, origin } of rows) {
    if (shared?.isDefault !== false) continue
    const path = join(FILES_DIRECTORY, key)
    const copy = join(settings.server.dataDir, path)
    if (shared.rule === 'value') {
      // A secret whose file is lost must not pass for an empty one.
      values[key] = origin === 'default' ? formatSecretReference(copy) : formatted
      continue
    }
    values[key] = JSON.stringify(copy)
    const base64 = readNamedFile(formatted)
    if (base64 !== undefined) files.push({ path, mode: 0o600, base64 })
  }
  const path = basename(DEFAULT_FILE)
  const text = editSettings(path, '# The shared settings.\n', values)
  return [...files, { path, mode: 0o600, base64: Buffer.from(text).toString('base64') }]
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

/** Returns the TLS and secret files that are not below `directory`. */
function pathsOutside(directory: string, settings: Settings): readonly string[] {
  const { server, dns, http, grpc, oidc, bridge, notify } = settings
  const secrets = [
    oidc.clientSecretFile,
    ...bridge.map(({ passwordFile }) => passwordFile),
    ...notify.map(({ secretFile }) => secretFile),
  ].filter((path) => dirname(path) !== resolve(server.dataDir, FILES_DIRECTORY))
  const pairs = [http, grpc, dns].flatMap(({ tlsCert, tlsKey }) => [tlsCert, tlsKey])
  return [...new Set([...pairs, ...secrets])].filter(
    (path) => path !== '' && existsSync(path) && relative(directory, path).startsWith('../'),
  )
}
