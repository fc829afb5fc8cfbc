import { connect, type Socket } from 'node:net'
import { describe, expect, onTestFinished, test } from 'vitest'
import { encodeGrpcFrame } from '../../../src/adapters/grpc/frame.ts'
import {
  DATA,
  END_HEADERS,
  END_STREAM,
  HEADERS,
  RST_STREAM,
  SETTINGS,
} from '../../../src/adapters/http2/lean/protocol-constants.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { whenClosed } from '../../support/sockets.ts'
import { block, CLIENT_PREFACE, frame } from '../http2/frames.ts'
import { GrpcFixture } from './fixture.ts'
import { host, of, subscribe } from './requests.ts'

const MIB = 2 ** 20
const CONTENT = '中"😀'.repeat(25_000)
const configOf = (n: number): object => ({ dataId: `c${n}`, group: 'G', tenant: '' })
const range = (length: number): number[] => Array.from({ length }, (_, n) => n)

/** Opens a stream with the `:authority` header that Node's engine requires. */
function begin(id: number, path = '/Request/request'): Buffer {
  return frame(HEADERS, END_HEADERS, id, Buffer.concat([block(path), Buffer.of(1, 1, 0x61)]))
}

/** Connects a client that sends the frames, but opens no flow-control window for responses. */
function connectStalled({ port }: GrpcFixture, frames: readonly Buffer[]): Socket {
  const socket = connect(port, '127.0.0.1').on('error', () => undefined)
  onTestFinished(() => void socket.destroy())
  const noWindow = frame(SETTINGS, 0, 0, Buffer.of(0, 4, 0, 0, 0, 0))
  const setup = frame(DATA, 0, 1, encodeGrpcFrame('ConnectionSetupRequest', '{}'))
  const stream = begin(1, '/BiRequestStream/requestBiStream')
  socket.write(Buffer.concat([CLIENT_PREFACE, noWindow, stream, setup, ...frames]))
  return socket.resume()
}

function encodeCalls(type: string, bodies: readonly object[]): readonly Buffer[] {
  return bodies.flatMap((body, n) => [
    begin(2 * n + 3),
    frame(DATA, END_STREAM, 2 * n + 3, encodeGrpcFrame(type, JSON.stringify(body))),
  ])
}

/** Opens a call for each number, and sends no data. */
function beginAll(calls: readonly number[]): readonly Buffer[] {
  return calls.map((n) => begin(2 * n + 3))
}

function cancelAll(calls: readonly number[]): readonly Buffer[] {
  return calls.map((n) => frame(RST_STREAM, 0, 2 * n + 3, Buffer.of(0, 0, 0, 8)))
}

function endCall(n: number): Buffer {
  return frame(DATA, END_STREAM, 2 * n + 3, encodeGrpcFrame('HealthCheckRequest', '{}'))
}

function countExtraCalls({ server }: GrpcFixture): number {
  return [...server.clients].reduce((sum, { extraCalls }) => sum + extraCalls, 0)
}

const BURST_LIMITS = { requestsMax: 2_000, arrivingBytesMax: 128 * MIB }

describe.each(['lean', 'node'] as const)('with the %s engine', (engine) => {
  test.each([
    ['ConfigQueryRequest', configOf(0), { content: CONTENT }],
    [
      'ServiceQueryRequest',
      of('a'),
      { serviceInfo: { hosts: expect.objectContaining({ length: 10 }) } },
    ],
    [
      'SubscribeServiceRequest',
      subscribe('a'),
      { message: 'success', serviceInfo: { valid: true } },
    ],
  ])('unread responses to %s share their memory', async (type, body, expected) => {
    await using fixture = await GrpcFixture.start({ unreadBytesMax: MIB }, engine)
    const client = await fixture.connect()
    await client.request('ConfigPublishRequest', { ...configOf(0), content: CONTENT })
    const instances = range(10).map((n) => host(n + 1, { metadata: { a: '中'.repeat(2_000) } }))
    await client.request(
      'BatchInstanceRequest',
      of('a', { type: 'batchRegisterInstance', instances }),
    )
    for (const n of range(30)) {
      connectStalled(fixture, encodeCalls(type, [body]))
      await fixture.until(() => fixture.observed.length === n + 3)
      // Each list has another timestamp.
      fixture.built.clock.pass(1)
    }
    expect((await client.request(type, body)).json).toMatchObject(expected)
    expect(fixture.server.clients.unread.bytes).toBeGreaterThan(60_000)
    expect(fixture.refused).toEqual({})
  })

  test('all holders of shared responses are closed at once, but no listener', async () => {
    await using fixture = await GrpcFixture.start({ unreadBytesMax: MIB }, engine)
    const client = await fixture.connect()
    const configs = range(6).map(configOf)
    for (const config of configs)
      await client.request('ConfigPublishRequest', { ...config, content: CONTENT })
    for (const _ of range(3))
      connectStalled(fixture, encodeCalls('ConfigQueryRequest', configs.slice(1)))
    await fixture.until(() => fixture.observed.length === 21)
    connectStalled(fixture, encodeCalls('ConfigQueryRequest', [configOf(0)]))
    await fixture.until(() => fixture.observed.length === 22)
    expect(fixture.refused).toEqual({ unread: 3 })
    expect(fixture.server.clients.unread.bytes).toBeLessThan(MIB)
  })

  test('the listeners of a config that exceeds the limit stay connected', async () => {
    await using fixture = await GrpcFixture.start({ unreadBytesMax: 100_000 }, engine)
    const client = await fixture.connect()
    await client.request('ConfigPublishRequest', { ...configOf(0), content: CONTENT })
    for (const _ of range(5))
      connectStalled(fixture, encodeCalls('ConfigQueryRequest', [configOf(0)]))
    await fixture.until(() => fixture.observed.length === 6)
    expect(fixture.refused).toEqual({})
  })

  test('a client may cancel a whole burst, but not a second one at once', async () => {
    await using fixture = await GrpcFixture.start(BURST_LIMITS, engine)
    const socket = connectStalled(fixture, beginAll(range(1_999)))
    await fixture.until(() => countExtraCalls(fixture) === 1_899)
    socket.write(Buffer.concat(cancelAll(range(1_999))))
    await expect.poll(() => countExtraCalls(fixture)).toBe(0)
    socket.write(Buffer.concat([...beginAll([1_999]), endCall(1_999)]))
    await expect.poll(() => fixture.observed).toHaveLength(1)
    expect(fixture.refused).toEqual({})
    const next = range(300).map((n) => n + 2_000)
    socket.write(Buffer.concat(beginAll(next)))
    await fixture.until(() => countExtraCalls(fixture) >= 200)
    await whenClosed(socket.end(Buffer.concat(cancelAll(next))))
    expect(fixture.refused).toEqual({ resets: 1 })
  })

  test('a connection outlasts the data of its refused calls', async () => {
    await using fixture = await GrpcFixture.start(
      { ...BURST_LIMITS, arrivingBytesMax: MIB },
      engine,
    )
    const socket = connectStalled(fixture, beginAll(range(1_500)))
    await expect.poll(() => fixture.refused).toEqual({ arriving: 1_315 })
    socket.write(Buffer.concat([...range(1_500).slice(185), 0].map(endCall)))
    await fixture.until(() => fixture.observed.length === 1)
    expect(fixture.refused).toEqual({ arriving: 1_315 })
  })

  test('a connection serves a burst of 1,000 calls, and returns their memory', async () => {
    const arrivingBytesMax = 20 * MIB
    await using fixture = await GrpcFixture.start({ requestsMax: 2_000, arrivingBytesMax }, engine)
    const client = await fixture.connect()
    const responses = await Promise.all(
      range(1_000).map(() => client.request('ServiceQueryRequest', of('a'))),
    )
    expect(new Set(responses.map(({ json }) => json['errorCode']))).toEqual(new Set([0]))
    const { clients } = fixture.server
    await fixture.until(() => [...clients].every(({ extraCalls }) => extraCalls === 0))
    expect(() => clients.arriving.reserve(arrivingBytesMax)).not.toThrow()
  })
})

