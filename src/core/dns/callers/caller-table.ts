/**
 * Records when each name was last asked for, and by which addresses. All threads share one table,
 * with a row for each name and one for each pair of a name and a client. Times are Unix seconds.
 *
 * - Nothing is evicted. A client that does not fit leaves a mark on its name, and a name that does
 *   not fit leaves one on the table.
 * - Adding and removing rows takes a lock. Only the main thread removes rows, so it reads without.
 * - A lookup refreshes a row without the lock only if that row is too recent to expire.
 */
import { formatIpBytes, parseIpBytes } from '../../../kernel/ip.ts'
import { DnsClient } from '../message/client.ts'
import { highWordOf, joinWords, lowWordOf, type NameId } from '../table/name-id.ts'
import { ROW, RowSet } from './row-set.ts'
import { READERS_MAX } from '../table/layout.ts'

const DAY_SECONDS = 86_400
export const CLIENT_SECONDS: number = 35 * DAY_SECONDS
/** Long enough to see a job that runs once a year. */
export const NAME_SECONDS: number = 400 * DAY_SECONDS
/** Keeps forged sources that ask for one name from filling the table. */
export const NEW_CLIENTS_PER_DAY = 1_024

const { TIME, NEXT } = ROW
const NAME = { LOW: 2, HIGH: 3, FIRST_PAIR: 4, MISSED_AT: 5, DAY: 6, GAINED: 7 } as const
/** An address has four words. An IPv4 address is mapped (RFC 4291 §2.5.5.2). */
const PAIR = { NAME: 2, SIBLING: 3, ADDRESS: 4 } as const
const SHARED = { LOCK: 0, NAME_MISSED_AT: 1, WORDS: 2 } as const
/** A lookup that waits to be recorded. It is as long as a row. */
const LOOKUP = { LOW: 0, HIGH: 1, ADDRESS: 2, HASH: 6, ROW: 7, WORDS: 8 } as const
export const LOOKUP_WORDS: number = LOOKUP.WORDS
export const QUEUE_WORDS: number = 256 * LOOKUP.WORDS
const MAPPED = 0xffff
/** The first word of an unknown address. It is multicast, so no client has it. */
const UNKNOWN = -1
const MAIN_THREAD = 0xffff
/** The lock is held for under a microsecond, unless its holder loses the processor. */
const SPINS = 200
const WAITS = 500
const WAIT_MS = 0.2

export interface CallerLimits {
  readonly namesMax: number
  /** The number of pairs. With 0, no address is kept. */
  readonly pairsMax: number
}

/** Structured-cloneable. */
export interface CallerMemory extends CallerLimits {
  readonly shared: SharedArrayBuffer
  readonly names: SharedArrayBuffer
  readonly pairs: SharedArrayBuffer
  /** `QUEUE_WORDS` for each worker. */
  readonly queues: SharedArrayBuffer
  /** Keeps a client from choosing addresses that collide. */
  readonly seed: number
}

export type ClientTime = readonly [address: string, time: number]

/** What one member knows of a name. Peer messages and the saved file hold this tuple. */
export type NameRow = readonly [
  id: NameId,
  time: number,
  /** When a client last did not fit, or 0. */
  missedAt: number,
  clients: readonly ClientTime[],
]

export function createCallerMemory(
  { namesMax, pairsMax }: CallerLimits,
  seed: number,
): CallerMemory {
  const shared = new SharedArrayBuffer(4 * SHARED.WORDS)
  // Few sites come near the limit of names, and every bucket's page is soon in use.
  const names = RowSet.createBuffer(namesMax, 8)
  const pairs = RowSet.createBuffer(pairsMax, 1)
  const queues = new SharedArrayBuffer(4 * QUEUE_WORDS * READERS_MAX)
  return { namesMax, pairsMax, seed, shared, names, pairs, queues }
}

/** One thread's view of the table. `record` does not allocate. */
export class CallerTable {
  /** The time of lookups. The thread keeps it current. */
  now = 1
  readonly names: RowSet
  readonly pairs: RowSet
  readonly #shared: Int32Array
  readonly #seed: number
  readonly #owner: number
  readonly #lookup = new Int32Array(LOOKUP.WORDS)
  readonly #client = new DnsClient()

  constructor(memory: CallerMemory, worker: number = MAIN_THREAD) {
    this.names = new RowSet(memory.names, memory.namesMax)
    this.pairs = new RowSet(memory.pairs, memory.pairsMax)
    this.#shared = new Int32Array(memory.shared)
    this.#seed = memory.seed
    this.#owner = worker + 1
    // The worker that this one replaces may have died with the lock.
    this.#unlock()
  }

