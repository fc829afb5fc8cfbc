import { expect, test } from 'vitest'
import { isVersionBefore } from '../../src/kernel/version.ts'

test.each([
  ['0.9.0', '0.10.0', true],
  ['0.10.0', '0.9.0', false],
  ['0.9.0', '0.9.0', false],
  ['0.9.2', '0.9.10', true],
  ['1.0.0', '0.10.0', false],
  ['0.8.0 470b865a', '0.9.0', true],
  ['', '0.9.0', false],
])('"%s" precedes %s: %s', (version, release, expected) => {
  expect(isVersionBefore(version, release)).toBe(expected)
})
