import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { millis } from '../../../src/kernel/brand.ts'
import { LeaseClock } from '../../../src/core/health/lease-clock.ts'

const GAP_MAX = 500

function clock(now = 0): LeaseClock {
  return new LeaseClock(millis(now), millis(GAP_MAX))
}

describe('lease time', () => {
  test('is clock time while the process runs', () => {
    const lease = clock(1_000)
    for (let now = 1_000; now <= 60_000; now += 100) expect(lease.at(millis(now))).toBe(now)
    expect(lease.creditedMs).toBe(0)
  })

  test.each([
    [500, 0],
    [501, 1],
    [20_000, 19_500],
    [86_400_000, 86_399_500],
  ])('discounts the part of a %d ms gap that exceeds the stall threshold', (gap, givenBack) => {
    const lease = clock()
    expect(lease.at(millis(gap))).toBe(gap - givenBack)
    expect(lease.creditedMs).toBe(givenBack)
  })

  test('resumes after a stall from where it stopped', () => {
    const lease = clock()
    lease.at(millis(60_000))
    expect(lease.at(millis(60_100))).toBe(600)
  })

  test('does not go back when given an earlier time', () => {
    const lease = clock()
    lease.at(millis(400))
    expect(lease.at(millis(300))).toBe(400)
    expect(lease.at(millis(600))).toBe(600)
  })

  test('is monotonic and advances by each gap, up to half a second', () => {
    fc.assert(
      fc.property(fc.array(fc.nat(5_000)), (gaps) => {
        const lease = clock()
        let now = 0
        let last = 0
        for (const gap of gaps) {
          now += gap
          const at = lease.at(millis(now))
          expect(at - last).toBe(Math.min(gap, GAP_MAX))
          last = at
        }
        expect(last + lease.creditedMs).toBe(now)
      }),
    )
  })
})

test('the time since a past moment excludes stalls and holds, unless a stall counts', () => {
  const lease = clock()
  lease.at(millis(100))
  lease.hold(millis(1_000))
  lease.at(millis(20_000))
  lease.at(millis(20_200))
  expect([0, 5_000, 20_100].map((at) => lease.countedMsSince(at))).toEqual([
    300 + GAP_MAX,
    200,
    100,
  ])
  lease.countStall(millis(20_200), 19_000)
  expect(lease.countedMsSince(5_000)).toBe(15_200)
})
