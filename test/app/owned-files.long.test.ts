import { execFile, spawnSync } from 'node:child_process'
import {
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { writeOwnedFile } from '../../src/app/owned-files.ts'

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

test('a write removes what ended processes left, and follows no planted link', () => {
  using folder = mkdtempDisposableSync(`${tmpdir()}/cairn-owned-`)
  const ended = spawnSync('true').pid
  const kept = ['key.1.part', `other.${ended}.part`, 'outside']
  for (const name of [...kept, `key.${ended}.part`]) writeFileSync(`${folder.path}/${name}`, 'old')
  symlinkSync('outside', `${folder.path}/key.${process.pid}.part`)
  writeOwnedFile(`${folder.path}/key`, 'new', 0o600)
  expect(readdirSync(folder.path).toSorted()).toEqual(['key', ...kept])
  expect(readFileSync(`${folder.path}/outside`, 'utf8')).toBe('old')
})
