import { join, resolve } from 'node:path'
import { readTextOrEmpty } from './read-text.ts'

export interface Build {
  readonly version: string
  /** The abbreviated Git commit. Absent if the source is not a clone, such as a tar archive. */
  readonly commit?: string | undefined
  /** The Node.js version without the leading "v". */
  readonly node: string
  /** The operating system and architecture, such as `linux-x64`. */
  readonly platform: string
}

const HASH = /^[\da-f]{40,64}$/
const ABBREVIATED_LENGTH = 8

/**
 * Returns the abbreviated hash of the commit that is checked out in the clone or worktree `root`,
 * or undefined if there is none. Reads Git's files directly, because every command calls this
 * function, and because `git` rejects a clone that belongs to another user.
 */
export function readGitCommit(root: string): string | undefined {
  // In a linked worktree, `.git` is a file that names the Git directory.
  const link = /^gitdir: (.+)/.exec(readTextOrEmpty(join(root, '.git')))?.[1]
  const gitDir = resolve(root, link ?? '.git')
  const head = readTextOrEmpty(join(gitDir, 'HEAD'))
  const ref = /^ref: (.+)/.exec(head)?.[1]
  const hash = ref === undefined ? head : readRef(gitDir, ref)
  return HASH.test(hash) ? hash.slice(0, ABBREVIATED_LENGTH) : undefined
}

function readRef(gitDir: string, ref: string): string {
  const commonDir = resolve(gitDir, readTextOrEmpty(join(gitDir, 'commondir')))
  const loose = readTextOrEmpty(join(commonDir, ref))
  if (loose !== '') return loose
  const packed = readTextOrEmpty(join(commonDir, 'packed-refs')).split('\n')
  return packed.find((line) => line.endsWith(` ${ref}`))?.split(' ')[0] ?? ''
}
