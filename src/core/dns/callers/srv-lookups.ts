/**
 * Records when each name last had an SRV lookup. Proxies read SRV records and need some time to act
 * on them, so commands with `--wait` wait longer for such a name.
 *
 * The times are in shared memory, in a fixed array that a name's ID indexes. Two names can share a
 * slot. That only makes a command wait longer than necessary, and saves keys, a lock and expiry.
 * Nothing is saved, because proxies ask again within seconds of a restart.
 */
const SLOTS = 1 << 16

/** A name has a proxy if it had an SRV lookup within this time. */
export const SRV_RECENT_MS = 60_000

export function createSrvLookupMemory(): SharedArrayBuffer {
  return new SharedArrayBuffer(4 * SLOTS)
}

/** One thread's view. `low` is the low word of a `NameId`, and times are Unix seconds. */
export class SrvLookups {
  readonly #times: Uint32Array

  constructor(memory: SharedArrayBuffer) {
    this.#times = new Uint32Array(memory)
  }

  record(low: number, now: number): void {
    // Writing only once per second keeps the threads from competing for the cache line.
    if (this.timeOf(low) !== now) this.#times[low & (SLOTS - 1)] = now
  }

  /** Returns 0 if the name has had no SRV lookup. */
  timeOf(low: number): number {
    return this.#times[low & (SLOTS - 1)] ?? 0
  }
}
