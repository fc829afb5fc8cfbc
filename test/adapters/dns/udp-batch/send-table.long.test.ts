import { describe, expect, test } from 'vitest'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { areBlocksIntact, openLibc, SYS } from '../../../../src/adapters/libc/libc.ts'
import type { Libc } from '../../../../src/adapters/libc/libc.ts'
import { ReceiveTable, STRIDE } from '../../../../src/adapters/dns/udp-batch/receive-table.ts'
import { SendTable } from '../../../../src/adapters/dns/udp-batch/send-table.ts'
import { LibcProxy } from './libc-proxy.ts'
import { Wire, type Family } from './wire.ts'
import { isBatchEngineAvailable } from './availability.ts'

const FAMILIES: readonly Family[] = [
  { isV6: false, hasInfo: false },
  { isV6: false, hasInfo: true },
  { isV6: true, hasInfo: false },
  { isV6: true, hasInfo: true },
]
const CLIENTS = 24
const ROUNDS = 400

/** A server's receive and send tables, with clients that track the responses they expect. */
class Harness implements Disposable {
  readonly wire: Wire
  readonly received: ReceiveTable
  readonly send: SendTable
  readonly #rng: SeededRng
  readonly #expected: string[][] = []
  #serial = 0

  constructor(libc: Libc, family: Family, seed: number) {
    this.wire = new Wire(libc, CLIENTS, family)
    this.received = new ReceiveTable(libc, family.isV6)
    this.send = new SendTable(libc, true)
    this.#rng = new SeededRng(seed)
  }

  /**
   * Sends `count` queries from the first `clients` clients. Each query contains its client's index.
   */
  sendQueries(count: number, clients: number): void {
    for (let i = 0; i < CLIENTS; i++) this.#expected[i] = []
    for (let i = 0; i < count; i++) {
      const client = this.#below(clients)
      this.wire.send(client, new Uint8Array(12).fill(client))
    }
    expect(this.wire.receive(this.received)).toBe(count)
    this.send.begin()
  }

  /** Queues a unique response to the query in slot `i`. */
  answer(i: number, length: number, isInPlace: boolean): void {
    const client = this.received.slots.bytes[i * STRIDE] ?? 0
    const bytes = isInPlace ? this.received.slots.bytes : this.send.output
    const at = i * STRIDE
    const serial = ++this.#serial
    for (let k = 0; k < length; k++) bytes[at + k] = k < 4 ? serial >> (k * 8) : serial + k
    const octets = bytes.subarray(at, at + length)
    this.#expected[client]?.push(Buffer.from(octets).toString('latin1'))
    this.send.add(this.received, i, length, isInPlace)
  }

  /** Sends the queued responses and returns how many were lost. */
  flush(): number {
    this.send.seal(this.received)
    return this.send.flush(this.wire.server.fd, this.received, this.wire.sockets)
  }

  /** Counts missing responses. Fails if a client received an unexpected or duplicate response. */
  missing(): number {
    let missing = 0
    const strange: string[] = []
    for (const [client, expected] of this.#expected.entries()) {
      const received = this.wire.drain(client)
      strange.push(
        ...received.filter(
          (datagram, i) => !expected.includes(datagram) || received.indexOf(datagram) !== i,
        ),
      )
      missing += expected.length - received.length
    }
    expect(strange).toEqual([])
    return missing
  }

