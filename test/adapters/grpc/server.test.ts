import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { constants } from 'node:http2'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { encodeGrpcFrame } from '../../../src/adapters/grpc/frame.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { hasOpenssl, makeCertificate } from '../../support/certificate.ts'
import { register, subscribe } from './requests.ts'
import { GrpcFixture } from './fixture.ts'

test('a client is checked, set up and registers', async () => {
  await using fixture = await GrpcFixture.start()
  const client = fixture.client()
  const check = await client.request('ServerCheckRequest', 'no JSON')
  expect(check).toMatchObject({
    type: 'ServerCheckResponse',
    json: { resultCode: 200, errorCode: 0, success: true, supportAbilityNegotiation: true },
  })
  const early = await client.request('HealthCheckRequest')
  expect(early).toMatchObject({ type: 'ErrorResponse', json: { errorCode: 301 } })
  client.setUp({ abilityTable: {} })
  expect(await client.next()).toMatchObject({ type: 'SetupAckRequest' })
  expect((await client.request('HealthCheckRequest')).type).toBe('HealthCheckResponse')
  expect((await client.request('InstanceRequest', register('orders', 1))).json).toMatchObject({
    type: 'registerInstance',
    success: true,
  })
  expect(fixture.hosts('orders')).toBe('10.0.0.1:8080/DEFAULT+')
  expect(fixture.observed).toEqual([
    'ServerCheckRequest 0',
    'HealthCheckRequest 301',
    'HealthCheckRequest 0',
    'InstanceRequest 0',
  ])
})

test('a client that predates ability tables gets none', async () => {
  await using fixture = await GrpcFixture.start()
  const client = fixture.client()
  client.setUp({ abilities: {} })
  await fixture.until(() => [...fixture.server.clients].some(({ setup }) => setup !== undefined))
  expect((await client.request('HealthCheckRequest')).type).toBe('HealthCheckResponse')
  expect(client.pushes).toEqual([])
})

test('instances turn unhealthy on disconnect and healthy again on reconnect', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  await client.request('InstanceRequest', register('orders', 1))
  client[Symbol.dispose]()
  await fixture.until(() => fixture.server.clients.size === 0)
  expect(fixture.hosts('orders')).toBe('10.0.0.1:8080/DEFAULT-')
  const again = await fixture.connect()
  await again.request('InstanceRequest', register('orders', 1))
  expect(fixture.hosts('orders')).toBe('10.0.0.1:8080/DEFAULT+')
})

test('a registration that arrives after the client has left does not stay healthy', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  client.stream?.end()
  client.stream?.close()
  const answer = client.request('InstanceRequest', register('orders', 1)).catch(() => undefined)
  await client.closed
  await answer
  expect(fixture.hosts('orders')).not.toContain('+')
})

test('stopping the server leaves the instances of its clients unchanged', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  await client.request('InstanceRequest', register('orders', 1))
  fixture.server.stop()
  await client.closed
  expect(fixture.hosts('orders')).toBe('10.0.0.1:8080/DEFAULT+')
})

test('an idle client is probed, and closed if it does not respond', async () => {
  await using fixture = await GrpcFixture.start()
  const { clock } = fixture.built
  const living = await fixture.connect()
  const dead = await fixture.connect()
  dead.acknowledge = undefined
  clock.pass(20_000)
  const { type, json } = await living.next()
  expect([type, typeof json['requestId']]).toEqual(['ClientDetectionRequest', 'string'])
  await fixture.until(() => [...fixture.server.clients].some(({ isProbed }) => !isProbed))
  clock.pass(6_000)
  await dead.closed
  expect(fixture.server.clients.size).toBe(1)
  expect(fixture.refused).toEqual({ silent: 1 })
})

test('a connection that is never set up is closed', async () => {
  await using fixture = await GrpcFixture.start()
  const client = fixture.client()
  await client.request('ServerCheckRequest')
  fixture.built.clock.pass(17_000)
  await client.closed
  expect(fixture.refused).toEqual({ setup: 1 })
})

