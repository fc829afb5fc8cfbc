import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterEach, expect, test } from 'vitest'
import { ServerRotation } from '../../src/client/server-rotation.ts'
import { parseClientOptions } from '../../src/client/options.ts'
import { formatServer } from '../../src/client/servers.ts'
import { TestRuntime } from './fixture.ts'

const NEVER = new AbortController().signal

let server: Server | undefined
afterEach(() => {
  server?.close()
  server?.closeAllConnections()
})

async function take(directory: ServerRotation, count: number): Promise<readonly string[]> {
  const names: string[] = []
  for (let n = 0; n < count; n++) names.push(formatServer(await directory.next(NEVER)))
  return names
}

test('servers are used round-robin, and a preferred server comes next', async () => {
  const fixture = new TestRuntime()
  fixture.firstServerIndex = () => 1
  const directory = new ServerRotation(parseClientOptions('a,b,c'), fixture)
  expect(await take(directory, 4)).toEqual(['b:8848', 'c:8848', 'a:8848', 'b:8848'])
  directory.prefer('b')
  directory.prefer('unknown')
  expect(await take(directory, 2)).toEqual(['b:8848', 'c:8848'])
  expect(directory.lastTried).toBe('c:8848')
})

test('an address server is polled every 30 s, and the last valid list is kept', async () => {
  let status = 200
  let list = 'a:1\nb:2\n'
  let requests = 0
  const running = createServer((_, response) => {
    requests += 1
    response.writeHead(status).end(list)
  }).listen(0, '127.0.0.1')
  server = running
  await new Promise((done) => running.once('listening', done))
  const endpoint = `http://127.0.0.1:${(running.address() as AddressInfo).port}/list`
  const fixture = new TestRuntime()
  fixture.firstServerIndex = () => 0
  const directory = new ServerRotation(parseClientOptions([], { endpoint }), fixture)
  expect(await take(directory, 3)).toEqual(['a:1', 'b:2', 'a:1'])
  expect(requests).toBe(1)
  for (const [answer, text, expected] of [
    [200, '', 'b:2'],
    [500, 'c:3', 'a:1'],
    [200, 'c:3', 'c:3'],
  ] as const) {
    ;[status, list] = [answer, text]
    await fixture.pass(30_000)
    expect(await take(directory, 1)).toEqual([expected])
  }
})

test('an unresponsive address server does not block connecting; errors hide credentials', async () => {
  let body: string | undefined = ''
  const running = createServer((_, response) => {
    if (body !== undefined) response.end(body)
  }).listen(0, '127.0.0.1')
  server = running
  await new Promise((done) => running.once('listening', done))
  const { port } = running.address() as AddressInfo
  const settings = parseClientOptions([], { endpoint: `http://app:secret@127.0.0.1:${port}/list` })
  const fixture = new TestRuntime()
  const directory = new ServerRotation(settings, fixture)
  const message = `http://…@127.0.0.1:${port}/list returned no servers`
  await expect(take(directory, 1)).rejects.toThrow(message)
  body = 'a:1'
  expect(await take(directory, 1)).toEqual(['a:1'])
  body = undefined
  await fixture.pass(30_000)
  const pending = take(directory, 2)
  await fixture.pass(500)
  expect(await pending).toEqual(['a:1', 'a:1'])
})
