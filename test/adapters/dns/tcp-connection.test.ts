import { Duplex } from 'node:stream'
import type { Socket } from 'node:net'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { FastPath } from '../../../src/core/dns/answer/fast-path.ts'
import { makeNameAliases } from '../../../src/core/dns/answer/name-variants.ts'
import { Responder, TRANSFER } from '../../../src/core/dns/answer/responder.ts'
import { COUNTER_SLOTS } from '../../../src/core/dns/counters.ts'
import { TableReadGuard } from '../../../src/core/dns/table/memory.ts'
import { QueryHandler, type QueryHandlerDeps } from '../../../src/adapters/dns/query-handler.ts'
import { TcpConnection } from '../../../src/adapters/dns/tcp-connection.ts'
import { TCP_OUTPUT_BYTES, type DnsTcpDeps } from '../../../src/adapters/dns/tcp-deps.ts'
import { AnswerCounters } from '../../../src/adapters/dns/answer-counters.ts'
import { ref } from '../../core/registry/build.ts'
import { at, DnsFixture, query, RESPONDER } from '../../core/dns/answer/fixture.ts'

/** Fake socket whose writes complete only when the test allows it. */
class Pipe extends Duplex {
  readonly remoteAddress = '192.0.2.7'
  readonly taken: Buffer[] = []
  isOpen = true
  #waiting: (() => void)[] = []

  setNoDelay(): this {
    return this
  }

  destroySoon(): void {
    if (this.isOpen) this.destroy()
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.taken.push(Buffer.from(chunk))
    if (this.isOpen) done()
    else this.#waiting.push(done)
  }

  /** Completes the pending write. If `all` is true, later writes also complete immediately. */
  release(all: boolean): void {
    this.isOpen = all
    const waiting = this.#waiting
    this.#waiting = []
    for (const done of waiting) done()
  }
}

const fixture = new DnsFixture({ bytes: 1 << 25 })
fixture.put(
  ref('big'),
  Array.from({ length: 4_000 }, (_, i) => at(`10.0.${i >> 8}.${i & 255}`)),
)
fixture.put(ref('a'), [at('10.9.0.1')])

interface Overrides {
  readonly responder?: object
  readonly forwarding?: object
  readonly fast?: object
  readonly transfers?: object
}

function open({ forwarding, ...more }: Overrides = {}): {
  readonly pipe: Pipe
  readonly connection: TcpConnection
} {
  const output = new Uint8Array(TCP_OUTPUT_BYTES)
  const settings = { ...RESPONDER, nameAliases: makeNameAliases(new Map(), new Map()) }
  const responder = new Responder(fixture.memory, settings, new SeededRng(1), output)
  const { memory } = fixture
  const { client } = responder
  const shared = {
    proto: 1 as const,
    reader: new TableReadGuard(fixture.memory, 0),
    counters: new AnswerCounters(new Float64Array(COUNTER_SLOTS)),
  }
  const answering = { ...shared, forwarding, responder: more.responder ?? responder }
  const parts = {
    ...shared,
    handler: new QueryHandler(answering as unknown as QueryHandlerDeps),
    client,
    outputView: new DataView(output.buffer),
    fast: new FastPath({ memory, settings, rng: new SeededRng(1), client, isTcp: true }),
    settings: { connectionsMax: 9, connectionsPerClientMax: 9, idleMs: 9_000, messageMs: 5_000 },
    output,
    transfers: { start: (): void => undefined, cancel: (): void => undefined },
    ...more,
  }
  const pipe = new Pipe()
  const made = new TcpConnection(
    pipe as unknown as Socket,
    parts as unknown as DnsTcpDeps,
    performance.now(),
  )
  return { pipe, connection: made }
}

function framed(...packets: readonly Uint8Array[]): Buffer {
  return Buffer.concat(
    packets.flatMap((packet) => [Buffer.from([packet.length >> 8, packet.length & 255]), packet]),
  )
}

/** Lets streams run the work that they deferred to the next tick. */
const turn = (): Promise<unknown> => new Promise((done) => setImmediate(done))

const idsOf = (pipe: Pipe): number[] => {
  const bytes = Buffer.concat(pipe.taken)
  const ids: number[] = []
  for (let at = 0; at < bytes.length; at += 2 + bytes.readUInt16BE(at)) {
    ids.push(bytes.readUInt16BE(at + 2))
  }
  return ids
}

