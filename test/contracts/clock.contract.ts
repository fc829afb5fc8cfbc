import { describe, expect, test } from 'vitest'
import { millis } from '../../src/kernel/brand.ts'
import type { EngineClock } from '../../src/engine/ports.ts'

/** A clock together with functions that advance it. */
export interface ClockUnderTest {
  readonly clock: EngineClock
  /** Resolves after at least `ms` have passed and all timers due by then have run. */
  readonly pass: (ms: number) => Promise<void>
  /** Blocks for `ms` without running any timers. */
  readonly stall: (ms: number) => void
}

/**
 * Defines the tests that every `Clock` must pass. Times are short and bounds are wide because one
 * implementation is a real clock.
 */
export function clockContract(name: string, make: () => ClockUnderTest): void {
  describe(`${name} satisfies the clock contract:`, () => {
    test('now advances with elapsed time and is monotonic', async () => {
      const { clock, pass } = make()
      const before = clock.now()
      await pass(20)
      const after = clock.now()
      expect(after - before).toBeGreaterThanOrEqual(20)
      expect(clock.now()).toBeGreaterThanOrEqual(after)
    })

    test('wall time is a current date and advances with now', async () => {
      const { clock, pass } = make()
      const wall = clock.wall()
      const now = clock.now()
      expect(new Date(wall).getUTCFullYear()).toBeGreaterThanOrEqual(2026)
      await pass(20)
      expect(Math.abs(clock.wall() - wall - (clock.now() - now))).toBeLessThan(50)
    })

    test('after fires once, never early and never synchronously', async () => {
      const { clock, pass } = make()
      const begin = clock.now()
      const fired: number[] = []
      clock.after(millis(10), () => fired.push(clock.now() - begin))
      expect(fired).toEqual([])
      await pass(50)
      expect(fired).toHaveLength(1)
      expect(fired[0]).toBeGreaterThanOrEqual(10)
    })

    test('after with a zero or negative delay still fires asynchronously', async () => {
      const { clock, pass } = make()
      const fired: string[] = []
      clock.after(millis(0), () => fired.push('zero'))
      clock.after(millis(-5), () => fired.push('less'))
      expect(fired).toEqual([])
      await pass(20)
      expect(fired.toSorted()).toEqual(['less', 'zero'])
    })

    test('timers fire in deadline order, not creation order', async () => {
      const { clock, pass } = make()
      const fired: string[] = []
      clock.after(millis(30), () => fired.push('late'))
      clock.after(millis(10), () => fired.push('early'))
      await pass(60)
      expect(fired).toEqual(['early', 'late'])
    })

    test('a disposed timer does not fire and can be disposed again', async () => {
      const { clock, pass } = make()
      const fired: string[] = []
      const once = clock.after(millis(10), () => fired.push('after'))
      const often = clock.every(millis(10), () => fired.push('every'))
      for (const timer of [once, often, once, often]) timer[Symbol.dispose]()
      await pass(40)
      expect(fired).toEqual([])
    })

    test('disposing a timer that has fired is harmless', async () => {
      const { clock, pass } = make()
      const timer = clock.after(millis(1), () => {})
      await pass(20)
      expect(() => timer[Symbol.dispose]()).not.toThrow()
    })

    test('every runs at most once per period until it is disposed of', async () => {
      const { clock, pass } = make()
      const begin = clock.now()
      let rounds = 0
      using _ = clock.every(millis(10), () => rounds++)
      await pass(100)
      const periods = (clock.now() - begin) / 10
      expect(rounds).toBeGreaterThanOrEqual(2)
      expect(rounds).toBeLessThanOrEqual(periods)
    })

    test('every can be disposed from its own callback', async () => {
      const { clock, pass } = make()
      let rounds = 0
      const timer = clock.every(millis(5), () => {
        rounds++
        timer[Symbol.dispose]()
      })
      await pass(40)
      expect(rounds).toBe(1)
    })

    test('a callback can schedule another timer', async () => {
      const { clock, pass } = make()
      const fired: string[] = []
      clock.after(millis(5), () => {
        fired.push('first')
        clock.after(millis(5), () => fired.push('second'))
      })
      await pass(60)
      expect(fired).toEqual(['first', 'second'])
    })

    test('a stall is followed by one late round, not by a burst', async () => {
      const { clock, pass, stall } = make()
      let rounds = 0
      using _ = clock.every(millis(20), () => rounds++)
      const begin = clock.now()
      stall(200)
      expect(clock.now() - begin).toBeGreaterThanOrEqual(200)
      await pass(1)
      // The late round, and possibly the next one that is due by now.
      expect(rounds).toBeGreaterThanOrEqual(1)
      expect(rounds).toBeLessThanOrEqual(2)
    })
  })
}
