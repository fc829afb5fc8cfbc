import { readdirSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { encodeErrorHeaders } from '../../../src/adapters/http2/lean/response-headers.ts'
import { decodeHuffman } from '../../../src/adapters/http2/lean/huffman.ts'
import { HpackDecoder } from '../../../src/adapters/http2/lean/hpack-decoder.ts'
import {
  ACK,
  CONTINUATION,
  DATA,
  END_HEADERS,
  END_STREAM,
  HEADERS,
  PADDED,
  PING,
  PRIORITY,
  RST_STREAM,
  SETTINGS,
  WINDOW_UPDATE,
} from '../../../src/adapters/http2/lean/protocol-constants.ts'
import type { Http2Stream } from '../../../src/adapters/http2/transport.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { runCount } from '../../support/long.ts'
import { dialog } from './dialog.ts'
import { begin, block, frame, framesOf, CLIENT_PREFACE, number } from './frames.ts'
import { MemoryServer } from './memory-server.ts'

const text = (value: string): Buffer => Buffer.from(value)
const none = (): void => undefined
const hex = (value: string): Buffer => Buffer.from(value.replaceAll(' ', ''), 'hex')

test('headers are decoded as in the examples of RFC 7541', () => {
  const into = Buffer.alloc(100)
  const coded = hex('f1e3 c2e5 f23a 6ba0 ab90 f4ff')
  expect(into.toString('latin1', 0, decodeHuffman(coded, 0, coded.length, into))).toBe(
    'www.example.com',
  )
  for (const requests of [
    ['8286 8441 0f77 7777 2e65 7861 6d70 6c65 2e63 6f6d', '8286 84be 5808 6e6f 2d63 6163 6865'],
    ['8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff', '8286 84be 5886 a8eb 1064 9cbf'],
  ]) {
    const reader = new HpackDecoder()
    for (const request of requests) {
      reader.read(hex(request), false)
      expect([reader.path, reader.isValid]).toEqual(['/', true])
    }
  }
})

test('a call is answered with one write: headers, message and end', () => {
  const client = new MemoryServer().connect()
  client.send(CLIENT_PREFACE).receive()
  client.send(begin(1), frame(DATA, END_STREAM, 1, text('hello')))
  const frames = client.frames()
  expect(frames.map(({ type, flags }) => `${type} ${flags}`)).toEqual([
    'HEADERS 4',
    'DATA 0',
    'HEADERS 5',
  ])
  expect(frames[1]?.payload.toString()).toBe('hello')
  expect(frames[2]?.payload.toString('latin1')).toBe('\0\x0bgrpc-status\x010')
})

test('the first frame is SETTINGS, even if the client has sent nothing yet', () => {
  const server = new MemoryServer()
  const pinged = server.connect()
  const closed = server.connect()
  pinged.connection.ping(none)
  closed.connection.close()
  expect([pinged.receiveSummary(), closed.receiveSummary()]).toEqual([
    'SETTINGS 0, PING 0',
    'SETTINGS 0, GOAWAY 0',
  ])
  expect(pinged.send(CLIENT_PREFACE).receiveSummary()).toBe('SETTINGS 0')
})

test('headers may be fragmented, padded, and refer to the dynamic table', () => {
  const client = new MemoryServer().connect((stream, path) => {
    stream.sendError(12, path)
    return undefined
  })
  const whole = block('/a/b')
  // The same block, with the path added to the dynamic table (0x40 instead of 0x00).
  const kept = Buffer.from(whole)
  kept[2] = 0x44
  client.send(
    CLIENT_PREFACE,
    frame(
      HEADERS,
      PADDED | END_STREAM,
      1,
      Buffer.concat([Buffer.of(2), kept.subarray(0, 5), text('..')]),
    ),
    frame(CONTINUATION, 0, 1, kept.subarray(5, 7)),
    frame(CONTINUATION, END_HEADERS, 1, kept.subarray(7)),
    frame(HEADERS, END_HEADERS | END_STREAM, 3, hex('83 86 be')),
  )
  const responses = client.frames().filter(({ type }) => type === 'HEADERS')
  expect(responses.map(({ payload }) => payload.toString('latin1').slice(-6))).toEqual([
    '%2Fa%2Fb'.slice(-6),
    '%2Fa%2Fb'.slice(-6),
  ])
})

test('data blocked by flow control is queued and counts as unread', () => {
  const server = new MemoryServer()
  let drained = 0
  let stream: Http2Stream | undefined
  const client = server.connect((opened) => {
    stream = opened
    return { data: none, end: none, close: none, drain: () => drained++ }
  })
  client.send(
    CLIENT_PREFACE,
    frame(SETTINGS, 0, 0, Buffer.concat([Buffer.of(0, 4), number(10)])),
    begin(1),
  )
  client.receive()
  expect([stream?.write(text('0123456789')), stream?.write(text('abcdef'))]).toEqual([true, false])
  expect([client.receiveSummary(), server.unread.bytes]).toEqual(['HEADERS 1, DATA 1', 6])
  client.send(frame(WINDOW_UPDATE, 0, 1, number(4)))
  expect([client.receive().toString('latin1').slice(-4), drained]).toEqual(['abcd', 0])
  // A smaller window for all streams makes this one negative.
  client.send(frame(SETTINGS, 0, 0, Buffer.concat([Buffer.of(0, 4), number(5)])))
  client.send(frame(WINDOW_UPDATE, 0, 1, number(6)))
  expect([client.receiveSummary(), drained]).toEqual(['SETTINGS 0, DATA 1', 0])
  client.send(frame(WINDOW_UPDATE, 0, 1, number(1)))
  expect([client.receive().toString('latin1').slice(-1), drained]).toEqual(['f', 1])
  expect([server.unread.bytes, client.connection.unreadBytes]).toEqual([0, 0])
})

test('while the socket is full, DATA frames are held back', () => {
  const server = new MemoryServer()
  const client = server.connect()
  client.send(CLIENT_PREFACE).receive()
  client.isBlocked = true
  client.send(begin(1), frame(DATA, END_STREAM, 1, text('a')))
  client.send(begin(3), frame(DATA, END_STREAM, 3, text('b')), frame(PING, 0, 0, Buffer.alloc(8)))
  expect(client.receiveSummary()).toBe('HEADERS 1, HEADERS 3, PING 0')
  client.isBlocked = false
  client.connection.drain()
  expect(client.receiveSummary()).toBe('DATA 1, HEADERS 1, DATA 3, HEADERS 3')
})

test('a rejected call may send some more data before it is reset', () => {
  const client = new MemoryServer().connect((stream) => {
    stream.sendError(8, 'no')
    return undefined
  })
  client.send(CLIENT_PREFACE, begin(1)).receive()
  const part = frame(DATA, 0, 1, Buffer.alloc(10_000))
  let received = ''
  for (let n = 0; n < 11; n++) received += `${client.send(part).receiveSummary()};`
  expect(received).toBe(
    ';;;WINDOW_UPDATE 0, WINDOW_UPDATE 1;;;;WINDOW_UPDATE 0, WINDOW_UPDATE 1;;;RST_STREAM 1;',
  )
  // Frames that were already in flight are not an error.
  expect(client.send(part, frame(DATA, END_STREAM, 1, text('a'))).receiveSummary()).toBe(
    'WINDOW_UPDATE 0',
  )
  expect(client.connection.isOpen).toBe(true)
})

test('a cancelled call is closed, and its response is not sent', () => {
  const streams: Http2Stream[] = []
  const client = new MemoryServer().connect((stream) => {
    streams.push(stream)
    return { data: none, end: none, close: none }
  })
  client.send(CLIENT_PREFACE, begin(1), frame(RST_STREAM, 0, 1, number(8))).receive()
  streams[0]?.respond(text('late'))
  expect([streams[0]?.isClosed, client.takenBack, client.receiveSummary()]).toEqual([true, 1, ''])
})

test('a call that the server must reset counts as cancelled', () => {
  const faults = [
    frame(WINDOW_UPDATE, 0, 1, number(0)),
    frame(WINDOW_UPDATE, 0, 1, number(2 ** 31 - 1)),
    frame(PRIORITY, 0, 1, Buffer.concat([number(1), Buffer.of(0)])),
    frame(PRIORITY, 0, 1, number(0)),
    frame(DATA, 0, 1, text('more')),
  ]
  for (const fault of faults) {
    const client = new MemoryServer().connect(() => ({ data: none, end: none, close: none }))
    client.send(CLIENT_PREFACE, begin(1), frame(DATA, END_STREAM, 1, text('a')), fault)
    expect([client.receiveSummary(), client.takenBack]).toEqual([
      expect.stringMatching(/RST_STREAM 1$/),
      1,
    ])
  }
})

test('a graceful shutdown finishes open calls and reports the last stream ID', () => {
  const streams: Http2Stream[] = []
  const client = new MemoryServer().connect((stream) => {
    streams.push(stream)
    return { data: none, end: none, close: none }
  })
  const call = (id: number): Buffer =>
    Buffer.concat([begin(id), frame(DATA, END_STREAM, id, text('a'))])
  client.send(CLIENT_PREFACE, call(1)).receive()
  client.connection.closeGracefully()
  const [first, ping] = client.frames()
  expect([first?.payload.readUInt32BE(0), ping?.type]).toEqual([2 ** 31 - 1, 'PING'])
  // This call was already in flight.
  client.send(call(3))
  expect(client.receiveSummary()).toBe('RST_STREAM 3')
  client.send(frame(PING, ACK, 0, Buffer.alloc(8)))
  expect(client.frames().map(({ payload }) => payload.readUInt32BE(0))).toEqual([3])
  expect(client.isEnded).toBe(false)
  streams[0]?.respond(text('b'))
  expect([client.receiveSummary(), client.isEnded]).toEqual([
    'HEADERS 1, DATA 1, HEADERS 1, GOAWAY 0',
    true,
  ])
})

/** Removes WINDOW_UPDATE frames, whose timing depends on how the input is chunked. */
function withoutCredit(bytes: Buffer): Buffer {
  const frames = framesOf(bytes).filter(({ type }) => type !== 'WINDOW_UPDATE')
  const parts = frames.map(({ type, flags, id, payload }) => [
    text(`${type} ${flags} ${id} `),
    payload,
  ])
  return Buffer.concat(parts.flat())
}

/** Recordings of unmodified Nacos clients, one connection each, in base64. */
const DIALOGS = new URL('dialogs/', import.meta.url)
const recorded = readdirSync(DIALOGS).map((name) => {
  const bytes = Buffer.from(readFileSync(new URL(name, DIALOGS), 'latin1'), 'base64')
  return [name, bytes] as const
})

test.each([['synthetic dialog', dialog()] as const, ...recorded])(
  'responses are the same however the input is chunked: %s',
  (_, bytes) => {
    const server = new MemoryServer()
    const expected = withoutCredit(server.connect().send(bytes).receive())
    expect(expected.toString('latin1').split('grpc-status\x010').length).toBeGreaterThan(4)
    const rng = new SeededRng(7)
    for (let n = 0; n < runCount(2_000, 20); n++) {
      const client = server.connect()
      const longest = bytes.length >> (n % 2 === 0 ? 6 : 2)
      for (let at = 0; at < bytes.length;) {
        const length = 1 + (rng.u32() % longest)
        client.send(bytes.subarray(at, at + length))
        at += length
      }
      expect(withoutCredit(client.receive()).equals(expected)).toBe(true)
    }
    expect(server.refused).toEqual([])
  },
)

test('a long error message is not truncated within an escape', () => {
  expect(encodeErrorHeaders(8, 'ü'.repeat(2_000)).toString('latin1')).toMatch(/%C3%BC%C3$/)
})