const BIG = (id: number): Uint8Array => query('_all.big.nacos', 'A', { id })
const SMALL = (id: number): Uint8Array => query('a.nacos', 'A', { id })
const count = (n: number): number[] => Array.from({ length: n }, (_, i) => i)

describe('a client that does not read', () => {
  test.each([
    ['one by one', 1],
    ['ten at a time', 10],
    ['all at once', 200],
  ])('is paused at 256 KiB of pending output, then gets all in order: %s', async (_, batch) => {
    const { pipe } = open()
    pipe.isOpen = false
    for (let i = 0; i < 200; i += batch) {
      pipe.push(framed(...count(batch).map((k) => BIG(i + k))))
      await turn()
      // The buffer can exceed the limit by one write, because the limit is checked between writes.
      expect(pipe.writableLength).toBeLessThan(256 * 1024 + TCP_OUTPUT_BYTES)
    }
    expect(pipe.isPaused()).toBe(true)
    pipe.release(true)
    // Parsing the 13 MB after every tick would take seconds.
    const isWhole = (i: number): boolean => i % 25 === 0 && idsOf(pipe).length === 200
    for (let i = 1; i <= 500 && !isWhole(i); i++) await turn()
    expect(idsOf(pipe)).toEqual(count(200))
    expect(pipe.isPaused()).toBe(false)
  })

  test('gets no deferred responses either, until it reads', async () => {
    const { later, forwarding } = fakeForwarding()
    const { pipe } = open({ forwarding, fast: NO_FAST_PATH })
    pipe.isOpen = false
    pipe.push(framed(...count(90).map(BIG)))
    await turn()
    forwarding.isPending = false
    for (const answer of later) {
      answer()
      expect(pipe.writableLength).toBeLessThan(256 * 1024 + TCP_OUTPUT_BYTES)
    }
    pipe.push(null)
    await turn()
    pipe.release(true)
    for (let i = 0; i < 500 && !pipe.writableFinished; i++) await turn()
    expect(idsOf(pipe).toSorted((a, b) => a - b)).toEqual(count(90))
  })

  test('and has half-closed gets its responses, then the end of the stream', async () => {
    const { pipe } = open()
    pipe.isOpen = false
    pipe.push(framed(...count(40).map(BIG)))
    pipe.push(null)
    await turn()
    expect(pipe.writableEnded).toBe(false)
    pipe.release(true)
    for (let i = 0; i < 500 && !pipe.writableFinished; i++) await turn()
    expect(idsOf(pipe)).toEqual(count(40))
  })
})

describe('connection timeouts', () => {
  beforeEach(() => {
    vi.useFakeTimers({ toFake: ['performance'] })
  })
  afterEach(() => {
    vi.useRealTimers()
  })

  test('a message is timed from its own first byte, not that of an earlier message', async () => {
    const { pipe, connection } = open()
    const bytes = framed(SMALL(1), SMALL(2), SMALL(3))
    const third = bytes.length / 3
    pipe.push(bytes.subarray(0, 5))
    await turn()
    expect(connection.unfinishedSince).toBe(performance.now())
    vi.advanceTimersByTime(3_000)
    pipe.push(bytes.subarray(5, third + 5))
    await turn()
    expect(connection.unfinishedSince).toBe(performance.now())
    vi.advanceTimersByTime(3_000)
    pipe.push(bytes.subarray(third + 5, third + 6))
    await turn()
    expect(connection.unfinishedSince).toBe(performance.now() - 3_000)
    pipe.push(bytes.subarray(third + 6))
    await turn()
    expect(connection.unfinishedSince).toBeUndefined()
    expect(connection.lastMessageAt).toBe(performance.now())
    expect(idsOf(pipe)).toEqual([1, 2, 3])
  })

  test('time spent paused counts toward neither the message nor the idle timeout', async () => {
    const { pipe, connection } = open()
    pipe.isOpen = false
    pipe.push(Buffer.concat([framed(...count(8).map(BIG)), Buffer.from([0])]))
    await turn()
    expect(pipe.isPaused()).toBe(true)
    expect(connection.unfinishedSince).toBeUndefined()
    vi.advanceTimersByTime(8_000)
    pipe.release(true)
    for (let i = 0; i < 20; i++) await turn()
    expect(idsOf(pipe)).toEqual(count(8))
    expect(connection.lastMessageAt).toBe(performance.now())
    expect(connection.unfinishedSince).toBe(performance.now())
  })
})

