import { fork, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freeHttpPort } from '../../support/free-port.ts'
import type { ConfigCall, ConfigReply } from './config-child.ts'
import { eventually, TestServer } from '../../support/server.ts'

/**
 * Working directory for the unmodified config client of the npm package `nacos`, which runs against
 * a real server.
 */

const folder = mkdtempSync(join(tmpdir(), 'cairn-configs-'))
let server: TestServer
/**
 * The client runs in its own process, because it throws errors from its last request even after it
 * is closed.
 */
let client: ChildProcess
const updates: unknown[] = []

beforeAll(async () => {
  // The server restarts on this port, so the gRPC port that derives from it must be free too.
  server = await TestServer.start({ flags: [`--http.port=${await freeHttpPort()}`] })
  const file = fileURLToPath(new URL('config-child.ts', import.meta.url))
  client = fork(file, [`127.0.0.1:${server.http}`, folder], {
    // By default all processes of this client on a host share one port, even across applications.
    env: { ...process.env, NODE_CLUSTER_CLIENT_PORT: String(await freeHttpPort()) },
    execArgv: ['--no-deprecation'],
  })
  client.on('message', (reply: ConfigReply) => {
    if ('heard' in reply) updates.push(reply.heard)
  })
})

afterAll(async () => {
  client.kill('SIGKILL')
  await once(client, 'close')
  await server[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true, force: true })
})

let calls = 0

async function callClient(
  method: ConfigCall['method'],
  dataId: string,
  group: string,
  content?: string,
): Promise<unknown> {
  const id = calls++
  const done = Promise.withResolvers<unknown>()
  const onReply = (reply: ConfigReply): void => {
    if ('id' in reply && reply.id === id) done.resolve(reply.result)
  }
  client.on('message', onReply)
  client.send({ id, method, dataId, group, ...(content === undefined ? {} : { content }) })
  const result = await done.promise
  client.off('message', onReply)
  return result
}

test('the client publishes, reads and removes arbitrary content unchanged', async () => {
  const content = 'a: 1\r\nb: "中文 🦊 \u0001\u0002 100% a+b&c=d"\n'
  expect(await callClient('publishSingle', 'odd.yaml', 'DEFAULT_GROUP', content)).toBe(true)
  expect(await callClient('getConfig', 'odd.yaml', 'DEFAULT_GROUP')).toBe(content)
  expect(await callClient('remove', 'odd.yaml', 'DEFAULT_GROUP')).toBe(true)
  expect(await callClient('getConfig', 'odd.yaml', 'DEFAULT_GROUP')).toBeNull()
})

test('the client is notified of every change, even after the server was killed', async () => {
  await callClient('publishSingle', 'live', 'G', '0')
  await callClient('subscribe', 'live', 'G')
  for (const content of ['0', '1', '2', '3']) {
    await callClient('publishSingle', 'live', 'G', content)
    await eventually(() => expect(updates.at(-1)).toBe(content))
  }
  expect(updates).toEqual(['0', '1', '2', '3'])
  const port = server.http
  await server.stop('SIGKILL')
  server = await TestServer.start({ flags: [`--http.port=${port}`] }, server.folder)
  expect(await callClient('getConfig', 'live', 'G')).toBe('3')
  await callClient('publishSingle', 'live', 'G', '4')
  await eventually(() => expect(updates.at(-1)).toBe('4'))
})

const hasPython = spawnSync('python3', ['-c', 'import nacos']).status === 0

test.skipIf(!hasPython)('the Python client does all of it, too (skipped without it)', () => {
  const script = fileURLToPath(new URL('config-client.py', import.meta.url))
  const { stdout } = spawnSync('python3', [script, `127.0.0.1:${server.http}`], {
    cwd: folder,
    encoding: 'utf8',
    timeout: 60_000,
  })
  const steps = ['publish True', 'get True', 'heard 1', 'heard 2', 'remove True', 'gone None']
  expect(stdout.split('\n')).toEqual(expect.arrayContaining(steps))
})
