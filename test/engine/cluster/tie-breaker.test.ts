import { expect, test, vi } from 'vitest'
import type { MemberName } from '../../../src/core/cluster/ids.ts'
import { TieBreaker } from '../../../src/engine/cluster/tie-breaker.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { DEAD_MS } from '../../../src/core/cluster/timing.ts'

test('a tied member never writes the first entry of a store', () => {
  const durable = { size: 0, write: vi.fn<() => never>() }
  const self = { member: 'a' as MemberName, start: 1 }
  const clock = { now: () => millis(0) }
  const ties = new TieBreaker({ clock, durable, self })
  ties.update(true)
  expect(durable.write).not.toHaveBeenCalled()
  durable.size = 1
  ties.update(true)
  expect(durable.write).toHaveBeenCalledOnce()
})

test.each([
  ['only this member', ['a'], 0, true],
  ['both members', ['a', 'b'], 0, false],
  ['neither member', [], 0, false],
  ['this member, but too long ago', ['a'], DEAD_MS, false],
])('a tie is decided by who has reached the store: %s', (_, present, now, wins) => {
  const durable = { size: 1, write: vi.fn<() => never>() }
  const self = { member: 'a' as MemberName, start: 1 }
  const clock = { now: () => millis(now) }
  const ties = new TieBreaker({ clock, durable, self })
  ties.apply(present.map((member) => ({ member, start: 1, isTied: true, at: 0 })))
  expect(ties.winsAgainst(['b' as MemberName])).toBe(wins)
})
