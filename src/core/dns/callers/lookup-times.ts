/**
 * Records when each name last had a lookup of one kind. A server has two such tables, which tell
 * who may keep an instance after it has left the answers (`routing/free-time.ts`):
 *
 * - SRV lookups come from proxies, which need some seconds to act on a change.
 * - A and AAAA lookups come from direct callers, which may keep an address for half a minute.
 *
 * The times are in shared memory, in a fixed array that a name's ID indexes. Two names can share a
 * slot. That only makes a command wait longer than necessary, and saves keys, a lock and expiry.
 */

/** With 1,000 names in use, one idle name in 260 shares its slot with one of them. */
const SLOTS = 1 << 18

export function createLookupTimesMemory(): SharedArrayBuffer {
  return new SharedArrayBuffer(4 * SLOTS)
}

/** One thread's view. `low` is the low word of a `NameId`, and times are Unix seconds. */
export class LookupTimes {
  readonly #times: Uint32Array

  constructor(memory: SharedArrayBuffer) {
    this.#times = new Uint32Array(memory)
  }

  record(low: number, now: number): void {
    // Writing only once per second keeps the threads from competing for the cache line.
    if (this.timeOf(low) !== now) this.#times[low & (SLOTS - 1)] = now
  }

  /** Returns 0 if the name has had no such lookup. */
  timeOf(low: number): number {
    return this.#times[low & (SLOTS - 1)] ?? 0
  }
}
