import { expect, test } from 'vitest'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { Instances } from '../../../src/core/registry/instances.ts'
import { countStates } from '../../../src/engine/views/service-counts.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance } from '../../core/registry/build.ts'

const HEALTHY = instance(1, { since: millis(10) })
const DISABLED = instance(2, { since: millis(20), enabled: false })
const DEAD = instance(3, { since: millis(30), healthy: false })
const DEAD_LATER = instance(4, { since: millis(40), healthy: false })

test.each<[string, readonly Instance[], number | undefined]>([
  ['all are healthy: never', [HEALTHY], undefined],
  ['one is disabled: since then', [HEALTHY, DISABLED], 20],
  ['some are unhealthy: since the first of them', [DEAD_LATER, HEALTHY, DISABLED, DEAD], 30],
  ['none is healthy: since the last one failed', [DEAD, DISABLED, DEAD_LATER], 40],
])('the time since which a service is degraded, if %s', (_, list, since) => {
  expect(countStates({ instances: Instances.of(list) }).troubleSince).toBe(since)
})
