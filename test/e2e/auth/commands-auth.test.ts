import { expect, test } from 'vitest'
import { freeHttpPort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { runCairn, TestServer } from '../../support/server.ts'

async function post(server: TestServer, path: string, form: Record<string, string>): Promise<void> {
  const url = `${server.url}/nacos/v1/auth/${path}`
  const { status } = await sendRequest(url, { method: 'POST', body: new URLSearchParams(form) })
  expect(status).toBe(200)
}

test('with authentication required, commands work for users who can read the data folder', async () => {
  const port = `--http.port=${await freeHttpPort()}`
  await using server = await TestServer.start({ flags: [port] })
  const { folder } = server
  await post(server, 'users', { username: 'ops', password: 'ops secret' })
  await post(server, 'roles', { username: 'ops', role: 'ROLE_ADMIN' })
  const query = 'username=anonymous&role=ROLE_ADMIN'
  await sendRequest(`${server.url}/nacos/v1/auth/roles?${query}`, { method: 'DELETE' })
  expect((await runCairn(['services', port], { folder })).code).toBe(0)
  expect((await runCairn(['backup', 'all', port], { folder })).code).toBe(0)
  // Another directory has no key.
  for (const command of ['services', 'backup all']) {
    expect(await runCairn([...command.split(' '), port])).toMatchObject({
      code: 77,
      stderr: expect.stringContaining('cairn: authentication required. Use sudo'),
    })
  }
})
