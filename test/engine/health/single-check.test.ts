import { expect, test } from 'vitest'
import { PASSED, type HealthCheck, type ProbeResult } from '../../../src/core/health/check.ts'
import { parseHost, parsePort } from '../../../src/core/registry/ids.ts'
import { SingleCheck } from '../../../src/engine/health/single-check.ts'
import { SimClock } from '../../sim/clock.ts'
import { LOST } from '../../sim/prober.ts'

const CHECK: HealthCheck = {
  checker: { type: 'TCP', timeoutMs: 500 },
  ip: parseHost('10.0.0.1'),
  port: parsePort('80'),
}

/** Starts a check. The test decides when the prober is ready and when each probe responds. */
function start() {
  const clock = new SimClock()
  const preparation = Promise.withResolvers<void>()
  const probes: ((result: ProbeResult) => void)[] = []
  const prober = {
    prepare: () => preparation.promise,
    probe(_: HealthCheck, onResult: (result: ProbeResult) => void) {
      probes.push(onResult)
      return { abort: () => LOST.finding }
    },
  }
  const { result } = new SingleCheck({ clock, prober }, CHECK)
  const becomeReady = (): Promise<void> => {
    preparation.resolve()
    return preparation.promise
  }
  return { clock, probes, result, becomeReady }
}

test('the start of a thread counts towards neither the timeout nor the duration', async () => {
  const { clock, probes, result, becomeReady } = start()
  clock.pass(3_000)
  await becomeReady()
  clock.pass(400)
  probes[0]?.(PASSED)
  expect(await result).toMatchObject({ outcome: 'passed', tookMs: 400 })
})

test('a check is untried if its thread does not start in time, and never runs later', async () => {
  const { clock, probes, result, becomeReady } = start()
  clock.pass(10_001)
  expect(await result).toMatchObject({ outcome: 'untried', error: 'busy' })
  await becomeReady()
  expect(probes).toEqual([])
})

test.each([
  [100, 'passed'],
  [1_000, 'silent'],
])('a response that is read %d ms after a stall leaves the check %s', async (ms, outcome) => {
  const { clock, probes, result, becomeReady } = start()
  await becomeReady()
  clock.stall(5_000)
  clock.pass(ms)
  probes[0]?.(PASSED)
  expect(await result).toMatchObject({ outcome })
})