test.each([
  ['stuck', 5_000],
  ['silent', 60_000],
])('a client that reads nothing is disconnected as %s, and reported', async (cause, stuckMs) => {
  await using fixture = await GrpcFixture.start({ stuckMs: millis(stuckMs) }, 'lean')
  const socket = connectStalled(fixture, encodeCalls('HealthCheckRequest', [{}]))
  await fixture.until(() => fixture.observed.length === 1)
  fixture.built.clock.pass(30_000)
  await whenClosed(socket)
  expect([fixture.refused, fixture.slowReaders]).toEqual([{ [cause]: 1 }, ['timeout']])
})

test("the open calls of a client's connections get a quarter of the memory", async () => {
  await using fixture = await GrpcFixture.start(
    { ...BURST_LIMITS, arrivingBytesMax: 48 * MIB },
    'lean',
  )
  const sockets = range(3).map(() => connectStalled(fixture, beginAll(range(1_100))))
  await expect.poll(() => fixture.refused).toEqual({ arriving: 3_000 - 2_048 })
  const { clients } = fixture.server
  expect(clients.reserveForCalls('127.0.0.2', 12 * MIB)).toBe(true)
  for (const socket of sockets) socket.destroy()
  await fixture.until(() => clients.size === 0)
  connectStalled(fixture, beginAll(range(1_100)))
  await fixture.until(() => countExtraCalls(fixture) === 1_000)
})

test('the client that fills the memory is disconnected, not one with shared responses', async () => {
  await using fixture = await GrpcFixture.start({ unreadBytesMax: MIB }, 'lean')
  const client = await fixture.connect()
  const configs = range(6).map(configOf)
  for (const config of configs)
    await client.request('ConfigPublishRequest', { ...config, content: CONTENT })
  const listener = connectStalled(
    fixture,
    encodeCalls(
      'ConfigQueryRequest',
      range(20).map(() => configOf(0)),
    ),
  )
  await fixture.until(() => fixture.observed.length === 26)
  await whenClosed(connectStalled(fixture, encodeCalls('ConfigQueryRequest', configs)))
  expect([fixture.refused, fixture.slowReaders]).toEqual([{ unread: 1 }, ['memory']])
  listener.destroy()
  await fixture.until(() => fixture.server.clients.unread.bytes === 0)
})

test.each([
  ['without data', '/Request/request', 0, 170],
  ['with a partial message', '/Request/request', 16_000, 27],
  ['to an unknown method', '/unknown', 0, 170],
])(
  'open calls %s beyond the first 100 count against the limit',
  async (_, path, bytes, fitting) => {
    await using fixture = await GrpcFixture.start(
      { requestsMax: 2_000, arrivingBytesMax: 2 * MIB },
      'lean',
    )
    const data = encodeGrpcFrame('ServerCheckRequest', ' '.repeat(bytes)).subarray(0, bytes)
    connectStalled(
      fixture,
      range(300).flatMap((n) => [begin(2 * n + 3, path), frame(DATA, 0, 2 * n + 3, data)]),
    )
    await expect.poll(() => fixture.refused).toEqual({ arriving: 200 - fitting })
    const other = await fixture.connect()
    expect((await other.request('HealthCheckRequest')).json['errorCode']).toBe(0)
  },
)
