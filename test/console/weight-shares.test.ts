import { expect, test } from 'vitest'
import type { InstanceJson } from '../../src/api/services.ts'
import { instanceRowKey } from '../../src/console/pages/service-detail/instance-params.ts'
import {
  previewShares,
  weightForShare,
} from '../../src/console/pages/service-detail/weight-shares.ts'

function row(port: number, fields: Partial<InstanceJson>): InstanceJson {
  return {
    ip: '10.0.0.1',
    port,
    cluster: 'DEFAULT',
    weight: 1,
    state: 'well',
    ...fields,
  } as InstanceJson
}

test('edited weights move traffic only within a part of the split, and never to a standby', () => {
  const canary = row(1, { part: 0, share: 0.1 })
  const instances = [
    canary,
    row(2, { part: 0, share: 0.1 }),
    row(3, { part: 1, share: 0.8 }),
    row(4, { part: 1, share: 0, excluded: 'standby' }),
  ]
  const service = { instances, isFailOpen: false }
  const shareOf = previewShares(service, new Map([[instanceRowKey(canary), 3]]))
  expect(instances.map((instance) => Math.round(shareOf(instance) * 100))).toEqual([15, 5, 80, 0])
  expect(weightForShare(service, new Map(), canary, 0.15)).toBe(3)
  expect(weightForShare(service, new Map(), canary, 0.5)).toBeNaN()
})
