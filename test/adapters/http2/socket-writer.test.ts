import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readSync } from 'node:fs'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { Writable } from 'node:stream'
import { expect, onTestFinished, test } from 'vitest'
import { FloodGuard } from '../../../src/adapters/http2/lean/flood-guard.ts'
import { Http2Sender } from '../../../src/adapters/http2/lean/sender.ts'
import { LeanStream } from '../../../src/adapters/http2/lean/stream.ts'
import { Http2WriteBuffer } from '../../../src/adapters/http2/lean/write-buffer.ts'
import { SocketWriter } from '../../../src/adapters/http2/lean/socket-writer.ts'
import { UnsentBytes } from '../../../src/adapters/responses/unsent-bytes.ts'
import { FRAME_MAX } from '../../../src/adapters/http2/lean/protocol-constants.ts'
import { framesOf } from './frames.ts'

/** More than the kernel buffers for a connection. */
const LARGE = 8 * 2 ** 20

test('bytes for a slow client never overtake those that the socket has queued', async () => {
  await using server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [accepted] = await Promise.all([once(server, 'connection'), once(socket, 'connect')])
  const [reader] = accepted as [Socket & { readonly _handle: { readonly fd: number } }]
  using _ = { [Symbol.dispose]: () => void reader.destroy() }
  onTestFinished(() => void socket.destroy())
  const { _handle: handle } = reader
  const received = Buffer.alloc(3 * LARGE + 1)
  let length = 0
  /** Reads the bytes that have arrived, and returns the total so far. */
  const read = (): number => {
    try {
      length += readSync(handle.fd, received, length, received.length - length, null)
    } catch {
      // Nothing has arrived.
    }
    return length
  }
  const unsent = new UnsentBytes()
  let written = 0
  let markAt: number | undefined
  const writer = new SocketWriter(socket, false, unsent, () => {
    if (markAt !== undefined) return
    markAt = written
    // The kernel gains space while the stream still holds the third write, unless the kernel's
    // buffers have grown enough to take the second one early.
    read()
    writer.write(Buffer.from('!'))
  })
  const readBeyond = async (position: number): Promise<void> => {
    while (read() <= position) await new Promise((resolve) => setImmediate(resolve))
  }
  const writeLarge = (): void => {
    written += LARGE
    writer.write(Buffer.alloc(LARGE))
  }
  writeLarge()
  writeLarge()
  await readBeyond(LARGE)
  writeLarge()
  await readBeyond(3 * LARGE)
  expect(received.indexOf('!')).toBe(markAt)
})

test('unread bytes of one client are not overwritten by those of another', () => {
  const chunks: Buffer[] = []
  const socket = new Writable({ write: (chunk: Buffer) => void chunks.push(chunk) })
  const bytes = Buffer.from('a')
  new SocketWriter(socket as Socket, false, new UnsentBytes(), () => undefined).write(bytes)
  bytes.write('x')
  expect(chunks.join()).toBe('a')
})

test.each([false, true])('one frame in a full socket is not counted (TLS: %s)', (isTls) => {
  const socket = new Writable({ write: () => undefined })
  const unsent = new UnsentBytes()
  const writer = new SocketWriter(socket as Socket, isTls, unsent, () => undefined)
  const outbox = new Http2WriteBuffer((flush) => flush())
  const sender = new Http2Sender(writer, outbox, new FloodGuard(() => 0), unsent)
  new LeanStream(sender, 1, -1).respond(Buffer.alloc(LARGE))
  expect([writer.isBlocked, unsent.bytes]).toEqual([true, LARGE])
  writer.write(Buffer.alloc(5_000))
  expect(unsent.bytes).toBeGreaterThan(LARGE)
})

test('long messages arrive intact and in order through a socket that keeps filling', async () => {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [accepted] = await Promise.all([once(server, 'connection'), once(socket, 'connect')])
  const [reader] = accepted as [Socket]
  const unsent = new UnsentBytes()
  const queuedSizes: number[] = []
  const writer = new SocketWriter(socket, false, unsent, () => {
    sender.sendWaiting()
    outbox.flush()
    queuedSizes.push(socket.writableLength)
    if (sender.streams.size === 0 && !writer.isBlocked) socket.end()
  })
  const outbox = new Http2WriteBuffer(setImmediate)
  const sender = new Http2Sender(writer, outbox, new FloodGuard(() => 0), unsent)
  sender.window = sender.streamWindow = 2 ** 30
  const messages = new Map([1, 3].map((id) => [id, randomBytes(LARGE + id)]))
  for (const [id, message] of messages) {
    const stream = new LeanStream(sender, id, -1)
    stream.isRemoteEnded = true
    sender.streams.add(stream)
    stream.respond(message)
  }
  expect(writer.isBlocked).toBe(true)
  const frames = framesOf(Buffer.concat(await reader.toArray()))
  for (const [id, message] of messages) {
    const own = frames.filter((frame) => frame.id === id)
    expect(own.map(({ type }) => type).join(' ')).toMatch(/^HEADERS (DATA )+HEADERS$/)
    const body = Buffer.concat(own.slice(1, -1).map(({ payload }) => payload))
    expect(body.equals(message)).toBe(true)
  }
  expect(Math.max(...queuedSizes)).toBeLessThan(2 * FRAME_MAX)
  expect([sender.sentBytes, unsent.bytes]).toEqual([2 * LARGE + 4, 0])
})
