import { expect, test } from 'vitest'
import {
  formatLsn,
  parseGtidPosition,
  parseGtidSet,
  parseGtidWriters,
  parseLsn,
  replayPosition,
} from '../../../src/adapters/probes/log-positions.ts'
import { readEvidence } from '../../../src/core/health/evidence.ts'

test('an LSN is an offset of 64 bits', () => {
  expect(parseLsn('1A/FF')).toBe(26 * 2 ** 32 + 255)
  expect(formatLsn(parseLsn('1A/FF'))).toBe('1A/FF')
  expect(formatLsn(parseLsn(null))).toBeUndefined()
})

test.each([
  ['waits for the rest of a record', 8_000, 8_192, 8_192],
  ['has not replayed a commit', 8_000, 8_200, 8_000],
  ['has many pages to replay', 8_000, 81_920, 8_000],
  ['restores from an archive', 8_000, Number.NaN, 8_000],
])('the position of a PostgreSQL replica that %s', (_, replayed, received, log) => {
  expect(replayPosition(replayed, received)).toEqual({ log })
})

test('a GTID position is the highest number of each source, tag, domain or writer', () => {
  expect(parseGtidSet('a-1:1-5:7:tag:1-2,b-2:3')).toEqual({ 'a-1': 7, 'a-1:tag': 2, 'b-2': 3 })
  expect(parseGtidSet('a-1:11-40')).toEqual(parseGtidSet('a-1:1-40'))
  expect(parseGtidWriters('0-1-9,0-2-7,0-1-5')).toEqual({ '0-1': 9, '0-2': 7 })
  expect(parseGtidPosition('0-1-5,1-2-7')).toEqual({ 0: 5, 1: 7 })
  expect(parseGtidSet('')).toEqual({})
  expect(parseGtidPosition('0-1')).toBeUndefined()
  expect(parseGtidPosition('0-1-1,'.repeat(300) + '0-1-1')).toBeUndefined()
})

test('evidence is bounded, and holds no text of a server', () => {
  const evidence = readEvidence({ timeline: 2, systemId: 'run this', position: '1'.repeat(999) })
  expect(evidence).toEqual({ timeline: '2', position: `${'1'.repeat(253)}...` })
  expect(readEvidence(evidence)).toEqual(evidence)
  expect(readEvidence({ timeline: Number.NaN, position: -1 })).toBeUndefined()
})
