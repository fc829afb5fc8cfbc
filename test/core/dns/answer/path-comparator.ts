import type { Rng } from '../../../../src/kernel/rng.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import type { FastCacheSource } from '../../../../src/core/dns/answer/fast-cache.ts'
import { FastPath } from '../../../../src/core/dns/answer/fast-path.ts'
import { Responder, type ResponderSettings } from '../../../../src/core/dns/answer/responder.ts'
import type { DnsClient } from '../../../../src/core/dns/message/client.ts'
import type { TableMemory } from '../../../../src/core/dns/table/memory.ts'

/** A random sequence that can be replayed from any position by setting `at`. */
class Draws implements Rng {
  at = 0
  readonly #rng: Rng
  readonly #drawn: number[] = []

  constructor(seed: number) {
    this.#rng = new SeededRng(seed)
  }

  u32(): number {
    while (this.#drawn.length <= this.at) this.#drawn.push(this.#rng.u32())
    return this.#drawn[this.at++] ?? 0
  }

  f64(): number {
    return this.u32() * 2 ** -32
  }
}

/** The number of guard bytes before and after the slot in the receive buffer. */
const MARGIN = 64
const CANARY = 0xa5

/**
 * Runs the fast path and the full path on one table and checks that their responses are identical.
 */
export class PathComparator {
  readonly client: DnsClient
  readonly #fast: FastPath
  readonly #full: Responder
  readonly #fastDraws = new Draws(7)
  readonly #fullDraws = new Draws(7)
  readonly #capacity: number
  readonly #slot: Uint8Array
  readonly #before: Uint8Array
  readonly #view: DataView
  readonly #output = new Uint8Array(70_000)
  readonly #forwarded: FastCacheSource | undefined

  constructor(
    memory: TableMemory,
    settings: ResponderSettings,
    recursion?: boolean,
    isTcp: boolean = false,
  ) {
    this.#forwarded = recursion === undefined ? undefined : emptyCache(recursion)
    this.#full = new Responder(memory, settings, this.#fullDraws, this.#output)
    this.client = this.#full.client
    this.client.isTcp = isTcp
    this.#fast = new FastPath({
      memory,
      settings,
      rng: this.#fastDraws,
      client: this.client,
      cache: this.#forwarded,
      isTcp,
    })
    this.#capacity = isTcp ? 65_551 : settings.udpSize + 4
    this.#slot = new Uint8Array(this.#capacity + 2 * MARGIN)
    this.#before = new Uint8Array(this.#slot.length)
    this.#view = new DataView(this.#slot.buffer)
  }

  /**
   * Returns the length of the fast path's response, or 0 if it declined. Throws if the two paths
   * differ.
   */
  compare(packet: Uint8Array): number {
    const slot = this.#slot
    slot.fill(CANARY)
    slot.set(packet.subarray(0, this.#capacity), MARGIN)
    const before = this.#before
    before.set(slot)
    this.#fastDraws.at = this.#fullDraws.at
    const size = Math.min(packet.length, this.#capacity)
    const length = this.#fast.respond(this.#view, MARGIN, size, this.#capacity)
    const drawn = this.#fastDraws.at
    const drawnBefore = this.#fullDraws.at
    const query = new DataView(before.buffer, MARGIN)
    const full = this.#full.respond(query, 0, size, 0)
    if (length === 0) {
      sameOctets('an untouched slot', slot, before)
      same('no draws', drawn, drawnBefore)
      return 0
    }
    sameOctets('octets', slot.subarray(MARGIN, MARGIN + length), this.#expected(full))
    same('draws', drawn, this.#fullDraws.at)
    sameOctets('the margin before', slot.subarray(0, MARGIN), before.subarray(0, MARGIN))
    const end = MARGIN + this.#capacity
    sameOctets('the margin behind', slot.subarray(end), before.subarray(end))
    this.#compareSummary()
    return length
  }

  #expected(length: number): Uint8Array {
    const expected = this.#output.slice(0, length)
    // The full path sets RA through its forwarder, which this comparison does not have.
    if (this.#forwarded?.isAllowed === true) expected[3] = (expected[3] ?? 0) | 0x80
    return expected
  }

  #compareSummary(): void {
    const { type, rcode, answers, isTruncated, isFailOpen } = this.#fast.summary
    const { query, message } = this.#full
    same('type', type, query.type)
    same('rcode', rcode, this.#full.rcode)
    same('answers', answers, message.answers)
    same('truncation', isTruncated, message.isTruncated)
    same('fail open', isFailOpen, this.#full.isFailOpen)
  }
}

/** Returns a forwarding stub with an empty cache. */
function emptyCache(isAllowed: boolean): FastCacheSource {
  return {
    isAllowed,
    now: 0,
    findFetched: () => undefined,
    findCached: () => undefined,
    beginLookup: () => false,
    reportBug: () => {},
    recordHit: () => {},
  }
}

function same(what: string, fast: unknown, full: unknown): void {
  if (fast !== full) throw new Error(`${what}: ${String(fast)} and ${String(full)}`)
}

/**
 * Compares two buffers. Converts them to hex only if they differ, because a TCP slot has 64 KiB.
 */
function sameOctets(what: string, fast: Uint8Array, full: Uint8Array): void {
  if (Buffer.compare(fast, full) !== 0) same(what, hex(fast), hex(full))
}

function hex(octets: Uint8Array): string {
  return Buffer.from(octets).toString('hex')
}
