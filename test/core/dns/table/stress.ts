import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { Arena } from '../../../../src/core/dns/table/arena.ts'
import {
  createTable,
  clearReaderSlot,
  type TableMemory,
} from '../../../../src/core/dns/table/memory.ts'
import { NameIndex } from '../../../../src/core/dns/table/name-index.ts'
import type { ReaderCounts, CheckingData } from './checking-reader.ts'
import { blockKeyOf, writeBlock } from './checked-block.ts'

export interface StressOptions {
  /** Whether the readers have checked enough blocks. */
  readonly isEnough: (checked: number) => boolean
  readonly readers: number
  readonly isGuarded: boolean
  /** Number of checked blocks after which a reader is terminated and replaced. */
  readonly killAfter: number
  readonly seed: number
}

export interface StressResult extends ReaderCounts {
  readonly writes: number
  readonly kills: number
  /** Bytes still awaiting reclamation after all readers have exited. */
  readonly waitingBytes: number
  readonly reachedBytes: number
}

const NAMES = 5_000
const TABLE_BYTES = 1 << 26
const CROWDED_BYTES = TABLE_BYTES / 4
/** Number of writes between two checks for messages from the readers. */
const BATCH = 500

/** Runs a writer that churns at full speed against readers that verify every block they find. */
export async function stress(options: StressOptions): Promise<StressResult> {
  const memory = createTable(TABLE_BYTES, 3, options.seed)
  const writer = new Churn(memory, options.seed)
  const control = new Int32Array(new SharedArrayBuffer(8))
  const results: ReaderCounts[] = []
  const running = Array.from({ length: options.readers }, (_, i) => start(i))
  function start(reader: number): Worker {
    const workerData: CheckingData = {
      table: memory.buffer,
      control: control.buffer,
      names: NAMES,
      reader,
      isGuarded: options.isGuarded,
    }
    const worker = new Worker(new URL('./checking-reader.ts', import.meta.url), { workerData })
    worker.on('message', (checked: ReaderCounts) => results.push(checked))
    return worker
  }
  await Promise.all(running.map((worker) => once(worker, 'online')))
  let checked = 0
  let kills = 0
  while (!options.isEnough(checked) && results.length === 0) {
    for (let i = 0; i < BATCH; i++) writer.step()
    await new Promise(setImmediate)
    // A reader that is descheduled inside its guard holds back every block retired in the meantime.
    while (writer.isBacklogged && results.length === 0) await new Promise(setImmediate)
    checked += Atomics.exchange(control, 1, 0)
    if (checked < (kills + 1) * options.killAfter) continue
    const reader = kills++ % running.length
    await running[reader]?.terminate()
    clearReaderSlot(memory, reader)
    running[reader] = start(reader)
  }
  Atomics.store(control, 0, 1)
  for (const worker of running) if (worker.threadId > 0) await once(worker, 'exit')
  return { ...sum(results), ...writer.end(), kills }
}

function sum(results: readonly ReaderCounts[]): ReaderCounts {
  return results.reduce(
    (all, counts) => ({
      looks: all.looks + counts.looks,
      found: all.found + counts.found,
      torn: all.torn + counts.torn,
    }),
    { looks: 0, found: 0, torn: 0 },
  )
}

/** Adds, updates and removes names. Block sizes and the number of names drift over time. */
class Churn {
  readonly #memory: TableMemory
  readonly #arena: Arena
  readonly #index: NameIndex
  readonly #rng: SeededRng
  readonly #keys = Array.from({ length: NAMES }, (_, n) => blockKeyOf(n))
  #writes = 0

  constructor(memory: TableMemory, seed: number) {
    this.#memory = memory
    this.#arena = new Arena(memory)
    this.#index = new NameIndex(memory, this.#arena)
    this.#rng = new SeededRng(seed)
  }

  step(): void {
    const rng = this.#rng
    const phase = Math.floor(this.#writes++ / 20_000) % 4
    const n = rng.u32() % NAMES
    const key = this.#keys[n] ?? blockKeyOf(n)
    // In every other phase most names are removed, so that segments are swept and split again.
    if (rng.u32() % 10 < (phase % 2 === 0 ? 2 : 6)) this.#retire(this.#index.remove(key))
    else {
      const words = 4 + (rng.u32() % (phase < 2 ? 100 : 700))
      this.#retire(this.#index.put(key, writeBlock(this.#memory, this.#arena, n, words)))
    }
    if (this.#writes % 8 === 0) this.#arena.reclaim()
  }

  /** Whether too much memory still awaits readers after reclaiming as much as possible. */
  get isBacklogged(): boolean {
    if (this.#arena.retiredBytes < CROWDED_BYTES) return false
    for (let i = 0; i < BATCH; i++) this.#arena.reclaim()
    return this.#arena.retiredBytes >= CROWDED_BYTES
  }

  end(): Pick<StressResult, 'writes' | 'waitingBytes' | 'reachedBytes'> {
    const { retiredCount, peakBytes: reachedBytes } = this.#arena
    for (let i = 0; i <= retiredCount; i++) this.#arena.reclaim()
    return { writes: this.#writes, waitingBytes: this.#arena.retiredBytes, reachedBytes }
  }

  #retire(block: number): void {
    if (block !== 0) this.#arena.retire(block)
  }
}
