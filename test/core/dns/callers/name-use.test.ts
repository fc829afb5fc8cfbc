import { expect, test } from 'vitest'
import { explainUnknown, type Observation } from '../../../../src/core/dns/callers/name-use.ts'

/** The period in question lasts from this time until now. */
const FROM = 100
const COMPLETE: Observation = { since: 0, clientsSince: 0, gaps: [], silent: [] }
const DOWN = 'the server was down, or has lost lookups in a crash'

test.each<[string, Partial<Observation>, string | undefined]>([
  ['a complete observation', {}, undefined],
  ['an observation that began with the period', { since: FROM }, undefined],
  ['an outage that ended before the period', { gaps: [{ from: 10, to: 90 }] }, undefined],
  ['an outage that reaches into the period', { gaps: [{ from: 90, to: 110 }] }, DOWN],
  ['an outage within the period', { gaps: [{ from: 110, to: 120 }] }, DOWN],
  [
    'an outage of one member',
    { gaps: [{ from: 110, to: 120, member: 'b' }] },
    'member b was down, or has lost lookups in a crash',
  ],
  ['a late beginning', { since: 101 }, 'lookups have not been observed for long enough'],
  ['a silent member', { silent: ['b'] }, 'member b did not answer'],
])('why lookups may be unknown after %s', (_, facts, reason) => {
  expect(explainUnknown({ ...COMPLETE, ...facts }, FROM)).toBe(reason)
})
