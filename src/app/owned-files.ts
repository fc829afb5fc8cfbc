import {
  chmodSync,
  chownSync,
  closeSync,
  constants,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { asOwner } from '../adapters/files/server-user.ts'
import { systemErrorCode } from '../kernel/errors.ts'

/**
 * Flags that create a new file with synchronous writes. Node's permission model forbids fsync but
 * allows O_SYNC.
 */
const NEW_AND_SYNCED = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_SYNC

const WRITABLE_BY_ALL = 0o002

export const PRIVATE_FILE_MODE = 0o600
export const PUBLIC_FILE_MODE = 0o644

/**
 * Writes a file atomically. In the server's directories, a command does so as the server's user.
 * Elsewhere, root keeps an existing file's owner, and gives a new file the owner of `ownedLike` or
 * of its directory.
 */
export function writeOwnedFile(
  path: string,
  text: string | Uint8Array,
  mode: number,
  ownedLike?: string,
): void {
  asOwner(dirname(path), (directory) =>
    write(join(directory, basename(path)), text, mode, ownedLike),
  )
}

function write(path: string, text: string | Uint8Array, mode: number, ownedLike?: string): void {
  makeOwnedDir(dirname(path))
  removeLeftovers(path)
  // The server and a command may write one file, such as the member list, at the same time.
  const tempPath = `${path}.${process.pid}.part`
  const file = openSync(tempPath, NEW_AND_SYNCED, PRIVATE_FILE_MODE)
  try {
    // The directory's owner can replace `tempPath` with a link at any time, but not this path.
    const opened = isRootOnLinux() ? `/proc/self/fd/${file}` : tempPath
    writeFileSync(file, text)
    chmodSync(opened, mode)
    // In a directory such as /tmp, anyone may have created the file in order to receive a key.
    const isShared = (statSync(dirname(path)).mode & WRITABLE_BY_ALL) !== 0
    copyOwner(ownedLike ?? (existsSync(path) && !isShared ? path : dirname(path)), opened)
    renameSync(tempPath, path)
  } catch (error) {
    rmSync(tempPath, { force: true })
    throw error
  } finally {
    closeSync(file)
  }
}

/** Removes the temporary files of interrupted writes to `path`, because they may hold a key. */
function removeLeftovers(path: string): void {
  try {
    for (const name of readdirSync(dirname(path))) {
      const [, target, pid] = /^(.*)\.(\d+)\.part$/.exec(name) ?? []
      if (target === basename(path) && !isOtherProcess(Number(pid)))
        rmSync(join(dirname(path), name), { force: true })
    }
  } catch {
    // The write can succeed in a directory that is unreadable, or beside another user's file.
  }
}

function isOtherProcess(pid: number): boolean {
  try {
    return pid !== process.pid && process.kill(pid, 0)
  } catch (error) {
    return systemErrorCode(error) === 'EPERM'
  }
}

function isRootOnLinux(): boolean {
  // Node's permission model denies access to /proc.
  return process.getuid?.() === 0 && !('permission' in process) && existsSync('/proc/self/fd')
}

/** Replaces a file's content atomically, keeping its mode and owner. */
export function replaceFile(path: string, text: string): void {
  writeOwnedFile(path, text, statSync(path).mode & 0o777)
}

function makeOwnedDir(path: string): void {
  if (existsSync(path)) return
  makeOwnedDir(dirname(path))
  mkdirSync(path, { mode: 0o755 })
  copyOwner(dirname(path), path)
}

function copyOwner(reference: string, path: string): void {
  if (process.geteuid?.() !== 0) return
  const { uid, gid } = statSync(reference)
  chownSync(path, uid, gid)
}
