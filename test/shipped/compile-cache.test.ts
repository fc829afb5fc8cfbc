import { chmodSync, mkdtempDisposableSync, statSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { expect, test } from 'vitest'
import { findCompileCache } from '../../src/packaging/compile-cache.ts'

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
    expect(findCompileCache(other, 0)).toBe('/run/cairn-compile-cache')
  }
  chmodSync(path, 0o770)
  expect(findCompileCache(path, uid)).toBeUndefined()
})
