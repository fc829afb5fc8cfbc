import { expect, test } from 'vitest'
import {
  describeAwaited,
  describeTimeout,
  describeUnchecked,
} from '../../../src/app/cli/trial-text.ts'

/** Returns a round whose only instance could not be checked. */
function trialOf(error: string, healthy: boolean) {
  const place = { address: 'db1:5432', cluster: 'DEFAULT', names: ['db.nacos'] }
  const state = { healthy, isAwaited: !healthy, hasUnsavedCheck: false }
  const instances = [{ ...place, ...state, outcome: 'unchecked', error }] as const
  return { dns: 'db.nacos', instances, emptyGroups: [] }
}

test.each([
  ['', 'no check runs there'],
  ['name_not_found', 'host name does not exist'],
  ['needs_password', "the file must have the check's password"],
])('an instance that is unchecked with the error "%s" is explained', (error, reason) => {
  expect(describeAwaited([trialOf(error, false)])).toEqual([expect.stringContaining(reason)])
  expect(describeUnchecked([trialOf(error, true)])).toEqual([expect.stringContaining(reason)])
})

test('a timeout does not advise --accept if a hidden name is at risk', () => {
  const trials = [trialOf('', false)]
  expect(describeTimeout({ trials })).toMatch(/add --accept db.nacos$/)
  expect(describeTimeout({ trials, unlistedRefusals: 1 })).toMatch(/add --accept-all$/)
})
