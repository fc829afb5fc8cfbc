import { expect, test } from 'vitest'
import {
  formatLsn,
  omitTaggedGtids,
  parseGtidPosition,
  parseGtidSet,
  parseGtidWriters,
  parseLsn,
  replayPosition,
} from '../../../src/adapters/probes/log-positions.ts'
import type { LogPosition } from '../../../src/core/health/check.ts'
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

test.each<[string, string, LogPosition | undefined]>([
  ['without gaps', 'a-1:1-5,b-2:1', { 'a-1': 5, 'b-2': 1 }],
  ['of a replica that was attached by file and position', 'a-1:11-40', { 'a-1': 40 }],
  [
    'of a group after a switchover',
    'a-1:1-43:1000001',
    {
      'a-1': [
        [1, 43],
        [1_000_001, 1_000_001],
      ],
    },
  ],
  ['with a tag', 'a-1:1-5:tag:1-2', { 'a-1': 5, 'a-1:tag': 2 }],
  ['that is empty', '', {}],
  ['out of order', 'a-1:7:1-5', undefined],
  ['with a broken interval', 'a-1:1-x', undefined],
  [
    'with too many gaps',
    `a-1:${Array.from({ length: 1_025 }, (_, i) => 2 * i + 1).join(':')}`,
    undefined,
  ],
])('a GTID set %s', (_, set, position) => {
  expect(parseGtidSet(set)).toEqual(position)
})

test.each([
  ['a-1:1-5:7,b-2:3', 'a-1:1-5:7,b-2:3'],
  ['a-1:1-5:batch:1-2:x_1:4,b-2:3', 'a-1:1-5,b-2:3...'],
  ['a-1:_only:1', 'a-1...'],
])('the evidence of the GTID set %s is %s', (set, position) => {
  expect(readEvidence({ position: omitTaggedGtids(set) })).toEqual({ position })
})

test("MariaDB's position is the highest number of each domain or writer", () => {
  expect(parseGtidWriters('0-1-9,0-2-7,0-1-5')).toEqual({ '0-1': 9, '0-2': 7 })
  expect(parseGtidPosition('0-1-5,1-2-7')).toEqual({ 0: 5, 1: 7 })
  expect(parseGtidPosition('0-1')).toBeUndefined()
  expect(parseGtidPosition('0-1-1,'.repeat(300) + '0-1-1')).toBeUndefined()
})

test('evidence is bounded, and holds no text of a server', () => {
  const evidence = readEvidence({ timeline: 2, systemId: 'run this', position: '1'.repeat(999) })
  expect(evidence).toEqual({ timeline: '2', position: `${'1'.repeat(253)}...` })
  expect(readEvidence(evidence)).toEqual(evidence)
  expect(readEvidence({ timeline: Number.NaN, position: -1 })).toBeUndefined()
})
