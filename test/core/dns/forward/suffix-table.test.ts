import { expect, test } from 'vitest'
import { SuffixTable } from '../../../../src/core/dns/forward/suffix-table.ts'
import { parseName } from '../../../../src/core/dns/name.ts'

// The last two domains have the same hash.
const DOMAINS = ['.', 'corp.', 'Lab.corp.', 'an.', 'c0.']
const TABLE = new SuffixTable(DOMAINS.map((domain) => [parseName(domain), domain]))

test.each([
  ['corp.', 'corp.'],
  ['a.b.CORP.', 'corp.'],
  ['a.lab.corp.', 'Lab.corp.'],
  ['a.xlab.corp.', 'corp.'],
  ['x\\004corp.', '.'],
  ['a.an.', 'an.'],
  ['a.c0.', 'c0.'],
  ['.', '.'],
])('the longest domain that contains %s is %s', (name, domain) => {
  expect(TABLE.find(Uint8Array.of(9, ...parseName(name), 9), 1)).toBe(domain)
})
