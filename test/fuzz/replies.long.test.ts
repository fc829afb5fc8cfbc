import { expect, test } from 'vitest'
import { fuzzReplies } from './reply-fuzz.ts'

// The seed is fixed so that unrelated changes do not fail. `run-replies.ts` uses random ones.
test('generated upstream responses give only records of the chain, also when compressed', () => {
  const { accepted, compressed, faults } = fuzzReplies(20_000, 1)
  expect(faults.slice(0, 3)).toEqual([])
  expect(accepted).toBeGreaterThan(5_000)
  expect(compressed).toBeGreaterThan(1_000)
})
