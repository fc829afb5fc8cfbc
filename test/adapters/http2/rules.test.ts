import { expect, test } from 'vitest'
import {
  ACK,
  COMPRESSION_ERROR,
  CONTINUATION,
  DATA,
  END_HEADERS,
  END_STREAM,
  FLOW_CONTROL_ERROR,
  FRAME_MAX,
  FRAME_SIZE_ERROR,
  GOAWAY,
  HAS_PRIORITY,
  HEADERS,
  PADDED,
  PING,
  PRIORITY,
  PROTOCOL_ERROR,
  PUSH_PROMISE,
  REFUSED_STREAM,
  RST_STREAM,
  SETTINGS,
  STREAM_CLOSED,
  WINDOW_MAX,
  WINDOW_UPDATE,
} from '../../../src/adapters/http2/lean/protocol-constants.ts'
import { begin, block, frame, CLIENT_PREFACE, number } from './frames.ts'
import { MemoryServer } from './memory-server.ts'

const NOTHING = Buffer.alloc(0)
const none = (): void => undefined
const WHOLE = END_HEADERS | END_STREAM

/** Encodes literal header fields without indexing. */
function fields(...texts: readonly string[]): Buffer {
  return Buffer.concat(
    texts.flatMap((text, n) => [
      Buffer.of(...(n % 2 === 0 ? [0] : []), text.length),
      Buffer.from(text),
    ]),
  )
}

/** Builds a request with additional header fields. */
function call(...more: readonly Buffer[]): Buffer {
  return frame(HEADERS, WHOLE, 1, Buffer.concat([block('/a'), ...more]))
}

function only(...texts: readonly string[]): Buffer {
  return frame(HEADERS, WHOLE, 1, fields(...texts))
}

function setting(name: number, value: number): Buffer {
  return frame(SETTINGS, 0, 0, Buffer.concat([Buffer.of(0, name), number(value)]))
}

const begun = begin(1)
const ended = Buffer.concat([begun, frame(DATA, END_STREAM, 1, Buffer.from('a'))])
const itself = Buffer.concat([number(1), Buffer.of(15)])
const streamError = (code: number): string => `stream ${code}`
const connectionError = (code: number): string => `connection ${code}`

type Rule = readonly [what: string, ...frames: readonly Buffer[]]

