import { assert } from '../../../kernel/assert.ts'
import { formatIPv4 } from '../../../kernel/ip.ts'
import type { Rng } from '../../../kernel/rng.ts'
import type { DnsClient } from '../message/client.ts'
import type { MessageWriter } from '../message/message-writer.ts'
import type { DnsQuery } from '../message/query.ts'
import { formatName } from '../name.ts'

/**
 * Capacity of the query log ring. With one poll every 200 ms, a worker can log 1,280 entries per
 * second.
 */
const SLOTS = 256
/** Field offsets of a query log entry. Numbers are stored as float64 so that none is truncated. */
const ENTRY = {
  WALL_MS: 0,
  SECONDS: 8,
  TYPE: 16,
  RCODE: 24,
  ANSWERS: 32,
  BYTES: 40,
  PROTO: 48,
  /** Address family of the client: 4, 6, or 0 if unknown. */
  FAMILY: 56,
  V4: 64,
  V6: 72,
  NAME_LENGTH: 88,
  NAME: 96,
  SIZE: 352,
} as const
/** Index of the 32-bit word, at the start of the ring buffer, that counts the entries written. */
const WRITTEN = 0
const READ = 1
const ENTRIES_OFFSET = 64
const HEADER_BYTES = 12
/**
 * Maximum length of a logged name in characters. An escaped octet (`\DDD`) takes four characters.
 */
const NAME_CHARS_MAX = 300

/** Size of the ring buffer between one DNS worker and the logging thread. */
export const QUERY_LOG_BYTES: number = ENTRIES_OFFSET + SLOTS * ENTRY.SIZE

/** The query and response to record in the query log. */
export interface SampledQuery {
  readonly client: DnsClient
  readonly query: DnsQuery
  readonly message: MessageWriter
  readonly rcode: number
}

export interface QueryMeasurement {
  readonly wallMs: number
  readonly seconds: number
  readonly bytes: number
  readonly proto: number
}

/** Worker side of the sampled DNS query log. Never blocks or allocates. */
export class QueryLogWriter {
  readonly #words: Int32Array
  readonly #view: DataView
  readonly #bytes: Uint8Array
  readonly #sample: number
  readonly #rng: Rng
  #untilNextSample = 0

  /**
   * Logs one in `sample` responses, at random intervals so that sampling does not synchronize with
   * periodic traffic.
   */
  constructor(ring: SharedArrayBuffer, sample: number, rng: Rng) {
    assert(
      ring.byteLength >= QUERY_LOG_BYTES && sample >= 1,
      'the ring size and the sampling interval are valid',
    )
    this.#words = new Int32Array(ring)
    this.#view = new DataView(ring)
    this.#bytes = new Uint8Array(ring)
    this.#sample = sample
    this.#rng = rng
    this.#untilNextSample = this.#gap()
  }

