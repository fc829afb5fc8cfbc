import { expect, test } from 'vitest'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { Instances } from '../../../src/core/registry/instances.ts'
import { emptyService } from '../../../src/core/registry/state.ts'
import { compareServices } from '../../../src/core/risks/service-impact.ts'
import { applyIntent } from '../../../src/core/routing/impact.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance, ref } from '../registry/build.ts'

function namesAtRiskBeside(other: Instance): readonly unknown[] {
  const service = { ...emptyService(ref('web')), instances: Instances.of([instance(1), other]) }
  const edit = (each: Instance): Instance => ({ ...each, enabled: each === other })
  return compareServices(service, applyIntent(service, { edit }), {
    now: 0,
    policy: { ttl: 0, answers: 0 },
  }).namesAtRisk
}

test('an instance whose drain has begun does not keep a name up', () => {
  const drain = { by: 'operator', phase: 'leaving', outAt: millis(5), clearAt: millis(9) } as const
  expect(namesAtRiskBeside(instance(2))).toHaveLength(0)
  expect(namesAtRiskBeside(instance(2, { drain }))).toEqual([undefined])
})
