import { expect, test } from 'vitest'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'

test.each(['a', '7', 'node-1', 'a'.repeat(63)])('%s is a valid member name', (name) => {
  expect(parseMemberName(name)).toBe(name)
})

test.each(['', 'A', '-a', 'a-', 'a.b', 'a b', 'a'.repeat(64)])(
  '"%s" is not a valid member name',
  (name) => {
    expect(() => parseMemberName(name)).toThrow('invalid member name')
  },
)
