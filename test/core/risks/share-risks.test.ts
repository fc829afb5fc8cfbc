import { expect, test } from 'vitest'
import { parseWeight } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { Instances } from '../../../src/core/registry/instances.ts'
import { STAGED_KEY } from '../../../src/core/registry/owners.ts'
import {
  DEFAULT_SETTINGS,
  emptyService,
  type RegistryService,
} from '../../../src/core/registry/state.ts'
import { findEmptyShares, findLiftedZeroShares } from '../../../src/core/risks/share-risks.ts'
import { instance, ref } from '../registry/build.ts'

const STATES: Readonly<Record<string, Partial<Instance>>> = {
  dead: { healthy: false },
  off: { enabled: false },
  staged: { weight: parseWeight(0) },
}
const LABELS: Readonly<Record<string, string>> = { staged: STAGED_KEY, tagged: 'team' }

/** Takes the split, the instances as in `1 2+dead` for the versions 1 and 2, and the route. */
function serviceOf([split, instances, route = '']: Setup): RegistryService {
  const policy = Object.entries({ 'dns.split': split, 'dns.route': route })
  const list = instances.split(' ').map((text, i) => {
    const [version = '', state = ''] = text.split('+')
    const metadata = new Map([['v', version]])
    if (LABELS[state] !== undefined) metadata.set(LABELS[state], 'true')
    return instance(i + 1, { metadata, ...STATES[state] })
  })
  return {
    ...emptyService(ref('web')),
    settings: { ...DEFAULT_SETTINGS, metadata: new Map(policy.filter(([, value]) => value)) },
    instances: Instances.of(list),
  }
}

type Setup = readonly [split: string, instances: string, route?: string]

test.each<readonly [string, Setup, Setup, readonly string[]]>([
  ['the split is removed after a rollback', ['v=2:0', '1 2'], ['', '1 2'], ['v=2']],
  ['the split is removed after a promotion', ['v=2:100', '1 2'], ['', '1 2'], ['*']],
  ['the rejected version may recover', ['v=2:0', '1 2+dead'], ['', '1 2+dead'], ['v=2']],
  ['the next canary replaces the part', ['v=2:0', '1 2 3'], ['v=3:5', '1 2 3'], ['v=2']],
  ['the next canary follows a promotion', ['v=2:100', '1 2 3'], ['v=3:5', '1 2 3'], ['*']],
  ['an old route prefers the version', ['v=2:0', '1 2', 'v=2;*'], ['', '1 2', 'v=2;*'], ['v=2']],
  ['another label changes too', ['v=2:0', '1 2+tagged'], ['', '1 2'], ['v=2']],
  ['the version is removed too', ['v=2:0', '1 2'], ['', '1'], []],
  ['the version is disabled', ['v=2:0', '1 2+off'], ['', '1 2+off'], []],
  ['the version had a share', ['v=2:5', '1 2'], ['', '1 2'], []],
  ['only the version is healthy', ['v=2:0', '1+dead 2'], ['', '1+dead 2'], ['v=2']],
  ['the rest answers already', ['v=1:100', '1+dead 2'], ['', '1+dead 2'], []],
  ['the version is added now', ['v=2:0', '1'], ['', '1 2'], []],
  ['the version is only staged', ['v=2:0', '1 2+staged'], ['', '1 2'], []],
  ['the rest becomes a third version', ['v=2:100', '1 2'], ['', '3 2'], []],
  ['the instances are relabelled', ['v=2:0', '1 2'], ['', '1 1'], []],
  ['the share is raised', ['v=2:0', '1 2'], ['v=2:5', '1 2'], []],
  ['a promotion is taken back', ['v=2:100', '1 2'], ['v=2:50', '1 2'], []],
  ['the other version fails', ['v=2:0', '1 2'], ['v=2:0', '1+off 2'], []],
  ['a new route selects the version', ['v=2:0', '1 2'], ['', '1 2', 'v=2'], []],
  ['a new route excludes the version', ['v=2:0', '1 2'], ['', '1 2', 'v=1'], []],
])('the parts with 0%% that get traffic if %s', (_, before, after, expected) => {
  expect(findLiftedZeroShares(serviceOf(before), serviceOf(after))).toEqual(expected)
})

test.each<readonly [string, Setup, Setup, readonly string[]]>([
  ['a new share has no instance', ['', '1'], ['v=2:5', '1'], ['v=2']],
  ['the rest loses its instances', ['v=2:5', '1 2'], ['v=2:5', '1+off 2'], ['*']],
  ['an empty share grows', ['v=2:5', '1'], ['v=2:20', '1'], ['v=2']],
  ['an empty share stays as it is', ['v=2:5', '1'], ['v=2:5', '1'], []],
  ['an empty share shrinks', ['v=2:20', '1'], ['v=2:5', '1'], []],
  ['the whole name goes down', ['v=2:5', '1 2'], ['v=2:5', '1+off 2+off'], []],
])('the shares that become empty if %s', (_, before, after, expected) => {
  const shares = findEmptyShares(serviceOf(before), serviceOf(after))
  expect(shares.map(({ selector }) => selector)).toEqual(expected)
})
