import { expect, test } from 'vitest'
import type { HealthCheck } from '../../../src/core/health/check.ts'
import {
  randomCheckPeriod,
  recheckDelay,
  ProbeSchedule,
  type ScheduledProbe,
} from '../../../src/core/health/probe-schedule.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'

const START = millis(5)

function checkOf(type: string, reportsRole = false): HealthCheck {
  return { checker: { type }, reportsRole } as HealthCheck
}

test('10,000 periods are between 2 and 7 s, and spread evenly', () => {
  const rng = new SeededRng(1)
  const periods = Array.from({ length: 10_000 }, () => randomCheckPeriod(rng))
  expect(Math.min(...periods)).toBeGreaterThanOrEqual(2_000)
  expect(Math.max(...periods)).toBeLessThanOrEqual(7_000)
  for (let from = 2_000; from < 7_000; from += 500) {
    const share = periods.filter((ms) => ms >= from && ms < from + 500).length / 10_000
    expect(share).toBeGreaterThan(0.08)
    expect(share).toBeLessThan(0.12)
  }
})

test.each([
  { check: checkOf('TCP'), slotMs: 100 },
  { check: checkOf('HTTP'), slotMs: 100 },
  { check: checkOf('HTTP', true), slotMs: 20 },
  { check: checkOf('MYSQL'), slotMs: 20 },
])('$check is due once per period, in slots of $slotMs ms', ({ check, slotMs }) => {
  const { schedule, all, rng } = filled(200, check)
  const seen = new Map<ScheduledProbe, number>()
  for (let now = START; now < 60_000; now = millis(now + 7)) {
    for (const probe of schedule.takeDue(now)) {
      expect(now - probe.dueAt).toBeGreaterThanOrEqual(0)
      expect(now - probe.dueAt).toBeLessThan(slotMs + 7)
      expect(now % slotMs).toBeLessThan(7)
      seen.set(probe, (seen.get(probe) ?? 0) + 1)
      schedule.addAt(probe, now + randomCheckPeriod(rng))
    }
  }
  expect(seen.size).toBe(all.length)
  for (const times of seen.values()) {
    expect(times).toBeGreaterThanOrEqual(8)
    expect(times).toBeLessThanOrEqual(30)
  }
})

test('no probe is lost after a long sleep', () => {
  const { schedule } = filled(100)
  const late = millis(3_600_000)
  expect(schedule.takeDue(late).length).toBe(100)
  expect(schedule.nextDueAt(late)).toBeUndefined()
})

test('a cancelled probe is never due, and the next poll is at the first due time', () => {
  const { schedule, all } = filled(3)
  const [first] = all.toSorted((a, b) => a.dueAt - b.dueAt)
  expect(schedule.nextDueAt(START)).toBeGreaterThanOrEqual(first?.dueAt ?? 0)
  expect(schedule.nextDueAt(START)).toBeLessThanOrEqual((first?.dueAt ?? 0) + 100)
  for (const probe of all) probe.isCancelled = true
  expect(schedule.takeDue(millis(8_000))).toEqual([])
})

function filled(size: number, check = checkOf('TCP')) {
  const rng = new SeededRng(2)
  const schedule = new ProbeSchedule<ScheduledProbe>(START)
  const all = Array.from({ length: size }, () => ({
    check,
    dueAt: 0,
    slot: undefined,
    isCancelled: false,
  }))
  for (const probe of all) schedule.addAt(probe, START + randomCheckPeriod(rng))
  return { schedule, all, rng }
}

test('a doubted failure gets a limited number of quick checks', () => {
  const check = { checker: { type: 'TCP', rise: 2, fall: 2 }, intervalMs: 60_000 } as HealthCheck
  const delays = [1, 2, 3, 4].map((count) => recheckDelay(check, count, new SeededRng(1)))
  expect(delays).toEqual([1_000, 1_000, 1_000, 60_000])
})
