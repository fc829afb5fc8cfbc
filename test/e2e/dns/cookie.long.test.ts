import { execFile, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { digTarget } from '../../support/dig.ts'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const run = promisify(execFile)
const SECRET = '000102030405060708090a0b0c0d0e0f'
const OTHER = 'f0e0d0c0b0a090807060504030201000'

function has(program: string): boolean {
  return spawnSync(program, ['-V']).error === undefined
}

/**
 * Runs `dig` with the given cookie, and returns the response cookie and dig's validation result.
 */
async function dig(server: TestServer, cookie: string, ...more: readonly string[]) {
  const args = [...digTarget(server.dns), `+cookie=${cookie}`, '+norec', ...more]
  const { stdout } = await run('dig', [...args, 'nacos', 'SOA'])
  const [, got = '', verdict = ''] = /COOKIE: ([0-9a-f]+)(?: \((\w+)\))?/.exec(stdout) ?? []
  const [, status = ''] = /status: (\w+)/.exec(stdout) ?? []
  return { got, verdict, status, stdout }
}

const CLIENT = '0123456789abcdef'

function writeSecret(folder: string, secret: string): void {
  writeFileSync(join(folder, 'cairn.toml'), `dns.cookie_secret = ["${secret}"]\n`)
}

/** Starts a server that requires a valid cookie and reads its secret from a file. */
async function startWithFile(): Promise<TestServer> {
  const folder = makeDirectory()
  writeSecret(folder, SECRET)
  const flags = ['--listen=127.0.0.1', '--config=cairn.toml', '--dns.bad-cookie=always']
  return await TestServer.start({ flags }, folder)
}

async function expectBareCookie(server: TestServer): Promise<void> {
  const { got, status, stdout } = await dig(server, CLIENT, '+header-only')
  expect(status).toBe('NOERROR')
  expect(got).toHaveLength(48)
  expect(stdout).toContain('QUERY: 0')
}

/**
 * Checks that after SIGHUP the new secret generates cookies and the previous one is still accepted.
 */
async function expectRenewal(server: TestServer, old: string): Promise<void> {
  writeSecret(server.folder, OTHER)
  server.signal('SIGHUP')
  const changed = await server.logged('setting_changed')
  expect(JSON.stringify(changed)).not.toMatch(new RegExp(`${SECRET}|${OTHER}`))
  await server.logged('reloaded')
  const renewed = await dig(server, old, '+nobadcookie')
  expect(renewed.status).toBe('NOERROR')
  expect(renewed.got).not.toBe(old)
  expect((await dig(server, renewed.got, '+nobadcookie')).got).toBe(renewed.got)
  expect((await dig(server, '00'.repeat(24), '+nobadcookie')).status).toBe('BADCOOKIE')
}

describe.skipIf(!has('dig'))('cookies (skipped without dig)', () => {
  /** A server that requires a valid cookie and uses a random secret. */
  let strict: TestServer
  beforeAll(async () => {
    strict = await TestServer.start({ flags: ['--listen=127.0.0.1', '--dns.bad-cookie=always'] })
  })
  afterAll(async () => await strict[Symbol.asyncDispose]())

  test('dig gets a cookie, two members agree on it, and a new secret renews it', async () => {
    await using memberA = await TestServer.start({
      flags: ['--listen=127.0.0.1', `--dns.cookie-secret=${SECRET}`],
    })
    await using memberB = await startWithFile()
    const first = await dig(memberA, CLIENT)
    expect(first).toMatchObject({ status: 'NOERROR', verdict: 'good' })
    expect(first.got).toMatch(/^0123456789abcdef01000000[0-9a-f]{24}$/)
    const again = await dig(memberB, first.got, '+nobadcookie')
    expect(again).toMatchObject({ status: 'NOERROR', got: first.got })
    const metrics = await (await sendRequest(`${memberB.url}/metrics`)).text()
    expect(metrics).toContain('cairn_dns_cookies_total{state="valid"} 1')
    await expectBareCookie(memberA)
    await expectRenewal(memberB, first.got)
  })

  test('BADCOOKIE: dig retries with the cookie that it received', async () => {
    expect((await dig(strict, CLIENT, '+nobadcookie')).status).toBe('BADCOOKIE')
    const retried = await dig(strict, CLIENT)
    expect(retried.status).toBe('NOERROR')
    expect(retried.stdout).toMatch(/BADCOOKIE, retrying/)
    expect((await dig(strict, CLIENT, '+tcp', '+nobadcookie')).status).toBe('NOERROR')
  })

  test.skipIf(!has('kdig'))('kdig +cookie also retries (skipped without kdig)', async () => {
    const args = [...digTarget(strict.dns), '+cookie', '+badcookie', 'nacos', 'SOA']
    const { stdout } = await run('kdig', args)
    expect(stdout).toMatch(/COOKIE: [0-9A-F]{48}/)
    expect(stdout).toContain('status: NOERROR')
  })

  test('a random secret is replaced by SIGHUP, too', async () => {
    const { got: old } = await dig(strict, CLIENT)
    strict.signal('SIGHUP')
    await strict.logged('reloaded')
    const renewed = await dig(strict, old, '+nobadcookie')
    expect(renewed.status).toBe('NOERROR')
    expect(renewed.got).not.toBe(old)
  })
})

test('the secret is never printed', async () => {
  const { stdout } = await runCairn(['settings', `--dns.cookie-secret=${SECRET}`])
  expect(stdout).toContain('# dns.cookie_secret = "********"')
  expect(stdout).not.toContain(SECRET)
  const { code, stderr } = await runCairn(['--dns.cookie-secret=hunter2'])
  expect(code).toBe(78)
  expect(stderr).not.toContain('hunter2')
})
