import { RrlPolicy, type RrlSettings } from '../../src/core/dns/rrl/rrl-policy.ts'
import { RATE_TABLE_BYTES } from '../../src/core/dns/rrl/rate-limiter.ts'
import { Responder } from '../../src/core/dns/answer/responder.ts'
import { ServerCookies } from '../../src/core/dns/cookie/cookies.ts'
import { areBlocksIntact, openLibc } from '../../src/adapters/libc/libc.ts'
import { SeededRng, type Rng } from '../../src/kernel/rng.ts'
import { openBatchServer, type TestBatchServer } from '../adapters/dns/udp-batch/fixture.ts'
import { LibcProxy } from '../adapters/dns/udp-batch/libc-proxy.ts'
import { Clients } from '../adapters/dns/udp-batch/wire.ts'
import { query, type DnsFixture } from '../core/dns/answer/fixture.ts'
import { createFuzzFixture, checkDnsResponse } from './dns-fuzz.ts'
import { PacketSource } from './dns-packets.ts'

const BATCH = 64
const QUERY_MAX = 4_096
/** On average one in this many packets is sized around the maximum query length. */
const LONG_EVERY = 211
const LOOK_EVERY = 1_000
const FAULTS_MAX = 10
const ARCOUNT = 10
const TC = 0x0200
const GATE = { rate: { perSecond: 0, slip: 2, seed: [1, 2] } } as const

/** Trusted clients and cookie policy, one entry per engine under test. */
const ENGINES: readonly Pick<RrlSettings, 'exempt' | 'badCookie'>[] = [
  { exempt: ['127.0.0.1/32', '::1/128'], badCookie: 'auto' },
  { exempt: ['127.0.0.1/32'], badCookie: 'always' },
]
const V4 = ['127.0.0.1', '127.0.0.1', '127.0.0.1', '127.0.0.2', '127.0.0.3', '127.0.0.1']
const V6 = ['::1', '::1', '::1']

/** A random number generator that counts draws. A response that needed none is deterministic. */
class CountedRng implements Rng {
  draws = 0
  readonly #rng = new SeededRng(5)

  u32(): number {
    this.draws++
    return this.#rng.u32()
  }

  f64(): number {
    this.draws++
    return this.#rng.f64()
  }
}

/** The full path's result for a packet. */
interface Expected {
  readonly packet: Uint8Array
  /** The response, or undefined if none is sent. */
  readonly answer: Uint8Array | undefined
  /** Whether the response is deterministic. */
  readonly isCertain: boolean
}

/** A standalone `Responder` with an engine's settings, used as the reference. */
class Reference {
  readonly #rng = new CountedRng()
  readonly #responder: Responder
  readonly #output = new Uint8Array(70_000)
  readonly #input = new Uint8Array(QUERY_MAX)
  readonly #view = new DataView(this.#input.buffer)

  constructor(fixture: DnsFixture, settings: RrlSettings) {
    const cookies = new ServerCookies([new Uint8Array(16).fill(7)])
    const gate = new RrlPolicy(cookies, settings, new SharedArrayBuffer(RATE_TABLE_BYTES))
    const all = { ...fixture.settings, rrl: gate }
    this.#responder = new Responder(fixture.memory, all, this.#rng, this.#output)
  }

  /** Computes the expected response for a client at the loopback address `address`. */
  answer(packet: Uint8Array, address: string): Expected {
    const length = Math.min(packet.length, QUERY_MAX)
    this.#input.set(packet.subarray(0, length))
    if (packet.length > QUERY_MAX) this.#view.setUint16(ARCOUNT, 0xffff)
    const { client } = this.#responder
    if (address === '::1') client.setV6(Uint8Array.of(...Array<number>(15).fill(0), 1))
    else client.setV4(0x7f00_0000 + Number(address.slice(address.lastIndexOf('.') + 1)))
    const before = this.#rng.draws
    const size = this.#responder.respond(this.#view, 0, length, 0)
    return {
      packet: packet.slice(),
      answer: size > 0 ? this.#output.slice(0, size) : undefined,
      isCertain: this.#rng.draws === before,
    }
  }
}

/** An engine under test and its reference. */
interface Subject {
  readonly engine: TestBatchServer
  readonly reference: Reference
  readonly ports: readonly [v4: number, v6: number]
}

export interface BatchFuzzResult {
  packets: number
  answers: number
  /** The number of responses compared byte by byte. */
  compared: number
  readonly faults: string[]
}

/** Sends batches of mutated packets through real sockets and engines and checks the responses. */
export class BatchFuzz implements Disposable {
  readonly result: BatchFuzzResult = { packets: 0, answers: 0, compared: 0, faults: [] }
  readonly #between = new LibcProxy(openLibc(), () => ({}))
  readonly #clients = [V4, V6].map((all) => new Clients(this.#between.libc, all))
  readonly #subjects: Subject[] = []
  readonly #rng: SeededRng
  readonly #fixture: ReturnType<typeof createFuzzFixture>
  readonly #source: PacketSource
  /** Typical queries. They make up half of the packets and most of the fast path's traffic. */
  readonly #usual: readonly Uint8Array[]
  readonly #packet = new Uint8Array(QUERY_MAX + 100)
  #batches = 0

  constructor(seed: number) {
    this.#rng = new SeededRng(seed)
    this.#fixture = createFuzzFixture()
    this.#source = new PacketSource(this.#rng, this.#fixture.names)
    this.#usual = this.#fixture.names.flatMap((name) => usualOf(name))
  }

