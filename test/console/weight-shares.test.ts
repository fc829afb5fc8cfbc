import { expect, test } from 'vitest'
import type { InstanceJson } from '../../src/api/services.ts'
import { instanceRowKey } from '../../src/console/pages/service-detail/instance-params.ts'
import { weightForShare } from '../../src/console/pages/service-detail/weight-shares.ts'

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

const shareOf = ({ share }: InstanceJson): number => share

test('a share becomes a weight within its part of the split, in which a standby does not count', () => {
  const canary = row(1, { part: 0, share: 0.1 })
  const instances = [
    canary,
    row(2, { part: 0, share: 0.1 }),
    row(3, { part: 1, share: 0.8 }),
    row(4, { part: 0, share: 0, excluded: 'standby' }),
  ]
  expect(weightForShare(instances, new Map(), shareOf, canary, 0.15)).toBe(3)
  expect(weightForShare(instances, new Map(), shareOf, canary, 0.5)).toBeNaN()
})

test('an instance that an edit lifts from weight 0 competes for a share', () => {
  const first = row(1, { share: 0.25 })
  const lifted = row(2, { state: 'off', weight: 0, share: 0.75 })
  const draft = new Map([[instanceRowKey(lifted), 3]])
  expect(weightForShare([first, lifted], draft, shareOf, first, 0.5)).toBe(3)
})
