import { SeededRng } from '../../src/kernel/rng.ts'

/** The seed of property tests and random input. The nightly job sets a new one. */
export const SEED: number = Number(process.env['TESTS_SEED'] ?? 1)
if (!Number.isSafeInteger(SEED)) throw new Error('TESTS_SEED must be an integer')

/** Returns random bytes that depend only on the seed and the arguments. */
export function seededBytes(length: number, variant: number = length): Buffer {
  const rng = new SeededRng(SEED * 65_537 + variant)
  return Buffer.from(Uint8Array.from({ length }, () => rng.u32()))
}
