import { expect, test } from 'vitest'
import type { BridgeName } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { Instances } from '../../../src/core/registry/instances.ts'
import { DEFAULT_SETTINGS, emptyService } from '../../../src/core/registry/state.ts'
import { findDegradation } from '../../../src/core/routing/degradation.ts'
import { INSTANCE_STATUS } from '../../../src/core/routing/instance-status.ts'
import { deriveStatuses } from '../../../src/core/routing/name-status.ts'
import { VERDICT_KEY } from '../../../src/core/routing/source-verdict.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance, ref } from '../registry/build.ts'

const DRAIN = { by: 'operator', phase: 'drained', outAt: millis(0), clearAt: millis(0) } as const
const TRAITS: Readonly<Record<string, Partial<Instance>>> = {
  dead: { healthy: false, since: millis(1) },
  restarting: { healthy: false, since: millis(2) },
  drained: { enabled: false, drain: DRAIN },
  standby: { metadata: new Map([['dns.standby', 'true']]) },
  v2: { metadata: new Map([['v', '2']]) },
  east: { cluster: 'east' as Instance['cluster'] },
  west: { cluster: 'west' as Instance['cluster'] },
  'drained-at-source': {
    copiedFrom: 'north' as BridgeName,
    drain: DRAIN,
    metadata: new Map([[VERDICT_KEY, JSON.stringify({ names: { '': INSTANCE_STATUS.DRAINED } })]]),
  },
}
const ROLES = ['primary', 'replica'] as const
const POLICY = { ttl: 0, answers: 0, sites: new Set(['east', 'west']) }
const DATABASE = { 'dns.route': 'role=primary', 'dns.name.read': 'role=replica;role=primary' }
const CANARY = { 'dns.locality': 'prefer', 'dns.split': 'v=2:1' }

/** `instances` has one word per instance, with its traits and its role joined by `+`. */
function describeDegradation(
  instances: string,
  metadata: Readonly<Record<string, string>> = {},
): string | undefined {
  const words = instances.split(' ').map((word) => word.split('+'))
  const list = words.map((word, i) => {
    const traits = word.map((trait) => TRAITS[trait])
    return instance(i, Object.assign({ ip: `10.0.0.${i}`, port: 80 }, ...traits))
  })
  const roles = list.flatMap(({ key }, i) => {
    return ROLES.filter((role) => words[i]?.includes(role)).map((role) => [key, role] as const)
  })
  const service = {
    ...emptyService(ref('web')),
    settings: { ...DEFAULT_SETTINGS, metadata: new Map(Object.entries(metadata)) },
    instances: Instances.of(list),
    roles: new Map(roles),
  }
  const statuses = deriveStatuses(service, { now: 0, isPublishable: () => true, policy: POLICY })
  const degradation = findDegradation(service, statuses, POLICY)
  return degradation && `${degradation.reason} ${degradation.address}`.trim()
}

test.each([
  ['up up', undefined],
  ['up dead', 'some_unhealthy 10.0.0.1:80'],
  ['restarting up dead', 'some_unhealthy 10.0.0.2:80'],
  ['dead dead', undefined],
  ['up drained+dead', undefined],
  ['standby', 'standby'],
  ['drained+dead standby', undefined],
  ['drained+standby standby', 'standby'],
  ['drained-at-source standby', undefined],
  ['drained up dead', 'some_unhealthy 10.0.0.2:80'],
])('the instances "%s" need a person for: %s', (instances, expected) => {
  expect(describeDegradation(instances)).toBe(expected)
})

test.each([
  ['primary drained+replica', DATABASE, undefined],
  ['primary drained+dead', DATABASE, undefined],
  ['primary', DATABASE, 'fallback'],
  ['east+v2 west', CANARY, 'site_on_canary'],
  ['east+v2 west west+drained', CANARY, 'site_on_canary'],
  ['east+v2 east+drained west', CANARY, undefined],
])(
  'the instances "%s" with the routing %j need a person for: %s',
  (instances, routing, expected) => {
    expect(describeDegradation(instances, routing)).toBe(expected)
  },
)
