/**
 * Records when each DNS name was last asked for, and by which addresses. `cairn callers`,
 * `--not-asked-for` and `--safe` read it. All times are Unix seconds.
 *
 * The table is in shared memory, so that DNS threads can write it without sending messages. It
 * consists of two hash tables (`RowSet`):
 *
 * - `names` has a row for each name, with the time of its last lookup.
 * - `pairs` has a row for each pair of a name and a client address, with the time at which that
 *   client last asked for that name. The pairs of one name also form a linked list, which begins in
 *   the name's row, so that a name's clients can be listed without a scan.
 *
 * A row is addressed by the index of its first word, and 0 means no row. Variables such as
 * `nameRow` and `pairRow` hold these indexes.
 *
 * Recording a lookup has three cases:
 *
 * 1. The same client has asked for the same name within the last day. This is nearly every lookup.
 *    The thread finds the pair, and writes the time into its row and into the name's row.
 * 2. The name or the pair is new, or older than a day. The thread takes the lock, and adds or
 *    refreshes the row.
 * 3. There is no room, or the lock cannot be had. The lookup is *missed*. Each of the two hash
 *    tables has its own limit, so there are two kinds of miss:
 *    - The name has a row, but the client gets none. That also happens if its address is unknown,
 *      or beyond `NEW_CLIENTS_PER_DAY`. The name's time still advances, and its row notes the miss.
 *      A reader knows that the name is in use, and that its list of clients may be incomplete.
 *    - The name gets no row. Only `nameMissedAt` advances. A reader must then assume that any name
 *      without a row may have been asked for until that time.
 *
 * A full table never evicts a row for a new one. Otherwise a flood of queries with forged sources
 * could push out the one client that asks once a month, and its name would look unused. Rows leave
 * only by age, in `expire`.
 *
 * These rules make the sharing safe:
 *
 * - Adding or removing a row takes the lock.
 * - Only the main thread removes rows. It can therefore read all rows without the lock.
 * - Case 1 writes without the lock. That is safe because rows expire after 35 days at the earliest,
 *   so a row that is at most a day old is not being removed or reused.
 */
import { formatIpBytes, parseIpBytes } from '../../../kernel/ip.ts'
import { DnsClient } from '../message/client.ts'
import { TYPE } from '../protocol.ts'
import { highWordOf, joinWords, lowWordOf, type NameId } from '../table/name-id.ts'
import { ROW, RowSet } from './row-set.ts'
import { createLookupTimesMemory, LookupTimes } from './lookup-times.ts'
import { READERS_MAX } from '../table/layout.ts'

const DAY_SECONDS = 86_400
/** How long a client stays listed after its last lookup. That covers a monthly job. */
export const CLIENT_SECONDS: number = 35 * DAY_SECONDS
/** How long the time of a name's last lookup is kept. That covers a job that runs once a year. */
export const NAME_SECONDS: number = 400 * DAY_SECONDS
/**
 * The most clients that one name can gain in a calendar day. Without this limit, forged sources
 * that ask for one name could fill `pairs`, and no other name could record a new client.
 */
export const NEW_CLIENTS_PER_DAY = 1_024

