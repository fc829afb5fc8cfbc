import { lstatSync, mkdirSync } from 'node:fs'
import { isAbsolute, join } from 'node:path'

/** `sudo` removes `XDG_RUNTIME_DIR`. Only root can write to `/run`, which a reboot empties. */
const ROOT_CACHE = '/run/cairn-compile-cache'
const ACCESS_BY_OTHERS = 0o077
const WRITE_BY_OTHERS = 0o022

/**
 * Returns the directory for V8's compile cache, given `XDG_RUNTIME_DIR`. The cache holds code, so
 * returns undefined unless only the user `uid` has access. `su` can pass on another user's value.
 */
export function findCompileCache(runtimeDir: string, uid: number | undefined): string | undefined {
  if (!isAbsolute(runtimeDir)) return uid === 0 ? makeCacheDirectory(ROOT_CACHE, uid) : undefined
  const isPrivate = isOwnDirectory(runtimeDir, uid, ACCESS_BY_OTHERS)
  return isPrivate ? join(runtimeDir, 'cairn-compile-cache') : undefined
}

/**
 * Creates a cache directory, and returns its path if only the user `uid` can write to it. Node
 * would create it by the umask, so under a umask of 0 anybody could put code there.
 */
export function makeCacheDirectory(path: string, uid: number | undefined): string | undefined {
  try {
    mkdirSync(path, { recursive: true, mode: 0o700 })
  } catch {
    return undefined
  }
  return isOwnDirectory(path, uid, WRITE_BY_OTHERS) ? path : undefined
}

function isOwnDirectory(path: string, uid: number | undefined, forbiddenModes: number): boolean {
  try {
    const stats = lstatSync(path)
    return stats.isDirectory() && stats.uid === uid && (stats.mode & forbiddenModes) === 0
  } catch {
    return false
  }
}
