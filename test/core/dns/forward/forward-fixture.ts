import { ifError, ok } from 'node:assert'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { FastPath } from '../../../../src/core/dns/answer/fast-path.ts'
import { Responder } from '../../../../src/core/dns/answer/responder.ts'
import { makeNameAliases } from '../../../../src/core/dns/answer/name-variants.ts'
import type { Scalar } from '../../../../src/core/dns/counters.ts'
import { ForwardCache } from '../../../../src/core/dns/forward/cache.ts'
import { FailureCache } from '../../../../src/core/dns/forward/failure-cache.ts'
import { Resolution, type ResolutionOutcome } from '../../../../src/core/dns/forward/resolution.ts'
import {
  ForwardedNames,
  type ResolvedQuestion,
  type PendingQuestion,
} from '../../../../src/core/dns/forward/forwarded-names.ts'
import { ForwardedDomains } from '../../../../src/core/dns/forward/forwarded-domains.ts'
import { LoopProbe } from '../../../../src/core/dns/forward/loop-probe.ts'
import { LocalZones } from '../../../../src/core/dns/forward/local-zones.ts'
import type { SpecialUseSettings } from '../../../../src/core/dns/forward/special-use-names.ts'
import { ForwardRoutes } from '../../../../src/core/dns/forward/routes.ts'
import { Upstream } from '../../../../src/core/dns/forward/upstream.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { TABLE_HEADER } from '../../../../src/core/dns/table/layout.ts'
import { readMessage, type ReadMessage } from '../answer/message-reader.ts'
import { DnsFixture, query, RESPONDER, type TestQueryOptions } from '../answer/fixture.ts'
import { answerTo, nameIn, type AnswerParts } from './upstream-message.ts'

export const LIMITS = { randomizesCase: true, ttlMax: 86_400, negativeTtlMax: 3_600 }
const RESERVED: SpecialUseSettings = {
  forwardsPrivateReverse: true,
  forwardsSingleLabels: true,
}

export interface ForwardFixtureOptions {
  readonly zones?: Readonly<Record<string, string>>
  readonly isTrusted?: boolean
  readonly reserved?: typeof RESERVED
  readonly hasDefault?: boolean
  /** The addresses of the default route's servers. */
  readonly servers?: readonly string[]
  readonly staleMs?: number
  readonly bytesMax?: number
  /** Whether to try the fast path first, as for exempt clients. */
  readonly isShort?: boolean
}

/** The buffer size for a UDP query and its response. */
const SLOT = 2_048

function seedOf(dns: DnsFixture, offset: 0 | 4): number {
  return dns.memory.view.getInt32(TABLE_HEADER.SEED + offset, true)
}

/** Returns the response of an upstream for a name, or undefined to simulate a timeout. */
export type FakeUpstream = (name: string, upstream: string) => AnswerParts | undefined

/**
 * A forwarding responder whose upstreams are simulated by a function, without sockets or a real
 * clock.
 */
export class ForwardFixture {
  readonly dns: DnsFixture
  readonly cache: ForwardCache
  readonly forwarded: ForwardedNames
  /** The queries sent to upstreams, in order, as `upstream name type`. */
  readonly upstreamQueries: string[] = []
  readonly counts: Map<Scalar, number> = new Map()
  now = 1_000
  /** The number of responses from the fast path that needed no upstream query. */
  fastCount = 0
  upstreamReply: FakeUpstream = () => undefined
  readonly #responder: Responder
  readonly #fast: FastPath | undefined
  readonly #slot = new DataView(new ArrayBuffer(SLOT))
  readonly #failures = new FailureCache()
  readonly #rng = new SeededRng(5)

