import { expect, test } from 'vitest'
import {
  advanceVersions,
  encodeVersions,
  readVersions,
  versionOf,
} from '../../../src/core/distro/decision-versions.ts'

test('many metadata keys share one version, which does not outrank a drain', () => {
  const keys = Array.from({ length: 1_000 }, (_, i) => `metadata.key-${i}`)
  const versions = readVersions(encodeVersions(advanceVersions({ dns: 5 }, keys, 9)))
  const decisions = ['metadata.key-7', 'dns', 'host']
  expect(decisions.map((name) => versionOf(versions, name))).toEqual([9, 5, 0])
})

test.each(['{', '7', '{"dns":"1"}', '{"dns":1e99}'])('the versions %s are malformed', (text) => {
  expect(() => readVersions(text)).toThrow('malformed')
})