const { TIME, NEXT } = ROW
/** The fields of a row of `names`, as offsets in words. They follow `TIME` and `NEXT`. */
const NAME = {
  /** The two halves of the name's `NameId`, which is the row's key. `LOW` also picks the bucket. */
  LOW: 2,
  HIGH: 3,
  /** The row of the name's most recently added pair, or 0. `PAIR.SIBLING` leads to the others. */
  FIRST_PAIR: 4,
  /** When a client of this name was last missed, or 0. */
  MISSED_AT: 5,
  /** The day, counted from 1970, on which the name last gained a client. */
  COUNTED_DAY: 6,
  /** The number of clients that the name gained on `COUNTED_DAY`, for `NEW_CLIENTS_PER_DAY`. */
  NEW_CLIENTS: 7,
} as const
/** The fields of a row of `pairs`. Its key is the name's row and the address. */
const PAIR = {
  /** The name's row. A name is removed only after all its pairs, so this row always exists. */
  NAME: 2,
  /** The row of the next pair of the same name, or 0. */
  SIBLING: 3,
  /** Four words with an IPv6 address. An IPv4 address is mapped into IPv6 (RFC 4291 §2.5.5.2). */
  ADDRESS: 4,
} as const
/** The fields that exist once for the whole table. */
const SHARED = {
  /** 0 if the lock is free, and otherwise the `#owner` of the thread that holds it. */
  LOCK: 0,
  /** See `CallerTable.nameMissedAt`. */
  NAME_MISSED_AT: 1,
  WORDS: 2,
} as const
/**
 * The fields of a lookup that waits in a `LookupQueue`. `RowSet.prefetch` steps through a batch of
 * them, and needs each to be as long as a row.
 */
const LOOKUP = {
  /** The two halves of the name's `NameId`. */
  LOW: 0,
  HIGH: 1,
  /** Four words, as in `PAIR.ADDRESS`. */
  ADDRESS: 2,
  /** The hash of the name and the address, which picks the bucket in `pairs`. */
  HASH: 6,
  /** The first row in that bucket. `RowSet.prefetch` fills it in. */
  ROW: 7,
  WORDS: 8,
} as const
export const LOOKUP_WORDS: number = LOOKUP.WORDS
export const QUEUE_WORDS: number = 256 * LOOKUP.WORDS
/** The third word of an IPv4 address that is mapped into IPv6. */
const MAPPED = 0xffff
/** The first word of an unknown address. It is multicast, so no client has it. */
const UNKNOWN = -1
/** Stands for the main thread where a worker's number is expected. */
const MAIN_THREAD = 0xffff
/**
 * The lock is normally held for under a microsecond, so a thread first tries `SPINS` times without
 * sleeping. If the holder has lost the processor, it then sleeps up to `WAITS` times for `WAIT_MS`.
 */
const SPINS = 200
const WAITS = 500
const WAIT_MS = 0.2

export interface CallerLimits {
  readonly namesMax: number
  /** The number of pairs. With 0, no address is kept. */
  readonly pairsMax: number
}

/** The table's memory, which the main thread creates and passes to each DNS thread. */
export interface CallerMemory extends CallerLimits {
  readonly shared: SharedArrayBuffer
  readonly names: SharedArrayBuffer
  readonly pairs: SharedArrayBuffer
  /** The `LookupQueue` of each worker, with `QUEUE_WORDS` each. */
  readonly queues: SharedArrayBuffer
  readonly srvLookups: SharedArrayBuffer
  readonly addressLookups: SharedArrayBuffer
  /** A random part of each hash, so that nobody can choose addresses that share one bucket. */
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
  // Use one hash bucket for every eight names. Hashing spreads even a few names over all buckets,
  // so a larger bucket array would take memory on every server, although few sites come near the
  // limit. Nearly every lookup searches `pairs`, which therefore has a bucket for each row.
  const names = RowSet.createBuffer(namesMax, 8)
  const pairs = RowSet.createBuffer(pairsMax, 1)
  const queues = new SharedArrayBuffer(4 * QUEUE_WORDS * READERS_MAX)
  const srvLookups = createLookupTimesMemory()
  const addressLookups = createLookupTimesMemory()
  return { namesMax, pairsMax, seed, shared, names, pairs, queues, srvLookups, addressLookups }
}

/** One thread's view of the table. `record` does not allocate. */
export class CallerTable {
  /** The time that new lookups get. The thread that owns this view sets it as time passes. */
  now = 1
  readonly names: RowSet
  readonly pairs: RowSet
  readonly srvLookups: LookupTimes
  readonly addressLookups: LookupTimes
  readonly #shared: Int32Array
  readonly #seed: number
  /** The value that this thread writes into the lock. It is never 0. */
  readonly #owner: number
  /** Scratch space, so that recording allocates nothing. */
  readonly #lookup = new Int32Array(LOOKUP.WORDS)
  readonly #client = new DnsClient()

