import { expect, test } from 'vitest'
import { BridgeServiceFilter } from '../../../src/core/bridge/service-filter.ts'
import { ref } from '../registry/build.ts'

test.each([
  ['*', ['orders', 'shop@@orders', 'billing']],
  ['orders', ['orders', 'shop@@orders']],
  ['b*', ['billing']],
  ['shop@@*', ['shop@@orders']],
  ['DEFAULT_GROUP@@orders', ['orders']],
  ['consumers:*', []],
])('%s matches %j', (pattern, expected) => {
  const all = ['orders', 'shop@@orders', 'billing', 'consumers:org.example.Shop::']
  const filter = new BridgeServiceFilter([pattern])
  const matches = (text: string): boolean => {
    const [name = '', group] = text.split('@@').toReversed()
    return filter.has(ref(name, group))
  }
  expect(all.filter(matches)).toEqual(expected)
})

test('several patterns match their union', () => {
  const filter = new BridgeServiceFilter(['orders', 'shop@@*'])
  expect([ref('orders'), ref('a', 'shop'), ref('a')].map((service) => filter.has(service))).toEqual(
    [true, true, false],
  )
})
