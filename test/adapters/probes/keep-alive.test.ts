import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { probeHttp } from '../../../src/adapters/probes/http.ts'
import type { KeptConnection } from '../../../src/engine/ports.ts'
import { listen, loopbackEndpoint } from './fixture.ts'

const CHECKER = { type: 'HTTP', path: '/', headers: [], expected: 200, statuses: ['2xx'] } as const
const OK = 'HTTP/1.1 200 OK\r\n'
const EMPTY = `${OK}Content-Length: 0\r\n\r\n`
const CHUNKED = `${OK}Transfer-Encoding: chunked\r\n\r\n`

interface Exchange {
  readonly request: string
  readonly outcome: string
  readonly kept: KeptConnection | undefined
  /** The server's end of the connection. */
  readonly socket: Socket
}

/** Checks a server that writes its response in parts, and never closes the connection itself. */
async function check(parts: readonly string[]): Promise<Exchange> {
  const received = Promise.withResolvers<Pick<Exchange, 'request' | 'socket'>>()
  const server = createServer({ noDelay: true }, (socket) => {
    const write = ([part, ...rest]: readonly string[]): void => {
      if (part !== undefined) socket.write(part, () => setImmediate(write, rest))
    }
    socket.once('data', (request) => {
      received.resolve({ request: String(request), socket })
      write(parts)
    })
  })
  const endpoint = { ...loopbackEndpoint(await listen(server)), keepsAlive: true }
  const result = await new Promise<Pick<Exchange, 'outcome' | 'kept'>>((resolve) => {
    probeHttp(endpoint, CHECKER, ({ outcome }, kept) => resolve({ outcome, kept }))
  })
  onTestFinished(() => result.kept?.close())
  return { ...result, ...(await received.promise) }
}

test.each([
  ['an empty body', [EMPTY]],
  ['a body that follows its headers', [`${OK}Content-Length: 2\r\n\r\n`, 'o', 'k']],
  ['chunks', [CHUNKED, '2\r\nok\r\n', '0\r\n\r\n']],
  ['no chunk but the last', [`${CHUNKED}0\r\n\r\n`]],
  ['the status 204', ['HTTP/1.1 204 No Content\r\n\r\n']],
])('the connection is kept after %s', async (_, parts) => {
  const { request, outcome, kept } = await check(parts)
  expect(request).toContain('Connection: keep-alive\r\n')
  expect([outcome, kept?.isOpen]).toEqual(['passed', true])
})

test.each([
  ['Connection: close', `${OK}Connection: Close\r\nContent-Length: 0\r\n\r\n`, 'passed'],
  ['HTTP/1.0', 'HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n', 'passed'],
  ['a body without a length', `${OK}\r\nok`, 'passed'],
  ['a body that never ends', `${CHUNKED}2\r\nok\r\n`, 'passed'],
  [
    'a body that is too long',
    `${OK}Content-Length: 400000\r\n\r\n${'x'.repeat(400_000)}`,
    'passed',
  ],
  ['a failure', 'HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n', 'failed'],
])('Cairn closes the connection after %s', async (_, response, expected) => {
  const { outcome, kept, socket } = await check([response])
  expect([outcome, kept]).toEqual([expected, undefined])
  if (!socket.closed) await new Promise((resolve) => socket.once('close', resolve))
})

test.each<[string, (socket: Socket) => unknown]>([
  ['closes', (socket) => socket.end()],
  ['resets', (socket) => socket.resetAndDestroy()],
  ['sends data on', (socket) => socket.write('HTTP/1.1 408 Request Timeout\r\n\r\n')],
])('a server that %s the kept connection has hung up', async (_, hangUp) => {
  const { kept, socket } = await check([EMPTY])
  hangUp(socket)
  await new Promise<void>((resolve) => kept?.onHangUp(resolve))
  expect(kept?.isOpen).toBe(false)
})

test('closing the kept connection is no hang-up', async () => {
  const { kept, socket } = await check([EMPTY])
  let hangUps = 0
  kept?.onHangUp(() => hangUps++)
  kept?.close()
  await once(socket, 'close')
  expect(hangUps).toBe(0)
})
