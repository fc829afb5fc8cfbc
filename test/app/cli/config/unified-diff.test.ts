import { expect, test } from 'vitest'
import { formatHunks } from '../../../../src/app/cli/config/unified-diff.ts'

test.for([
  ['a\r\nb\r\n', 'a\nb\n', ''],
  ['a\r\nb\r\n', 'a\nc', '@@ -1,2 +1,2 @@\n a\n-b\n+c\n\\ No newline at end of file\n'],
  ['a\n', '', '@@ -1,1 +0,0 @@\n-a\n'],
] as const)('the diff of %j and %j is %j', ([before, after, hunks]) => {
  expect(formatHunks(before, after)).toBe(hunks)
})

test('with too many changes, one hunk replaces the text', () => {
  expect(formatHunks('a\n', `a\n${'b\n'.repeat(2_001)}`)).toBe(
    `@@ -1,1 +1,2002 @@\n-a\n+a\n${'+b\n'.repeat(2_001)}`,
  )
})
