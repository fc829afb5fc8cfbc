import { expect, test } from 'vitest'
import { describeRefusal } from '../../../src/app/cli/risks.ts'

const DOWN = { kind: 'no_healthy_instance', name: 'a.nacos', refuses: true } as const
const WARNING = { kind: 'name_in_use', name: 'c.nacos' } as const
const UNKNOWN = { name: 'b.nacos', reason: 'member c did not answer', refuses: true } as const
const MANY = Array.from({ length: 11 }, (_, i) => ({ ...DOWN, name: `n${i}.nacos` }))

test.each([
  ['a risk', { risks: [DOWN, WARNING] }, /puts a.nacos at risk.* add --accept a.nacos$/],
  ['an unknown use', { unknownUses: [UNKNOWN] }, /member c did not answer.* add --accept b.nacos$/],
  ['both', { risks: [DOWN], unknownUses: [UNKNOWN] }, /add --accept a.nacos --accept b.nacos$/],
  ['a hidden risk', { risks: [DOWN], unlistedRefusals: 1 }, /1 risk.* add --accept-all$/],
  ['many names', { risks: MANY }, /add --accept-all, or --accept NAME/],
])('the refusal for %s gives the way on', (_, report, expected) => {
  expect(describeRefusal(report)).toMatch(expected)
})
