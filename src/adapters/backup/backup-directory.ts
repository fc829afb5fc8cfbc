import { mkdir, readdir, rm, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import type { BackupFile } from '../../core/store/backup-files.ts'
import type { DurableStore } from '../../engine/ports.ts'
import { CairnError } from '../../kernel/errors.ts'
import { withFiles } from './settings-files.ts'
import { streamBackup } from './stream-backup.ts'
import { writeBackup, type BackupWriteResult } from './write-backup.ts'
import { encryptBackup, type BackupChunks } from './encryption.ts'
import { isEncrypted, openBackupFile, readBackupFiles } from './read-backup.ts'

/**
 * Matches Cairn's backup file names; only these files are ever deleted. A `.part` file was left by
 * a killed process.
 */
const NAME = /^cairn-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ\.backup(\.part)?$/

/**
 * A backup leaves a tenth of its file system free, or this much on a large one. The database is
 * usually on the same file system, and accepts no writes once that is full.
 */
const RESERVE_BYTES_MAX = 2 ** 30
const RESERVE_SHARE = 0.1

/** Thrown for a backup that would use up the reserve of free space. */
class ReserveError extends CairnError {}

export interface BackupDirectory {
  readonly path: string
  /** Number of most recent backups to retain. */
  readonly keep: number
  readonly recipients: readonly string[]
}

/**
 * Writes a backup named after the current time. Deletes excess old backups once the new one is
 * complete, or earlier if it needs their space. Throws, and leaves no file, if the backup would
 * still use up the reserve of free space.
 */
export async function addBackup(
  store: DurableStore,
  { path, keep, recipients }: BackupDirectory,
  now: Date,
  files: readonly BackupFile[] = [],
): Promise<BackupWriteResult & { readonly file: string }> {
  await mkdir(path, { recursive: true, mode: 0o700 })
  const name = `cairn-${formatFileTimestamp(now)}.backup`
  const file = join(path, name)
  const others = (await readdir(path)).filter((other) => NAME.test(other) && other !== name)
  for (const other of others) if (other.endsWith('.part')) await rm(join(path, other))
  const write = async (): Promise<BackupWriteResult> => {
    try {
      const pages = whileSpaceLasts(streamBackup(store, files), path)
      return await writeBackup(pages, file, { recipients })
    } catch (error) {
      if (error instanceof ReserveError && (await deleteOldestForSpace(path))) return write()
      throw error
    }
  }
  const written = await write()
  const complete = others.filter((other) => other.endsWith('.backup')).toSorted()
  const old = complete.slice(0, Math.max(0, complete.length - keep + 1))
  for (const other of old) await rm(join(path, other), { force: true })
  return { ...written, file }
}

/**
 * Deletes the oldest backup, and returns true if it did. The newest one always stays. So do all
 * others if even their space would not be enough for another backup of the newest one's size.
 */
async function deleteOldestForSpace(path: string): Promise<boolean> {
  const [newest, ...older] = (await listBackups(path, Infinity)).backups
  const oldest = older.at(-1)
  if (newest === undefined || oldest === undefined) return false
  const { spareBytes } = await measureSpace(path)
  if (older.reduce((sum, { bytes }) => sum + bytes, spareBytes) < newest.bytes) return false
  await rm(join(path, oldest.name))
  return true
}

/** `spareBytes` is the free space beyond the reserve, and negative once the reserve is in use. */
async function measureSpace(path: string): Promise<Record<'reserve' | 'spareBytes', number>> {
  const { bavail, blocks, bsize } = await statfs(path)
  const reserve = Math.min(RESERVE_BYTES_MAX, blocks * bsize * RESERVE_SHARE)
  // Some network file systems report no size at all.
  return { reserve, spareBytes: blocks > 0 ? bavail * bsize - reserve : Infinity }
}

/** Checks before each page, because the size of a backup is unknown until it is written. */
async function* whileSpaceLasts(pages: AsyncIterable<string>, path: string): BackupChunks {
  for await (const page of pages) {
    const { reserve, spareBytes } = await measureSpace(path)
    if (spareBytes < Buffer.byteLength(page)) {
      const problem = `the backup would leave less than ${Math.ceil(reserve / 2 ** 20)} MiB free`
      const advice = 'free some space, or set backup.dir to another disk'
      throw new ReserveError('too_large', `${problem}: ${advice}`)
    }
    yield page
  }
}

/** Returns the time of the directory's latest complete backup, or undefined if there is none. */
export async function latestBackupTime(path: string): Promise<Date | undefined> {
  const [latest] = await listCompleteNames(path)
  return latest === undefined ? undefined : timeOf(latest)
}

export interface StoredBackup {
  readonly name: string
  readonly at: Date
  readonly bytes: number
}

/**
 * Lists the directory's complete backups, newest first. `count` is the total before `limit`
 * applies.
 */
export async function listBackups(
  path: string,
  limit: number,
): Promise<{ readonly count: number; readonly backups: readonly StoredBackup[] }> {
  const names = await listCompleteNames(path)
  const backups: StoredBackup[] = []
  for (const name of names.slice(0, limit)) {
    // The file may have been rotated out in the meantime.
    const stats = await stat(join(path, name)).catch(() => undefined)
    if (stats !== undefined) backups.push({ name, at: timeOf(name), bytes: stats.size })
  }
  return { count: names.length, backups }
}

type RedactFiles = (files: readonly BackupFile[]) => Promise<readonly BackupFile[]>

/**
 * Opens a backup in the directory for reading. `redact` returns the settings files to send in the
 * place of its own, whose secrets are not for API users. An encrypted backup stays whole, because
 * the server cannot read it. Throws `not_found` if there is no such backup.
 */
export async function openBackup(
  path: string,
  name: string,
  recipients: readonly string[] = [],
  redact: RedactFiles = () => Promise.resolve([]),
): Promise<Readable> {
  const exists = (await listCompleteNames(path)).includes(name)
  if (!exists) throw new CairnError('not_found', 'the backup does not exist')
  return Readable.from(readForDownload(join(path, name), recipients, redact))
}

async function* readForDownload(
  path: string,
  recipients: readonly string[],
  redact: RedactFiles,
): BackupChunks {
  const file = openBackupFile(path)
  try {
    if (await isEncrypted(file)) yield* file
    else {
      const files = await redact(await readBackupFiles(path))
      yield* encryptBackup(withFiles(file, files), recipients)
    }
  } finally {
    file.destroy()
  }
}

/** Returns the file names of complete backups, newest first. */
async function listCompleteNames(path: string): Promise<readonly string[]> {
  const names = await readdir(path).catch(() => [])
  const complete = names.filter((name) => NAME.test(name) && name.endsWith('.backup'))
  return complete.toSorted().toReversed()
}

/** Parses the timestamp in a backup's file name. */
function timeOf(name: string): Date {
  const [, day, time = ''] = /(\d{4}-\d\d-\d\d)T(\d\d-\d\d-\d\d)Z/.exec(name) ?? []
  return new Date(`${day}T${time.replaceAll('-', ':')}Z`)
}

/** Formats a sortable UTC timestamp without colons, which some file systems reject. */
export function formatFileTimestamp(time: Date): string {
  return `${time.toISOString().slice(0, 19).replaceAll(':', '-')}Z`
}
