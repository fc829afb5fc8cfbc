import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { openToRead } from '../files/owner-fs.ts'
import { invalid, type CairnError } from '../../kernel/errors.ts'
import { isFileLine, parseFileLine, type BackupFile } from '../../core/store/backup-files.ts'
import { BACKUP_HEADER, parseBackupLine, type BackupEntry } from '../../core/store/backup-lines.ts'

/**
 * Yields a backup's entries in file order; the last entry for a key wins. The checksum is verified
 * only at the end, so do not commit anything until iteration finishes without throwing.
 */
export async function* readBackup(path: string): AsyncGenerator<BackupEntry, void> {
  for await (const line of readVerifiedLines(path)) {
    if (!isFileLine(line)) yield parseBackupLine(line)
  }
}

/** Returns the settings files in a backup, after verifying the whole backup. */
export async function readBackupFiles(path: string): Promise<readonly BackupFile[]> {
  const files: BackupFile[] = []
  for await (const line of readVerifiedLines(path)) {
    if (isFileLine(line)) files.push(parseFileLine(line))
  }
  return files
}

/** Yields the lines between a backup's header and trailer, and then verifies the checksum. */
export async function* readVerifiedLines(path: string): AsyncGenerator<string, void> {
  const hash = createHash('sha256')
  let trailer: string | undefined
  let isFirst = true
  for await (const line of readLines(path)) {
    if (trailer !== undefined) throw corruptBackupError(path, 'unexpected data follows the trailer')
    if (isFirst && line !== BACKUP_HEADER)
      throw corruptBackupError(path, 'the backup header is missing')
    if (line.startsWith('{"sha256"')) {
      trailer = line
      continue
    }
    hash.update(`${line}\n`)
    if (!isFirst) yield line
    isFirst = false
  }
  if (trailer === undefined) throw corruptBackupError(path, 'the file is truncated')
  if (trailer !== `{"sha256":"${hash.digest('hex')}"}`)
    throw corruptBackupError(path, 'the checksum does not match')
}

/** Yields the lines of a file. `readline` is unsuitable because it also splits at U+2028. */
async function* readLines(path: string): AsyncGenerator<string, void> {
  let rest = ''
  const options = { fd: openToRead(path), encoding: 'utf8', highWaterMark: 1 << 20 } as const
  for await (const chunk of createReadStream(path, options)) {
    const lines = (rest + String(chunk)).split('\n')
    rest = lines.pop() ?? ''
    yield* lines
  }
  if (rest !== '') yield rest
}

function corruptBackupError(path: string, reason: string): CairnError {
  return invalid(`${path} is not a complete backup: ${reason}`)
}