  /** The time of the latest lookup that the table lacks, or 0. */
  get nameMissedAt(): number {
    return Atomics.load(this.#shared, SHARED.NAME_MISSED_AT) >>> 0
  }

  /** Records a lookup of the name whose ID has these words. */
  record(low: number, high: number, client: DnsClient): void {
    this.writeLookup(this.#lookup, 0, low, high, client)
    this.recordAll(this.#lookup, LOOKUP.WORDS)
  }

  /** Writes a lookup for `recordAll`, which takes `LOOKUP_WORDS` from `at`. */
  writeLookup(lookups: Int32Array, at: number, low: number, high: number, client: DnsClient): void {
    const { v4, v6, isV6 } = client
    const to = at + LOOKUP.ADDRESS
    const a = (lookups[to] = isV6 ? readWord(v6, 0) : v4 < 0 ? UNKNOWN : 0)
    const b = (lookups[to + 1] = isV6 ? readWord(v6, 4) : 0)
    const c = (lookups[to + 2] = isV6 ? readWord(v6, 8) : MAPPED)
    const d = (lookups[to + 3] = isV6 ? readWord(v6, 12) : v4 | 0)
    lookups[at + LOOKUP.LOW] = low
    lookups[at + LOOKUP.HIGH] = high
    lookups[at + LOOKUP.HASH] = mix(mix(mix(mix(this.#seed ^ low, d), c), b), a)
  }

  /** Records the lookups in the words before `end`. */
  recordAll(lookups: Int32Array, end: number): void {
    const { names, pairs, now } = this
    const { words: nameWords, times: nameTimes } = names
    const { words, times } = pairs
    const recent = Math.max(1, now - DAY_SECONDS)
    if (pairs.isFull) names.prefetch(lookups, end, LOOKUP.LOW, LOOKUP.ROW)
    pairs.prefetch(lookups, end, LOOKUP.HASH, LOOKUP.ROW)
    // Nearly every lookup refreshes a known pair, which leads to its name without a search.
    for (let at = 0; at < end; at += LOOKUP.WORDS) {
      const last = lookups[at + LOOKUP.ADDRESS + 3]
      let pair = lookups[at + LOOKUP.ROW] ?? 0
      while (pair !== 0 && words[pair + PAIR.ADDRESS + 3] !== last) pair = words[pair + NEXT] ?? 0
      const time = times[pair + TIME] ?? 0
      const name = words[pair + PAIR.NAME] ?? 0
      const isKnown =
        time >= recent &&
        nameWords[name + NAME.LOW] === lookups[at + LOOKUP.LOW] &&
        nameWords[name + NAME.HIGH] === lookups[at + LOOKUP.HIGH] &&
        hasAddress(words, pair, lookups, at)
      if (!isKnown) this.#recordOne(lookups, at, recent, pair !== 0)
      else if (time < now) {
        times[pair + TIME] = now
        if ((nameTimes[name + TIME] ?? 0) < now) nameTimes[name + TIME] = now
      }
    }
  }

  /** Returns the time of a name's last lookup, or 0. */
  timeOf(id: NameId): number {
    const name = this.#findName(lowWordOf(id), highWordOf(id), 1)
    return name && this.names.timeOf(name)
  }

  /** Returns a name with the clients that have asked at `from` or later. */
  read(id: NameId, from: number): NameRow | undefined {
    const name = this.#findName(lowWordOf(id), highWordOf(id), 1)
    return name === 0 ? undefined : this.readRow(name, from)
  }

  /** Like `read`, for a row of `names`. */
  readRow(name: number, from: number): NameRow {
    const { names, pairs } = this
    const clients: ClientTime[] = []
    let pair = from === Infinity ? 0 : Atomics.load(names.words, name + NAME.FIRST_PAIR)
    for (; pair !== 0; pair = pairs.get(pair, PAIR.SIBLING)) {
      if (pairs.timeOf(pair) >= from)
        clients.push([formatIpBytes(this.#readAddress(pair)), pairs.timeOf(pair)])
    }
    const id = joinWords(names.get(name, NAME.LOW), names.get(name, NAME.HIGH))
    return [id, names.timeOf(name), names.timeOf(name, NAME.MISSED_AT), clients]
  }

  /** Returns when an address last asked for a row of `names`, or 0. */
  clientTimeOf(name: number, octets: Uint8Array): number {
    const pair = this.#findPair(name, this.#toLookup(name, octets), 0)
    return pair && this.pairs.timeOf(pair)
  }

  /** Adds a saved row. */
  restore([id, time, missedAt, clients]: NameRow): void {
    const name = this.#putName(lowWordOf(id), highWordOf(id), time)
    if (name === 0) return
    this.names.advance(name, NAME.MISSED_AT, missedAt)
    for (const [address, askedAt] of clients) {
      const octets = parseIpBytes(address)
      if (octets === undefined) continue
      this.#putPair(name, askedAt, this.#toLookup(name, octets), 0)
      this.names.words[name + NAME.GAINED] = 0
    }
  }

  /** Removes the expired rows. In a crowded table, names expire as early as clients. */
  *expire(): Generator<undefined, void> {
    const { names, now } = this
    const isCrowded = names.size > 0.9 * names.capacity
    const oldest = now - (isCrowded ? CLIENT_SECONDS : NAME_SECONDS)
    for (const name of names.list()) {
      yield* this.#removePairs(name, now - CLIENT_SECONDS)
      if (names.timeOf(name) >= oldest || !this.#lock()) continue
      if (names.timeOf(name) < oldest && names.get(name, NAME.FIRST_PAIR) === 0) {
        this.#missName(names.timeOf(name))
        names.remove(name, names.get(name, NAME.LOW))
      }
      this.#unlock()
    }
  }

  /** Removes all clients, and keeps the times. */
  *forgetClients(): Generator<undefined, void> {
    for (const name of this.names.list()) {
      yield* this.#removePairs(name, Infinity)
      this.names.words[name + NAME.GAINED] = 0
      this.names.words[name + NAME.MISSED_AT] = 0
    }
  }

  /** Moves times in the future to `now`, after the clock has been set back. */
  clampTimes(): void {
    const { names, pairs, now } = this
    const clamp = (set: RowSet, row: number, field: number): void => {
      if (set.timeOf(row, field) > now) set.times[row + field] = now
    }
    for (const pair of pairs.list()) clamp(pairs, pair, TIME)
    for (const name of names.list()) {
      clamp(names, name, TIME)
      clamp(names, name, NAME.MISSED_AT)
    }
    if (this.nameMissedAt > now) Atomics.store(this.#shared, SHARED.NAME_MISSED_AT, now)
  }

  /** The time is read before the key, so that a recent row cannot be one that is being reused. */
  #findName(low: number, high: number, from: number): number {
    const { words, times } = this.names
    let row = this.names.first(low)
    for (; row !== 0; row = words[row + NEXT] ?? 0) {
      if ((times[row + TIME] ?? 0) < from) continue
      if (words[row + NAME.LOW] === low && words[row + NAME.HIGH] === high) break
    }
    return row
  }

  #findPair(name: number, lookups: Int32Array, at: number): number {
    const { words } = this.pairs
    let row = this.pairs.first(lookups[at + LOOKUP.HASH] ?? 0)
    for (; row !== 0; row = words[row + NEXT] ?? 0) {
      if (words[row + PAIR.NAME] === name && hasAddress(words, row, lookups, at)) break
    }
    return row
  }

  #recordOne(lookups: Int32Array, at: number, recent: number, mayBeKnown: boolean): void {
    const { names, pairs, now } = this
    const low = lookups[at + LOOKUP.LOW] ?? 0
    const high = lookups[at + LOOKUP.HIGH] ?? 0
    const name = this.#findName(low, high, recent) || this.#putName(low, high, now)
    if (name === 0) return
    names.advance(name, TIME, now)
    if (pairs.capacity === 0) return
    const pair = mayBeKnown ? this.#findPair(name, lookups, at) : 0
    if (pairs.timeOf(pair) >= recent) pairs.advance(pair, TIME, now)
    else if (pair !== 0 || this.#hasRoom(name)) this.#putPair(name, now, lookups, at)
    else names.advance(name, NAME.MISSED_AT, now)
  }

  #hasRoom(name: number): boolean {
    const { names } = this
    if (this.pairs.isFull) return false
    const isSameDay = names.get(name, NAME.DAY) === Math.floor(this.now / DAY_SECONDS)
    return !isSameDay || names.get(name, NAME.GAINED) < NEW_CLIENTS_PER_DAY
  }

  /** Adds or refreshes a name. Returns its row, or 0 if it does not fit. */
  #putName(low: number, high: number, time: number): number {
    const { names } = this
    const isLocked = this.#lock()
    let name = isLocked ? this.#findName(low, high, 1) : 0
    if (name !== 0) names.advance(name, TIME, time)
    else if (!isLocked || names.isFull) this.#missName(time)
    else {
      name = names.allocate()
      names.words[name + NAME.LOW] = low
      names.words[name + NAME.HIGH] = high
      names.publish(name, low, time)
    }
    this.#unlock()
    return name
  }

  #missName(time: number): void {
    if (this.nameMissedAt < time) Atomics.store(this.#shared, SHARED.NAME_MISSED_AT, time)
  }

  #putPair(name: number, time: number, lookups: Int32Array, at: number): void {
    const { names, pairs } = this
    const from = at + LOOKUP.ADDRESS
    if (lookups[from] === UNKNOWN) return names.advance(name, NAME.MISSED_AT, time)
    const isLocked = this.#lock()
    const found = this.#findPair(name, lookups, at)
    if (isLocked && found !== 0) pairs.advance(found, TIME, time)
    else if (!isLocked || !this.#hasRoom(name)) names.advance(name, NAME.MISSED_AT, time)
    else {
      const pair = pairs.allocate()
      pairs.words[pair + PAIR.NAME] = name
      pairs.words[pair + PAIR.SIBLING] = names.get(name, NAME.FIRST_PAIR)
      for (let i = 0; i < 4; i++) pairs.words[pair + PAIR.ADDRESS + i] = lookups[from + i] ?? 0
      pairs.publish(pair, lookups[at + LOOKUP.HASH] ?? 0, time)
      Atomics.store(names.words, name + NAME.FIRST_PAIR, pair)
      const day = Math.floor(this.now / DAY_SECONDS)
      const gained = names.get(name, NAME.DAY) === day ? names.get(name, NAME.GAINED) : 0
      names.words[name + NAME.DAY] = day
      names.words[name + NAME.GAINED] = gained + 1
    }
    this.#unlock()
  }

  /** Removes the clients of a name that last asked before `oldest`. */
  *#removePairs(name: number, oldest: number): Generator<undefined, void> {
    const { names, pairs } = this
    let previous = 0
    const next = (): number =>
      previous === 0 ? names.get(name, NAME.FIRST_PAIR) : pairs.get(previous, PAIR.SIBLING)
    for (let pair = next(); pair !== 0; pair = next()) {
      if (pairs.timeOf(pair) >= oldest) previous = pair
      else if (!this.#lock()) yield undefined
      else {
        // A worker may have added or refreshed a pair meanwhile.
        if (pair === next() && pairs.timeOf(pair) < oldest) this.#removePair(name, previous, pair)
        this.#unlock()
      }
    }
    yield undefined
  }

  #removePair(name: number, previous: number, pair: number): void {
    const { names, pairs } = this
    const sibling = pairs.get(pair, PAIR.SIBLING)
    if (previous === 0) names.words[name + NAME.FIRST_PAIR] = sibling
    else pairs.words[previous + PAIR.SIBLING] = sibling
    pairs.remove(pair, this.#toLookup(name, this.#readAddress(pair))[LOOKUP.HASH] ?? 0)
  }

  /** Returns a hashed lookup of a row of `names`. It is valid until the next call. */
  #toLookup(name: number, octets: Uint8Array): Int32Array {
    const lookup = this.#lookup
    const client = this.#client
    if (octets.length === 4) client.setV4(readWord(octets, 0) >>> 0)
    else client.setV6(octets)
    this.writeLookup(lookup, 0, this.names.get(name, NAME.LOW), 0, client)
    return lookup
  }

  /** The result is valid until the next call. */
  #readAddress(pair: number): Uint8Array {
    const octets = this.#client.v6
    for (let i = 0; i < 16; i++) {
      octets[i] = this.pairs.get(pair, PAIR.ADDRESS + (i >> 2)) >>> (24 - 8 * (i & 3))
    }
    return octets
  }

  /** Returns false after a tenth of a second, because an answer matters more than its record. */
  #lock(): boolean {
    for (let attempt = 0; attempt < SPINS + WAITS; attempt++) {
      const holder = Atomics.compareExchange(this.#shared, SHARED.LOCK, 0, this.#owner)
      if (holder === 0) return true
      if (attempt >= SPINS) Atomics.wait(this.#shared, SHARED.LOCK, holder, WAIT_MS)
    }
    return false
  }

  /** Does nothing unless this thread has the lock. */
  #unlock(): void {
    Atomics.compareExchange(this.#shared, SHARED.LOCK, this.#owner, 0)
  }
}

function hasAddress(words: Int32Array, pair: number, lookups: Int32Array, at: number): boolean {
  const a = pair + PAIR.ADDRESS
  const b = at + LOOKUP.ADDRESS
  return (
    words[a] === lookups[b] &&
    words[a + 1] === lookups[b + 1] &&
    words[a + 2] === lookups[b + 2] &&
    words[a + 3] === lookups[b + 3]
  )
}

function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x85eb_ca6b)
  return product ^ (product >>> 15)
}

function readWord(octets: Uint8Array, at: number): number {
  let word = 0
  for (let i = at; i < at + 4; i++) word = (word << 8) | (octets[i] ?? 0)
  return word
}
