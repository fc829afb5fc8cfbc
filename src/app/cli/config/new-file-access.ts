/**
 * Decides who may read a file that `config watch --to` creates. A config can hold secrets, and the
 * watch often runs as root, so the usual umask would show them to every local user. The cases are:
 *
 * 1. The watch has seen the file before, and somebody has deleted it. The file gets back the owner,
 *    group and mode that it had, so that its program can still read it.
 * 2. The file is new. It gets mode 640, less the umask, and the group of its directory, so that an
 *    application that owns or shares the directory can read it.
 *
 * An existing file needs no decision, because `stageFile` keeps its owner and mode.
 */
import {
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  openSync,
  realpathSync,
  statSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { systemErrorCode } from '../../../kernel/errors.ts'

/** The value with which `chown` leaves the owner or the group as it is. */
const UNCHANGED = -1
/**
 * The errors of `chown` for an ID that the process may not set, for an ID that its user namespace
 * lacks, and on a file system without owners.
 */
const CHOWN_ERRORS: ReadonlySet<string> = new Set([
  'EPERM',
  'EACCES',
  'EINVAL',
  'ENOTSUP',
  'ENOSYS',
])

/** The owner, group and permission bits of a file. */
export interface FileAccess {
  /** The path without symbolic links. */
  readonly realPath: string
  readonly uid: number
  readonly gid: number
  readonly mode: number
}

/** Returns the access of a regular file, or undefined if there is no such file. */
export function readAccess(file: string): FileAccess | undefined {
  const stats = statSync(file, { throwIfNoEntry: false })
  if (stats?.isFile() !== true) return undefined
  const { uid, gid, mode } = stats
  return { realPath: realpathSync.native(file), uid, gid, mode: mode & 0o777 }
}

/**
 * Creates the empty file `path`, which will be renamed to `realPath`, and returns its descriptor.
 * `former` is the access that the watch has last seen, if any.
 */
export function createConfigFile(
  path: string,
  realPath: string,
  former: FileAccess | undefined,
): number {
  // If a symbolic link now leads elsewhere, the former owner has no claim to the file at its end.
  const isRestored = former?.realPath === realPath
  const fd = openSync(path, 'wx', isRestored ? 0o600 : 0o640)
  try {
    if (isRestored) restoreAccess(fd, former)
    else chownIfAllowed(fd, UNCHANGED, statSync(dirname(realPath)).gid)
  } catch (error) {
    closeSync(fd)
    throw error
  }
  return fd
}

function restoreAccess(fd: number, { uid, gid, mode }: FileAccess): void {
  // A process other than root may be allowed to set the group, but not the owner.
  chownIfAllowed(fd, UNCHANGED, gid)
  fchmodSync(fd, mode)
  chownIfAllowed(fd, uid, UNCHANGED)
}

function chownIfAllowed(fd: number, uid: number, gid: number): void {
  try {
    fchownSync(fd, uid, gid)
  } catch (error) {
    if (!CHOWN_ERRORS.has(systemErrorCode(error))) throw error
  }
}

/** Returns the message that tells who may read a file that the watch has created. */
export function describeCreation(file: string, { uid, gid, mode }: FileAccess): string {
  const owners = (mode & constants.S_IRGRP) === 0 ? `user ${uid}` : `user ${uid} and group ${gid}`
  const readers = (mode & constants.S_IROTH) === 0 ? `only ${owners}` : 'every user'
  const advice = 'to change that, use chown or chmod, which the watch does not undo'
  return `created ${file} with mode ${mode.toString(8)}, so ${readers} may read it; ${advice}\n`
}
