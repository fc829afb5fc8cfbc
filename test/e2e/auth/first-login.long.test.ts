import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { freeHttpPort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

/** Flags with which an operator would start a server for a network. */
const NETWORK_FLAGS = ['--listen=0.0.0.0', '--access.allow-unauthenticated=false']
const STORED = fileURLToPath(new URL('../../released/0.1.0/stored.tar.gz', import.meta.url))

async function statusOf({ url }: TestServer, credentials = ''): Promise<number> {
  return (await sendRequest(`${url}/nacos/v1/ns/service/list?pageNo=1&pageSize=1${credentials}`))
    .status
}

const verbose = async ({ url }: TestServer): Promise<string> =>
  await (await sendRequest(`${url}/readyz?verbose`)).text()

test('a new networked server requires login and shows how to create the first user', async () => {
  const port = `--http.port=${await freeHttpPort()}`
  await using server = await TestServer.start({ flags: [...NETWORK_FLAGS, port] })
  expect(await statusOf(server)).toBe(403)
  const command = /cairn (user add ops --admin)$/m.exec(server.banner)?.[1] ?? ''
  const { folder } = server
  const added = await runCairn([...command.split(' '), '--generate', port, ...NETWORK_FLAGS], {
    folder,
  })
  const password = /^password of ops: (\S+)$/m.exec(added.stdout)?.[1]
  // On a busy machine the password check may time out.
  await eventually(async () => {
    expect(await statusOf(server, `&username=ops&password=${password}`)).toBe(200)
  })
  expect(await verbose(server)).toBe('ok')
})

test('data that predates logins keeps authentication disabled, with a warning', async () => {
  const folder = makeDirectory()
  execFileSync('tar', ['xzf', STORED, '-C', folder])
  await using server = await TestServer.start({ flags: NETWORK_FLAGS }, folder)
  expect(await statusOf(server)).toBe(200)
  const { level, message } = await server.logged('open_to_network')
  expect([level, message]).toEqual(['warn', expect.stringContaining('`cairn auth enable`')])
  expect(await verbose(server)).toContain('`cairn auth enable`')
  expect(await (await sendRequest(`${server.url}/metrics`)).text()).toContain('\ncairn_open 1\n')
})

test('a localhost-only server is not exposed without authentication by accident', async () => {
  const folder = makeDirectory()
  const ports = ['--http.port=0', '--dns.port=0']
  const first = await TestServer.start({ flags: ['--access.allow-unauthenticated=false'] }, folder)
  await first.stop()
  const refused = await runCairn([...ports, ...NETWORK_FLAGS], { folder })
  expect(refused.code).toBe(78)
  expect(refused.stderr).toMatch(/`cairn auth enable`.*access\.allow_unauthenticated = true/)
  const here = [`--http.port=${await freeHttpPort()}`, ...NETWORK_FLAGS]
  expect((await runCairn(['auth', 'enable', ...here], { folder })).code).toBe(0)
  await using server = await TestServer.start({ flags: NETWORK_FLAGS }, folder)
  expect(await statusOf(server)).toBe(403)
})

test('the first administrator may come from a file', async () => {
  const folder = makeDirectory()
  writeFileSync(join(folder, 'admin'), 'ops a long secret\n')
  const flags = [...NETWORK_FLAGS, '--access.first-admin-file=admin']
  await using server = await TestServer.start({ flags }, folder)
  expect(server.banner).not.toContain('cairn user add')
  await eventually(async () => {
    expect(await statusOf(server, '&username=ops&password=a%20long%20secret')).toBe(200)
  })
  expect(await statusOf(server)).toBe(403)
})