test('over the limit new connections are closed, and existing ones stay', async () => {
  await using fixture = await GrpcFixture.start({ connectionsPerClientMax: 2 })
  const first = await fixture.connect()
  await fixture.connect()
  await fixture.client().closed
  expect((await first.request('HealthCheckRequest')).json['resultCode']).toBe(200)
  expect(fixture.refused).toEqual({ client: 1 })
})

test('a malformed message closes only its own connection', async () => {
  await using fixture = await GrpcFixture.start()
  const good = await fixture.connect()
  const frame = encodeGrpcFrame('HealthCheckRequest', '{}')
  const broken = [
    Buffer.from([0, 0, 0, 0, 3, 0x12, 0x7f, 0x01]),
    Buffer.from([1, ...frame.subarray(1)]),
    Buffer.from([0, 0, 0, 0, 2, 0x07, 0x07]),
  ]
  for (const bytes of broken) {
    const bad = await fixture.connect()
    await expect(bad.send(bytes)).rejects.toThrow()
    await bad.closed
  }
  const streaming = await fixture.connect()
  streaming.stream?.write(Buffer.from([0, 0, 0, 0, 1, 0xff]))
  await streaming.closed
  expect((await good.request('HealthCheckRequest')).json['resultCode']).toBe(200)
  expect(fixture.refused).toEqual({ broken: 4 })
  expect(fixture.faults).toEqual([])
})

const long = (length: number): object => ({ text: 'x'.repeat(length) })

test('an oversized message is rejected, and the connection stays open', async () => {
  await using fixture = await GrpcFixture.start({
    messageBytesMax: 70_000,
    arrivingBytesMax: 60_000,
  })
  const client = await fixture.connect()
  expect((await client.request('HealthCheckRequest', long(80_000))).type).toBe('status 8')
  expect((await client.request('HealthCheckRequest', long(69_000))).type).toBe('status 8')
  expect((await client.request('HealthCheckRequest', long(30_000))).type).toBe(
    'HealthCheckResponse',
  )
  expect((await client.request('HealthCheckRequest', long(30_000))).type).toBe(
    'HealthCheckResponse',
  )
  expect(fixture.refused).toEqual({ message: 1, arriving: 1 })
})

test('an oversized message on the bidirectional stream closes the connection', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  client.sendOnStream('SetupAckResponse', { requestId: 'x'.repeat(70_000) })
  await client.closed
  expect(fixture.refused).toEqual({ broken: 1 })
})

test('empty calls, unknown paths and cancelled calls cause no internal error', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  expect((await client.send(Buffer.alloc(0))).type).toBe('status 3')
  expect((await client.send(encodeGrpcFrame('A', '{}'), '/Other/call')).type).toBe('status 12')
  const path = '/Request/request'
  for (let n = 0; n < 50; n++) {
    const stream = client.session.request({ ':method': 'POST', ':path': path })
    stream.on('error', () => undefined)
    stream.write(encodeGrpcFrame('HealthCheckRequest', '{}').subarray(0, n % 20))
    stream.close(8)
  }
  expect((await client.request('HealthCheckRequest')).json['resultCode']).toBe(200)
  expect(fixture.faults).toEqual([])
})

test.each([8_000, 35_000])('queued %i-byte messages of a client are limited', async (length) => {
  await using fixture = await GrpcFixture.start({ arrivingBytesMax: 60_000 })
  const client = await fixture.connect()
  const { clock } = fixture.built
  // Each of these tasks takes a whole tick until the last request has arrived.
  let isHeld = true
  for (let n = 0; n < 5_000; n++) {
    fixture.turns.run('127.0.0.1', () => clock.stall(isHeld ? 10 : 0))
  }
  const requests = [1, 2, 3].map(() => client.request('ServerCheckRequest', long(length)))
  await fixture.until(() => fixture.server.clients.refused.get('arriving') === 2)
  isHeld = false
  const types = (await Promise.all(requests)).map(({ type }) => type)
  expect(types.toSorted()).toEqual(['ServerCheckResponse', 'status 8', 'status 8'])
  expect((await client.request('HealthCheckRequest', long(30_000))).type).toBe(
    'HealthCheckResponse',
  )
})

