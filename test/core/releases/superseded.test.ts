import { expect, test } from 'vitest'
import type { Difference } from '../../../src/core/releases/plan.ts'
import { isSuperseded } from '../../../src/core/releases/superseded.ts'

/** Reads a plan such as `+b -a`. */
function planOf(text: string): readonly Difference[] {
  return Array.from(text.matchAll(/([+-])(\w)/g), ([, sign, name = '']) => {
    return { kind: 'instance', action: sign === '+' ? 'add' : 'remove', name }
  })
}

test.each([
  ['is unchanged', '+b -a', false, false],
  ['would remove a newer instance', '+b -c', false, true],
  ['would remove a newer instance after its first write', '-a -c', true, true],
  ['would remove what somebody has kept on purpose', '-a', false, true],
  ['has only its removal left after its first write', '-a', true, false],
  ['has only its addition left', '+b', false, false],
  ['has been done by somebody else', '', false, false],
])('a plan that %s', (_, current, hasBegun, expected) => {
  expect(isSuperseded(planOf('+b -a'), planOf(current), hasBegun)).toBe(expected)
})
