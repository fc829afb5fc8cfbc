import { expect, test } from 'vitest'
import { AttemptSchedule } from '../../../../src/core/dns/forward/attempt-schedule.ts'
import type { Upstream } from '../../../../src/core/dns/forward/upstream.ts'

test.each([
  ['works', {}, true],
  ['is down', { isDown: true }, false],
  ['ignores unknown names', { rejectsProbeName: true }, false],
  ['is a fallback too', { tier: 1 }, false],
])("a fallback's denial waits only for a usable first server: it %s", (_, state, waits) => {
  const first = { tier: 0, isDown: false, rejectsProbeName: false, ...state } as Upstream
  expect(new AttemptSchedule([first]).awaitsTierBelow(1)).toBe(waits)
})
