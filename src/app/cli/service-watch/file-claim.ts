/**
 * Keeps two watches from following the same file. The one that writes a change first would run its
 * command, and the other would find nothing to do, so its program would miss the change.
 *
 * Each watch keeps two hidden files in the directory: a lock, and the list of its files. It creates
 * them before it reads those of the others, so of two watches that start together, at least one
 * sees the other. The kernel releases the lock of a watch that is killed.
 */
import { randomUUID } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLocked, lockFile } from '../../../adapters/sqlite/file-lock.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { STAGING_PREFIX } from '../config/staged-file.ts'

const CLAIM_PREFIX = `${STAGING_PREFIX}watch-`
const LIST_SUFFIX = '.files'

/** Throws `conflict` if a running watch has one of the files. Disposal ends the claim. */
export function claimFiles(directory: string, files: readonly string[]): Disposable {
  using claim = new DisposableStack()
  const own = join(directory, `${CLAIM_PREFIX}${randomUUID()}`)
  claim.defer(() => removeClaim(own))
  // A full or read-only disk must not keep a watch from starting. Writing a list reports it.
  attempt(() => {
    mkdirSync(directory, { recursive: true })
    claim.use(lockFile(own))
    writeFileSync(own + LIST_SUFFIX, files.join('\n'))
  })
  for (const other of listClaims(directory).filter((path) => path !== own)) {
    const taken = new Set(attempt(() => readLiveClaim(other)))
    const shared = files.find((file) => taken.has(file))
    if (shared === undefined) continue
    const advice = 'stop that watch, or choose another directory with --to'
    throw new CairnError('conflict', `another watch keeps ${join(directory, shared)}; ${advice}`)
  }
  return claim.move()
}

function listClaims(directory: string): readonly string[] {
  return (attempt(() => readdirSync(directory)) ?? [])
    .filter((name) => name.startsWith(CLAIM_PREFIX) && name.endsWith(LIST_SUFFIX))
    .map((name) => join(directory, name.slice(0, -LIST_SUFFIX.length)))
}

/** Returns the files of a running watch. Removes the claim of one that has died. */
function readLiveClaim(path: string): readonly string[] {
  if (isLocked(path)) return readFileSync(path + LIST_SUFFIX, 'utf8').split('\n')
  removeClaim(path)
  return []
}

function removeClaim(path: string): void {
  for (const file of [path + LIST_SUFFIX, path]) attempt(() => rmSync(file, { force: true }))
}

function attempt<T>(work: () => T): T | undefined {
  try {
    return work()
  } catch {
    return undefined
  }
}
