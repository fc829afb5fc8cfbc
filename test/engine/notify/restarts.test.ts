import { expect, test } from 'vitest'
import type { Checker } from '../../../src/core/registry/checkers/checker.ts'
import { DEFAULT_SETTINGS } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { NotifierFixture, textsOf, TWO, unhealthy } from './notifier-fixture.ts'

const ONE = instance(1, { kind: 'persistent' })
const HTTP: Checker = { type: 'HTTP', path: '/', headers: [], expected: 200 }

test.each<[title: string, Checker, failure: string, awaySeconds: number[], isReported: boolean]>([
  ['quick restarts', HTTP, 'refused', [1, 5, 9, 1, 5, 9], false],
  ['quick restarts between two outages', HTTP, 'refused', [11, 1, 1, 11], false],
  ['slow restarts', HTTP, 'refused', [11, 11, 11], true],
  ['slow restarts, of which the last has no end', HTTP, 'refused', [11, 11, Infinity], true],
  ['short times of errors', HTTP, 'status_503', [5, 5, 5], true],
  [
    'refusals of a check with an interval',
    { ...HTTP, intervalMs: 1_000 },
    'refused',
    [5, 5, 5],
    true,
  ],
  ['refusals of a TCP check', { type: 'TCP' }, 'refused', [5, 5, 5], true],
])('whether %s are flapping', async (_, check, failure, awaySeconds, isReported) => {
  const fixture = new NotifierFixture(['a', 'b'])
  const settings = { ...DEFAULT_SETTINGS, check }
  fixture.registry.commit([{ kind: 'service_put', ref: ref('orders'), settings, declared: true }])
  fixture.put(ONE, 'registered')
  fixture.put(TWO, 'registered')
  for (const seconds of awaySeconds) {
    await fixture.pass(20)
    fixture.put({ ...unhealthy(ONE), down: 'checks', failure }, 'checks_failed')
    if (seconds === Infinity) break
    await fixture.pass(seconds)
    fixture.put(ONE, 'recovered')
  }
  await fixture.pass(60)
  const reports = textsOf(fixture).filter((text) => text.includes('is flapping'))
  expect(reports).toHaveLength(Number(isReported))
})
