import type { DnsClient } from '../message/client.ts'
import { LOOKUP_WORDS, QUEUE_WORDS, CallerTable, type CallerMemory } from './caller-table.ts'

/**
 * The first lookups after each tick are recorded at once instead of being queued. A quiet server
 * never has more, so its lookups can be read as soon as they are answered.
 */
const DIRECT_MAX = 32
/** The queue's last slot holds no lookup. Its first word is the number of words in use. */
const END = QUEUE_WORDS - LOOKUP_WORDS

/**
 * Collects a busy thread's lookups, and records them when the queue is full or at the next tick.
 * Recording a lookup mostly waits for memory, and in a batch the processor overlaps those waits.
 * The queue is in shared memory, so the thread that replaces a dead one records what that one left.
 */
export class LookupQueue {
  readonly #table: CallerTable
  readonly #words: Int32Array
  #directLeft = 0

  constructor(memory: CallerMemory, worker: number) {
    this.#table = new CallerTable(memory, worker)
    this.#words = new Int32Array(memory.queues, 4 * QUEUE_WORDS * worker, QUEUE_WORDS)
  }

  record(low: number, high: number, client: DnsClient): void {
    const words = this.#words
    const at = words[END] ?? 0
    this.#table.writeLookup(words, at, low, high, client)
    words[END] = at + LOOKUP_WORDS
    if (at + LOOKUP_WORDS === END || this.#directLeft > 0) this.flush()
  }

  recordType(low: number, type: number): void {
    this.#table.recordType(low, type)
  }

  /** Sets the time in Unix seconds. Call it before the first lookup, and several times a second. */
  tick(now: number): void {
    this.#table.now = now
    this.flush()
    this.#directLeft = DIRECT_MAX
  }

  flush(): void {
    this.#table.recordAll(this.#words, this.#words[END] ?? 0)
    this.#words[END] = 0
    this.#directLeft--
  }
}
