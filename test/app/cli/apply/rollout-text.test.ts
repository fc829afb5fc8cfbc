import { expect, test } from 'vitest'
import {
  describeAwaited,
  describeUnchecked,
  type ServiceTrial,
} from '../../../../src/app/cli/apply/rollout-text.ts'

/** Returns a round whose only instance could not be checked. */
function trialOf(error: string, healthy: boolean): ServiceTrial {
  const place = { address: 'db1:5432', cluster: 'DEFAULT', names: ['db.nacos'] }
  const state = { healthy, isAwaited: !healthy, isStaged: false, hasUnsavedCheck: false }
  const instances = [{ ...place, ...state, outcome: 'unchecked', error }] as const
  return { dns: 'db.nacos', state: 'waiting', instances, emptyGroups: [], memory: '' }
}

test.each([
  ['', 'no check runs there'],
  ['name_not_found', 'host name does not exist'],
  ['needs_password', "the file must have the check's password"],
])('an instance that is unchecked with the error "%s" is explained', (error, reason) => {
  expect(describeAwaited([trialOf(error, false)])).toEqual([expect.stringContaining(reason)])
  expect(describeUnchecked([trialOf(error, true)])).toEqual([expect.stringContaining(reason)])
})
