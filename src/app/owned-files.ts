import {
  chmodSync,
  chownSync,
  closeSync,
  constants,
  existsSync,
  lchownSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'

/**
 * Flags that create a new file with synchronous writes. Node's permission model forbids fsync but
 * allows O_SYNC.
 */
const NEW_AND_SYNCED = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_SYNC

export const PRIVATE_FILE_MODE = 0o600
export const PUBLIC_FILE_MODE = 0o644

/**
 * Writes a file atomically. When run as root, keeps an existing file's owner and gives a new file
 * its directory's owner, because the server runs as another user.
 */
export function writeOwnedFile(path: string, text: string | Uint8Array, mode: number): void {
  makeOwnedDir(dirname(path))
  const tempPath = `${path}.part`
  rmSync(tempPath, { force: true })
  const file = openSync(tempPath, NEW_AND_SYNCED, PRIVATE_FILE_MODE)
  try {
    writeFileSync(file, text)
  } finally {
    closeSync(file)
  }
  chmodSync(tempPath, mode)
  copyOwner(existsSync(path) ? path : dirname(path), tempPath)
  renameSync(tempPath, path)
}

/** Replaces a file's content atomically, keeping its mode and owner. */
export function replaceFile(path: string, text: string): void {
  writeOwnedFile(path, text, statSync(path).mode & 0o777)
}

/**
 * When run as root, recursively changes the owner of everything in `dir` to the owner of `dir`
 * itself. Symbolic links are not followed, because they may point anywhere.
 */
export function chownTreeToOwner(dir: string): void {
  if (process.getuid?.() !== 0) return
  const { uid, gid } = statSync(dir)
  const chownEntries = (path: string): void => {
    for (const entry of readdirSync(path, { withFileTypes: true })) {
      const inner = join(path, entry.name)
      lchownSync(inner, uid, gid)
      // The `recursive` option would follow symbolic links.
      if (entry.isDirectory()) chownEntries(inner)
    }
  }
  chownEntries(dir)
}

function makeOwnedDir(path: string): void {
  if (existsSync(path)) return
  makeOwnedDir(dirname(path))
  mkdirSync(path, { mode: 0o755 })
  copyOwner(dirname(path), path)
}

/**
 * When run as root, gives `path` the same owner as `reference`, because the server runs as another
 * user.
 */
export function copyOwner(reference: string, path: string): void {
  if (process.getuid?.() !== 0) return
  const { uid, gid } = statSync(reference)
  chownSync(path, uid, gid)
}
