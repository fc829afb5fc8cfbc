import { connect } from 'node:net'
import { expect, test } from 'vitest'
import {
  CONTINUATION,
  DATA,
  END_STREAM,
  HEADERS,
  PING,
  PRIORITY,
  RST_STREAM,
  SETTINGS,
  WINDOW_UPDATE,
} from '../../../src/adapters/http2/lean/protocol-constants.ts'
import { encodeGrpcFrame } from '../../../src/adapters/grpc/frame.ts'
import { begin, block, frame, CLIENT_PREFACE, number } from '../http2/frames.ts'
import { GrpcFixture } from './fixture.ts'
import { whenClosed } from '../../support/sockets.ts'

const NOTHING = Buffer.alloc(0)

function many(count: number, make: (n: number) => Buffer): Buffer {
  return Buffer.concat(Array.from({ length: count }, (_, n) => make(n)))
}

/** An HPACK bomb, which indexes one large header and then references it repeatedly. */
function bomb(): Buffer {
  const name = Buffer.concat([
    Buffer.of(0x40, 1, 0x61, 0x7f, 0x81, 0x1e),
    Buffer.alloc(4_000, 0x61),
  ])
  return frame(HEADERS, 4, 1, Buffer.concat([block('/a'), name, Buffer.alloc(4_000, 0xbe)]))
}

/** Sets the initial flow-control window to zero, which blocks all responses. */
const NO_WINDOW = frame(SETTINGS, 0, 0, Buffer.of(0, 4, 0, 0, 0, 0))

function request(n: number, message = encodeGrpcFrame('ServerCheckRequest', '{}')): Buffer {
  const id = 2 * n + 1
  return Buffer.concat([begin(id), frame(DATA, END_STREAM, id, message)])
}

/** Causes a stream error on the nth stream, whose response is pending. */
function streamError(n: number): Buffer {
  return frame(WINDOW_UPDATE, 0, 2 * n + 1, number(0))
}

/**
 * Inputs that are cheap for the client and costly for the server. Each must close its connection.
 */
const ATTACKS: readonly (readonly [what: string, cause: string, bytes: Buffer])[] = [
  ['pings', 'frames', many(2_000, () => frame(PING, 0, 0, Buffer.alloc(8)))],
  ['settings', 'frames', many(2_000, () => frame(SETTINGS, 0, 0, NOTHING))],
  ['priorities', 'frames', many(2_000, () => frame(PRIORITY, 0, 1, Buffer.alloc(5)))],
  ['unknown frames', 'frames', many(2_000, () => frame(99, 0, 0, NOTHING))],
  [
    'empty data',
    'frames',
    Buffer.concat([begin(1), many(2_000, () => frame(DATA, 0, 1, NOTHING))]),
  ],
  [
    'a window that opens by single bytes',
    'frames',
    many(2_000, () => frame(WINDOW_UPDATE, 0, 0, number(1))),
  ],
  [
    'calls that are taken back at once',
    'resets',
    many(500, (n) => Buffer.concat([begin(2 * n + 1), frame(RST_STREAM, 0, 2 * n + 1, number(8))])),
  ],
  [
    'repeated resets of one call',
    'frames',
    Buffer.concat([begin(1), many(2_000, () => frame(RST_STREAM, 0, 1, number(8)))]),
  ],
  [
    'calls that the server has to reset',
    'resets',
    Buffer.concat([NO_WINDOW, many(500, (n) => Buffer.concat([request(n), streamError(n)]))]),
  ],
  [
    'an answer that is let through by single bytes',
    'frames',
    Buffer.concat([
      NO_WINDOW,
      request(0),
      many(2_000, () => frame(WINDOW_UPDATE, 0, 1, number(1))),
    ]),
  ],
  ['more calls than are allowed', 'frames', many(2_000, (n) => begin(2 * n + 1))],
  [
    'headers without end',
    'frames',
    Buffer.concat([
      frame(HEADERS, 0, 1, block('/a')),
      many(500, () => frame(CONTINUATION, 0, 1, Buffer.alloc(100, 0x88))),
    ]),
  ],
  [
    'headers in pieces of nothing',
    'frames',
    Buffer.concat([
      frame(HEADERS, 0, 1, block('/a')),
      many(2_000, () => frame(CONTINUATION, 0, 1, NOTHING)),
    ]),
  ],
  ['headers that unfold', 'frames', bomb()],
  ['HTTP/1.1', 'broken', Buffer.from('GET / HTTP/1.1\r\nhost: a\r\n\r\n')],
  ['a frame of 16 MB', 'broken', Buffer.of(0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 1)],
]

test('a client that floods frames is disconnected without affecting others', async () => {
  await using fixture = await GrpcFixture.start({}, 'lean')
  const honest = await fixture.connect()
  const expected: Record<string, number> = {}
  for (const [what, cause, bytes] of ATTACKS) {
    const socket = connect(fixture.port, '127.0.0.1')
    socket.on('error', () => undefined)
    socket.write(what === 'HTTP/1.1' ? bytes : Buffer.concat([CLIENT_PREFACE, bytes]))
    await whenClosed(socket.resume())
    expected[cause] = (expected[cause] ?? 0) + 1
    const { requests: _, ...refused } = fixture.refused
    expect(refused, what).toEqual(expected)
    expect((await honest.request('ServerCheckRequest')).type, what).toBe('ServerCheckResponse')
    // A client that floods resets is blocked for a while.
    if (cause === 'resets') fixture.built.clock.pass(10_000)
  }
  expect(fixture.faults).toEqual([])
})

test('a client that never completes the setup times out', async () => {
  await using fixture = await GrpcFixture.start({}, 'lean')
  const beginnings = [
    NOTHING,
    CLIENT_PREFACE.subarray(0, 9),
    Buffer.concat([CLIENT_PREFACE, frame(DATA, 0, 1, Buffer.alloc(9)).subarray(0, 12)]),
  ]
  const sockets = beginnings.map((bytes) => {
    const socket = connect(fixture.port, '127.0.0.1').on('error', () => undefined)
    socket.write(bytes)
    return socket.resume()
  })
  await fixture.until(() => fixture.server.clients.size === sockets.length)
  const closed = Promise.all(sockets.map((socket) => whenClosed(socket)))
  fixture.built.clock.pass(17_000)
  await closed
  expect(fixture.refused).toEqual({ setup: 3 })
})
