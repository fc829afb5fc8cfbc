import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import type { Socket } from 'node:net'
import { Writable } from 'node:stream'
import { afterEach, expect, test, vi } from 'vitest'
import { FRAME_MAX } from '../../../src/adapters/http2/lean/protocol-constants.ts'
import { SocketWriter } from '../../../src/adapters/http2/lean/socket-writer.ts'
import { UnsentBytes } from '../../../src/adapters/responses/unsent-bytes.ts'

const HEADER = Buffer.from('123456789')
const FRAME_BYTES = HEADER.length + FRAME_MAX
const PAYLOADS = ['ab', 'cd', 'ef'].map((text) => Buffer.alloc(FRAME_MAX, text))
const ALL = Buffer.concat(PAYLOADS.flatMap((payload) => [HEADER, payload]))

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

/** Returns a writer whose kernel takes `room` bytes, and the bytes that have left the writer. */
function createWriter(room: number, isTls = false): [SocketWriter, Buffer[]] {
  const written: Buffer[] = []
  vi.spyOn(fs, 'writevSync').mockImplementation((_fd, buffers) => {
    if (room === 0) throw new Error('EAGAIN')
    written.push(Buffer.concat(buffers as Buffer[]).subarray(0, room))
    return room
  })
  syncBuiltinESMExports()
  const stream = new Writable({ write: (chunk: Buffer) => void written.push(chunk) })
  const socket = Object.assign(stream, { _handle: { fd: 1_000_000 } }) as unknown as Socket
  return [new SocketWriter(socket, isTls, new UnsentBytes(), () => undefined), written]
}

test.each([
  ['before the first frame', 0, 0, false],
  ['within a header', 4, 1, true],
  ['after a header', FRAME_BYTES + HEADER.length, 2, true],
  ['before the last byte of a frame', FRAME_BYTES - 1, 1, true],
  ['between two frames', 2 * FRAME_BYTES, 2, false],
  ['after the last frame', 3 * FRAME_BYTES, 3, false],
])('a write that ends %s leaves whole frames', (_where, room, frames, isBlocked) => {
  const [writer, written] = createWriter(room)
  const header = Buffer.from(HEADER)
  expect([writer.writeFullFrames(header, PAYLOADS), writer.isBlocked]).toEqual([frames, isBlocked])
  header.fill(0)
  expect(Buffer.concat(written).equals(ALL.subarray(0, frames * FRAME_BYTES))).toBe(true)
})

test('frames never overtake the rest of a begun frame', () => {
  const [writer] = createWriter(4)
  expect([1, 2].map(() => writer.writeFullFrames(HEADER, PAYLOADS))).toEqual([1, 0])
})

test('frames never bypass TLS', () => {
  const [writer, written] = createWriter(ALL.length, true)
  expect([writer.writeFullFrames(HEADER, PAYLOADS), written]).toEqual([0, []])
})
