import { expect, test } from 'vitest'
import { SeededRng, type Rng } from '../../src/kernel/rng.ts'
import { dialog } from '../adapters/http2/dialog.ts'
import {
  DATA,
  END_STREAM,
  FRAME_HEADER_SIZE,
  WINDOW_UPDATE,
} from '../../src/adapters/http2/lean/protocol-constants.ts'
import { begin, frame, CLIENT_PREFACE, number } from '../adapters/http2/frames.ts'
import { MemoryServer } from '../adapters/http2/memory-server.ts'
import { runCount, seedCount } from '../support/long.ts'

/** One in this many frames is mutated. With more, no connection would get far. */
const CHANGED = 4
const MAGIC = 24

/** Splits a byte stream into the preface and its frames. */
function split(bytes: Buffer): readonly Buffer[] {
  const frames = [bytes.subarray(0, MAGIC)]
  for (let at = MAGIC; at < bytes.length;) {
    const end = at + FRAME_HEADER_SIZE + bytes.readUIntBE(at, 3)
    frames.push(bytes.subarray(at, end))
    at = end
  }
  return frames
}

function changed(bytes: Buffer, rng: Rng): Buffer {
  const other = Buffer.from(bytes)
  // Mutate the length less often, because that merges all following data into one frame.
  const from = rng.u32() % 16 === 0 ? 0 : 3
  const near = Math.min(other.length, 60)
  for (let left = 1 + (rng.u32() % 3); left > 0; left--) {
    other[from + (rng.u32() % (near - from))] = rng.u32() & 255
  }
  return other
}

test('arbitrary frames cause no crash and do not affect other clients', () => {
  const server = new MemoryServer()
  const honest = server.connect().send(CLIENT_PREFACE)
  const frames = split(dialog())
  const rng = new SeededRng(11)
  const tries = runCount(seedCount(250_000, 80_000), 2_000)
  let count = 0
  let id = 1
  while (count < tries) {
    const client = server.connect()
    let at = rng.u32() % 3 === 0 ? 0 : rng.u32() % frames.length
    if (at > 0) client.send(CLIENT_PREFACE)
    for (; at < frames.length && client.connection.isOpen; at++) {
      const part = frames[at] ?? CLIENT_PREFACE
      const isChanged = at > 0 && rng.u32() % CHANGED === 0
      client.send(isChanged ? changed(part, rng) : part)
      if (isChanged) count++
    }
    client.connection.end()
    honest.receive()
    const request = Buffer.from(`question ${id}`)
    honest.send(begin(id), frame(DATA, END_STREAM, id, request))
    const answer = honest.frames().find(({ type }) => type === 'DATA')
    expect(answer?.payload.toString()).toBe(`question ${id}`)
    honest.send(frame(WINDOW_UPDATE, 0, 0, number(request.length)))
    id += 2
  }
  expect([server.unread.bytes, honest.connection.isOpen]).toEqual([0, true])
})
