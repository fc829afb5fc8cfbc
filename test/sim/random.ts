import { SeededRng } from '../../src/kernel/rng.ts'

/**
 * Seeded random source for scenarios. Forked by label, so an extra draw in one place does not shift
 * the others.
 */
export class SimRandom {
  readonly #seed: number
  readonly #rng: SeededRng

  constructor(seed: number) {
    this.#seed = seed
    this.#rng = new SeededRng(seed)
  }

  fork(label: string): SimRandom {
    let hash = this.#seed | 0
    for (const char of label) hash = Math.imul(hash ^ (char.codePointAt(0) ?? 0), 0x01000193)
    return new SimRandom(hash)
  }

  coin(probability: number): boolean {
    return this.#rng.f64() < probability
  }

  /** Returns an integer between min and max, inclusive. */
  between(min: number, max: number): number {
    return min + Math.floor(this.#rng.f64() * (max - min + 1))
  }

  pick<T>(choices: readonly T[]): T {
    if (choices.length === 0) throw new Error('nothing to pick')
    return (choices[this.between(0, choices.length - 1)] ?? choices[0]) as T
  }
}
