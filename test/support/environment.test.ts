import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { isolateEnvironment } from './environment.ts'

test("tests get their own options, but none of the host's settings", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-environment-'))
  const env = {
    PATH: '/bin',
    HOME: '/home/ann',
    http_proxy: 'http://127.0.0.1:1',
    CAIRN_KEY: 'secret',
    CAIRN_GRPC_ENGINE: 'node',
    TESTS_DNS_ENGINE: 'dgram',
  }
  isolateEnvironment(env, folder.path)
  expect(env).toEqual({
    PATH: '/bin',
    LANG: 'C.UTF-8',
    HOME: join(folder.path, 'home'),
    CAIRN_CONFIG: join(folder.path, 'settings/empty.toml'),
    CAIRN_DNS_ENGINE: 'dgram',
    TESTS_DNS_ENGINE: 'dgram',
    TESTS_DOWNLOAD_ENV: '{"HOME":"/home/ann","http_proxy":"http://127.0.0.1:1"}',
  })
})

test('this run has its own home and settings, and a fixed seed', async () => {
  expect(homedir()).toBe(join(tmpdir(), 'home'))
  expect(readFileSync(process.env['CAIRN_CONFIG'] ?? '', 'utf8')).toBe('')
  expect(process.env['npm_lifecycle_event']).toBeUndefined()
  expect(await fc.sample(fc.integer())).toEqual(await fc.sample(fc.integer()))
})