const RULES: readonly (readonly [answer: string, rules: readonly Rule[]])[] = [
  [
    '',
    [
      ['§4.1 an unknown frame', frame(99, 255, 0, Buffer.alloc(8))],
      ['§6.5.2 an unknown setting', setting(99, 1)],
      [
        '§8.1 trailers',
        begun,
        frame(DATA, 0, 1, Buffer.from('a')),
        frame(HEADERS, WHOLE, 1, fields('a', 'b')),
      ],
      ['§8.2.2 te: trailers', call(fields('te', 'trailers'))],
    ],
  ],
  [
    connectionError(FRAME_SIZE_ERROR),
    [
      ['§4.2 frame too large', frame(DATA, 0, 1, Buffer.alloc(FRAME_MAX + 1))],
      ['§6.4 an end of another size', begun, frame(RST_STREAM, 0, 1, NOTHING)],
      ['§6.5 an acknowledgement that says something', frame(SETTINGS, ACK, 0, Buffer.alloc(6))],
      ['§6.5 a setting that is cut off', frame(SETTINGS, 0, 0, Buffer.alloc(5))],
      ['§6.7 a ping of another size', frame(PING, 0, 0, Buffer.alloc(6))],
      ['§6.9 a window of another size', frame(WINDOW_UPDATE, 0, 0, Buffer.alloc(3))],
    ],
  ],
  [
    connectionError(PROTOCOL_ERROR),
    [
      [
        '§4.3 another frame among headers',
        frame(HEADERS, 0, 1, block('/a')),
        frame(PING, 0, 0, Buffer.alloc(8)),
      ],
      ['§4.3 headers of another stream among them', frame(HEADERS, 0, 1, block('/a')), begin(3)],
      ['§5.1 data of a stream that never began', frame(DATA, 0, 1, NOTHING)],
      ['§5.1 a window of such a stream', frame(WINDOW_UPDATE, 0, 1, number(1))],
      ['§5.1 the end of such a stream', frame(RST_STREAM, 0, 1, number(8))],
      ['§5.1.1 a stream that is the server’s', begin(2)],
      ['§6.1 data of no stream', frame(DATA, 0, 0, NOTHING)],
      ['§6.1 more padding than data', begun, frame(DATA, PADDED, 1, Buffer.of(9, 0))],
      ['§6.2 headers of no stream', begin(0)],
      [
        '§6.2 more padding than headers',
        frame(HEADERS, END_HEADERS | PADDED, 1, Buffer.of(9, 0x83)),
      ],
      ['§6.3 a priority of no stream', frame(PRIORITY, 0, 0, itself)],
      ['§6.4 the end of no stream', frame(RST_STREAM, 0, 0, number(8))],
      ['§6.5 settings of a stream', frame(SETTINGS, 0, 1, NOTHING)],
      ['§6.5.2 ENABLE_PUSH', setting(2, 2)],
      ['§6.5.2 MAX_FRAME_SIZE, too small', setting(5, FRAME_MAX - 1)],
      ['§6.5.2 MAX_FRAME_SIZE, too large', setting(5, 2 ** 24)],
      ['§6.6 a promise', frame(PUSH_PROMISE, END_HEADERS, 1, number(2))],
      ['§6.7 a ping of a stream', frame(PING, 0, 1, Buffer.alloc(8))],
      ['§6.8 a farewell of a stream', frame(GOAWAY, 0, 1, Buffer.alloc(8))],
      ['§6.9 a window that grows by nothing', frame(WINDOW_UPDATE, 0, 0, number(0))],
      ['§6.10 more headers of no call', frame(CONTINUATION, END_HEADERS, 1, NOTHING)],
      ['§6.10 more headers after the last', begun, frame(CONTINUATION, END_HEADERS, 1, NOTHING)],
    ],
  ],
  [
    streamError(STREAM_CLOSED),
    [
      ['§5.1 data after the end', ended, frame(DATA, 0, 1, Buffer.from('a'))],
      [
        '§5.1 data of a call that was taken back',
        begun,
        frame(RST_STREAM, 0, 1, number(8)),
        frame(DATA, 0, 1, Buffer.from('a')),
      ],
    ],
  ],
  [
    connectionError(STREAM_CLOSED),
    [
      ['§5.1 headers after the end', ended, begin(1)],
      ['§5.1.1 a stream that was passed over', begin(5), begin(3)],
    ],
  ],
  [streamError(REFUSED_STREAM), [['§5.1.2 more calls than allowed', begin(1), begin(3), begin(5)]]],
  [
    streamError(PROTOCOL_ERROR),
    [
      [
        '§5.3.1 headers that wait for themselves',
        frame(HEADERS, WHOLE | HAS_PRIORITY, 1, Buffer.concat([itself, block('/a')])),
      ],
      ['§5.3.1 a stream that waits for itself', begun, frame(PRIORITY, 0, 1, itself)],
      [
        '§6.9 a window of a stream that grows by nothing',
        begun,
        frame(WINDOW_UPDATE, 0, 1, number(0)),
      ],
      ['§8.1 headers that follow and end nothing', begun, begin(1)],
      ['§8.1 trailers with a pseudo field', begun, frame(HEADERS, WHOLE, 1, block('/a'))],
      [
        '§8.1.1 another length than announced',
        frame(HEADERS, END_HEADERS, 1, Buffer.concat([block('/a'), fields('content-length', '2')])),
        frame(DATA, END_STREAM, 1, Buffer.from('a')),
      ],
      ['§8.2.1 a name in capitals', call(fields('Ab', 'c'))],
      ['§8.2.2 a field of the connection', call(fields('connection', 'close'))],
      ['§8.2.2 te', call(fields('te', 'gzip'))],
      ['§8.3 an unknown pseudo field', call(fields(':a', 'b'))],
      ['§8.3 a pseudo field of answers', call(fields(':status', '200'))],
      ['§8.3 a pseudo field behind others', call(fields('a', 'b', ':authority', 'c'))],
      ['§8.3 a pseudo field that comes twice', call(fields(':path', '/b'))],
      ['§8.3.1 no method', only(':scheme', 'http', ':path', '/')],
      ['§8.3.1 no scheme', only(':method', 'POST', ':path', '/')],
      ['§8.3.1 no path', only(':method', 'POST', ':scheme', 'http')],
      ['§8.3.1 an empty path', only(':method', 'POST', ':scheme', 'http', ':path', '')],
    ],
  ],
  [
    streamError(FRAME_SIZE_ERROR),
    [['§6.3 a priority of another size', begun, frame(PRIORITY, 0, 1, number(0))]],
  ],
  [
    connectionError(FLOW_CONTROL_ERROR),
    [
      ['§6.5.2 INITIAL_WINDOW_SIZE', setting(4, 2 ** 31)],
      ['§6.9.1 flow-control window too large', frame(WINDOW_UPDATE, 0, 0, number(WINDOW_MAX))],
      [
        '§6.9.2 a window that a setting makes too large',
        begun,
        frame(WINDOW_UPDATE, 0, 1, number(9)),
        setting(4, WINDOW_MAX),
      ],
    ],
  ],
  [
    streamError(FLOW_CONTROL_ERROR),
    [
      [
        '§6.9.1 a window of a stream that is too large',
        begun,
        frame(WINDOW_UPDATE, 0, 1, number(WINDOW_MAX)),
      ],
    ],
  ],
  [
    connectionError(COMPRESSION_ERROR),
    [
      ['§2.3.3 a field that is not in the table', call(Buffer.of(0xc0))],
      ['§4.2 a size of the table behind a field', call(Buffer.of(0x20))],
      [
        '§5.1 a number without end',
        call(Buffer.of(0xff, ...Array.from({ length: 9 }, () => 0xff))),
      ],
      ['§5.2 a text that is cut off', call(Buffer.of(0, 9, 0x61))],
      [
        '§5.2 a code that is filled up with more than 7 bits',
        call(Buffer.of(0, 1, 0x61, 0x82, 0x1f, 0xff)),
      ],
      ['§5.2 a code that is filled up with zeros', call(Buffer.of(0, 1, 0x61, 0x81, 0x18))],
      [
        '§5.2 a code with the sign for its end',
        call(Buffer.of(0, 1, 0x61, 0x84, 0xff, 0xff, 0xff, 0xff)),
      ],
      ['§6.1 field 0', call(Buffer.of(0x80))],
      [
        '§6.3 dynamic table too large',
        frame(HEADERS, WHOLE, 1, Buffer.concat([Buffer.of(0x3f, 0xe2, 0x1f), block('/a')])),
      ],
    ],
  ],
]

/**
 * Returns `stream CODE` for a stream error, `connection CODE` for a connection error, or '' for
 * neither.
 */
function outcomeOf(bytes: Buffer): string {
  const client = new MemoryServer(2).connect(() => ({ data: none, end: none, close: none }))
  const frames = client.send(bytes).frames()
  const last = frames.findLast(({ type }) => type === 'RST_STREAM' || type === 'GOAWAY')
  if (last === undefined) return ''
  const isOver = last.type === 'GOAWAY'
  expect([client.connection.isOpen, client.isEnded]).toEqual([!isOver, isOver])
  return isOver
    ? connectionError(last.payload.readUInt32BE(4))
    : streamError(last.payload.readUInt32BE(0))
}

test.each(RULES)('frames are handled as RFC 9113 and RFC 7541 require: "%s"', (answer, rules) => {
  for (const [what, ...frames] of rules) {
    expect(outcomeOf(Buffer.concat([CLIENT_PREFACE, ...frames])), what).toBe(answer)
  }
})
