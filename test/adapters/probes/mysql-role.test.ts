import { expect, test } from 'vitest'
import { isReadOnlyQuery } from '../../../src/adapters/probes/mysql-role.ts'

test.each([
  ["show global variables where variable_name='read_only'", true],
  ['SHOW GLOBAL VARIABLES\n  WHERE `Variable_name` = "read_only";', true],
  ["show variables like 'read_only'", true],
  ["show variables like 'version'", false],
  ["show variables where variable_name != 'read_only'", false],
  ['select 1', false],
])('%j asks for a writable server: %s', (query, expected) => {
  expect(isReadOnlyQuery(query)).toBe(expected)
})
