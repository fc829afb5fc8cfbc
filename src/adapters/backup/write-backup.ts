import { createHash } from 'node:crypto'
import { open, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { asOwnerAsync } from '../files/server-user.ts'
import { openBackupFile } from './read-backup.ts'
import { BackupVerifier } from './backup-verifier.ts'
import { encryptBackup, type BackupChunks } from './encryption.ts'
import { withFiles } from './settings-files.ts'
import { isFileLine, parseFileLine, type BackupFile } from '../../core/store/backup-files.ts'
import { parseBackupLine, type BackupEntry } from '../../core/store/backup-lines.ts'
import { CairnError, systemErrorCode } from '../../kernel/errors.ts'

const NO_SPACE_CODES: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT'])

export interface BackupWriteResult {
  readonly bytes: number
  /**
   * Number of store entries written to the file, one per line. An entry that changed during the
   * backup is written, and counted, more than once.
   */
  readonly lines: number
  readonly isEncrypted: boolean
}

export interface BackupWriteOptions {
  /** The public keys to encrypt for. With any, no plain text reaches the disk. */
  readonly recipients: readonly string[]
  /** The settings files to include in the place of the backup's own. */
  readonly files?: readonly BackupFile[] | undefined
  /** Receives each entry, because the writer cannot read an encrypted file again. */
  readonly onEntry?: ((entry: BackupEntry) => void) | undefined
  readonly onFile?: ((file: BackupFile) => void) | undefined
}

/**
 * Writes a backup to a file. The file gets its final name only after it is complete, synced to disk
 * and verified.
 */
export async function writeBackup(
  text: BackupChunks,
  path: string,
  { recipients, files, onEntry, onFile }: BackupWriteOptions = { recipients: [] },
): Promise<BackupWriteResult> {
  let lines = 0
  const verified = verify(files === undefined ? text : withFiles(text, files), path, (line) => {
    if (isFileLine(line)) return onFile?.(parseFileLine(line))
    const entry = parseBackupLine(line)
    lines++
    onEntry?.(entry)
  })
  const name = basename(path)
  const tempName = `${basename(path)}.part`
  const inDirectory = <T>(action: (alias: string) => Promise<T>): Promise<T> =>
    asOwnerAsync(dirname(path), action)
  const removeTemp = (alias: string): Promise<void> => rm(join(alias, tempName), { force: true })
  try {
    await inDirectory(removeTemp)
    await using file = await inDirectory((alias) => open(join(alias, tempName), 'wx', 0o600))
    const written = createHash('sha256')
    const stored = createHash('sha256')
    for await (const chunk of encryptBackup(verified, recipients)) {
      written.update(chunk)
      await file.appendFile(chunk)
    }
    await file.sync()
    const chunks: BackupChunks = openBackupFile(`${path}.part`)
    for await (const chunk of chunks) stored.update(chunk)
    if (!stored.digest().equals(written.digest()))
      throw new CairnError('internal', `${path}.part differs from what was written to it`)
    await inDirectory((alias) => rename(join(alias, tempName), join(alias, name)))
    await inDirectory(syncDirectory)
    return { bytes: (await file.stat()).size, lines, isEncrypted: recipients.length > 0 }
  } catch (error) {
    await inDirectory(removeTemp)
    // The error of a write has no path. Callers still need its code.
    if (error instanceof Error && NO_SPACE_CODES.has(systemErrorCode(error)))
      error.message = `${path}: ${error.message}`
    throw error
  }
}

/** Passes a backup's text on, and throws at its end unless it is complete. */
async function* verify(
  text: BackupChunks,
  path: string,
  onLine: (line: string) => void,
): BackupChunks {
  const verifier = new BackupVerifier(`${path}.part`)
  for await (const chunk of text) {
    for (const line of verifier.push(chunk)) onLine(line)
    yield chunk
  }
  verifier.end()
}

async function syncDirectory(path: string): Promise<void> {
  await using directory = await open(path, 'r')
  await directory.sync()
}
