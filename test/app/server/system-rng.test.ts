import { expect, test } from 'vitest'
import { newWriteId } from '../../../src/core/store/ids.ts'
import { CryptoRng } from '../../../src/adapters/dns/forward/crypto-rng.ts'

test('separate generators produce unique ids', () => {
  const ids = Array.from({ length: 10_000 }, () => newWriteId(new CryptoRng()))
  expect(new Set(ids).size).toBe(ids.length)
})

test('random values are uniformly distributed', () => {
  const rng = new CryptoRng()
  const shares = Array.from({ length: 10_000 }, () => rng.f64())
  expect(Math.min(...shares)).toBeGreaterThanOrEqual(0)
  expect(Math.max(...shares)).toBeLessThan(1)
  // With 10,000 uniform samples, a decile deviates this much in fewer than one of 10^40 runs.
  for (let tenth = 0; tenth < 10; tenth++) {
    const many = shares.filter((share) => Math.floor(share * 10) === tenth).length
    expect(Math.abs(many - 1_000)).toBeLessThan(420)
  }
})