test('concurrent stream messages of many clients are spread over ticks', async () => {
  await using fixture = await GrpcFixture.start()
  const clients = await Promise.all(Array.from({ length: 20 }, () => fixture.connect()))
  const { clock, member } = fixture.built
  let handled = 0
  let most = 0
  member.connections.recordActivity = () => {
    handled++
    clock.stall(10)
  }
  for (const client of clients) client.sendOnStream('', {})
  for (let before = 0; handled < clients.length; before = handled) {
    await new Promise((next) => void setImmediate(next))
    most = Math.max(most, handled - before)
  }
  expect(most).toBeLessThan(3)
})

test('a client that keeps cancelling requests is closed, and may reconnect later', async () => {
  await using fixture = await GrpcFixture.start()
  const { session, closed } = fixture.client()
  while (!session.destroyed) {
    session
      .request({ ':method': 'POST', ':path': '/Request/request' })
      .close(constants.NGHTTP2_CANCEL)
    await new Promise((done) => void setImmediate(done))
  }
  await closed
  expect(fixture.refused).toEqual({ resets: 1 })
  await fixture.client().closed
  expect(fixture.refused).toEqual({ resets: 2 })
  fixture.built.clock.pass(10_000)
  expect((await fixture.client().request('ServerCheckRequest')).type).toBe('ServerCheckResponse')
})

test('a request that never ends is reset, and the connection stays open', async () => {
  await using fixture = await GrpcFixture.start({ silentMs: millis(90_000) })
  const client = await fixture.connect()
  const stream = client.session.request({ ':method': 'POST', ':path': '/Request/request' })
  const closed = new Promise((done) => void stream.on('error', done).on('close', done))
  stream.write(encodeGrpcFrame('HealthCheckRequest', '{}').subarray(0, 9))
  expect((await client.request('HealthCheckRequest')).json['resultCode']).toBe(200)
  fixture.built.clock.pass(26_000)
  await closed
  expect((await client.request('HealthCheckRequest')).json['resultCode']).toBe(200)
  expect(fixture.refused).toEqual({ arriving: 1 })
})

test('a client that does not read its pushes is closed', async () => {
  await using fixture = await GrpcFixture.start({
    stuckMs: millis(10_000),
    silentMs: millis(90_000),
  })
  const { clock } = fixture.built
  const lazy = await fixture.connect()
  const busy = await fixture.connect()
  lazy.stream?.pause()
  const wide = { metadata: { text: 'x'.repeat(8_000) } }
  const batch = Array.from({ length: 90 }, (_, n) => ({ ip: `10.0.1.${n}`, port: 1, ...wide }))
  await lazy.request('SubscribeServiceRequest', { serviceName: 'orders', subscribe: true })
  for (let n = 0; n < 4; n++) {
    const instances = batch.slice(n)
    const request = { serviceName: 'orders', type: 'batchRegisterInstance', instances }
    await busy.request('BatchInstanceRequest', request)
    clock.pass(1_000)
  }
  clock.pass(12_000)
  await lazy.closed
  expect(fixture.server.clients.refused.get('stuck')).toBe(1)
  expect((await busy.request('HealthCheckRequest')).json['resultCode']).toBe(200)
})

test('an unread response is reset, and a client that reads others stays', async () => {
  await using fixture = await GrpcFixture.start({
    stuckMs: millis(10_000),
    silentMs: millis(90_000),
  })
  const client = await fixture.connect()
  const config = { dataId: 'a', group: 'G', tenant: '' }
  await client.request('ConfigPublishRequest', { ...config, content: 'x'.repeat(200_000) })
  const stream = client.session.request({ ':method': 'POST', ':path': '/Request/request' })
  const closed = new Promise((done) => void stream.on('error', done).on('close', done))
  stream.end(encodeGrpcFrame('ConfigQueryRequest', JSON.stringify(config)))
  await fixture.until(() => fixture.server.clients.unread.bytes > 0)
  await client.request('HealthCheckRequest')
  fixture.built.clock.pass(9_000)
  expect(fixture.refused).toEqual({})
  fixture.built.clock.pass(3_000)
  await closed
  expect(fixture.refused).toEqual({ stuck: 1 })
  expect(fixture.server.clients.unread.bytes).toBe(0)
  expect((await client.request('HealthCheckRequest')).json['resultCode']).toBe(200)
})

