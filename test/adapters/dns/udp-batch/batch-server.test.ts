import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { areBlocksIntact, openLibc, SYS } from '../../../../src/adapters/libc/libc.ts'
import { readMessage, type ReadMessage } from '../../../core/dns/answer/message-reader.ts'
import { at, DnsFixture, query, u16 } from '../../../core/dns/answer/fixture.ts'
import { ref } from '../../../core/registry/build.ts'
import {
  openBatchServer,
  StubForwarding,
  type TestBatchOptions,
  type TestBatchServer,
} from './fixture.ts'
import { LibcProxy } from './libc-proxy.ts'
import { Clients } from './wire.ts'
import { isBatchEngineAvailable } from './availability.ts'
import { HAS_IPV6 } from '../../../support/sockets.ts'

const ADDRESSES = ['127.0.0.1', '::1'] as const
const FORMERR = 1
const SERVFAIL = 2
/** Enough queries for several batches, but few enough that the responses fit any socket buffer. */
const WAITING = 200
const DATAGRAM_MAX = 4_096

function makeFixture(): DnsFixture {
  const fixture = new DnsFixture()
  fixture.put(ref('order'), [at('10.0.0.1')])
  return fixture
}

/** A batched UDP engine on one address in this thread, with a client socket. */
class Harness implements AsyncDisposable {
  readonly engine: TestBatchServer
  readonly #address: string
  readonly #client: Socket
  readonly #answers: Buffer[] = []
  #port = 0

  private constructor(address: string, options: TestBatchOptions) {
    this.engine = openBatchServer(makeFixture(), options)
    this.#address = address
    const family = address.includes(':') ? 6 : 4
    this.#client = createSocket({
      type: family === 6 ? 'udp6' : 'udp4',
      // A synchronous lookup puts each datagram in the engine's socket, in order, before `send`
      // returns.
      lookup: (host, _options, done) => done(null, host, family),
    })
    this.#client.on('message', (message) => this.#answers.push(message))
  }

  static async open(address: string, options: TestBatchOptions = {}): Promise<Harness> {
    const harness = new Harness(address, options)
    harness.#port = await harness.engine.front.listen(address, 0)
    const { promise, resolve } = Promise.withResolvers<void>()
    harness.#client.bind(0, address === '0.0.0.0' ? '127.0.0.1' : address, resolve)
    await promise
    return harness
  }

  /** Sends all packets at once, so that the engine receives them in as few batches as possible. */
  async send(packets: readonly Uint8Array[], to: string = this.#address): Promise<void> {
    await Promise.all(
      packets.map(
        (packet) =>
          new Promise((done) => {
            this.#client.send(packet, this.#port, to, done)
          }),
      ),
    )
  }

  /** Waits for the next `count` responses and returns them. */
  async answers(count: number): Promise<readonly ReadMessage[]> {
    while (this.#answers.length < count) await once(this.#client, 'message')
    return this.#answers.splice(0, count).map((bytes) => readMessage(bytes))
  }

  /** Returns the source address of the next datagram. */
  async sender(): Promise<string> {
    const [, from] = (await once(this.#client, 'message')) as [Buffer, { address: string }]
    return from.address
  }

  get port(): number {
    return this.#port
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const address of this.engine.front.addresses) this.engine.front.close(address)
    this.#client.close()
    await once(this.#client, 'close')
  }
}

/** Builds queries with sequential IDs, every third one for a forwarded name. */
function mixed(count: number): Uint8Array[] {
  return Array.from({ length: count }, (_, id) =>
    query(id % 3 === 0 ? `n${id}.invalid` : 'order.nacos', 'A', { id }),
  )
}

/** Asserts that each response matches the query with its ID, and that no ID repeats. */
function expectOwn(answers: readonly ReadMessage[]): void {
  expect(new Set(answers.map(({ id }) => id)).size).toBe(answers.length)
  for (const { id, rcode, question } of answers) {
    const isForeign = id % 3 === 0
    expect(rcode).toBe(isForeign ? SERVFAIL : 0)
    expect(question[0]?.name).toBe(isForeign ? `n${id}.invalid.` : 'order.nacos.')
  }
}

// The engine limits a drain and detects stalls by this clock, which a busy host would advance.
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance'] })
  return () => void vi.useRealTimers()
})

