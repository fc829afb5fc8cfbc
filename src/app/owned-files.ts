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
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, resolve, sep } from 'node:path'
import { CairnError } from '../kernel/errors.ts'

/**
 * Flags that create a new file with synchronous writes. Node's permission model forbids fsync but
 * allows O_SYNC.
 */
const NEW_AND_SYNCED = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_SYNC

const WRITABLE_BY_ALL = 0o002

export const PRIVATE_FILE_MODE = 0o600
export const PUBLIC_FILE_MODE = 0o644

/**
 * Writes a file atomically. When run as root, keeps an existing file's owner and gives a new file
 * the owner of `ownedLike` or of its directory, because the server runs as another user. Throws
 * `permission_denied` if a link in that user's directory would make root write elsewhere.
 */
export function writeOwnedFile(
  path: string,
  text: string | Uint8Array,
  mode: number,
  ownedLike?: string,
): void {
  makeOwnedDir(dirname(path))
  const tempPath = `${path}.part`
  rmSync(tempPath, { force: true })
  const file = openSync(tempPath, NEW_AND_SYNCED, PRIVATE_FILE_MODE)
  try {
    // The directory's owner can replace `tempPath` with a link at any time, but not this path.
    const opened = isRootOnLinux() ? `/proc/self/fd/${file}` : tempPath
    if (opened !== tempPath) requireNoEscape(path, realpathSync.native(opened))
    writeFileSync(file, text)
    chmodSync(opened, mode)
    // In a directory such as /tmp, anyone may have created the file in order to receive a key.
    const isShared = (statSync(dirname(path)).mode & WRITABLE_BY_ALL) !== 0
    copyOwner(ownedLike ?? (existsSync(path) && !isShared ? path : dirname(path)), opened)
  } catch (error) {
    rmSync(tempPath, { force: true })
    throw error
  } finally {
    closeSync(file)
  }
  renameSync(tempPath, path)
}

function isRootOnLinux(): boolean {
  // Node's permission model denies access to /proc.
  return process.getuid?.() === 0 && !('permission' in process) && existsSync('/proc/self/fd')
}

/**
 * Throws if `path` passes through a directory of another user, but its `actual` location is neither
 * below that directory nor in another directory of the same user.
 */
function requireNoEscape(path: string, actual: string): void {
  const parts = dirname(resolve(path)).split(sep)
  const ancestors = parts.map((_, index) => parts.slice(0, index + 1).join(sep) || sep)
  const foreign = ancestors.find((directory) => statSync(directory).uid !== 0)
  if (foreign === undefined || actual.startsWith(join(realpathSync.native(foreign), sep))) return
  if (statSync(dirname(actual)).uid === statSync(foreign).uid) return
  const message = `cannot write ${path}: a link in ${foreign} leads to ${dirname(actual)}`
  throw new CairnError('permission_denied', message)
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
