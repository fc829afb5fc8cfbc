import { describe, expect, test } from 'vitest'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { WeightedSampler } from '../../../../src/core/dns/selection/weighted-sampler.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture } from './fixture.ts'

/** Returns the cumulative weights in the layout of the zone table. */
function sumsOf(weights: readonly number[]): DataView {
  const view = new DataView(new ArrayBuffer(weights.length * 8))
  let sum = 0
  for (const [i, weight] of weights.entries()) {
    sum += weight
    view.setFloat64(i * 8, sum, true)
  }
  return view
}

/** Returns the chi-square statistic of the counts against the expected shares. */
function chiSquare(counts: readonly number[], shares: readonly number[]): number {
  const total = counts.reduce((a, b) => a + b, 0)
  return counts.reduce((sum, count, i) => {
    const expected = total * (shares[i] ?? 0)
    return sum + (count - expected) ** 2 / expected
  }, 0)
}

/**
 * Returns the 99.9th percentile of chi-square for `df` degrees of freedom (Wilson and Hilferty,
 * 1931).
 */
function boundOf(df: number): number {
  const c = 2 / (9 * df)
  return df * (1 - c + 3.09 * Math.sqrt(c)) ** 3
}

/**
 * Returns every ordered choice of `k` items with its probability under weighted sampling without
 * replacement.
 */
function ordered(weights: readonly number[], k: number): Map<string, number> {
  const found = new Map<string, number>()
  const go = (picked: readonly number[], probability: number): void => {
    if (picked.length === k) {
      found.set(picked.join(), probability)
      return
    }
    const left = weights.reduce((sum, weight, i) => (picked.includes(i) ? sum : sum + weight), 0)
    for (const [i, weight] of weights.entries()) {
      if (!picked.includes(i)) go([...picked, i], (probability * weight) / left)
    }
  }
  go([], 1)
  return found
}

describe('weighted choice', () => {
  const draws = 40_000

  test.each([
    ['equal weights', [1, 1, 1, 1, 1], 1],
    ['three of five equals', [2, 2, 2, 2, 2], 3],
    ['all of four equals', [1, 1, 1, 1], 4],
    ['1:1:2:4', [1, 1, 2, 4], 1],
    ['very unequal', [0.01, 1, 99], 1],
    ['two of four', [1, 1, 2, 4], 2],
    ['three of four', [4, 2, 1, 1], 3],
    ['all of three, in weighted order', [1, 2, 3], 3],
    ['two of six, by rejection sampling', [1, 2, 3, 4, 5, 6], 2],
    ['three of seven', [1, 1, 1, 10, 10, 1, 1], 3],
  ])('%s: matches weighted sampling without replacement', (_, weights, k) => {
    const sampler = new WeightedSampler(new SeededRng(20_261_101))
    const table = sumsOf(weights)
    const expected = ordered(weights, k)
    const counts = new Map<string, number>()
    for (let i = 0; i < draws; i++) {
      expect(sampler.pick(table, 0, weights.length, k)).toBe(k)
      const id = sampler.picked.slice(0, k).join()
      counts.set(id, (counts.get(id) ?? 0) + 1)
    }
    expect([...counts.keys()].filter((id) => !expected.has(id))).toEqual([])
    const keys = [...expected.keys()].filter((id) => (expected.get(id) ?? 0) * draws >= 5)
    const chi = chiSquare(
      keys.map((id) => counts.get(id) ?? 0),
      keys.map((id) => expected.get(id) ?? 0),
    )
    expect(chi).toBeLessThan(boundOf(keys.length - 1))
  })

  test.each([
    [0, 5, 0],
    [1, 5, 1],
    [5, 5, 5],
    [9, 5, 5],
    [-1, 5, 0],
    [3, 0, 0],
  ])('picking %i of %i gives %i distinct items', (count, size, picked) => {
    const sampler = new WeightedSampler(new SeededRng(1))
    const n = sampler.pick(sumsOf(Array<number>(size).fill(1)), 0, size, count)
    expect(n).toBe(picked)
    expect(new Set(sampler.picked.slice(0, n)).size).toBe(n)
  })

  test('picks from ten thousand items are distinct', () => {
    const sampler = new WeightedSampler(new SeededRng(1))
    const size = 10_000
    const table = sumsOf(Array.from({ length: size }, (_, i) => 1 + (i % 7)))
    for (const count of [1, 8, 100, 4_999, 5_000, 5_001, 10_000]) {
      expect(sampler.pick(table, 0, size, count)).toBe(count)
      expect(new Set(sampler.picked.slice(0, count)).size).toBe(count)
    }
  })
})

