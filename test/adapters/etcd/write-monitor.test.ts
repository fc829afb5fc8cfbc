import { expect, test, vi } from 'vitest'
import { WriteMonitor } from '../../../src/adapters/etcd/write-monitor.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { SimClock } from '../../sim/clock.ts'

const TIMEOUT = new CairnError('timeout', 'no response')

function createMonitor() {
  const clock = new SimClock()
  const call = vi.fn().mockResolvedValue({})
  const monitor = new WriteMonitor({ call }, clock, 'a')
  const fail = (length: number, error = TIMEOUT): Promise<void> =>
    expect(monitor.observe(length, Promise.reject(error))).rejects.toBe(error)
  const passSeconds = async (seconds: number): Promise<void> => {
    for (let i = 0; i < seconds; i++) {
      clock.pass(1_000)
      await new Promise(setImmediate)
    }
  }
  return { monitor, call, fail, passSeconds }
}

test('a stall outlasts an election, and then lasts without clients until etcd writes', async () => {
  const { monitor, call, fail, passSeconds } = createMonitor()
  call.mockRejectedValue(TIMEOUT)
  await fail(10)
  await passSeconds(4)
  expect(monitor.isStalled).toBe(false)
  await passSeconds(100)
  expect(monitor.isStalled).toBe(true)
  call.mockClear().mockResolvedValue({})
  await passSeconds(5)
  expect(monitor.isStalled).toBe(false)
  expect(call).toHaveBeenCalledOnce()
})

test('neither small writes nor time hide that large ones fail', async () => {
  const { monitor, fail, passSeconds } = createMonitor()
  await fail(3_000)
  await passSeconds(6)
  await fail(3_000)
  await monitor.observe(10, Promise.resolve())
  await passSeconds(100)
  await fail(3_000)
  expect(monitor.isStalled).toBe(true)
  monitor.probe('large')
  await passSeconds(1)
  expect(monitor.isStalled).toBe(false)
})

test.each([
  ['separate timeouts', TIMEOUT, 20],
  ['refusals', new CairnError('unavailable', 'no leader'), 6],
  ['the errors of a full etcd', new CairnError('timeout', 'database space exceeded'), 6],
])('%s are no stall', async (_, error, seconds) => {
  const { monitor, fail, passSeconds } = createMonitor()
  await fail(3_000, error)
  await passSeconds(seconds)
  await fail(3_000, error)
  expect(monitor.isStalled).toBe(false)
})
