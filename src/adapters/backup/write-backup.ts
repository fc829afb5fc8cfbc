import { open, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { asOwnerAsync } from '../files/server-user.ts'
import { readBackup } from './read-backup.ts'

export interface BackupWriteResult {
  readonly bytes: number
  /**
   * Number of store entries written to the file, one per line. An entry that changed during the
   * backup is written, and counted, more than once.
   */
  readonly lines: number
}

/**
 * Writes a backup to a file. The file gets its final name only after it is complete, synced to disk
 * and verified.
 */
export async function writeBackup(
  text: AsyncIterable<string | Uint8Array>,
  path: string,
): Promise<BackupWriteResult> {
  const [name, tempName] = [basename(path), `${basename(path)}.part`]
  const inDirectory = <T>(action: (alias: string) => Promise<T>): Promise<T> =>
    asOwnerAsync(dirname(path), action)
  const removeTemp = (alias: string): Promise<void> => rm(join(alias, tempName), { force: true })
  try {
    await inDirectory(removeTemp)
    await using file = await inDirectory((alias) => open(join(alias, tempName), 'wx', 0o600))
    for await (const chunk of text) await file.appendFile(chunk)
    await file.sync()
    let lines = 0
    for await (const _ of readBackup(`${path}.part`)) lines++
    await inDirectory((alias) => rename(join(alias, tempName), join(alias, name)))
    await inDirectory(syncDirectory)
    return { bytes: (await file.stat()).size, lines }
  } catch (error) {
    await inDirectory(removeTemp)
    throw error
  }
}

async function syncDirectory(path: string): Promise<void> {
  await using directory = await open(path, 'r')
  await directory.sync()
}