test('in a large pick, items after the first 256 are chosen uniformly', () => {
  const sampler = new WeightedSampler(new SeededRng(7))
  const table = sumsOf(Array.from({ length: 1_000 }, (_, i) => (i < 10 ? 100 : 1)))
  const counted = Array<number>(1_000).fill(0)
  for (let n = 0; n < 2_000; n++) {
    sampler.pick(table, 0, 1_000, 600)
    for (let i = 0; i < 600; i++) {
      const pick = sampler.picked[i] ?? 0
      counted[pick] = (counted[pick] ?? 0) + 1
    }
  }
  const rest = counted.slice(10)
  expect(counted.slice(0, 10).every((count) => count > 1_990)).toBe(true)
  expect(Math.min(...rest)).toBeGreaterThan(1_000)
  expect(Math.max(...rest)).toBeLessThan(1_400)
})

describe('through DNS queries', () => {
  test('weights 1:3 become answers 1:3, one at a time', () => {
    const fixture = new DnsFixture()
    fixture.put(ref('w'), [at('10.1.0.1', { weight: 1 }), at('10.2.0.1', { weight: 3 })])
    const counts = [0, 0]
    for (let i = 0; i < 10_000; i++) {
      const which = fixture.lookup('w.nacos') === '10.1.0.1' ? 0 : 1
      counts[which] = (counts[which] ?? 0) + 1
    }
    expect(chiSquare(counts, [0.25, 0.75])).toBeLessThan(boundOf(1))
  })

  test('two ports on one address weigh as much as one of twice the weight', () => {
    const fixture = new DnsFixture()
    fixture.put(ref('w'), [
      at('10.1.0.1', { port: 1 }),
      at('10.1.0.1', { port: 2 }),
      at('10.2.0.1', { weight: 6 }),
    ])
    const counts = [0, 0]
    for (let i = 0; i < 10_000; i++) {
      const which = fixture.lookup('w.nacos') === '10.1.0.1' ? 0 : 1
      counts[which] = (counts[which] ?? 0) + 1
    }
    expect(chiSquare(counts, [0.25, 0.75])).toBeLessThan(boundOf(1))
  })

  test('with equal weights, eight of twelve are returned and each is first equally often', () => {
    const fixture = new DnsFixture()
    const ips = Array.from({ length: 12 }, (_, i) => `10.${i}.0.1`)
    fixture.put(
      ref('w'),
      ips.map((ip) => at(ip)),
    )
    const first = Array<number>(12).fill(0)
    const counted = Array<number>(12).fill(0)
    for (let i = 0; i < 6_000; i++) {
      for (const [k, { data }] of fixture.query('w.nacos').answers.entries()) {
        const which = ips.indexOf(data)
        counted[which] = (counted[which] ?? 0) + 1
        if (k === 0) first[which] = (first[which] ?? 0) + 1
      }
    }
    const even = Array<number>(12).fill(1 / 12)
    expect(chiSquare(first, even)).toBeLessThan(boundOf(11))
    expect(chiSquare(counted, even)).toBeLessThan(boundOf(11))
  })

  test('the first SRV is a weighted pick, too', () => {
    const fixture = new DnsFixture()
    fixture.put(ref('w'), [at('10.1.0.1', { weight: 1 }), at('10.2.0.1', { weight: 4 })])
    const counts = [0, 0]
    for (let i = 0; i < 5_000; i++) {
      const which = fixture.query('w.nacos', 'SRV').answers[0]?.data.includes('10-1-0-1') ? 0 : 1
      counts[which] = (counts[which] ?? 0) + 1
    }
    expect(chiSquare(counts, [0.2, 0.8])).toBeLessThan(boundOf(1))
  })
})
