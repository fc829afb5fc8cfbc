import { formatName } from '../name.ts'
import {
  TOP_NAMES_BYTES,
  MinuteBucket,
  MINUTE_MS,
  NAME_BYTES,
  TOP_NAME_SLOTS,
} from './minute-bucket.ts'

/**
 * Maximum attempts to copy a worker's counts consistently. Writes take under a microsecond, so the
 * next attempt usually succeeds.
 */
const COPY_ATTEMPTS = 100

/** The most queried DNS names of the last one to two minutes. */
export interface TopNames {
  /** Length of the period that the counts cover. */
  readonly seconds: number
  /** The most queries that a name, listed or not, may have lost when other names displaced it. */
  readonly uncounted: number
  /** Names in descending order of query count, lower-case and with a trailing dot. */
  readonly names: readonly { readonly name: string; readonly count: number }[]
}

/**
 * Sums the name counts in the shared memory of all workers. `sinceMs` is the time at which they
 * started counting.
 */
export function readTopNames(
  memories: readonly SharedArrayBuffer[],
  wallMs: number,
  sinceMs: number,
): TopNames {
  const now = Math.floor(wallMs / MINUTE_MS)
  const sums = new Map<string, number>()
  let uncounted = 0
  for (const memory of memories) {
    const copy = takeSnapshot(memory)
    if (copy === undefined) continue
    for (const bucket of [new MinuteBucket(copy, 0), new MinuteBucket(copy, 1)]) {
      const age = now - (bucket.number[0] ?? 0)
      if (age !== 0 && age !== 1) continue
      addTo(sums, bucket)
      uncounted += Math.max(...bucket.inherited)
    }
  }
  const names = Array.from(sums, ([name, count]) => ({ name, count }))
  const from = Math.max(sinceMs, (now - 1) * MINUTE_MS)
  return {
    seconds: Math.max(1, (wallMs - from) / 1_000),
    uncounted,
    names: names.toSorted((a, b) => b.count - a.count || (a.name < b.name ? -1 : 1)),
  }
}

function addTo(sums: Map<string, number>, { counts, inherited, names }: MinuteBucket): void {
  for (let slot = 0; slot < TOP_NAME_SLOTS; slot++) {
    // A name that recently took over a slot inherited most of its count from other names.
    const count = (counts[slot] ?? 0) - (inherited[slot] ?? 0)
    if (count <= 0) continue
    const name = formatName(names.slice(slot * NAME_BYTES, (slot + 1) * NAME_BYTES)) || '.'
    sums.set(name, (sums.get(name) ?? 0) + count)
  }
}

/**
 * Returns a consistent copy of a worker's counts, or undefined if the worker exited during a write.
 */
function takeSnapshot(memory: SharedArrayBuffer): SharedArrayBuffer | undefined {
  const sequence = new Int32Array(memory, 0, 1)
  for (let i = 0; i < COPY_ATTEMPTS; i++) {
    const before = Atomics.load(sequence, 0)
    const copy = memory.slice(0, TOP_NAMES_BYTES)
    if (before % 2 === 0 && Atomics.load(sequence, 0) === before) return copy
  }
  return undefined
}
