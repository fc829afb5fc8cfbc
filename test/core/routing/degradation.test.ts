import { expect, test } from 'vitest'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { Instances } from '../../../src/core/registry/instances.ts'
import { emptyService } from '../../../src/core/registry/state.ts'
import { findDegradation } from '../../../src/core/routing/degradation.ts'
import { deriveStatuses } from '../../../src/core/routing/name-status.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance, ref } from '../registry/build.ts'

const DRAIN = { by: 'operator', phase: 'drained', outAt: millis(0), clearAt: millis(0) } as const
const TRAITS: Readonly<Record<string, Partial<Instance>>> = {
  dead: { healthy: false, since: millis(1) },
  restarting: { healthy: false, since: millis(2) },
  drained: { enabled: false, drain: DRAIN },
  standby: { metadata: new Map([['dns.standby', 'true']]) },
}

/** `instances` has one word per instance, with its traits joined by `+`. */
function describeDegradation(instances: string): string | undefined {
  const list = instances.split(' ').map((word, i) => {
    const traits = word.split('+').map((trait) => TRAITS[trait])
    return instance(i, Object.assign({ ip: `10.0.0.${i}`, port: 80 }, ...traits))
  })
  const service = { ...emptyService(ref('web')), instances: Instances.of(list) }
  const statuses = deriveStatuses(service, { now: 0, isPublishable: () => true })
  const degradation = findDegradation(service, statuses)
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
  ['drained up dead', 'some_unhealthy 10.0.0.2:80'],
])('the instances "%s" need a person for: %s', (instances, expected) => {
  expect(describeDegradation(instances)).toBe(expected)
})
