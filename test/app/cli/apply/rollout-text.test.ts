import { expect, test } from 'vitest'
import {
  describeAwaited,
  describeTimeout,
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

test('a timeout does not advise --accept if a hidden name is at risk', () => {
  const writes = { hasStaged: false, hasSavedCheck: false }
  const message = describeTimeout([trialOf('', false)], { risks: [], unlistedRisks: 1 }, writes)
  expect(message).toContain('To switch anyway, omit --safe')
  expect(message).not.toContain('--accept db.nacos')
})

test.each([
  [true, /^the new instances are not ready/],
  [false, /^existing instances are not ready/],
])('a timeout blames the instances that are awaited (staged: %s)', (isStaged, expected) => {
  const trial = trialOf('', false)
  const instances = trial.instances.map((instance) => ({ ...instance, isStaged }))
  const writes = { hasStaged: true, hasSavedCheck: false }
  expect(describeTimeout([{ ...trial, instances }], {}, writes)).toMatch(expected)
})