  async open(): Promise<void> {
    const { fixture } = this.#fixture
    for (const engine of ENGINES) {
      const gate = { ...GATE, ...engine }
      const opened = openBatchServer(fixture, { libc: this.#between.libc, gate })
      const ports = [await opened.front.listen('127.0.0.1', 0), await opened.front.listen('::1', 0)]
      const [v4 = 0, v6 = 0] = ports
      const reference = new Reference(fixture, gate)
      this.#subjects.push({ engine: opened, reference, ports: [v4, v6] })
    }
  }

  /** Runs until `count` packets have been sent in total or the error limit is reached. */
  async run(count: number): Promise<void> {
    while (this.result.packets < count && this.result.faults.length < FAULTS_MAX) {
      await this.#batch()
      if (++this.#batches % LOOK_EVERY !== 0) continue
      if (!areBlocksIntact() || !this.#between.isIntact) this.#fault('memory was overwritten')
      // Let the engine's own event-loop callbacks run too.
      await new Promise((done) => setImmediate(done))
    }
    if (!areBlocksIntact() || !this.#between.isIntact) this.#fault('memory was overwritten')
  }

  [Symbol.dispose](): void {
    for (const { engine } of this.#subjects) {
      for (const address of engine.front.addresses) engine.front.close(address)
    }
    for (const clients of this.#clients) clients[Symbol.dispose]()
  }

  async #batch(): Promise<void> {
    const subject = this.#subjects[this.#batches % ENGINES.length]
    const family = this.#below(3) === 0 ? 1 : 0
    const clients = this.#clients[family]
    if (subject === undefined || clients === undefined) throw new Error('nothing is open')
    const { reference, ports, engine } = subject
    const expected = clients.open.map((): Expected[] => [])
    const askers = 1 + this.#below(clients.open.length)
    for (let i = 0; i < BATCH; i++) {
      const client = this.#below(askers)
      const own = expected[client] ?? []
      const packet = this.#next(own.length)
      own.push(reference.answer(packet, clients.open[client]?.address ?? ''))
      clients.send(client, packet, ports[family])
    }
    await engine.front.drain()
    this.result.packets += BATCH
    for (const [client, own] of expected.entries()) {
      this.#compare(own, (take) => clients.receive(client, ports[family], take))
    }
  }

  /** Returns the next packet, with `number` as its ID. */
  #next(number: number): Uint8Array {
    const usual = this.#usual[this.#below(this.#usual.length * 2)]
    const packet = usual ?? this.#source.next()
    this.#packet.set(packet)
    let { length } = packet
    if (this.#below(LONG_EVERY) === 0) {
      length = QUERY_MAX - 50 + this.#below(100)
      this.#packet.fill(0, packet.length, length)
    }
    if (length >= 2) {
      this.#packet[0] = number >> 8
      this.#packet[1] = number & 255
    }
    return this.#packet.subarray(0, length)
  }

  #compare(
    own: readonly Expected[],
    receive: (onResponse: (bytes: Uint8Array) => void) => void,
  ): void {
    const seen = new Set<number>()
    receive((answer) => {
      this.result.answers++
      const id = ((answer[0] ?? 0) << 8) | (answer[1] ?? 0)
      const fault = seen.has(id) ? 'a duplicate response' : this.#judge(own[id], answer)
      seen.add(id)
      if (fault !== undefined) this.#faultOf(own[id], answer, fault)
    })
    for (const [id, entry] of own.entries()) {
      if (entry.answer !== undefined && !seen.has(id)) this.#faultOf(entry, undefined, 'no answer')
    }
  }

  #judge(expected: Expected | undefined, answer: Uint8Array): string | undefined {
    if (expected?.answer === undefined) return 'an unexpected response'
    const { packet, isCertain } = expected
    if (isCertain) {
      this.result.compared++
      return Buffer.compare(expected.answer, answer) === 0 ? undefined : 'a different response'
    }
    // The choice of records, and so truncation, is random. The other header flags are
    // deterministic.
    const differs = flagsOf(expected.answer) ^ flagsOf(answer)
    if ((differs & ~TC) !== 0) return 'different flags'
    try {
      return checkDnsResponse(packet, answer, { isTcp: false, isThorough: answer[1] === 1 })
    } catch (error) {
      return String(error)
    }
  }

  #faultOf(entry: Expected | undefined, answer: Uint8Array | undefined, what: string): void {
    const [packet, expected, actual] = [entry?.packet, entry?.answer, answer].map(hex)
    this.#fault(`${packet}: ${what}: got ${actual}, expected ${expected}`)
  }

  #fault(what: string): void {
    if (this.result.faults.length < FAULTS_MAX) this.result.faults.push(what)
  }

  #below(limit: number): number {
    return Math.floor(this.#rng.f64() * limit)
  }
}

const TYPES = ['A', 'AAAA', 'SRV', 'TXT', 'SOA', 'NS', 'PTR', 'MX', 'CNAME'] as const
const SIZES = [undefined, 512, 1_232, 4_096]

function usualOf(name: string): Uint8Array[] {
  return [name, name.toUpperCase(), `no.${name}`].flatMap((spelt) =>
    TYPES.flatMap((type) =>
      SIZES.map((edns) => query(spelt, type, edns === undefined ? {} : { edns })),
    ),
  )
}

function flagsOf(answer: Uint8Array): number {
  return ((answer[2] ?? 0) << 8) | (answer[3] ?? 0)
}

function hex(bytes: Uint8Array | undefined): string {
  return bytes === undefined ? '-' : Buffer.from(bytes).toString('hex')
}