describe.runIf(isBatchEngineAvailable).each(ADDRESSES)('at %s', (address) => {
  beforeEach(({ skip }) => skip(address === '::1' && !HAS_IPV6))

  test('forwarded queries are answered later, while other batches continue', async () => {
    const forwarding = new StubForwarding()
    await using harness = await Harness.open(address, { forwarding })
    await harness.send(mixed(90))
    const first = await harness.answers(60)
    expectOwn(first)
    expect(forwarding.waiting).toHaveLength(30)
    for (const go of forwarding.waiting.splice(0).toReversed()) {
      await harness.send([query('order.nacos', 'A', { id: 1_000 })])
      const [own] = await harness.answers(1)
      expect(own?.id).toBe(1_000)
      go()
      const [late] = await harness.answers(1)
      expectOwn(late === undefined ? [] : [late])
      expect(late?.rcode).toBe(SERVFAIL)
    }
    expect(areBlocksIntact()).toBe(true)
  })

  test('a deferred response reaches its client even after the slot is reused', async () => {
    const forwarding = new StubForwarding()
    await using harness = await Harness.open(address, { forwarding })
    await harness.send([query('a.invalid', 'A', { id: 3 })])
    while (forwarding.waiting.length === 0) await new Promise((done) => setImmediate(done))
    const other = createSocket(address.includes(':') ? 'udp6' : 'udp4')
    const own = query('order.nacos', 'A', { id: 1 })
    for (let i = 0; i < 3; i++) {
      const answered = once(other, 'message')
      other.send(own, harness.port, address)
      await answered
    }
    for (const go of forwarding.waiting) go()
    expect((await harness.answers(1)).map(({ id, rcode }) => [id, rcode])).toEqual([[3, SERVFAIL]])
    other.close()
    await once(other, 'close')
  })

  test('a forwarded query that resolves immediately is answered with its batch', async () => {
    const forwarding = new StubForwarding()
    const isKnown = (): void => {
      for (const go of forwarding.waiting.splice(0)) harness.engine.upstreams.defer(go)
    }
    const push = forwarding.waiting.push.bind(forwarding.waiting)
    forwarding.waiting.push = (...all) => {
      const length = push(...all)
      isKnown()
      return length
    }
    await using harness = await Harness.open(address, { forwarding })
    await harness.send(mixed(120))
    expectOwn(await harness.answers(120))
  })

  test('forwarding work continues before the thread blocks again', async () => {
    const forwarding = new StubForwarding()
    const steps: string[] = []
    const { libc } = new LibcProxy(openLibc(), ({ real }) => ({
      epoll_wait: (...all) => {
        if (forwarding.waiting.length > 0) steps.push('sleeps')
        return real.epoll_wait(...all)
      },
    }))
    await using harness = await Harness.open(address, { forwarding, libc })
    let wentOn = Promise.withResolvers<void>()
    forwarding.waiting.push = (...all) => {
      const length = Array.prototype.push.apply(forwarding.waiting, all)
      harness.engine.upstreams.defer(() => {
        steps.push('goes on')
        for (const go of forwarding.waiting.splice(0)) go()
        wentOn.resolve()
      })
      return length
    }
    // These clients bypass the event loop, so the loop has no other work.
    using clients = new Clients(openLibc(), [address])
    const receivedIds: number[] = []
    for (let id = 0; id < 10; id++) {
      wentOn = Promise.withResolvers()
      clients.send(0, query('a.invalid', 'A', { id }), harness.port)
      await wentOn.promise
      clients.receive(0, harness.port, (octets) => receivedIds.push(readMessage(octets).id))
    }
    expect(receivedIds).toHaveLength(10)
    expect(new Set(steps)).toEqual(new Set(['goes on']))
  })

  test('a deferred response is discarded if the socket was closed in the meantime', async () => {
    const forwarding = new StubForwarding()
    await using harness = await Harness.open(address, { forwarding })
    await harness.send([query('a.invalid', 'A', { id: 3 })])
    while (forwarding.waiting.length === 0) await new Promise((done) => setImmediate(done))
    harness.engine.front.close(address)
    for (const go of forwarding.waiting) go()
    expect(harness.engine.sockets()).toEqual([])
    expect(harness.engine.count('drop_send')).toBe(0)
  })

  test('a datagram over 4096 bytes is malformed even if its prefix is valid', async () => {
    await using harness = await Harness.open(address)
    const whole = query('order.nacos', 'A', { id: 9, edns: 1_232 })
    // The option fills the slot exactly, so the truncated datagram would be a valid query.
    const size = DATAGRAM_MAX - whole.length - 4
    const options = [...u16(12), ...u16(size), ...Array<number>(size).fill(0)]
    const full = query('order.nacos', 'A', { id: 8, edns: 1_232, options })
    const more = new Uint8Array(DATAGRAM_MAX + 1)
    more.set(full)
    expect(full).toHaveLength(DATAGRAM_MAX)
    await harness.send([full, more, new Uint8Array(9_000).fill(1), whole])
    const rcodes = (await harness.answers(4)).map(({ id, rcode }) => `${id} ${rcode}`)
    // Responses within a batch arrive in any order.
    expect(rcodes.toSorted()).toEqual(['8 0', `8 ${FORMERR}`, `257 ${FORMERR}`, '9 0'].toSorted())
    expect(areBlocksIntact()).toBe(true)
  })

  test('each query is counted once by name, even if it is forwarded', async () => {
    const forwarding = new StubForwarding()
    await using harness = await Harness.open(address, { forwarding })
    const others = query('a.invalid', 'A', { id: 3 })
    await harness.send([query('order.nacos', 'A', { id: 1 }), query('Order.nacos', 'A'), others])
    await harness.answers(2)
    while (forwarding.waiting.length === 0) await new Promise((done) => setImmediate(done))
    for (const go of forwarding.waiting.splice(0)) go()
    await harness.answers(1)
    expect(harness.engine.busiest()).toEqual(['order.nacos. 2', 'a.invalid. 1'])
  })

  test('junk is counted and gets no response', async () => {
    await using harness = await Harness.open(address)
    const answer = query('order.nacos', 'A', { flags: 0x8000 })
    await harness.send([new Uint8Array(0), new Uint8Array(11), answer])
    await harness.send([query('order.nacos', 'A', { id: 5 })])
    const [only] = await harness.answers(1)
    expect(only?.id).toBe(5)
    expect(harness.engine.count('drop_short')).toBe(2)
    expect(harness.engine.count('drop_response')).toBe(1)
  })

  test('queries waiting in the sockets at shutdown are answered', async () => {
    await using harness = await Harness.open(address)
    const { front } = harness.engine
    const sending = harness.send(mixed(WAITING))
    // The engine has not run since the send, and does not run after the close.
    await front.drain()
    front.close(address)
    await sending
    expectOwn(await harness.answers(WAITING))
  })

  test('queries received during a handover are answered by the successor', async () => {
    await using harness = await Harness.open(address)
    const inherited = harness.engine.sockets()
    const sending = harness.send(mixed(WAITING))
    const { front, sockets } = openBatchServer(makeFixture(), { inherited })
    expect(await front.listen(address, 0)).toBe(harness.port)
    expect(sockets()).toEqual(inherited)
    await front.drain()
    // Both engines share one descriptor, so neither may run after this close.
    harness.engine.front.close(address)
    await sending
    expectOwn(await harness.answers(WAITING))
    front.close(address)
    expect(sockets()).toEqual([])
  })

  test('failed sends are counted, and later queries are answered', async () => {
    let refusals = 3
    const { libc } = new LibcProxy(openLibc(), (proxy) => ({
      sendmmsg: (...all) => (refusals-- > 0 ? proxy.fail(SYS.EPERM) : proxy.real.sendmmsg(...all)),
    }))
    await using harness = await Harness.open(address, { libc })
    await harness.send([1, 2, 3].map((id) => query('order.nacos', 'A', { id })))
    await harness.send([query('order.nacos', 'A', { id: 4 })])
    const [first] = await harness.answers(1)
    expect(harness.engine.count('drop_send')).toBeGreaterThan(0)
    expect(first?.rcode).toBe(0)
    expect(areBlocksIntact()).toBe(true)
  })
})