/** Returns a fake forwarder that defers every query until `isPending` is cleared. */
function fakeForwarding(): {
  readonly later: (() => void)[]
  readonly forwarding: { isPending: boolean }
} {
  const later: (() => void)[] = []
  const forwarding = {
    isPending: true,
    prepare: (): void => undefined,
    refresh: (): boolean => false,
    postpone: (_client: string, _given: unknown, done: (more: unknown[]) => void): void => {
      later.push(() => done([]))
    },
  }
  return { later, forwarding }
}

/** A fast path that declines every query. */
const NO_FAST_PATH = { respond: (): number => 0 }

describe('a client waiting for the server is not idle:', () => {
  const IDLE = 1_000
  const MESSAGE = 500
  const isLate = (connection: TcpConnection): boolean =>
    connection.isTimedOut(performance.now(), IDLE, MESSAGE)
  beforeEach(() => {
    vi.useFakeTimers({ toFake: ['performance'] })
  })
  afterEach(() => {
    vi.useRealTimers()
  })

  test('a forwarded query', async () => {
    const { later, forwarding } = fakeForwarding()
    const { pipe, connection } = open({ forwarding, fast: NO_FAST_PATH })
    pipe.push(framed(SMALL(1)))
    await turn()
    vi.advanceTimersByTime(IDLE + 1)
    expect([later.length, isLate(connection)]).toEqual([1, false])
    forwarding.isPending = false
    later[0]?.()
    expect([idsOf(pipe), isLate(connection)]).toEqual([[1], false])
    vi.advanceTimersByTime(IDLE + 1)
    expect(isLate(connection)).toBe(true)
  })

  test('a transfer that is queued or being read; an unread transfer times out', async () => {
    const transfers = { start: (): void => undefined, cancel: (): void => undefined }
    const { pipe, connection } = open({
      transfers,
      responder: new TransferResponder(),
      fast: NO_FAST_PATH,
    })
    pipe.push(framed(SMALL(1)))
    await turn()
    vi.advanceTimersByTime(IDLE + 1)
    expect(isLate(connection)).toBe(false)
    pipe.isOpen = false
    connection.writeTransfer(new Uint8Array(9), false, () => undefined)
    vi.advanceTimersByTime(IDLE)
    // Other queries do not keep an unread transfer alive.
    pipe.push(framed(SMALL(2)))
    await turn()
    expect(isLate(connection)).toBe(false)
    vi.advanceTimersByTime(1)
    expect(isLate(connection)).toBe(true)
    pipe.release(true)
    await turn()
    expect(isLate(connection)).toBe(false)
    vi.advanceTimersByTime(IDLE + 1)
    expect(isLate(connection)).toBe(false)
  })
})

/** Fake responder that treats every message as a zone transfer request. */
class TransferResponder {
  readonly client = { setV4: (): void => undefined }
  readonly respond = (): number => TRANSFER
}

test('an oversized query that would be deferred closes the connection', async () => {
  const { later, forwarding } = fakeForwarding()
  const { pipe } = open({ forwarding, fast: NO_FAST_PATH })
  const options = [0, 12, 5_000 >> 8, 5_000 & 255, ...Array<number>(5_000).fill(0)]
  pipe.push(framed(SMALL(1), query('a.nacos', 'A', { id: 2, edns: 1232, options })))
  await turn()
  expect([later.length, pipe.writableEnded]).toEqual([1, true])
})

test('input after a framing error is ignored', async () => {
  const { pipe } = open()
  pipe.isOpen = false
  pipe.push(Buffer.concat([framed(SMALL(1)), Buffer.from([0, 0])]))
  await turn()
  pipe.push(framed(SMALL(2), SMALL(3)))
  await turn()
  pipe.release(true)
  await turn()
  expect(idsOf(pipe)).toEqual([1])
  expect(pipe.errored).toBeNull()
})

test('a 60,000-byte message is reassembled from many chunks', async () => {
  const { pipe } = open()
  const long = query('a.nacos', 'A', {
    id: 7,
    edns: 1232,
    options: [0, 12, 60_000 >> 8, 60_000 & 255, ...Array<number>(60_000).fill(0)],
  })
  const bytes = framed(long, SMALL(8))
  for (let i = 0; i < bytes.length; i += 997) {
    pipe.push(bytes.subarray(i, i + 997))
    await turn()
  }
  expect(idsOf(pipe)).toEqual([7, 8])
})
