import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readGitCommit } from '../../src/app/build.ts'

const HAS_GIT = spawnSync('git', ['--version']).error === undefined

function git(cwd: string, ...args: readonly string[]): string {
  const identity = ['-c', 'user.name=Test', '-c', 'user.email=test@example.test']
  const env = { PATH: process.env['PATH'], GIT_CONFIG_NOSYSTEM: '1' }
  return execFileSync('git', [...identity, ...args], { cwd, env, encoding: 'utf8', stdio: 'pipe' })
}

function commit(cwd: string, message: string): string {
  git(cwd, 'commit', '--allow-empty', '-m', message)
  return git(cwd, 'rev-parse', 'HEAD').slice(0, 8)
}

test.skipIf(!HAS_GIT)(
  'the commit is read from a branch, packed refs, a worktree and a detached HEAD',
  () => {
    using dir = mkdtempDisposableSync(join(tmpdir(), 'cairn-git-'))
    const clone = join(dir.path, 'clone')
    const worktree = join(dir.path, 'worktree')
    git(dir.path, 'init', 'clone')
    const first = commit(clone, 'first')
    expect(readGitCommit(clone)).toBe(first)
    git(clone, 'pack-refs', '--all')
    expect(readGitCommit(clone)).toBe(first)
    // The packed ref is now out of date.
    const second = commit(clone, 'second')
    expect(readGitCommit(clone)).toBe(second)
    git(clone, 'worktree', 'add', worktree)
    const third = commit(worktree, 'third')
    expect([readGitCommit(clone), readGitCommit(worktree)]).toEqual([second, third])
    git(clone, 'checkout', '--detach', first)
    expect(readGitCommit(clone)).toBe(first)
  },
)

test.skipIf(!HAS_GIT)(
  'an empty repository, and a copy inside an unrelated repository, have no commit',
  () => {
    using dir = mkdtempDisposableSync(join(tmpdir(), 'cairn-git-'))
    git(dir.path, 'init')
    expect(readGitCommit(dir.path)).toBeUndefined()
    commit(dir.path, 'unrelated')
    mkdirSync(join(dir.path, 'cairn'))
    expect(readGitCommit(join(dir.path, 'cairn'))).toBeUndefined()
  },
)
