import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { saveOperatorKey, withKey, withSameKey } from '../../../src/app/server/operator-key.ts'
import { readCommand } from '../../../src/app/cli/parse-command.ts'
import type { Settings } from '../../../src/app/settings/settings.ts'

function settingsWith(...flags: readonly string[]): Settings {
  const command = readCommand({
    argv: flags,
    env: {},
    host: { name: 'vm1', cores: 1 },
    build: { version: '', node: '', platform: '' },
    baseDir: '',
    readFile: () => undefined,
    listDirectory: () => [],
  })
  if (command.kind !== 'serve') throw new Error(command.kind)
  return command.settings
}

test('the operator key is sent only to the local server; others get CAIRN_KEY', () => {
  const dir = mkdtempSync(join(tmpdir(), 'cairn-key-'))
  const settings = settingsWith(`--server.data-dir=${dir}`, '--http.port=8900')
  const env = { CAIRN_KEY: 'mine\n' }
  expect(withKey('http://127.0.0.1:8900', settings, {})).toBe('http://127.0.0.1:8900')
  const events: string[] = []
  const log = { event: (_: string, event: string) => void events.push(event) }
  saveOperatorKey(dir, 'first', log)
  saveOperatorKey(dir, 'its', log)
  expect(events).toEqual([])
  saveOperatorKey('/dev/null', 'its', log)
  expect(events).toEqual(['operator_key_not_written'])
  expect(statSync(join(dir, 'operator-key')).mode & 0o777).toBe(0o600)
  expect(readFileSync(join(dir, 'operator-key'), 'utf8')).toBe('its\n')
  const own = withKey('http://127.0.0.1:8900', settings, env)
  expect(own).toBe('http://operator:its@127.0.0.1:8900')
  expect(withKey('http://localhost:8900', settings, env)).toBe('http://operator:its@localhost:8900')
  const other = withKey('http://192.0.2.1:8900', settings, env)
  expect(other).toBe('http://:mine@192.0.2.1:8900')
  expect(withKey('http://127.0.0.1:8848', settings, env)).toBe('http://:mine@127.0.0.1:8848')
  expect(withSameKey('http://192.0.2.2:8848', own)).toBe('http://192.0.2.2:8848')
  expect(withSameKey('http://192.0.2.2:8848', other)).toBe('http://:mine@192.0.2.2:8848')
  rmSync(dir, { recursive: true })
})

test('the operator key is not sent to the floating address, even by its holder', () => {
  const dir = mkdtempSync(join(tmpdir(), 'cairn-key-'))
  saveOperatorKey(dir, 'its', { event: () => {} })
  const base = settingsWith(`--server.data-dir=${dir}`, '--server.listen=0.0.0.0')
  // The loopback address stands in for an address that this host has at the moment.
  const settings = { ...base, cluster: { ...base.cluster, floatingAddress: '127.0.0.1' } }
  const url = `http://127.0.0.1:${base.http.port}`
  expect(withKey(url, base, {})).toContain(':its@')
  expect(withKey(url, settings, {})).toBe(url)
  rmSync(dir, { recursive: true })
})
