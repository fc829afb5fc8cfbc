import { lstatSync } from 'node:fs'
import { isAbsolute, join } from 'node:path'

/** `sudo` removes `XDG_RUNTIME_DIR`. Only root can write to `/run`, which a reboot empties. */
const ROOT_CACHE = '/run/cairn-compile-cache'

/**
 * Returns the directory for V8's compile cache, given `XDG_RUNTIME_DIR`. The cache holds code, so
 * returns undefined unless only the user `uid` has access. `su` can pass on another user's value.
 */
export function findCompileCache(runtimeDir: string, uid: number | undefined): string | undefined {
  if (!isAbsolute(runtimeDir)) return uid === 0 ? ROOT_CACHE : undefined
  try {
    const stats = lstatSync(runtimeDir)
    const isPrivate = stats.isDirectory() && stats.uid === uid && (stats.mode & 0o077) === 0
    return isPrivate ? join(runtimeDir, 'cairn-compile-cache') : undefined
  } catch {
    return undefined
  }
}
