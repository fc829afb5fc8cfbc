import { afterEach, expect, test, vi } from 'vitest'
import { scheduleHistoryTrim } from '../../../../src/app/server/config-history.ts'
import { SystemClock } from '../../../../src/adapters/clock/system-clock.ts'

afterEach(() => {
  vi.useRealTimers()
})

test('history is trimmed shortly after startup and nightly until the server stops', async () => {
  vi.useFakeTimers({ now: new Date(2026, 11, 17, 2, 0) })
  const trim = vi.fn(() => Promise.resolve())
  const task = scheduleHistoryTrim({ trim }, new SystemClock())
  await vi.advanceTimersByTimeAsync(10_000)
  expect(trim).toHaveBeenCalledTimes(1)
  await vi.dynamicImportSettled()
  await vi.advanceTimersByTimeAsync(24 * 3_600_000)
  expect(trim).toHaveBeenCalledTimes(2)
  task[Symbol.dispose]()
  await vi.advanceTimersByTimeAsync(48 * 3_600_000)
  expect(trim).toHaveBeenCalledTimes(2)
})