test('over the global watch limit, the client with the most watches is closed', async () => {
  await using fixture = await GrpcFixture.start({ watchesMax: 4 })
  const modest = await fixture.connect()
  const greedy = await fixture.connect()
  await modest.request('SubscribeServiceRequest', subscribe('a'))
  for (const name of ['a', 'b', 'c']) {
    await greedy.request('SubscribeServiceRequest', subscribe(name))
  }
  await greedy.request('SubscribeServiceRequest', subscribe('c'))
  await greedy.request('SubscribeServiceRequest', subscribe('d')).catch(() => undefined)
  await greedy.closed
  await fixture.until(() => fixture.server.clients.size === 1)
  expect(fixture.built.member.subscriptions.size).toBe(1)
  await modest.request('SubscribeServiceRequest', subscribe('b'))
  expect(fixture.refused).toEqual({ watches: 1 })
})

test('a draining server asks clients to reconnect elsewhere and rejects new ones', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  await client.request('InstanceRequest', register('orders', 1))
  await fixture.server.drain([])
  expect((await client.next()).type).toBe('ConnectResetRequest')
  expect((await client.request('HealthCheckRequest')).json['errorCode']).toBe(0)
  await fixture.client().closed
  // The client disconnects as requested, so its instance stays healthy.
  client[Symbol.dispose]()
  await fixture.until(() => fixture.server.clients.size === 0)
  expect(fixture.hosts('orders')).toBe('10.0.0.1:8080/DEFAULT+')
})

test.skipIf(!hasOpenssl)('TLS and plaintext are served on one port', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-grpc-'))
  const { cert, key } = makeCertificate(folder)
  await using fixture = await GrpcFixture.start()
  fixture.server.setCertificate({
    cert: readFileSync(cert, 'utf8'),
    key: readFileSync(key, 'utf8'),
  })
  rmSync(folder, { recursive: true })
  for (const scheme of ['http', 'https'] as const) {
    const client = fixture.client(scheme)
    client.setUp({ abilityTable: {} })
    expect((await client.next()).type).toBe('SetupAckRequest')
    await client.request('InstanceRequest', register(scheme, 1))
    expect(fixture.hosts(scheme)).toBe('10.0.0.1:8080/DEFAULT+')
  }
  // Open and reset a stream in one packet. The server closes connections that are not set up.
  const socket = connect(fixture.port, '127.0.0.1', () => socket.write(openAndReset()))
  await once(socket.resume(), 'data')
  const good = await fixture.connect()
  expect((await good.request('HealthCheckRequest')).json['resultCode']).toBe(200)
  socket.destroy()
})

/** Returns the HTTP/2 preface and a stream that is reset immediately (RFC 9113 §6.2, §6.4). */
function openAndReset(): Buffer {
  const fields = { ':method': 'POST', ':scheme': 'http', ':path': BIDI_PATH, ':authority': 'a' }
  const texts = Object.entries(fields).flat()
  const block = texts.map((text, n) => `${n % 2 === 0 ? '\0' : ''}${byte(text.length)}${text}`)
  const fieldBlock = block.join('')
  const frames = [
    'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n',
    '\0\0\0\x04\0\0\0\0\0',
    `\0\0${byte(fieldBlock.length)}\x01\x04\0\0\0\x01${fieldBlock}`,
    '\0\0\x04\x03\0\0\0\0\x01\0\0\0\x08',
  ]
  return Buffer.from(frames.join(''), 'latin1')
}

const BIDI_PATH = '/BiRequestStream/requestBiStream'
const byte = (value: number): string => String.fromCharCode(value)
