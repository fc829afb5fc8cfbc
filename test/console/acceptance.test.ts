import { expect, test } from 'vitest'
import type { GuardJson, Risk } from '../../src/api/risks.ts'
import { accept, NOTHING_ACCEPTED, toGuardParams } from '../../src/console/components/acceptance.ts'

const warning = (name: string): Risk => ({ kind: 'no_healthy_instance', name })
const refusal = (name: string): Risk => ({ ...warning(name), refuses: true })
const many = Array.from({ length: 1_000 }, (_, i) => refusal(`service-${i}.nacos`))

test.for<[string, readonly GuardJson[], object]>([
  ['a warning accepts nothing', [{ risks: [warning('a')] }], {}],
  ['a refusal accepts its name', [{ risks: [refusal('a'), warning('b')] }], { accept: 'a' }],
  [
    'a later refusal adds its names',
    [{ risks: [refusal('a')] }, { risks: [refusal('b')] }],
    { accept: 'a,b' },
  ],
  ['a refusal without a name accepts all', [{ unlistedRefusals: 1 }, {}], { acceptAll: true }],
  ['more names than fit into a URL accept all', [{ risks: many }], { acceptAll: true }],
])('%s', ([, reports, params]) => {
  expect(toGuardParams(reports.reduce(accept, NOTHING_ACCEPTED))).toEqual(params)
})
