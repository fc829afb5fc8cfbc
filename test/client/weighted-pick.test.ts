import { expect, test } from 'vitest'
import { pickWeighted, explainNoInstance } from '../../src/client/weighted-pick.ts'
import { SeededRng } from '../../src/kernel/rng.ts'

const instance = (ip: string, weight: number, rest = {}) => ({
  ip,
  weight,
  healthy: true,
  enabled: true,
  ...rest,
})

test('picks instances by weight and never picks unavailable ones', () => {
  const rng = new SeededRng(7)
  const instances = [
    instance('10.0.0.1', 3),
    instance('10.0.0.2', 1),
    instance('10.0.0.3', 0),
    instance('10.0.0.4', 9, { healthy: false }),
    instance('10.0.0.5', 9, { enabled: false }),
    instance('10.0.0.6', Number.NaN),
    instance('10.0.0.7', Infinity),
    instance('10.0.0.8', -1),
  ]
  const counts = new Map<string | undefined, number>()
  for (let i = 0; i < 10_000; i++) {
    const ip = pickWeighted(instances, rng.f64())?.ip
    counts.set(ip, (counts.get(ip) ?? 0) + 1)
  }
  expect([...counts.keys()].toSorted((a = '', b = '') => a.localeCompare(b))).toEqual([
    '10.0.0.1',
    '10.0.0.2',
  ])
  expect(counts.get('10.0.0.1')).toBeGreaterThan(7_300)
  expect(counts.get('10.0.0.1')).toBeLessThan(7_700)
})

test('a random value just below 1 picks the last instance despite rounding', () => {
  const instances = [instance('10.0.0.1', 0.1), instance('10.0.0.2', 0.2), instance('10.0.0.3', 0)]
  expect(pickWeighted(instances, 1 - 2 ** -53)?.ip).toBe('10.0.0.2')
  expect(pickWeighted(instances, 0)?.ip).toBe('10.0.0.1')
})

test('returns undefined if no instance is available', () => {
  expect(pickWeighted([], 0.5)).toBeUndefined()
  expect(pickWeighted([instance('10.0.0.1', 0)], 0.5)).toBeUndefined()
})

test.each([
  [[], 'has no instance'],
  [[instance('10.0.0.1', 1, { healthy: false })], 'has no healthy instance'],
  [[instance('10.0.0.1', 1, { enabled: false })], 'has no healthy instance that is enabled'],
  [[instance('10.0.0.1', 0)], 'has no healthy instance with a weight above 0'],
])('explains why none of %j can be picked', (instances, why) =>
  expect(explainNoInstance(instances)).toBe(why),
)
