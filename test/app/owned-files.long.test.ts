import { execFile } from 'node:child_process'
import { mkdtempDisposableSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const WRITER = `
  import assert from 'node:assert'
  import { existsSync, readFileSync, writeFileSync } from 'node:fs'
  import { writeOwnedFile } from '${new URL('../../src/app/owned-files.ts', import.meta.url).href}'
  const name = process.argv[1]
  writeFileSync(name, '')
  while (!existsSync('server') || !existsSync('command'));
  for (let i = 0; i < 100; i++) {
    writeOwnedFile(process.cwd() + '/list', name, 0o644)
    assert.match(readFileSync('list', 'utf8'), /^(server|command)$/)
  }`

test('two processes can replace one file at the same time', async () => {
  using folder = mkdtempDisposableSync(`${tmpdir()}/cairn-owned-`)
  const write = (name: string) =>
    promisify(execFile)(process.execPath, ['--input-type=module', '-e', WRITER, name], {
      cwd: folder.path,
      timeout: 60_000,
    })
  await Promise.all([write('server'), write('command')])
  expect(readdirSync(folder.path).toSorted()).toEqual(['command', 'list', 'server'])
})
