import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { partitionPoint } from '../../src/kernel/binary-search.ts'

test('finds the index after all smaller entries and before equal ones', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.integer({ max: 9, min: 0 })),
      fc.integer({ max: 9, min: 0 }),
      (all, value) => {
        const list = all.toSorted((a, b) => a - b)
        const index = partitionPoint(list, (other) => other < value)
        expect(index).toBe(list.filter((other) => other < value).length)
      },
    ),
  )
})
