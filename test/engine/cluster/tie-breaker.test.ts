import { expect, test, vi } from 'vitest'
import type { MemberName } from '../../../src/core/cluster/ids.ts'
import { TieBreaker } from '../../../src/engine/cluster/tie-breaker.ts'
import { millis } from '../../../src/kernel/brand.ts'

test('a tied member never writes the first entry of a store', () => {
  const durable = { size: 0, write: vi.fn<() => never>() }
  const self = { member: 'a' as MemberName, start: 1 }
  const clock = { now: () => millis(0) }
  const ties = new TieBreaker({ clock, durable, self, featureGate: undefined })
  ties.update(true)
  expect(durable.write).not.toHaveBeenCalled()
  durable.size = 1
  ties.update(true)
  expect(durable.write).toHaveBeenCalledOnce()
})
