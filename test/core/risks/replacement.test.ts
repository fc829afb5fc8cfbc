import { expect, test } from 'vitest'
import { Instances } from '../../../src/core/registry/instances.ts'
import { OWNER_KEY } from '../../../src/core/registry/owners.ts'
import { emptyService } from '../../../src/core/registry/state.ts'
import { findReplacement, toStop } from '../../../src/core/risks/replacement.ts'
import { applyIntent } from '../../../src/core/routing/impact.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance, ref } from '../registry/build.ts'

const UNIT = '10.0.0.1/nginx'
const DRAIN = { by: 'operator', phase: 'leaving', outAt: millis(0), clearAt: millis(0) } as const
const DOWN = { healthy: false, down: 'checks' } as const

test.each([
  ['a healthy instance', {}, [{}], 'available'],
  ['no other instance', {}, [], 'none'],
  ['an instance of the same unit', {}, [{ metadata: new Map([[OWNER_KEY, UNIT]]) }], 'none'],
  ['an instance that an operator has drained', {}, [{ drain: DRAIN }], 'none'],
  ['an instance that its unit has drained', {}, [{ drain: { ...DRAIN, owner: 'b' } }], 'expected'],
  ['an unhealthy instance', {}, [DOWN], 'expected'],
  ['a member that still takes all instances for unhealthy', DOWN, [DOWN], 'expected'],
] as const)('the replacement beside %s', (_, own, others, expected) => {
  const stopping = instance(1, own)
  const instances = Instances.of([stopping, ...others.map((fields) => instance(2, fields))])
  const service = { ...emptyService(ref('web')), instances }
  const after = applyIntent(service, toStop([stopping], UNIT))
  expect(findReplacement(service, after, [stopping], UNIT)).toBe(expected)
})