  constructor(memory: CallerMemory, worker: number = MAIN_THREAD) {
    this.names = new RowSet(memory.names, memory.namesMax)
    this.pairs = new RowSet(memory.pairs, memory.pairsMax)
    this.srvLookups = new LookupTimes(memory.srvLookups)
    this.addressLookups = new LookupTimes(memory.addressLookups)
    this.#shared = new Int32Array(memory.shared)
    this.#seed = memory.seed
    this.#owner = worker + 1
    // The worker that this one replaces may have died with the lock.
    this.#unlock()
  }

  /**
   * The time of the latest lookup of any name that has no row, because that name did not fit or has
   * expired. A name without a row may have been asked for until this time. 0 if there is none.
   */
  get nameMissedAt(): number {
    return Atomics.load(this.#shared, SHARED.NAME_MISSED_AT) >>> 0
  }

  /** Records a lookup of the name whose ID has these words. */
  record(low: number, high: number, client: DnsClient): void {
    this.writeLookup(this.#lookup, 0, low, high, client)
    this.recordAll(this.#lookup, LOOKUP.WORDS)
  }

  /** Notes the type of a lookup, which `record` gets too. */
  recordType(low: number, type: number): void {
    if (type === TYPE.A || type === TYPE.AAAA) this.addressLookups.record(low, this.now)
    else if (type === TYPE.SRV) this.srvLookups.record(low, this.now)
  }

  /** Like `record`, for a use that is no DNS query. Without `octets`, the client is unknown. */
  recordFrom(id: NameId, octets: Uint8Array | undefined): void {
    if (octets === undefined) this.#client.clearAddress()
    else this.#setClient(octets)
    this.record(lowWordOf(id), highWordOf(id), this.#client)
  }

  /** Writes a lookup into the `LOOKUP_WORDS` words from `at`, for a later `recordAll`. */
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

  /**
   * Records the lookups in the words before `end`. This runs for every DNS answer, so it handles
   * case 1 inline, and leaves the others to `#recordOne`.
   */
  recordAll(lookups: Int32Array, end: number): void {
    const { names, pairs, now } = this
    const { words: nameWords, times: nameTimes } = names
    const { words, times } = pairs
    const recent = Math.max(1, now - DAY_SECONDS)
    // While `pairs` is full, as in a flood, most lookups find no pair and have to search `names`.
    if (pairs.isFull) names.prefetch(lookups, end, LOOKUP.LOW, LOOKUP.ROW)
    pairs.prefetch(lookups, end, LOOKUP.HASH, LOOKUP.ROW)
    for (let at = 0; at < end; at += LOOKUP.WORDS) {
      // Find a candidate by the address's last word alone, and then compare its whole key. The pair
      // leads to the name's row, so `names` needs no search.
      const last = lookups[at + LOOKUP.ADDRESS + 3]
      let pairRow = lookups[at + LOOKUP.ROW] ?? 0
      while (pairRow !== 0 && words[pairRow + PAIR.ADDRESS + 3] !== last)
        pairRow = words[pairRow + NEXT] ?? 0
      const time = times[pairRow + TIME] ?? 0
      const nameRow = words[pairRow + PAIR.NAME] ?? 0
      const isKnown =
        time >= recent &&
        nameWords[nameRow + NAME.LOW] === lookups[at + LOOKUP.LOW] &&
        nameWords[nameRow + NAME.HIGH] === lookups[at + LOOKUP.HIGH] &&
        hasAddress(words, pairRow, lookups, at)
      if (!isKnown) this.#recordOne(lookups, at, recent, pairRow !== 0)
      else if (time < now) {
        times[pairRow + TIME] = now
        if ((nameTimes[nameRow + TIME] ?? 0) < now) nameTimes[nameRow + TIME] = now
      }
    }
  }

  /** Returns the time of a name's last lookup, or 0. */
  timeOf(id: NameId): number {
    const nameRow = this.#findName(lowWordOf(id), highWordOf(id), 1)
    return nameRow && this.names.timeOf(nameRow)
  }

  /** Returns a name with the clients that have asked at `from` or later. */
  read(id: NameId, from: number): NameRow | undefined {
    const nameRow = this.#findName(lowWordOf(id), highWordOf(id), 1)
    return nameRow === 0 ? undefined : this.readRow(nameRow, from)
  }

  /** Like `read`, for a row of `names`. */
  readRow(nameRow: number, from: number): NameRow {
    const { names, pairs } = this
    const clients: ClientTime[] = []
    let pairRow = from === Infinity ? 0 : Atomics.load(names.words, nameRow + NAME.FIRST_PAIR)
    for (; pairRow !== 0; pairRow = pairs.get(pairRow, PAIR.SIBLING)) {
      if (pairs.timeOf(pairRow) >= from)
        clients.push([formatIpBytes(this.#readAddress(pairRow)), pairs.timeOf(pairRow)])
    }
    const id = joinWords(names.get(nameRow, NAME.LOW), names.get(nameRow, NAME.HIGH))
    return [id, names.timeOf(nameRow), names.timeOf(nameRow, NAME.MISSED_AT), clients]
  }

  /** Returns when an address last asked for a row of `names`, or 0. */
  clientTimeOf(nameRow: number, octets: Uint8Array): number {
    const pairRow = this.#findPair(nameRow, this.#toLookup(nameRow, octets), 0)
    return pairRow && this.pairs.timeOf(pairRow)
  }

  /**
   * Adds a row from the saved file. Its clients are not new, so the daily limit ignores them.
   *
   * The file has no types, so the last lookup counts as one of an address. Its caller may keep that
   * address for a while, whereas a proxy asks again within seconds of a restart.
   */
  restore([id, time, missedAt, clients]: NameRow): void {
    if (this.addressLookups.timeOf(lowWordOf(id)) < time)
      this.addressLookups.record(lowWordOf(id), time)
    const nameRow = this.#putName(lowWordOf(id), highWordOf(id), time)
    if (nameRow === 0) return
    this.names.advance(nameRow, NAME.MISSED_AT, missedAt)
    for (const [address, askedAt] of clients) {
      const octets = parseIpBytes(address)
      if (octets === undefined) continue
      this.#putPair(nameRow, askedAt, this.#toLookup(nameRow, octets), 0)
      this.names.words[nameRow + NAME.NEW_CLIENTS] = 0
    }
  }

  /**
   * Removes the expired rows, and yields between names so that the main thread can do other work.
   * If `names` is over 90% full, names expire as early as clients, to make room.
   */
  *expire(): Generator<undefined, void> {
    const { names, now } = this
    const isCrowded = names.size > 0.9 * names.capacity
    const oldest = now - (isCrowded ? CLIENT_SECONDS : NAME_SECONDS)
    for (const nameRow of names.list()) {
      yield* this.#removePairs(nameRow, now - CLIENT_SECONDS)
      if (names.timeOf(nameRow) >= oldest || !this.#lock()) continue
      // A worker may have refreshed the name or added a pair before this thread got the lock.
      if (names.timeOf(nameRow) < oldest && names.get(nameRow, NAME.FIRST_PAIR) === 0) {
        this.#missName(names.timeOf(nameRow))
        names.remove(nameRow, names.get(nameRow, NAME.LOW))
      }
      this.#unlock()
    }
  }

  /** Removes all clients, and keeps the times. */
  *forgetClients(): Generator<undefined, void> {
    for (const nameRow of this.names.list()) {
      yield* this.#removePairs(nameRow, Infinity)
      this.names.words[nameRow + NAME.NEW_CLIENTS] = 0
      this.names.words[nameRow + NAME.MISSED_AT] = 0
    }
  }

  /** Moves times in the future to `now`, after the clock has been set back. */
  clampTimes(): void {
    const { names, pairs, now } = this
    const clamp = (set: RowSet, row: number, field: number): void => {
      if (set.timeOf(row, field) > now) set.times[row + field] = now
    }
    for (const pairRow of pairs.list()) clamp(pairs, pairRow, TIME)
    for (const nameRow of names.list()) {
      clamp(names, nameRow, TIME)
      clamp(names, nameRow, NAME.MISSED_AT)
    }
    if (this.nameMissedAt > now) Atomics.store(this.#shared, SHARED.NAME_MISSED_AT, now)
  }

  /**
   * Returns the row of a name that was asked for at `from` or later, or 0. A worker without the
   * lock may come across a row that is being reused for another name. Such a row has the time 0
   * until its key is complete, so the time is read before the key.
   */
  #findName(low: number, high: number, from: number): number {
    const { words, times } = this.names
    let row = this.names.first(low)
    for (; row !== 0; row = words[row + NEXT] ?? 0) {
      if ((times[row + TIME] ?? 0) < from) continue
      if (words[row + NAME.LOW] === low && words[row + NAME.HIGH] === high) break
    }
    return row
  }

  #findPair(nameRow: number, lookups: Int32Array, at: number): number {
    const { words } = this.pairs
    let row = this.pairs.first(lookups[at + LOOKUP.HASH] ?? 0)
    for (; row !== 0; row = words[row + NEXT] ?? 0) {
      if (words[row + PAIR.NAME] === nameRow && hasAddress(words, row, lookups, at)) break
    }
    return row
  }

  /**
   * Records one lookup in any of the three cases. `mayBeKnown` is false if the caller has already
   * seen that the pair has no row. Rows from the time `recent` on are refreshed without the lock.
   */
  #recordOne(lookups: Int32Array, at: number, recent: number, mayBeKnown: boolean): void {
    const { names, pairs, now } = this
    const low = lookups[at + LOOKUP.LOW] ?? 0
    const high = lookups[at + LOOKUP.HIGH] ?? 0
    const nameRow = this.#findName(low, high, recent) || this.#putName(low, high, now)
    if (nameRow === 0) return
    names.advance(nameRow, TIME, now)
    if (pairs.capacity === 0) return
    const pairRow = mayBeKnown ? this.#findPair(nameRow, lookups, at) : 0
    if (pairs.timeOf(pairRow) >= recent) pairs.advance(pairRow, TIME, now)
    else if (pairRow !== 0 || this.#hasRoom(nameRow)) this.#putPair(nameRow, now, lookups, at)
    else names.advance(nameRow, NAME.MISSED_AT, now)
  }

  /** Returns true if a name may gain a client: `pairs` has room, and so has its daily limit. */
  #hasRoom(nameRow: number): boolean {
    const { names } = this
    if (this.pairs.isFull) return false
    const isSameDay = names.get(nameRow, NAME.COUNTED_DAY) === Math.floor(this.now / DAY_SECONDS)
    return !isSameDay || names.get(nameRow, NAME.NEW_CLIENTS) < NEW_CLIENTS_PER_DAY
  }

  /** Adds or refreshes a name. Returns its row, or 0 if it does not fit. */
  #putName(low: number, high: number, time: number): number {
    const { names } = this
    const isLocked = this.#lock()
    let nameRow = isLocked ? this.#findName(low, high, 1) : 0
    if (nameRow !== 0) names.advance(nameRow, TIME, time)
    else if (!isLocked || names.isFull) this.#missName(time)
    else {
      nameRow = names.allocate()
      names.words[nameRow + NAME.LOW] = low
      names.words[nameRow + NAME.HIGH] = high
      names.publish(nameRow, low, time)
    }
    this.#unlock()
    return nameRow
  }

  #missName(time: number): void {
    if (this.nameMissedAt < time) Atomics.store(this.#shared, SHARED.NAME_MISSED_AT, time)
  }

  /** Adds or refreshes a pair under the lock. If that fails, notes the miss in the name's row. */
  #putPair(nameRow: number, time: number, lookups: Int32Array, at: number): void {
    const { names, pairs } = this
    const from = at + LOOKUP.ADDRESS
    if (lookups[from] === UNKNOWN) return names.advance(nameRow, NAME.MISSED_AT, time)
    const isLocked = this.#lock()
    const found = this.#findPair(nameRow, lookups, at)
    if (isLocked && found !== 0) pairs.advance(found, TIME, time)
    else if (!isLocked || !this.#hasRoom(nameRow)) names.advance(nameRow, NAME.MISSED_AT, time)
    else {
      const pairRow = pairs.allocate()
      pairs.words[pairRow + PAIR.NAME] = nameRow
      pairs.words[pairRow + PAIR.SIBLING] = names.get(nameRow, NAME.FIRST_PAIR)
      for (let i = 0; i < 4; i++) pairs.words[pairRow + PAIR.ADDRESS + i] = lookups[from + i] ?? 0
      pairs.publish(pairRow, lookups[at + LOOKUP.HASH] ?? 0, time)
      Atomics.store(names.words, nameRow + NAME.FIRST_PAIR, pairRow)
      const day = Math.floor(this.now / DAY_SECONDS)
      const newClients =
        names.get(nameRow, NAME.COUNTED_DAY) === day ? names.get(nameRow, NAME.NEW_CLIENTS) : 0
      names.words[nameRow + NAME.COUNTED_DAY] = day
      names.words[nameRow + NAME.NEW_CLIENTS] = newClients + 1
    }
    this.#unlock()
  }

  /** Removes the clients of a name that last asked before `oldest`. */
  *#removePairs(nameRow: number, oldest: number): Generator<undefined, void> {
    const { names, pairs } = this
    let previous = 0
    const next = (): number =>
      previous === 0 ? names.get(nameRow, NAME.FIRST_PAIR) : pairs.get(previous, PAIR.SIBLING)
    for (let pairRow = next(); pairRow !== 0; pairRow = next()) {
      if (pairs.timeOf(pairRow) >= oldest) previous = pairRow
      else if (!this.#lock()) yield undefined
      else {
        // A worker may have added or refreshed a pair meanwhile.
        if (pairRow === next() && pairs.timeOf(pairRow) < oldest)
          this.#removePair(nameRow, previous, pairRow)
        this.#unlock()
      }
    }
    yield undefined
  }

  #removePair(nameRow: number, previous: number, pairRow: number): void {
    const { names, pairs } = this
    const sibling = pairs.get(pairRow, PAIR.SIBLING)
    if (previous === 0) names.words[nameRow + NAME.FIRST_PAIR] = sibling
    else pairs.words[previous + PAIR.SIBLING] = sibling
    pairs.remove(pairRow, this.#toLookup(nameRow, this.#readAddress(pairRow))[LOOKUP.HASH] ?? 0)
  }

  /** Returns a hashed lookup of a row of `names`. It is valid until the next call. */
  #toLookup(nameRow: number, octets: Uint8Array): Int32Array {
    const lookup = this.#lookup
    this.#setClient(octets)
    this.writeLookup(lookup, 0, this.names.get(nameRow, NAME.LOW), 0, this.#client)
    return lookup
  }

  #setClient(octets: Uint8Array): void {
    if (octets.length === 4) this.#client.setV4(readWord(octets, 0) >>> 0)
    else this.#client.setV6(octets)
  }

  /** Returns the 16 octets of a pair's address. They are valid until the next call. */
  #readAddress(pairRow: number): Uint8Array {
    const octets = this.#client.v6
    for (let i = 0; i < 16; i++) {
      octets[i] = this.pairs.get(pairRow, PAIR.ADDRESS + (i >> 2)) >>> (24 - 8 * (i & 3))
    }
    return octets
  }

  /**
   * Takes the lock. Gives up and returns false after a tenth of a second, because answering queries
   * matters more than recording them.
   */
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

function hasAddress(words: Int32Array, pairRow: number, lookups: Int32Array, at: number): boolean {
  const a = pairRow + PAIR.ADDRESS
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