  /** Returns true if the current response should be logged. */
  shouldSample(): boolean {
    this.#untilNextSample -= 1
    if (this.#untilNextSample > 0) return false
    this.#untilNextSample = this.#gap()
    return true
  }

  /** Appends an entry. Returns false and drops it if the ring is full. */
  write({ client, query, message, rcode }: SampledQuery, measured: QueryMeasurement): boolean {
    const written = Atomics.load(this.#words, WRITTEN)
    if (((written - Atomics.load(this.#words, READ)) | 0) >= SLOTS) return false
    const at = ENTRIES_OFFSET + (written & (SLOTS - 1)) * ENTRY.SIZE
    this.#set(at + ENTRY.WALL_MS, measured.wallMs)
    this.#set(at + ENTRY.SECONDS, measured.seconds)
    this.#set(at + ENTRY.TYPE, query.type)
    this.#set(at + ENTRY.RCODE, rcode)
    this.#set(at + ENTRY.ANSWERS, message.answers)
    this.#set(at + ENTRY.BYTES, measured.bytes)
    this.#set(at + ENTRY.PROTO, measured.proto)
    this.#set(at + ENTRY.FAMILY, client.v4 >= 0 ? 4 : client.isV6 ? 6 : 0)
    this.#set(at + ENTRY.V4, client.v4)
    for (let i = 0; i < 16; i++) this.#bytes[at + ENTRY.V6 + i] = client.v6[i] ?? 0
    // Copy the name from the response's question, because CNAME chasing may have overwritten the
    // parsed one.
    const name = message.start + HEADER_BYTES
    this.#set(at + ENTRY.NAME_LENGTH, query.nameLength)
    for (let i = 0; i < query.nameLength; i++) {
      this.#bytes[at + ENTRY.NAME + i] = message.bytes[name + i] ?? 0
    }
    Atomics.store(this.#words, WRITTEN, (written + 1) | 0)
    return true
  }

  #set(at: number, value: number): void {
    this.#view.setFloat64(at, value, true)
  }

  /**
   * Returns how many responses from now the next one is logged. The number is uniformly random from
   * 1 to 2 × `#sample` − 1, so it averages `#sample`.
   */
  #gap(): number {
    return 1 + Math.floor(this.#rng.f64() * (2 * this.#sample - 1))
  }
}

/** A decoded query log entry. */
export interface LoggedQuery {
  readonly wallMs: number
  readonly seconds: number
  readonly type: number
  readonly rcode: number
  readonly answers: number
  readonly bytes: number
  readonly proto: number
  /** The client's IP address, or an empty string if unknown. */
  readonly client: string
  /**
   * The query name in presentation format, with non-printable octets as `\DDD`. Very long names are
   * truncated.
   */
  readonly name: string
}

/** Reader side of the sampled DNS query log, which drains one worker's ring buffer. */
export class QueryLogReader {
  readonly #words: Int32Array
  readonly #view: DataView
  readonly #bytes: Uint8Array

  constructor(ring: SharedArrayBuffer) {
    this.#words = new Int32Array(ring)
    this.#view = new DataView(ring)
    this.#bytes = new Uint8Array(ring)
  }

  *drain(): Iterable<LoggedQuery> {
    // Read at most one ring's worth, even if the writer keeps adding entries.
    for (let i = 0; i < SLOTS; i++) {
      const read = Atomics.load(this.#words, READ)
      if (read === Atomics.load(this.#words, WRITTEN)) return
      const logged = this.#read(ENTRIES_OFFSET + (read & (SLOTS - 1)) * ENTRY.SIZE)
      Atomics.store(this.#words, READ, (read + 1) | 0)
      yield logged
    }
  }

  #read(at: number): LoggedQuery {
    const get = (field: number): number => this.#view.getFloat64(at + field, true)
    const name = at + ENTRY.NAME
    const octets = this.#bytes.slice(name, name + get(ENTRY.NAME_LENGTH))
    const text = octets.length === 0 ? '' : formatName(octets)
    return {
      wallMs: get(ENTRY.WALL_MS),
      seconds: get(ENTRY.SECONDS),
      type: get(ENTRY.TYPE),
      rcode: get(ENTRY.RCODE),
      answers: get(ENTRY.ANSWERS),
      bytes: get(ENTRY.BYTES),
      proto: get(ENTRY.PROTO),
      client: this.#clientAt(at, get(ENTRY.FAMILY), get(ENTRY.V4)),
      name: text.length > NAME_CHARS_MAX ? `${text.slice(0, NAME_CHARS_MAX)}…` : text,
    }
  }

  #clientAt(at: number, family: number, v4: number): string {
    if (family === 4) return formatIPv4(v4)
    if (family !== 6) return ''
    const octets = new DataView(this.#bytes.slice(at + ENTRY.V6, at + ENTRY.V6 + 16).buffer)
    return Array.from({ length: 8 }, (_, i) => octets.getUint16(2 * i).toString(16)).join(':')
  }
}
