import { constants } from 'node:http2'
import { expect, test, vi } from 'vitest'
import { encodeGrpcFrame } from '../../../src/adapters/grpc/frame.ts'
import type { ReceivedGrpcMessage } from './client.ts'
import { register } from './requests.ts'
import { GrpcFixture } from './fixture.ts'

const CONFIG = { dataId: 'a', group: 'G', tenant: '' }
/** An `ErrorResponse`, which makes clients retry immediately. */
const LATE = ['ErrorResponse', 503]

function codeOf({ type, json }: ReceivedGrpcMessage): readonly unknown[] {
  return [type, json['errorCode']]
}

test('requests sent before a server stall are rejected, later ones are executed', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  await client.request('InstanceRequest', register('a', 1))
  const requests = [
    client.request('InstanceRequest', register('a', 2)),
    client.request('PersistentInstanceRequest', register('p', 1)),
    client.request('ConfigPublishRequest', { ...CONFIG, content: 'old' }),
  ]
  // The server has not read the requests yet.
  fixture.built.clock.stall(4_000)
  // It catches up for longer than it has stalled.
  fixture.built.clock.pass(8_000)
  expect((await Promise.all(requests)).map(codeOf)).toEqual([LATE, LATE, LATE])
  expect([fixture.hosts('a'), fixture.hosts('p')]).toEqual(['10.0.0.1:8080/DEFAULT+', ''])
  const again = await client.request('ConfigPublishRequest', { ...CONFIG, content: 'new' })
  expect(codeOf(again)).toEqual(['ConfigPublishResponse', 0])
  expect((await client.request('ConfigQueryRequest', CONFIG)).json['content']).toBe('new')
})

test('a client that was idle during the stall is not rejected', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  fixture.built.clock.stall(20_000)
  const pinged = new Promise((done) => client.session.once('ping', done))
  // The first tick after the stall pings every client.
  fixture.built.clock.pass(100)
  await pinged
  const [connection] = fixture.server.clients
  await fixture.until(() => connection?.sentAfter(Infinity) === 1)
  expect(codeOf(await client.request('InstanceRequest', register('a', 1)))[1]).toBe(0)
})

test('a client that connects after a stall is not rejected', async () => {
  await using fixture = await GrpcFixture.start()
  fixture.built.clock.stall(20_000)
  const client = await fixture.connect()
  expect(codeOf(await client.request('InstanceRequest', register('a', 1)))[1]).toBe(0)
})

test('a request cancelled while queued is not executed', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  const waiting: (() => void)[] = []
  const turns = vi.spyOn(fixture.turns, 'run')
  turns.mockImplementation((_client, work) => void waiting.push(work))
  const path = '/Request/request'
  const stream = client.session.request({ ':method': 'POST', ':path': path })
  stream.on('error', () => undefined)
  stream.end(encodeGrpcFrame('InstanceRequest', JSON.stringify(register('a', 1))))
  await fixture.until(() => waiting.length === 1)
  stream.close(constants.NGHTTP2_CANCEL)
  // This request uses the same connection, so it is read after the cancellation.
  const later = client.request('InstanceRequest', register('b', 2))
  await fixture.until(() => waiting.length === 2)
  for (const work of waiting) work()
  await later
  expect([fixture.hosts('a'), fixture.hosts('b')]).toEqual(['', '10.0.0.2:8080/DEFAULT+'])
})

test.each([0, 22_000])(
  'after a stall, a client idle for %i ms gets the full time to respond',
  async (silentMs) => {
    await using fixture = await GrpcFixture.start()
    const client = await fixture.connect()
    client.acknowledge = () => undefined
    const { clock } = fixture.built
    clock.pass(silentMs)
    clock.stall(30_000)
    clock.pass(4_000)
    const [connection] = fixture.server.clients
    expect([connection?.isOpen, fixture.refused]).toEqual([true, {}])
    clock.pass(4_000)
    expect(fixture.refused).toEqual({ silent: 1 })
  },
)

test('a setup request sent just before a stall is processed after it', async () => {
  await using fixture = await GrpcFixture.start()
  const client = fixture.client()
  await fixture.until(() => fixture.server.clients.size === 1)
  client.setUp({ abilityTable: {} })
  const { clock } = fixture.built
  clock.stall(20_000)
  clock.pass(100)
  expect((await client.next()).type).toBe('SetupAckRequest')
  clock.pass(3_000)
  expect(fixture.refused).toEqual({})
})

test('a client that cancelled many requests during a stall stays connected', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  const { clock } = fixture.built
  clock.stall(20_000)
  clock.pass(100)
  for (let i = 0; i < 300; i++) {
    const stream = client.session.request({ ':method': 'POST', ':path': '/Request/request' })
    stream.close(constants.NGHTTP2_CANCEL)
    await new Promise((done) => void setImmediate(done))
  }
  expect((await client.request('ServerCheckRequest')).type).toBe('ServerCheckResponse')
  expect(fixture.refused).toEqual({})
})

test('a client whose requests wait is not silent, and its health check does not wait', async () => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  const waiting: (() => void)[] = []
  vi.spyOn(fixture.turns, 'run').mockImplementation((_client, work) => void waiting.push(work))
  expect(codeOf(await client.request('HealthCheckRequest', {}))[1]).toBe(0)
  const requests: Promise<unknown>[] = []
  for (let i = 1; i <= 4; i++) {
    requests.push(client.request('InstanceRequest', register('a', 1)))
    await fixture.until(() => waiting.length === i)
    fixture.built.clock.pass(15_000)
    expect(fixture.refused).toEqual({})
  }
  for (const work of waiting) work()
  await Promise.all(requests)
})

test.each([
  ['stays healthy if it has reconnected', true, '+'],
  ['has ended if it has not reconnected', false, '-'],
])('a client that closes after waiting in a stall %s', async (_name, reconnects, health) => {
  await using fixture = await GrpcFixture.start()
  const client = await fixture.connect()
  await client.request('InstanceRequest', register('a', 1))
  const check = client.request('HealthCheckRequest', {})
  fixture.built.clock.stall(30_000)
  fixture.built.clock.pass(100)
  await check
  if (reconnects) await fixture.connect()
  client[Symbol.dispose]()
  await fixture.until(() => fixture.server.clients.size === Number(reconnects))
  expect(fixture.hosts('a')).toBe(`10.0.0.1:8080/DEFAULT${health}`)
})
