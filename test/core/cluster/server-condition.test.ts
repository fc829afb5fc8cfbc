import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { assessCondition } from '../../../src/core/cluster/server-condition.ts'

test('a server that has started has a fault exactly if it is not ready', () => {
  const anyFacts = fc.record({
    phase: fc.constantFrom('serving', 'stopping'),
    dataDir: fc.constant('/data'),
    isDnsStalled: fc.boolean(),
    isLoading: fc.boolean(),
    isCatchingUp: fc.boolean(),
    isOutdated: fc.boolean(),
    tableError: fc.constantFrom(undefined, 'full'),
  })
  for (const facts of fc.sample(anyFacts, { seed: 1, numRuns: 1_000 })) {
    const { reasons, faults } = assessCondition(facts)
    expect(faults.length > 0, JSON.stringify(facts)).toBe(reasons.length > 0)
  }
})
