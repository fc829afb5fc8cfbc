import { expect, test } from 'vitest'
import { booleanFlag, isOn } from '../../../src/app/cli/flags.ts'

test.each([
  { typed: { wait: 'true' }, value: true, on: true },
  { typed: { wait: 'false' }, value: false, on: false },
  { typed: { force: 'true' }, value: undefined, on: false },
])('with the flags $typed, --wait is $value', ({ typed, value, on }) => {
  const flags = new Map(Object.entries(typed))
  expect(booleanFlag(flags, 'wait')).toBe(value)
  expect(isOn(flags, 'wait')).toBe(on)
})
