import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { createServer } from 'node:net'
import { once } from 'node:events'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { GrpcChannel } from '../../src/client/grpc/channel.ts'
import { Nacos, type Instance } from '../../src/client/index.ts'
import { ignore } from '../../src/kernel/errors.ts'
import { md5 } from '../../src/kernel/hash.ts'
import { GrpcFixture } from '../adapters/grpc/fixture.ts'
import { HANG_MS } from '../support/eventually.ts'

let fixture: GrpcFixture
let clients: Nacos[]
beforeEach(async () => {
  fixture = await GrpcFixture.start()
  clients = []
})
afterEach(async () => {
  await Promise.all(clients.map((client) => client.close()))
  await fixture[Symbol.asyncDispose]()
})

function client(): Nacos {
  const nacos = new Nacos(`127.0.0.1:${fixture.port - 1_000}`, { timeout: HANG_MS })
  clients.push(nacos)
  return nacos
}

/** Returns the next value, advancing the server clock until it is pushed. */
async function next<T>(values: AsyncIterator<T, undefined>): Promise<T | undefined> {
  const reading = values.next()
  let isHere = false
  reading.finally(() => (isHere = true)).catch(() => undefined)
  await fixture.until(() => {
    fixture.built.clock.pass(100)
    return isHere
  })
  return (await reading).value
}

function portsOf(list: readonly Instance[] | undefined): string | undefined {
  return list
    ?.map(({ port }) => port)
    .toSorted((a, b) => a - b)
    .join(' ')
}

test('an instance is registered, picked, and removed when its client closes', async () => {
  const provider = client()
  const consumer = client()
  const instance = { port: 80, ip: '10.0.0.1', weight: 3, metadata: { zone: 'a' } }
  const me = await provider.register('orders', { ...instance, cluster: 'c' })
  expect(me).toMatchObject({ ip: '10.0.0.1', port: 80 })
  expect(await consumer.pick('orders')).toEqual({
    ...instance,
    cluster: 'c',
    healthy: true,
    enabled: true,
  })
  await expect(consumer.pick('orders', { cluster: 'd' })).rejects.toThrow('has no instance')
  await provider.close()
  expect(fixture.hosts('orders')).toBe('')
})

test('a client can have several instances of one service', async () => {
  const nacos = client()
  const lists = client().watch('orders')
  const ip = '10.0.0.1'
  const first = await nacos.register('orders', { ip, port: 80 })
  expect(portsOf(await next(lists))).toBe('80')
  const second = await nacos.register('orders', { ip, port: 81 })
  expect(portsOf(await next(lists))).toBe('80 81')
  await first.remove()
  expect(portsOf(await next(lists))).toBe('81')
  await second.remove()
  expect(portsOf(await next(lists))).toBe('')
})

test('a persistent instance outlives its client', async () => {
  const nacos = client()
  const me = await nacos.register('db', { ip: '10.0.0.1', port: 80, persistent: true })
  await nacos.close()
  expect(fixture.hosts('db')).toBe('10.0.0.1:80/DEFAULT+')
  await expect(me.remove()).rejects.toMatchObject({ code: 'CLOSED' })
})

test('configs can be read, published with compare-and-swap, and watched', async () => {
  const nacos = client()
  expect(await nacos.config('a.yaml')).toBeUndefined()
  const texts = nacos.watchConfig('a.yaml')
  expect(await next(texts)).toBeUndefined()
  expect(await nacos.publish('a.yaml', 'a: ü\r\n')).toBe(true)
  expect(await next(texts)).toBe('a: ü\r\n')
  expect(await nacos.publish('a.yaml', 'b', { ifMd5: md5('b') })).toBe(false)
  expect(await nacos.publish('a.yaml', 'b', { ifMd5: md5('a: ü\r\n') })).toBe(true)
  expect(await next(texts)).toBe('b')
  expect(await nacos.config('a.yaml')).toBe('b')
  await expect(nacos.publish('a b', 'c')).rejects.toMatchObject({ code: 'INVALID' })
  await nacos.removeConfig('a.yaml', { group: 'other' })
  expect(await nacos.config('a.yaml')).toBe('b')
  await nacos.removeConfig('a.yaml')
  expect(await next(texts)).toBeUndefined()
  expect(await nacos.config('a.yaml')).toBeUndefined()
})

test('a Node.js that is too old is named when the client is created', () => {
  const original = Object.getOwnPropertyDescriptor(Promise, 'withResolvers') ?? {}
  Reflect.deleteProperty(Promise, 'withResolvers')
  try {
    expect(client).toThrow('needs Node.js 22.12 or later')
  } finally {
    Reflect.defineProperty(Promise, 'withResolvers', original)
  }
})

test('pushes are acknowledged while the reader is slow', async () => {
  let pushes = 0
  const count = (): void => void (pushes += 1)
  const lists = client().watch('orders')
  const publisher = client()
  await publisher.register('orders', { ip: '10.0.0.1', port: 80 })
  expect(portsOf(await next(lists))).toBe('80')
  subscribe('nacos:push', count)
  // These updates are not read.
  for (const port of [81, 82, 83]) await publisher.register('orders', { ip: '10.0.0.1', port })
  for (let n = 0; n < 300; n++) {
    fixture.built.clock.pass(100)
    await new Promise((done) => void setImmediate(done))
  }
  unsubscribe('nacos:push', count)
  expect(pushes).toBeLessThanOrEqual(3)
  // Only the newest list is delivered.
  expect(portsOf(await next(lists))).toBe('80 81 82 83')
})

test.each([
  ['closes at once', (): string => ''],
  ['sends garbage', (): string => 'HTTP/1.1 400 Bad Request\r\n\r\n'],
])('a server that %s is reported as unreachable', async (_, reply) => {
  const server = createServer((socket) => {
    socket.on('error', () => undefined)
    socket.end(reply())
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  const nacos = new Nacos(`127.0.0.1:${port - 1_000}`, { timeout: 200 })
  await expect(nacos.pick('orders')).rejects.toMatchObject({
    code: 'UNREACHABLE',
    server: `127.0.0.1:${port - 1_000}`,
  })
  await nacos.close()
  server.close()
})

test('the client reconnects when the server drops its connection', async () => {
  const nacos = client()
  await nacos.register('orders', { ip: '10.0.0.1', port: 80 })
  for (const connection of fixture.server.clients)
    fixture.server.clients.close(connection, 'broken')
  await fixture.until(() => fixture.hosts('orders').endsWith('-'))
  await fixture.until(() => fixture.hosts('orders').endsWith('+'))
  expect(nacos.status()).toMatchObject({ registered: ['DEFAULT_GROUP@@orders'] })
})

test('a request rejected for its size or name fails with INVALID', async () => {
  const nacos = client()
  const large = 'x'.repeat(11 * 1_024 * 1_024)
  await expect(nacos.publish('a', large)).rejects.toMatchObject({ code: 'INVALID' })
  await expect(nacos.config('a b')).rejects.toMatchObject({ code: 'INVALID' })
  expect(await nacos.config('a')).toBeUndefined()
})

test('an immediately aborted connection attempt leaves no unhandled error', async () => {
  const server = { host: '127.0.0.1', port: fixture.port - 1_000, path: '' }
  const listener = { onMessage: ignore, onGoaway: ignore, onEnd: ignore }
  const opening = GrpcChannel.open(
    server,
    undefined,
    listener,
    AbortSignal.abort(new Error('over')),
  )
  await expect(opening).rejects.toThrow('over')
})
