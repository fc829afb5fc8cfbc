import { chmodSync, mkdtempDisposableSync, statSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { expect, test } from 'vitest'
import { findCompileCache, makeCacheDirectory } from '../../src/packaging/compile-cache.ts'

test("compiled code is cached only in the user's private directory", () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'cairn-runtime-'))
  const { path } = directory
  const { uid } = statSync(path)
  expect(findCompileCache(path, uid)).toBe(join(path, 'cairn-compile-cache'))
  expect(findCompileCache(path, uid + 1)).toBeUndefined()
  symlinkSync(path, join(path, 'link'))
  for (const other of [join(path, 'link'), join(path, 'missing')])
    expect(findCompileCache(other, uid)).toBeUndefined()
  for (const other of ['', relative('.', path)]) {
    expect(findCompileCache(other, 1_000)).toBeUndefined()
    expect(findCompileCache(other, 0)).toBe(makeCacheDirectory('/run/cairn-compile-cache', 0))
  }
  chmodSync(path, 0o770)
  expect(findCompileCache(path, uid)).toBeUndefined()
})

test("no other user can write to root's cache, whatever the umask", () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'cairn-run-'))
  const path = join(directory.path, 'cache')
  const { uid } = statSync(directory.path)
  expect(makeCacheDirectory(path, uid)).toBe(path)
  expect(statSync(path).mode & 0o777).toBe(0o700)
  expect(makeCacheDirectory(path, uid)).toBe(path)
  expect(makeCacheDirectory(path, uid + 1)).toBeUndefined()
  chmodSync(path, 0o777)
  expect(makeCacheDirectory(path, uid)).toBeUndefined()
})
