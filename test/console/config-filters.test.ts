import { expect, test } from 'vitest'
import type { ConfigRow } from '../../src/api/configs.ts'
import { isIpAddress } from '../../src/console/pages/config-list/is-ip-address.ts'
import {
  configFiltersOf,
  filterConfigRows,
} from '../../src/console/pages/config-list/sort-and-filter.ts'

const ROW: ConfigRow = {
  id: '1',
  group: 'G',
  name: 'Orders.yaml',
  type: 'yaml',
  md5: '',
  bytes: 1,
  number: 1,
  at: '',
  by: null,
  message: '',
  revision: '',
  clients: 0,
  hasTrial: false,
  tags: [],
  isEncrypted: false,
}

test.each([
  ['ders', true],
  ['o*s.*l', true],
  ['**', true],
  ['ders*', false],
  ['*.yam', false],
  ['orders.y*.yaml', false],
  ['o.ders', false],
])('the filter %s matches Orders.yaml: %s', (search, isMatch) => {
  const filters = configFiltersOf(new URLSearchParams({ search }))
  expect(filterConfigRows([ROW], filters)).toEqual(isMatch ? [ROW] : [])
})

test('only complete IP addresses are accepted', () => {
  const valid = ['10.0.0.7', '255.255.255.0', '::1', '2001:DB8::10.0.0.7']
  const invalid = [
    '',
    '10.0.0',
    '10.0.0.',
    '10.0.0.7.',
    '10.0.0.256',
    '010.0.0.7',
    'beef',
    '1::2::3',
  ]
  expect([...valid, ...invalid].filter(isIpAddress)).toEqual(valid)
})
