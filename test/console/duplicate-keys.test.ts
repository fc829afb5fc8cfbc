import { expect, test } from 'vitest'
import { findNewDuplicateKeys } from '../../src/console/pages/config-detail/duplicate-keys.ts'

test.for<readonly [name: string, before: string, after: string, keys: readonly string[]]>([
  ['any separator', '', 'a=1\r\nb 2\r\n  a : 3\r\nb', ['a', 'b']],
  ['a repetition that was published before', 'a=1\na=2', 'a=1\na=3', []],
  ['comments', '', '# a\n# a\n! a\n! a', []],
  ['a continued value', '', 'a=1,\\\n  a=2', []],
  ['a value that ends in an escaped backslash', '', 'a=1\\\\\na=2', ['a']],
  ['an escaped separator', '', 'a\\=b=1\na\\=c=2', []],
  ["Spring's documents", '', 'a=1\n#---\na=2', []],
])('repeated keys with %s', ([, before, after, keys]) => {
  expect(findNewDuplicateKeys(before, after)).toEqual(keys)
})
