import { expect, test } from 'vitest'
import { CryptoRng } from '../../../../src/adapters/dns/forward/crypto-rng.ts'
import { FakeUpstream } from './fake-upstream.ts'
import { ForwarderFixture } from './forwarder-fixture.ts'

const QUERIES = 10_000
const BINS = 32
/** χ² with 31 degrees of freedom exceeds this value about once in a million runs. */
const CHI_SQUARE_MAX = 80

/** Returns χ² for values that should be uniformly distributed over `[low, high)`. */
function chiSquare(values: readonly number[], low: number, high: number): number {
  const bins = Array<number>(BINS).fill(0)
  for (const value of values) {
    const bin = Math.floor(((value - low) * BINS) / (high - low))
    bins[bin] = (bins[bin] ?? 0) + 1
  }
  const expected = values.length / BINS
  return bins.reduce((sum, count) => sum + (count - expected) ** 2 / expected, 0)
}

// RFC 5452 §9 lists the values that a spoofer must guess.
test('ID, port and letter case are random and uniformly distributed across queries', async () => {
  await using upstream = await FakeUpstream.start()
  using fixture = new ForwarderFixture([upstream])
  for (let i = 0; i < QUERIES / 50; i++) {
    const batch = Array.from({ length: 50 }, (_, j) =>
      fixture.resolve(`n${i}x${j}.entropy.example.`),
    )
    await Promise.all(batch)
  }
  const ids = upstream.heard.map(({ id }) => id)
  const ports = upstream.heard.map(({ port }) => port)
  const mixed = upstream.heard.flatMap(({ name }) => name.slice(-17).match(/[a-z]/gi) ?? [])
  expect(ids.length).toBeGreaterThanOrEqual(QUERIES)
  expect(chiSquare(ids, 0, 65_536)).toBeLessThan(CHI_SQUARE_MAX)
  // The system's ephemeral range, such as 32,768 to 60,999. Linux prefers even ports for unbound
  // sockets.
  const low = Math.min(...ports)
  const high = Math.max(...ports) + 1
  expect(high - low).toBeGreaterThan(16_000)
  expect(chiSquare(ports, low, high)).toBeLessThan(CHI_SQUARE_MAX)
  expect(new Set(ports).size).toBeGreaterThan(QUERIES * 0.8)
  const upper = mixed.filter((letter) => letter < 'a').length
  expect(Math.abs(upper / mixed.length - 0.5)).toBeLessThan(0.02)
  // Neither value is predictable from its predecessor.
  expect(Math.abs(correlation(ids))).toBeLessThan(0.1)
  expect(Math.abs(correlation(ports))).toBeLessThan(0.1)
})

/** Returns the lag-1 autocorrelation of the values. */
function correlation(values: readonly number[]): number {
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length
  let covariance = 0
  let variance = 0
  for (const [i, value] of values.entries()) {
    variance += (value - mean) ** 2
    covariance += (value - mean) * ((values[i + 1] ?? mean) - mean)
  }
  return covariance / variance
}

test('every bit of the random generator is unbiased', () => {
  const rng = new CryptoRng()
  const bits = Array<number>(32).fill(0)
  for (let i = 0; i < 10_000; i++) {
    const drawn = rng.u32()
    for (let bit = 0; bit < 32; bit++) if (drawn & (1 << bit)) bits[bit] = (bits[bit] ?? 0) + 1
  }
  for (const count of bits) expect(Math.abs(count - 5_000)).toBeLessThan(300)
})
