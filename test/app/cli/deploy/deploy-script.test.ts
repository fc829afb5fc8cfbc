import { spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, expect, test } from 'vitest'

const SYSTEMD = fileURLToPath(new URL('../../../../systemd/', import.meta.url))
const FILES = ['cairn.service', 'cairn-etcd.service', 'cairn.toml', 'swap.sh']

let dir = ''
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'cairn-script-'))
  for (const name of ['bin', 'run', 'usr/lib']) mkdirSync(join(dir, name), { recursive: true })
  // The service is inactive, so only files change.
  const programs = { systemctl: 'case "$*" in *is-*) exit 1 ;; esac', logger: ':' }
  for (const [name, text] of Object.entries(programs)) {
    addScript(join(dir, 'bin', name), text)
  }
})
afterEach(() => rmSync(dir, { recursive: true }))

const treeAt = (ending: string): string => join(dir, `usr/lib/cairn${ending}`)

function addScript(path: string, text: string): void {
  writeFileSync(path, `#!/bin/sh\n${text}\n`, { mode: 0o755 })
}

function addTree(ending: string, version: string): void {
  mkdirSync(treeAt(ending))
  for (const name of FILES) cpSync(join(SYSTEMD, name), join(treeAt(ending), name))
  writeFileSync(join(treeAt(ending), 'package.json'), `{\n  "version": "${version}"\n}\n`)
}

function versionAt(ending: string): string | undefined {
  const text = readFileSync(join(treeAt(ending), 'package.json'), 'utf8')
  return /"version": "(.*)"/.exec(text)?.[1]
}

/**
 * Runs the `exchange` step of deploy.sh with all paths under the test directory, and returns its
 * log.
 */
function exchange(ending: string): string {
  const script = readFileSync(join(SYSTEMD, 'deploy.sh'), 'utf8')
    .replace(/^lib=.*$/m, `lib=${treeAt('')}`)
    .replace(/^run=.*$/m, `run=${dir}/run`)
  const env = { DESTDIR: dir, PATH: `${dir}/bin:${process.env['PATH']}` }
  const args = ['-c', script, 'deploy.sh', 'exchange', treeAt(ending), 'ann@laptop']
  expect(spawnSync('sh', args, { env, encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' })
  return readFileSync(join(dir, 'run/log'), 'utf8')
}

test('an update keeps the previous version, and a rollback marks the rejected one', () => {
  addTree('', '2')
  addTree('.old', '1')
  addTree('.new', '3')
  expect(exchange('.new')).toMatch(/^end done$/m)
  expect([versionAt(''), versionAt('.old')]).toEqual(['3', '2'])
  expect(existsSync(treeAt('.old/rejected'))).toBe(false)
  exchange('.old')
  expect([versionAt(''), versionAt('.old')]).toEqual(['2', '3'])
  expect(existsSync(treeAt('.old/rejected'))).toBe(true)
})

test('a rollback discards the files of an interrupted deployment', () => {
  addTree('', '2')
  addTree('.old', '1')
  addTree('.new', '3')
  exchange('.old')
  expect([versionAt(''), versionAt('.old')]).toEqual(['1', '2'])
  expect(() => versionAt('.new')).toThrow('ENOENT')
})

test('a swap interrupted by a power failure does not affect the next one', () => {
  addTree('', '2')
  addTree('.before', '1')
  addTree('.new', '3')
  exchange('.new')
  expect([versionAt(''), versionAt('.old')]).toEqual(['3', '2'])
  expect(() => versionAt('.before')).toThrow('ENOENT')
})

test('a service that is still starting is backed up and restarted', () => {
  addTree('', '2')
  addTree('.new', '3')
  const states = '*is-*) exit 1 ;; *ActiveState*) echo activating ;; *NRestarts*) echo 0 ;;'
  addScript(join(dir, 'bin/systemctl'), `case "$*" in ${states} esac`)
  addScript(join(dir, 'bin/sleep'), ':')
  addScript(join(treeAt(''), 'cairn'), 'echo "old $1" >&2')
  addScript(join(treeAt('.new'), 'cairn'), ':')
  expect(exchange('.new')).toMatch(/^old backup$[^]*^starting 3$[^]*^end done$/m)
})

test('a repeated update of a stopped host keeps the previous version', () => {
  addTree('', '2')
  addTree('.old', '1')
  addTree('.new', '2')
  exchange('.new')
  expect([versionAt(''), versionAt('.old')]).toEqual(['2', '1'])
})
