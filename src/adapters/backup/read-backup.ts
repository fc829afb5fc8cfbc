import { once } from 'node:events'
import { createReadStream, type ReadStream } from 'node:fs'
import { openToRead } from '../files/owner-fs.ts'
import { invalid } from '../../kernel/errors.ts'
import { isFileLine, parseFileLine, type BackupFile } from '../../core/store/backup-files.ts'
import { parseBackupLine, type BackupEntry } from '../../core/store/backup-lines.ts'
import { BackupVerifier } from './backup-verifier.ts'
import { AGE_HEADER, type BackupIdentity } from './encryption.ts'

/**
 * Yields a backup's entries in file order; the last entry for a key wins. The checksum is verified
 * only at the end, so do not commit anything until iteration finishes without throwing.
 */
export async function* readBackup(
  path: string,
  identity?: BackupIdentity,
): AsyncGenerator<BackupEntry, void> {
  for await (const line of readVerifiedLines(path, identity)) {
    if (!isFileLine(line)) yield parseBackupLine(line)
  }
}

/** Returns the settings files in a backup, after verifying the whole backup. */
export async function readBackupFiles(
  path: string,
  identity?: BackupIdentity,
): Promise<readonly BackupFile[]> {
  const files: BackupFile[] = []
  for await (const line of readVerifiedLines(path, identity)) {
    if (isFileLine(line)) files.push(parseFileLine(line))
  }
  return files
}

/** Yields the lines between a backup's header and trailer, and then verifies the checksum. */
export async function* readVerifiedLines(
  path: string,
  identity?: BackupIdentity,
): AsyncGenerator<string, void> {
  const verifier = new BackupVerifier(path)
  for await (const chunk of readPlainText(path, identity)) yield* verifier.push(chunk)
  verifier.end()
}

async function* readPlainText(
  path: string,
  identity: BackupIdentity | undefined,
): AsyncGenerator<Uint8Array, void> {
  const file = openBackupFile(path)
  try {
    if (!(await isEncrypted(file))) yield* file
    else if (identity === undefined) throw invalid(`${path} is encrypted: add --identity FILE`)
    else yield* identity.decrypt(file, path)
  } finally {
    file.destroy()
  }
}

export function openBackupFile(path: string): ReadStream {
  return createReadStream(path, { fd: openToRead(path), highWaterMark: 1 << 20 })
}

/** Peeks at the first bytes of a newly opened file. */
export async function isEncrypted(file: ReadStream): Promise<boolean> {
  await once(file, 'readable')
  const first: unknown = file.read()
  if (!(first instanceof Buffer)) return false
  file.unshift(first)
  if (first.toString('latin1', 0, 64).startsWith('-----BEGIN AGE ENCRYPTED FILE-----')) {
    file.destroy()
    throw invalid("the backup is in age's armored format: decrypt it with `age -d` first")
  }
  return first.toString('latin1', 0, AGE_HEADER.length) === AGE_HEADER
}
