import { expect, test } from 'vitest'
import { DnsTimeSeries } from '../../../../src/app/server/dns-time-series.ts'
import {
  COUNTER_SLOTS,
  countResponse,
  observeDurations,
} from '../../../../src/core/dns/counters.ts'
import { RCODES_COUNTED } from '../../../../src/core/dns/protocol.ts'
import { SimClock } from '../../../sim/clock.ts'

const SERVFAIL = RCODES_COUNTED.indexOf('SERVFAIL')

function zeros(length: number): readonly number[] {
  return Array.from({ length }, () => 0)
}

test('records DNS statistics in 10 s steps, oldest first', () => {
  const clock = new SimClock()
  const workers = [new Float64Array(COUNTER_SLOTS), new Float64Array(COUNTER_SLOTS)]
  const answer = (count: number, rcode = 0): void => {
    for (const worker of workers) for (let i = 0; i < count; i++) countResponse(worker, 0, 0, rcode)
  }
  // Earlier responses are not counted.
  answer(5)
  using history = new DnsTimeSeries(clock, () => workers)
  expect(history.answersPerSecond).toBe(null)
  answer(10)
  clock.pass(10_000)
  answer(20)
  answer(5, SERVFAIL)
  for (const worker of workers) observeDurations(worker, 0, 1.5e-6, 25)
  history.observeDelay(3e-5)
  clock.pass(14_000)
  expect(history.steps).toEqual([
    { answers: 20, failed: 0, took: zeros(25), delays: zeros(21) },
    { answers: 50, failed: 10, took: [0, 50, ...zeros(23)], delays: [0, 0, 1, ...zeros(18)] },
  ])
  expect(history.answersPerSecond).toBe(5)
  expect(clock.now() - history.lastAt).toBe(4_000)
  clock.pass(3_600_000)
  expect(history.steps.map((step) => step?.answers)).toEqual(zeros(360))
})
