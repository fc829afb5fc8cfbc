import { expect, test } from 'vitest'
import {
  Http2WriteBuffer,
  type WriteTarget,
} from '../../../src/adapters/http2/lean/write-buffer.ts'
import { DATA, FRAME_HEADER_SIZE } from '../../../src/adapters/http2/lean/protocol-constants.ts'

class FakeSink implements WriteTarget {
  readonly writes: Buffer[] = []

  write(bytes: Buffer): void {
    this.writes.push(Buffer.from(bytes))
  }

  /** The payloads of each write. Every frame carries one letter. */
  get letters(): readonly string[] {
    return this.writes.map((bytes) =>
      String(bytes.filter((_, at) => at % (FRAME_HEADER_SIZE + 1) === FRAME_HEADER_SIZE)),
    )
  }
}

function build(): { say: (way: WriteTarget, letter: string) => void; endTurn: () => void } {
  const planned: (() => void)[] = []
  const outbox = new Http2WriteBuffer((run) => planned.push(run))
  return {
    say(way, letter) {
      outbox.put(way, DATA, 0, 1, Buffer.from(letter))
      outbox.scheduleFlush()
    },
    endTurn: () => planned.splice(0).forEach((run) => run()),
  }
}

test('each connection gets its own frames, in order, at the end of the tick', () => {
  const { say, endTurn } = build()
  const first = new FakeSink()
  const other = new FakeSink()
  say(first, 'a')
  say(first, 'b')
  say(other, 'x')
  say(first, 'c')
  expect([first.letters, other.letters]).toEqual([[], []])
  endTurn()
  expect([first.letters, other.letters]).toEqual([['ab', 'c'], ['x']])
})

test('at most 32 writes are queued', () => {
  const { say } = build()
  const lines = Array.from({ length: 40 }, () => new FakeSink())
  for (const line of lines) say(line, 'a')
  expect(lines.filter(({ writes }) => writes.length > 0)).toEqual(lines.slice(0, 32))
})
