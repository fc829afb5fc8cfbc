import { closeSync, fsyncSync, openSync } from 'node:fs'
import { systemErrorCode } from '../../kernel/errors.ts'

/** Makes the new and renamed entries of a directory survive a power failure. */
export function syncDirectory(path: string): void {
  const fd = openSync(path, 'r')
  try {
    fsyncSync(fd)
  } catch (error) {
    // Node's permission model forbids this call. SQLite and etcd still sync their own writes.
    if (systemErrorCode(error) !== 'ERR_ACCESS_DENIED') throw error
  } finally {
    closeSync(fd)
  }
}
