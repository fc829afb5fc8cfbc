import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { SystemClock } from '../../../src/adapters/clock/system-clock.ts'
import { millis } from '../../../src/kernel/brand.ts'

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date'] })
})
afterEach(() => {
  vi.useRealTimers()
})

test('a delayed callback fires once, and not early', () => {
  const clock = new SystemClock()
  const start = clock.now()
  const rings: number[] = []
  clock.after(millis(100.4), () => rings.push(clock.now() - start))
  vi.advanceTimersByTime(100)
  expect(rings).toEqual([])
  vi.advanceTimersByTime(1_000)
  expect(rings).toHaveLength(1)
  expect(rings[0]).toBeGreaterThanOrEqual(100.4)
})

test('zero-delay callbacks run without a timer', async () => {
  const clock = new SystemClock()
  // No timer fires, because the fake time never advances.
  await new Promise<void>((resolve) => {
    clock.after(millis(0), () => clock.after(millis(0), resolve))
  })
  expect(clock.now()).toBe(performance.now())
})

test('a delay beyond the timer maximum is waited for in full', () => {
  const clock = new SystemClock()
  const ring = vi.fn()
  const fortyDaysMs = 40 * 86_400_000
  clock.after(millis(fortyDaysMs), ring)
  vi.advanceTimersByTime(fortyDaysMs - 1)
  expect(ring).not.toHaveBeenCalled()
  vi.advanceTimersByTime(1)
  expect(ring).toHaveBeenCalledOnce()
})

test('ticks fall on multiples of the period', () => {
  const clock = new SystemClock()
  const start = clock.now()
  const ticks: number[] = []
  using _ticking = clock.every(millis(100), () => ticks.push(clock.now() - start))
  vi.advanceTimersByTime(1_000)
  expect(ticks).toEqual([100, 200, 300, 400, 500, 600, 700, 800, 900, 1_000])
})

test('a stall causes one late tick, then the schedule resumes', () => {
  const clock = new SystemClock()
  const start = clock.now()
  const ticks: number[] = []
  using _ticking = clock.every(millis(100), () => {
    ticks.push(clock.now() - start)
    // The process stalls for 350 ms during its second tick.
    if (ticks.length === 2) vi.spyOn(performance, 'now').mockReturnValue(start + 550)
  })
  vi.advanceTimersByTime(200)
  vi.restoreAllMocks()
  vi.advanceTimersByTime(800)
  expect(ticks.slice(0, 2)).toEqual([100, 200])
  expect(ticks.slice(2)).toEqual([600, 700, 800, 900, 1_000])
})

test('an invalid delay or period throws instead of waiting forever', () => {
  const clock = new SystemClock()
  expect(() => clock.after(millis(Number.NaN), vi.fn())).toThrow('delay')
  expect(() => clock.every(millis(0), vi.fn())).toThrow('period')
})

test('no timer fires after disposal, even if disposed in its own callback', () => {
  const clock = new SystemClock()
  const ring = vi.fn()
  clock.after(millis(10), ring)[Symbol.dispose]()
  const ticking = clock.every(millis(10), () => {
    ring()
    ticking[Symbol.dispose]()
  })
  vi.advanceTimersByTime(1_000)
  expect(ring).toHaveBeenCalledOnce()
})

test('with real timers the clock advances and agrees with the wall clock', async () => {
  vi.useRealTimers()
  const clock = new SystemClock()
  const before = clock.now()
  const wall = clock.wall()
  await new Promise<void>((resolve) => {
    clock.after(millis(20), resolve)
  })
  expect(clock.now() - before).toBeGreaterThanOrEqual(20)
  expect(Math.abs(clock.wall() - wall)).toBeLessThan(10_000)
})

test('time in which the machine was suspended counts at once', () => {
  let suspendedMs = 0
  const clock = new SystemClock(() => 5_000_000 + performance.now() + suspendedMs)
  const start = clock.now()
  const ticks: number[] = []
  using _ticking = clock.every(millis(1_000), () => ticks.push(clock.now() - start))
  vi.advanceTimersByTime(2_100)
  suspendedMs = 3_600_000
  vi.setSystemTime(Date.now() + suspendedMs)
  expect(clock.now() - start).toBe(3_602_100)
  vi.advanceTimersByTime(1_900)
  expect(ticks).toEqual([1_000, 2_000, 3_603_000, 3_604_000])
})

test('a wall clock change is not mistaken for a suspend', () => {
  let errorMs = 0
  const clock = new SystemClock(() => performance.now() + errorMs)
  const start = clock.now()
  for (errorMs of [10, -10, 400, -400]) {
    vi.setSystemTime(Date.now() + 3_600_000)
    vi.advanceTimersByTime(1_000)
    clock.now()
  }
  expect(clock.now() - start).toBe(4_000)
})

test('periodic timers that start at different times share their wake-ups', () => {
  const clock = new SystemClock()
  const wakeUps = new Set<number>()
  using _fast = clock.every(millis(100), () => wakeUps.add(clock.now()))
  vi.advanceTimersByTime(37)
  const slow = vi.fn(() => wakeUps.add(clock.now()))
  using _slow = clock.every(millis(500), slow)
  vi.advanceTimersByTime(963)
  expect([slow.mock.calls.length, wakeUps.size]).toEqual([1, 10])
})
