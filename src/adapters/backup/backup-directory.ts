import { mkdir, rm, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import type { BackupFile } from '../../core/store/backup-files.ts'
import type { DurableStore } from '../../engine/ports.ts'
import { CairnError } from '../../kernel/errors.ts'
import {
  formatBackupName,
  listOwnFiles,
  type BackupName,
  type BackupPlace,
} from './backup-names.ts'
import { withFiles } from './settings-files.ts'
import { streamBackup } from './stream-backup.ts'
import { writeBackup, type BackupWriteResult } from './write-backup.ts'
import { encryptBackup, type BackupChunks } from './encryption.ts'
import { isEncrypted, openBackupFile, readBackupFiles } from './read-backup.ts'

/**
 * A backup leaves a tenth of its file system free, or this much on a large one. The database is
 * usually on the same file system, and accepts no writes once that is full.
 */
const RESERVE_BYTES_MAX = 2 ** 30
const RESERVE_SHARE = 0.1

/** Thrown for a backup that would use up the reserve of free space. */
class ReserveError extends CairnError {}

export interface BackupDirectory extends BackupPlace {
  /** Number of most recent backups to retain. */
  readonly keep: number
  readonly recipients: readonly string[]
}

interface NewBackup {
  readonly now: Date
  /** True if the store has no more data than that of a new server. */
  readonly isEmpty: boolean
  readonly files?: readonly BackupFile[]
}

/**
 * Writes a backup named after the current time. Deletes excess old backups once the new one is
 * complete, or earlier if it needs their space. Throws, and leaves no file, if the backup would
 * still use up the reserve of free space.
 *
 * The backup of an empty store displaces only its like, because the store may have lost its data.
 */
export async function addBackup(
  store: DurableStore,
  directory: BackupDirectory & { readonly id: string },
  { now, isEmpty, files = [] }: NewBackup,
): Promise<BackupWriteResult & { readonly file: string }> {
  const { path, id, keep, recipients } = directory
  await mkdir(path, { recursive: true, mode: 0o700 })
  for (const { name, isComplete } of await listOwnFiles(directory)) {
    if (!isComplete) await rm(join(path, name))
  }
  const file = join(path, formatBackupName(id, now, isEmpty))
  const listEarlier = async (): Promise<readonly BackupName[]> =>
    (await listUntil(directory, now)).filter(({ name }) => join(path, name) !== file)
  const isAlike = (other: BackupName): boolean => other.isEmpty === isEmpty
  const write = async (): Promise<BackupWriteResult> => {
    try {
      const pages = whileSpaceLasts(streamBackup(store, files), path)
      return await writeBackup(pages, file, { recipients })
    } catch (error) {
      if (!(error instanceof ReserveError)) throw error
      if (await deleteOldestForSpace(path, (await listEarlier()).filter(isAlike))) return write()
      throw error
    }
  }
  const written = await write()
  const earlier = await listEarlier()
  const surplus = earlier.filter(isAlike).slice(keep - 1)
  const outdatedEmpty = isEmpty ? [] : earlier.filter((other) => other.isEmpty)
  for (const { name } of [...surplus, ...outdatedEmpty]) await rm(join(path, name), { force: true })
  return { ...written, file }
}

/**
 * Deletes the oldest of some backups, and returns true if it did. The newest one always stays. So
 * do all others if even their space would not be enough for another backup of its size.
 */
async function deleteOldestForSpace(path: string, names: readonly BackupName[]): Promise<boolean> {
  const [newest, ...older] = await withSizes(path, names)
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

/** Returns the time of the server's latest backup, or undefined if there is none. */
export async function latestBackupTime(place: BackupPlace, now: Date): Promise<Date | undefined> {
  const [latest] = await listUntil(place, now)
  return latest?.at
}

export interface StoredBackup {
  readonly name: string
  readonly at: Date
  readonly bytes: number
}

/** Lists the server's backups, newest first. `count` is the total before `limit` applies. */
export async function listBackups(
  place: BackupPlace,
  limit: number,
): Promise<{ readonly count: number; readonly backups: readonly StoredBackup[] }> {
  const names = await listComplete(place)
  return { count: names.length, backups: await withSizes(place.path, names.slice(0, limit)) }
}

async function withSizes(
  path: string,
  names: readonly BackupName[],
): Promise<readonly StoredBackup[]> {
  const backups: StoredBackup[] = []
  for (const { name, at } of names) {
    // The file may have been rotated out in the meantime.
    const stats = await stat(join(path, name)).catch(() => undefined)
    if (stats !== undefined) backups.push({ name, at, bytes: stats.size })
  }
  return backups
}

type RedactFiles = (files: readonly BackupFile[]) => Promise<readonly BackupFile[]>

/**
 * Opens a backup in the directory for reading. `redact` returns the settings files to send in the
 * place of its own, whose secrets are not for API users. An encrypted backup stays whole, because
 * the server cannot read it. Throws `not_found` if there is no such backup.
 */
export async function openBackup(
  place: BackupPlace,
  name: string,
  recipients: readonly string[] = [],
  redact: RedactFiles = () => Promise.resolve([]),
): Promise<Readable> {
  const exists = (await listComplete(place)).some((backup) => backup.name === name)
  if (!exists) throw new CairnError('not_found', 'the backup does not exist')
  return Readable.from(readForDownload(join(place.path, name), recipients, redact))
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

async function listComplete(place: BackupPlace): Promise<readonly BackupName[]> {
  return (await listOwnFiles(place)).filter(({ isComplete }) => isComplete)
}

/**
 * Omits the backups with a future date. Either they or the present have a wrong clock, so they
 * neither count as recent nor are deleted.
 */
async function listUntil(place: BackupPlace, now: Date): Promise<readonly BackupName[]> {
  return (await listComplete(place)).filter(({ at }) => at <= now)
}
