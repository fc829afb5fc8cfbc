import { once } from 'node:events'
import { createServer, type ServerHttp2Session, type ServerHttp2Stream } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { GrpcResponseError } from '../../src/client/grpc/response.ts'
import { GrpcChannel } from '../../src/client/grpc/channel.ts'
import { ignore } from '../../src/kernel/errors.ts'
import { eventually } from '../support/eventually.ts'

const NEVER = new AbortController().signal

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

/** Returns the error that the client produces for a gRPC status. */
async function failure(status: string, message: string): Promise<unknown> {
  const sessions = new Set<ServerHttp2Session>()
  const server = createServer()
  server.on('session', (session) => sessions.add(session))
  server.on('stream', (stream: ServerHttp2Stream) => {
    const trailers = { 'grpc-status': status, 'grpc-message': message }
    stream.respond({ ':status': 200, ...trailers }, { endStream: true })
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const address = { host: '127.0.0.1', port: port - 1_000, path: '' }
  const listener = { onMessage: ignore, onGoaway: ignore, onEnd: ignore }
  const channel = await GrpcChannel.open(address, undefined, listener, NEVER)
  const response = channel.request('ConfigQueryRequest', {}, {}, NEVER)
  const error: unknown = await response.then(
    () => undefined,
    (reason: unknown) => reason,
  )
  channel.close(new Error('over'))
  for (const session of sessions) session.destroy()
  server.close()
  return error
}

test.each([
  ['3', 'INVALID'],
  ['4', 'TIMEOUT'],
  ['7', 'DENIED'],
  ['8', 'INVALID'],
  ['16', 'DENIED'],
])('gRPC status %s maps to %s', async (status, code) => {
  const error = await failure(status, 'zu%20gro%C3%9F%3A 100%25 %')
  expect(error).toBeInstanceOf(GrpcResponseError)
  expect(error instanceof GrpcResponseError && error.toNacosError('a')).toMatchObject({
    code,
    message: 'a rejected the request: zu groß: 100% %',
  })
})

test.each(['2', '12', '13', '14'])('gRPC status %s is a server failure', async (status) => {
  const error = await failure(status, 'it%20starts')
  expect(error).not.toBeInstanceOf(GrpcResponseError)
  expect(error).toMatchObject({ message: `gRPC status ${status} it starts` })
})

test('a connection closed by GOAWAY does not leak memory', async () => {
  const server = createServer()
  server.on('session', (session) => session.goaway())
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const address = { host: '127.0.0.1', port: port - 1_000, path: '' }
  const open = async (): Promise<WeakRef<GrpcChannel>> => {
    const { promise, resolve } = Promise.withResolvers<Error>()
    const listener = { onMessage: ignore, onGoaway: resolve, onEnd: ignore }
    const channel = await GrpcChannel.open(address, undefined, listener, NEVER)
    channel.close(await promise)
    return new WeakRef(channel)
  }
  const left = [await open(), await open(), await open()]
  server.close()
  // The last channel may still be referenced.
  await eventually(() => {
    collect()
    expect(left.filter((ref) => ref.deref() !== undefined).length).toBeLessThan(2)
  }, 30_000)
})
