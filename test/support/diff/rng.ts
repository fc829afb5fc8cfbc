/** Seeded, reproducible random number generator (32-bit xorshift). */
export class Xorshift32 {
  #state: number

  constructor(seed: number) {
    this.#state = seed | 1
  }

  /** Returns an integer from 0 to `size` − 1. */
  below(size: number): number {
    this.#state ^= this.#state << 13
    this.#state ^= this.#state >>> 17
    this.#state ^= this.#state << 5
    return (this.#state >>> 0) % size
  }

  pick<T>(list: readonly T[]): T {
    const item = list[this.below(list.length)]
    if (item === undefined) throw new Error('nothing to pick from')
    return item
  }
}
