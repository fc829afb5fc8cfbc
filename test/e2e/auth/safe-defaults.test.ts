import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freeHttpPort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { runCairn, TestServer, type CairnRunResult } from '../../support/server.ts'

let server: TestServer
let port = ''

beforeAll(async () => {
  port = `--http.port=${await freeHttpPort()}`
  server = await TestServer.start({ flags: [port] })
})

afterAll(() => server[Symbol.asyncDispose]())

function cairn(line: string): Promise<CairnRunResult> {
  return runCairn([...line.split(' '), port], { folder: server.folder })
}

/** Sends a request to Cairn's API, and returns its status and text. */
async function call(method: string, path: string): Promise<string> {
  const response = await sendRequest(`${server.url}/cairn/v1/${path}`, { method })
  return `${response.status} ${await response.text()}`
}

test('an administrator cannot get a common password, but another user can', async () => {
  const refusal = /^400 .*very common/
  expect(await call('POST', 'users?username=a&role=admin&password=password123')).toMatch(refusal)
  expect(await call('POST', 'users?username=a&role=admin&password=walnut12')).toMatch(/^200/)
  expect(await call('PUT', 'users/password?username=a&newPassword=Admin123')).toMatch(refusal)
  expect(await call('POST', 'users?username=b&password=password123')).toMatch(/^200/)
})

test('a built-in role gets no further permission, but can have its own back', async () => {
  for (const role of ['metrics', 'reader@public', 'still-open']) {
    for (const resource of ['prod:*:config/*', 'dns:*']) {
      const path = `roles/rights?role=${role}&resource=${resource}&action=r`
      expect(await call('POST', path)).toMatch(/^400 .*is built in/)
    }
  }
  const own = 'roles/rights?role=reader@public&resource=public:*:*&action=r'
  expect(await call('DELETE', own)).toBe('200 {}')
  expect(await call('POST', own)).toBe('200 {"changed":true}')
})

test('an export is private, also if it replaces a readable file', async () => {
  writeFileSync(join(server.folder, 'old.zip'), 'x', { mode: 0o644 })
  await cairn('config set app.txt old.zip')
  for (const file of ['new.zip', 'old.zip']) {
    expect(await cairn(`config export ${file}`)).toMatchObject({ code: 0 })
    expect(statSync(join(server.folder, file)).mode & 0o777).toBe(0o600)
  }
})

test('a new installation closes its metrics with authentication', async () => {
  await cairn('auth enable --yes')
  expect((await sendRequest(`${server.url}/metrics`)).ok).toBe(false)
  await cairn('role grant anonymous metrics')
  expect((await sendRequest(`${server.url}/metrics`)).ok).toBe(true)
})