  /** Sends a random batch of queries, queues responses and returns their number. */
  randomBatch(): number {
    const count = 1 + this.#below(64)
    this.sendQueries(count, this.#below(2) === 0 ? CLIENTS : 1 + this.#below(3))
    const usual = 12 + this.#below(1_200)
    let answers = 0
    for (let i = 0; i < count; i++) {
      if (this.#below(10) === 0) continue
      answers++
      this.answer(i, this.#lengthLike(usual), this.#below(2) === 0)
    }
    return answers
  }

  [Symbol.dispose](): void {
    this.wire[Symbol.dispose]()
  }

  #lengthLike(usual: number): number {
    const kind = this.#below(10)
    if (kind < 6) return usual
    return kind < 9 ? 12 + this.#below(1_300) : 12 + this.#below(4_085)
  }

  #below(limit: number): number {
    return Math.floor(this.#rng.f64() * limit)
  }
}

describe.runIf(isBatchEngineAvailable).each(FAMILIES)(
  'IPv6: $isV6, packet info: $hasInfo',
  (family) => {
    test('each client receives exactly its own responses, intact and once', () => {
      using harness = new Harness(openLibc(), family, 7)
      let answers = 0
      let messages = 0
      for (let round = 0; round < ROUNDS; round++) {
        answers += harness.randomBatch()
        expect(harness.flush()).toBe(0)
        messages += harness.send.count
        expect(harness.missing()).toBe(0)
      }
      expect(harness.received.isIntact).toBe(true)
      expect(areBlocksIntact()).toBe(true)
      // The test is only meaningful if many responses were coalesced.
      expect(messages).toBeLessThan(answers * 0.75)
    })

    test('one client gets a full batch of the largest responses that can be coalesced', () => {
      using harness = new Harness(openLibc(), family, 8)
      harness.sendQueries(64, 1)
      for (let i = 0; i < 64; i++) harness.answer(i, 1_232, i % 2 === 0)
      expect(harness.flush()).toBe(0)
      expect(harness.send.count).toBe(2)
      expect(harness.missing()).toBe(0)
    })

    test('a client gets equal-sized responses coalesced, plus one shorter one at the end', () => {
      using harness = new Harness(openLibc(), family, 9)
      harness.sendQueries(60, 3)
      for (let i = 0; i < 60; i++) harness.answer(i, 100, false)
      harness.send.seal(harness.received)
      expect(harness.send.count).toBe(3)
      harness.sendQueries(60, 1)
      // With increasing sizes each response starts a new message, which preserves the order.
      for (let i = 0; i < 60; i++) harness.answer(i, 100 + i, false)
      expect(harness.flush()).toBe(0)
      expect(harness.send.count).toBe(60)
      expect(harness.missing()).toBe(0)
      harness.sendQueries(7, 1)
      for (const [i, length] of [90, 90, 90, 50, 50, 60, 70].entries()) {
        harness.answer(i, length, false)
      }
      expect(harness.flush()).toBe(0)
      // 90 90 90 50, 50, 60, 70.
      expect(harness.send.count).toBe(4)
      expect(harness.missing()).toBe(0)
    })

    test('without segmentation each response is its own message', () => {
      using harness = new Harness(openLibc(), family, 10)
      harness.send.canSegment = false
      for (let round = 0; round < 20; round++) {
        const answers = harness.randomBatch()
        expect(harness.flush()).toBe(0)
        expect(harness.send.count).toBe(answers)
        expect(harness.missing()).toBe(0)
      }
    })

    test.each(['EIO', 'EINVAL', 'EMSGSIZE'] as const)(
      'if segmentation fails with %s, it is disabled and no response is lost',
      (code) => {
        let refused = 0
        const proxy = new LibcProxy(openLibc(), (fake) => ({
          sendmmsg: (fd, from, n, flags) => {
            const whole = countWhole(fake, from, n)
            if (whole > 0) return fake.real.sendmmsg(fd, from, whole, flags)
            refused++
            return fake.fail(SYS[code])
          },
        }))
        using harness = new Harness(proxy.libc, family, 11)
        for (let round = 0; round < 50; round++) {
          harness.randomBatch()
          expect(harness.flush()).toBe(0)
          expect(harness.missing()).toBe(0)
        }
        expect(harness.send.canSegment).toBe(false)
        expect(refused).toBe(1)
      },
    )

    test('an unreachable client does not disable segmentation for others', () => {
      const proxy = new LibcProxy(openLibc(), (fake) => ({
        sendmmsg: (fd, from, n, flags) => {
          const before = beforeClient(fake, from, n)
          return before > 0 ? fake.real.sendmmsg(fd, from, before, flags) : fake.fail(SYS.EINVAL)
        },
      }))
      using harness = new Harness(proxy.libc, family, 12)
      unreachable = harness.wire.clients.open[0]?.port ?? 0
      // Its queries still arrive; only the server's responses to it fail.
      harness.sendQueries(40, 2)
      for (let i = 0; i < 40; i++) harness.answer(i, 100, true)
      const lost = harness.flush()
      expect(lost).toBeGreaterThan(5)
      expect(harness.missing()).toBe(lost)
      expect(harness.send.canSegment).toBe(true)
    })

    test('messages left over by one call are sent with the next', () => {
      let calls = 0
      const proxy = new LibcProxy(openLibc(), (fake) => ({
        sendmmsg: (fd, from, n, flags) =>
          fake.real.sendmmsg(fd, from, Math.min(n, 1 + (calls++ % 3)), flags),
      }))
      using harness = new Harness(proxy.libc, family, 13)
      for (let round = 0; round < 50; round++) {
        harness.randomBatch()
        expect(harness.flush()).toBe(0)
        expect(harness.missing()).toBe(0)
      }
    })

    test.each([
      ['EAGAIN', SYS.EAGAIN],
      ['EPERM', SYS.EPERM],
      ['ENETUNREACH', 101],
      ['ENOBUFS', 105],
    ])('after %s for one message the others are sent, and losses are counted', (_, errno) => {
      let calls = 0
      const proxy = new LibcProxy(openLibc(), (fake) => ({
        // Every third call fails and the others send one message. Client sends are unaffected.
        sendmmsg: (fd, from, n, flags) =>
          isArmed && ++calls % 3 === 0
            ? fake.fail(errno)
            : fake.real.sendmmsg(fd, from, isArmed ? 1 : n, flags),
      }))
      using harness = new Harness(proxy.libc, family, 14)
      let lost = 0
      for (let round = 0; round < 200; round++) {
        harness.randomBatch()
        isArmed = true
        const now = harness.flush()
        isArmed = false
        expect(harness.missing()).toBe(now)
        lost += now
      }
      expect(lost).toBeGreaterThan(100)
      expect(harness.send.canSegment).toBe(true)
      expect(areBlocksIntact()).toBe(true)
    })
  },
)

let isArmed = false
let unreachable = 0

/** Counts the messages at `from` that precede the first segmented one. */
function countWhole(proxy: LibcProxy, from: bigint, count: number): number {
  for (let i = 0; i < count; i++) {
    if (proxy.isSegmented(from + BigInt(i * 64))) return i
  }
  return count
}

/** Counts the messages at `from` that precede the first one to the unreachable client. */
function beforeClient(proxy: LibcProxy, from: bigint, count: number): number {
  for (let i = 0; i < count; i++) {
    if (proxy.portOf(from + BigInt(i * 64)) === unreachable) return i
  }
  return count
}
