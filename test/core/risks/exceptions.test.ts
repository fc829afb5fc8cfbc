import { expect, test } from 'vitest'
import { DEFAULT_GUARD, findException, mayBeRefused } from '../../../src/core/risks/exceptions.ts'

const WORKING = {
  works: true,
  isAnsweredAfter: false,
  isUnusedExtraName: false,
  keepsStableVersion: false,
  losesOnlyInstance: false,
  losesPrimary: false,
  losesZeroShare: false,
  awaitsRoles: false,
  stopsFailingOpen: false,
  isPtrOfRemovedAddress: false,
}

test.each([
  ['no_healthy_instance', 'other', {}, undefined],
  ['no_healthy_instance', 'way_out', {}, 'way_out'],
  ['no_healthy_instance', 'other', { works: false }, 'not_working'],
  ['cluster_excluded', 'other', {}, 'unknown_use'],
  ['part_unserved', 'other', {}, 'unknown_use'],
  ['subscriber_unserved', 'drain_host', {}, undefined],
  ['no_address', 'other', {}, undefined],
  ['no_address', 'other', { stopsFailingOpen: true }, 'fails_closed'],
  ['no_address', 'other', { isUnusedExtraName: true }, 'not_working'],
  ['no_address', 'other', { losesZeroShare: true }, 'ended_canary'],
  ['no_healthy_instance', 'drain_host', { isUnusedExtraName: true }, 'maintenance'],
  ['no_healthy_instance', 'other', { isUnusedExtraName: true }, undefined],
  ['empty_share', 'drain_instance', { keepsStableVersion: true }, 'maintenance'],
  ['empty_share', 'drain_instance', {}, undefined],
  ['empty_share', 'other', { keepsStableVersion: true }, undefined],
  ['below_min_healthy', 'drain_instance', { losesOnlyInstance: true }, undefined],
  ['below_min_healthy', 'drain_instance', { losesPrimary: true }, undefined],
  ['writes_to_replica', 'other', { losesOnlyInstance: true }, undefined],
  ['check_target_shared', 'other', {}, undefined],
  ['check_target_shared', 'drain_host', {}, 'maintenance'],
  ['writes_to_replica', 'other', { works: false }, undefined],
  ['no_healthy_instance', 'drain_instance', {}, undefined],
  ['no_healthy_instance', 'drain_instance', { losesOnlyInstance: true }, 'only_instance'],
  ['no_healthy_instance', 'drain_host', { losesOnlyInstance: true }, 'only_instance'],
  ['no_healthy_instance', 'drain_instance', { losesPrimary: true }, 'switchover'],
  ['no_healthy_instance', 'drain_host', { losesPrimary: true }, undefined],
  ['no_healthy_instance', 'drain_instance', { losesZeroShare: true }, 'ended_canary'],
  ['no_healthy_instance', 'other', { awaitsRoles: true }, 'unknown_role'],
  ['primary_removed', 'other', { losesPrimary: true }, undefined],
  ['name_in_use', 'delete_service', {}, 'named_deletion'],
  ['name_in_use', 'delete_records', {}, 'named_deletion'],
  ['has_subscribers', 'delete_service', {}, 'named_deletion'],
  ['name_in_use', 'other', {}, undefined],
  ['name_in_use', 'other', { isPtrOfRemovedAddress: true }, 'retirement'],
  ['alias_without_target', 'delete_service', {}, undefined],
  ['alias_without_target', 'delete_records', { isPtrOfRemovedAddress: true }, undefined],
  ['hides_answer', 'other', { isAnsweredAfter: true }, 'override'],
  ['hides_answer', 'other', {}, undefined],
  ['hides_domain', 'other', { isAnsweredAfter: true }, undefined],
] as const)('%s in a change of kind %s with %o has the exception %s', (risk, kind, facts, name) => {
  expect(findException(risk, kind, { ...WORKING, ...facts })).toBe(name)
})

test.each([
  ['other', {}, true],
  ['other', { acceptsAll: true }, false],
  ['other', { acceptsAll: true, isStrict: true }, false],
  ['way_out', {}, false],
  ['way_out', { isStrict: true }, true],
] as const)('a change of kind %s with %o may be refused: %s', (kind, options, expected) => {
  expect(mayBeRefused({ ...DEFAULT_GUARD, ...options, kind })).toBe(expected)
})
