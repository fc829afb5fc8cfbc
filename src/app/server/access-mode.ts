import { join } from 'node:path'
import { readFileSync, rmSync } from '../../adapters/files/owner-fs.ts'
import { PRIVATE_FILE_MODE, writeOwnedFile } from '../owned-files.ts'

// The data directory records whether authentication is required in a file of its own, so that the
// fact survives the loss or replacement of the database.

const FILE = 'access-mode'

export type AccessMode = 'open' | 'closed'

/**
 * Reads from the data directory whether authentication is required (`closed`) or disabled (`open`).
 * Returns undefined if this was not recorded.
 */
export function readAccessMode(dataDir: string): AccessMode | undefined {
  try {
    const mode = readFileSync(join(dataDir, FILE), 'utf8').trim()
    return mode === 'open' || mode === 'closed' ? mode : undefined
  } catch {
    return undefined
  }
}

/**
 * Records in the data directory whether authentication is required (`closed`) or disabled (`open`).
 * Never throws, because a server must also run on a full or read-only disk.
 */
export function saveAccessMode(dataDir: string, mode: AccessMode): void {
  if (readAccessMode(dataDir) === mode) return
  const path = join(dataDir, FILE)
  try {
    // Removed first, so that a failed write cannot leave a stale `open` behind.
    rmSync(path, { force: true })
    writeOwnedFile(path, `${mode}\n`, PRIVATE_FILE_MODE)
  } catch {
    // `cairn restore` treats a missing mode as closed.
  }
}
