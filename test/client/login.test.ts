import { mkdtempDisposableSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ConfigSnapshots } from '../../src/client/config-snapshots.ts'
import { NacosError } from '../../src/client/errors.ts'
import { PasswordLogin } from '../../src/client/login.ts'
import { parseClientOptions } from '../../src/client/options.ts'
import { ClientSnapshotStore } from '../../src/client/snapshot-store.ts'
import { TestRuntime } from './fixture.ts'

const NEVER = new AbortController().signal

test('a rejected token is renewed only if it is old', async () => {
  let logins = 0
  const registry = createServer((_, response) => {
    logins += 1
    response.end(JSON.stringify({ accessToken: `token ${logins}`, tokenTtl: 18_000 }))
  }).listen(0, '127.0.0.1')
  await new Promise((done) => registry.once('listening', done))
  const { port } = registry.address() as AddressInfo
  const fixture = new TestRuntime()
  const settings = parseClientOptions(`127.0.0.1:${port}`, { username: 'app', password: 'secret' })
  const login = new PasswordLogin(settings, fixture)
  const address = { host: '127.0.0.1', port, path: '' }
  let valid = 'token 1'
  const call = (): Promise<string> => {
    return login.run(address, NEVER, async (token = '') => {
      if (token !== valid) throw new NacosError('DENIED', 'no right')
      return token
    })
  }
  expect(await call()).toBe('token 1')
  await fixture.pass(5_000)
  // The server has restarted.
  valid = 'token 2'
  expect(await call()).toBe('token 2')
  valid = 'none'
  // Repeated denied requests must not cause a login each time.
  for (let n = 0; n < 5; n++) await expect(call()).rejects.toThrow('user app: no right')
  expect(logins).toBe(2)
  registry.close()
  registry.closeAllConnections()
})

test('a wrong password is reported as such, regardless of the anonymous response', async () => {
  const registry = createServer((_, response) => response.writeHead(403).end('unknown user!'))
  registry.listen(0, '127.0.0.1')
  await new Promise((done) => registry.once('listening', done))
  const { port } = registry.address() as AddressInfo
  const settings = parseClientOptions(`127.0.0.1:${port}`, { username: 'app', password: 'secret' })
  const login = new PasswordLogin(settings, new TestRuntime())
  const pending = login.run({ host: '127.0.0.1', port, path: '' }, NEVER, async () => {
    throw new NacosError('DENIED', 'unknown user!')
  })
  await expect(pending).rejects.toMatchObject({
    code: 'DENIED',
    message: 'user app cannot log in: incorrect user name or password (HTTP 403)',
  })
  registry.close()
  registry.closeAllConnections()
})

test('an API key is the token, and needs no login', async () => {
  const login = new PasswordLogin(parseClientOptions('a', { key: 'k' }), new TestRuntime())
  expect(await login.run({ host: 'a', port: 1, path: '' }, NEVER, async (token) => token)).toBe('k')
})

test.for([
  [403, undefined],
  [429, 'kept'],
  [503, 'kept'],
] as const)("after a login with status %i, a config's snapshot is %s", async ([status, text]) => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'cairn-login-'))
  await using registry = createServer((_, response) => response.writeHead(status).end())
  await new Promise<void>((done) => registry.listen(0, '127.0.0.1', done))
  const { port } = registry.address() as AddressInfo
  const settings = parseClientOptions(`127.0.0.1:${port}`, { username: 'app', password: 'secret' })
  const error = await new PasswordLogin(settings, new TestRuntime())
    .run({ host: '127.0.0.1', port, path: '' }, NEVER, async () => {
      throw new NacosError('DENIED', 'unknown user!')
    })
    .catch((error: unknown) => error)
  expect(error).toMatchObject({ code: status === 403 ? 'DENIED' : 'UNREACHABLE' })
  const store = new ClientSnapshotStore(dir.path, () => undefined)
  const snapshots = new ConfigSnapshots(store, '')
  const key = { group: 'g', dataId: 'a' }
  snapshots.save(key, 'kept')
  expect(snapshots.recover(key, error)).toBe(text)
  await store.flush()
})
