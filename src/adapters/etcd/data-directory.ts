// New data for an etcd is prepared beside the old, and takes its place only when it is complete.
// Both stay inside etcd's data directory, which may be a disk of its own.
//
// All work is done as the directory's owner. `asOwner` passes `ownerPath`, another path to the same
// directory, because the owner may not be allowed to traverse the parents of the real one.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { asOwner } from '../files/server-user.ts'
import { syncDirectory } from '../files/sync-directory.ts'

/** The subdirectory in which etcd keeps all its files. */
const MEMBER = 'member'

/** Returns the data directory for the etcd that prepares new data. */
export function stagedDirOf(dataDir: string): string {
  return join(dataDir, 'new')
}

/** Creates the data directory, and deletes the data of an earlier attempt. */
export function clearStagedDir(dataDir: string): void {
  asOwner(dataDir, (ownerPath) => {
    mkdirSync(ownerPath, { recursive: true, mode: 0o700 })
    rmSync(stagedDirOf(ownerPath), { recursive: true, force: true })
  })
}

/**
 * Puts the prepared data in place. Any former data moves to a new subdirectory whose name begins
 * with `prefix`. Returns the path of that subdirectory.
 */
export function swapStagedDir(dataDir: string, prefix: string): string | undefined {
  return asOwner(dataDir, (ownerPath) => {
    const aside = existsSync(join(ownerPath, MEMBER))
      ? mkdtempSync(join(ownerPath, prefix))
      : undefined
    if (aside !== undefined) renameSync(join(ownerPath, MEMBER), join(aside, MEMBER))
    renameSync(join(stagedDirOf(ownerPath), MEMBER), join(ownerPath, MEMBER))
    if (aside !== undefined) syncDirectory(aside)
    syncDirectory(ownerPath)
    rmSync(stagedDirOf(ownerPath), { recursive: true })
    return aside && join(dataDir, basename(aside))
  })
}