  constructor(options: ForwardFixtureOptions = {}) {
    const { reserved = RESERVED, zones = {}, isTrusted = false, hasDefault = true } = options
    this.dns = new DnsFixture({ bytes: 1 << 20 })
    this.cache = new ForwardCache({
      bytesMax: options.bytesMax ?? 1 << 20,
      staleMs: options.staleMs ?? 86_400_000,
      hashKeys: [seedOf(this.dns, 0), seedOf(this.dns, 4)],
    })
    const own = new LocalZones(this.dns.memory)
    const upstream = (address: string): Upstream => new Upstream({ address, port: 53 }, isTrusted)
    const rules = Object.entries(zones).map(([suffix, address]) => ({
      suffix: parseName(suffix),
      upstreams: [upstream(address)],
    }))
    const defaults = hasDefault
      ? [{ suffix: parseName('.'), upstreams: (options.servers ?? ['192.0.2.53']).map(upstream) }]
      : []
    const routes = new ForwardRoutes([...rules, ...defaults], {
      isLocal: (name) => own.has(name),
      reserved,
    })
    this.forwarded = new ForwardedNames(routes, {
      cache: this.cache,
      failures: this.#failures,
      probe: new LoopProbe({ label: 'f00d', proof: 'proven' }),
      reserved,
      onBug: ifError,
      count: (scalar) => this.counts.set(scalar, (this.counts.get(scalar) ?? 0) + 1),
    })
    this.forwarded.isAllowed = true
    const spellings = makeNameAliases(new Map(), new Map())
    const forwardedDomains = new ForwardedDomains()
    forwardedDomains.set(Object.keys(zones))
    const settings = { ...RESPONDER, nameAliases: spellings, forwardedDomains }
    const { memory, output } = this.dns
    const rng = new SeededRng(42)
    this.#responder = new Responder(memory, settings, rng, output, this.forwarded)
    const { client } = this.#responder
    const { forwarded: cache } = this
    if (options.isShort === true) {
      this.#fast = new FastPath({ memory, settings, rng, client, cache })
    }
  }

  /** Resolves a query, including any upstream queries, and returns the decoded response. */
  query(
    name: string,
    type: Parameters<typeof query>[1] = 'A',
    how: TestQueryOptions = {},
  ): ReadMessage {
    return readMessage(this.answer(query(name, type, how)))
  }

  /** Resolves a query and returns the response bytes. */
  answer(packet: Uint8Array): Uint8Array {
    const given: ResolvedQuestion[] = []
    for (;;) {
      this.forwarded.now = this.now
      this.forwarded.resolved = given
      this.forwarded.isLastAttempt = given.length >= 8
      const short = this.#answerFast(packet)
      if (short !== undefined && given.length === 0) this.fastCount++
      if (short !== undefined) return short
      if (this.#fast?.beginLookup() === true && this.forwarded.pending !== undefined) {
        this.#resolve(this.forwarded.pending, given)
        continue
      }
      const view = new DataView(packet.buffer)
      const length = this.#responder.respond(view, 0, packet.length, 0)
      ok(length > 0, `no response for ${nameIn(packet)}`)
      const { pending } = this.forwarded
      if (pending === undefined) return this.dns.output.slice(0, length)
      this.#resolve(pending, given)
    }
  }

  #answerFast(packet: Uint8Array): Uint8Array | undefined {
    const slot = new Uint8Array(this.#slot.buffer)
    slot.fill(0).set(packet)
    const length = this.#fast?.respond(this.#slot, 0, packet.length, SLOT) ?? 0
    if (length === 0) {
      // The fast path must leave the query intact when it declines.
      ok(Buffer.compare(slot.subarray(0, packet.length), packet) === 0)
      return undefined
    }
    return slot.slice(0, length)
  }

  /** Returns the data of the answer records in order, preceded by the rcode if it is not 0. */
  lookup(
    name: string,
    type: Parameters<typeof query>[1] = 'A',
    how: TestQueryOptions = {},
  ): string {
    const { answers, rcode } = this.query(name, type, how)
    const data = answers.map((record) => record.data).join(' ')
    return rcode === 0 ? data : `${rcode} ${data}`.trim()
  }

  #resolve(pending: PendingQuestion, given: ResolvedQuestion[]): void {
    const { question } = pending
    const outcome = this.#runResolution(pending)
    if (outcome.kind === 'answer') this.cache.put(question, outcome.entry, this.now)
    else {
      this.#failures.record(question, this.now)
      if (this.cache.holdStale(question, this.now)) return
    }
    given.push({ question, outcome })
  }

  #runResolution({ question, route }: PendingQuestion): ResolutionOutcome {
    const resolution = new Resolution(
      { question, route, settings: LIMITS, rng: this.#rng },
      this.now,
    )
    let move = resolution.start(this.now)
    for (;;) {
      if (move.kind === 'done') return move.outcome
      const parts =
        move.kind === 'ask' ? this.#answer(move.query.packet, move.query.upstream) : undefined
      if (move.kind === 'ask' && parts !== undefined) {
        const bytes = answerTo(move.query.packet, parts)
        move = resolution.receive(move.query.exchange, bytes, this.now + 1)
      } else move = resolution.wake(resolution.wakeAt)
    }
  }

  #answer(packet: Uint8Array, { address }: Upstream): AnswerParts | undefined {
    const name = nameIn(packet).toLowerCase()
    const end = packet.indexOf(0, 12 + name.length) + 1
    const type = ((packet[end] ?? 0) << 8) | (packet[end + 1] ?? 0)
    this.upstreamQueries.push(`${address} ${name} ${type}`)
    return this.upstreamReply(name, address)
  }
}
