import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PRIVATE_FILE_MODE, writeOwnedFile } from '../owned-files.ts'

const FILE = 'backup-id'
const ID = /^[\da-f]{8}$/

/** Returns the ID in the names of a data directory's backups, and creates it if there is none. */
export function ensureBackupId(dataDir: string): string {
  const stored = readBackupId(dataDir)
  if (stored !== undefined) return stored
  const id = randomBytes(4).toString('hex')
  writeOwnedFile(join(dataDir, FILE), `${id}\n`, PRIVATE_FILE_MODE)
  return id
}

/** Returns undefined before the first backup, and if the file is damaged. */
export function readBackupId(dataDir: string): string | undefined {
  const path = join(dataDir, FILE)
  return existsSync(path) ? ID.exec(readFileSync(path, 'utf8').trim())?.[0] : undefined
}
