import { expect, test } from 'vitest'
import { readAnswerSource } from '../../../src/app/remote/old-servers/fallbacks.ts'

test.each([
  ['the zone file of restored.test.', 'file', 'restored.test.', false],
  ['the zone file of a.test., which hides the stored record', 'file', 'a.test.', true],
  ['the service zone, which hides the stored record', 'service_zone', undefined, true],
  ['the stored zone a.test.', 'stored', 'a.test.', false],
  ['the stored wildcard *.a.test. in the zone a.test.', 'stored', 'a.test.', false],
  ['the reverse record of stored.test.', 'reverse', undefined, false],
])('the source "%s" of a 0.9.0 server gets its fields', (source, kind, zone, hidesRecord) => {
  expect(readAnswerSource({ source } as never)).toEqual({ kind, zone, hidesRecord })
})

test('the wording of a source decides nothing if the server sends its fields', () => {
  const sourceDetails = { kind: 'file', zone: 'a.test.', hidesRecord: false }
  expect(readAnswerSource({ source: 'the stored zone', sourceDetails } as never)).toBe(
    sourceDetails,
  )
})