test.runIf(isBatchEngineAvailable).each([
  ['0.0.0.0', '127.0.0.1'],
  ['0.0.0.0', '127.9.8.7'],
])(
  'a socket bound to %s and queried at %s responds from that address',
  async (address, destination) => {
    const forwarding = new StubForwarding()
    await using harness = await Harness.open(address, { forwarding })
    const sender = harness.sender()
    await harness.send([query('order.nacos', 'A')], destination)
    expect(await sender).toBe(destination)
    const late = harness.sender()
    await harness.send([query('a.invalid', 'A')], destination)
    while (forwarding.waiting.length === 0) await new Promise((done) => setImmediate(done))
    for (const go of forwarding.waiting) go()
    expect(await late).toBe(destination)
  },
)

test.runIf(isBatchEngineAvailable)(
  'a successor drains inherited sockets that its wildcard address now covers',
  async () => {
    await using harness = await Harness.open('127.0.0.1')
    const inherited = harness.engine.sockets()
    const { front, sockets } = openBatchServer(makeFixture(), { inherited })
    expect(await front.listen('0.0.0.0', harness.port)).toBe(harness.port)
    const sending = harness.send(mixed(WAITING))
    await front.drain()
    harness.engine.front.close('127.0.0.1')
    await sending
    expectOwn(await harness.answers(WAITING))
    for (const address of front.addresses) front.close(address)
    expect(sockets()).toEqual([])
  },
)
