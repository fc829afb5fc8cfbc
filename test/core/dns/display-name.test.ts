import { assert, constantFrom, option, property, string } from 'fast-check'
import { expect, test } from 'vitest'
import { displayName, withUnderscores } from '../../../src/core/dns/display-name.ts'
import {
  canonicalLabels,
  hashLabel,
  makeAliases,
  serviceNames,
} from '../../../src/core/dns/labels.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'

const ALIASES = makeAliases(new Map([['a', 'other']]), new Map([['a', 'other']]), true)

function ref(name: string, group = 'DEFAULT_GROUP', namespace = 'public'): ServiceRef {
  return { name, group, namespace } as ServiceRef
}

test.each([
  [ref('orders'), 'orders'],
  [ref('orders', 'DEFAULT_GROUP', 'prod'), 'orders.default.prod'],
  [ref('a.b'), 'a.b.default.public'],
  [ref('order_items', 'DEV_GROUP'), 'order--5fitems.dev--5fgroup'],
  [ref('orders', 'DEFAULT_GROUP', 'a'), 'orders.default.x--61'],
  [ref('db_main', 'MY_GROUP'), 'x--64b--5fmain.x--6dy--5fgroup'],
  [ref('xn_a'), hashLabel(ref('xn_a'))],
])('%j is displayed as %s', (service, name) => {
  expect(displayName(service, ALIASES)).toBe(name)
})

test('a displayed name is a host name that leads back to its service', async () => {
  const unit = constantFrom('a', 'x', 'n', '5', 'f', '_', '-', '.', ':', 'default', 'z'.repeat(30))
  const text = string({ unit, minLength: 1, maxLength: 6 })
  await assert(
    property(text, option(text), option(text), (name, group, namespace) => {
      const service = ref(name, group ?? undefined, namespace ?? undefined)
      const labels = displayName(service, ALIASES).split('.')
      for (const label of labels) expect(label).toMatch(/^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/)
      // IDNA2008 reserves this pattern.
      for (const label of labels) expect(label).not.toMatch(/^..--/)
      const { full, hash } = serviceNames(service)
      expect([full, hash]).toContainEqual(canonicalLabels(labels, ALIASES))
    }),
    { numRuns: 500 },
  )
})

test.each([
  [ref('user_service'), 'user_service'],
  [ref('db_main', 'shop'), 'db_main.shop'],
  [ref('orders', 'DEV_GROUP'), undefined],
  [ref('a_b+c'), undefined],
  [ref('xn_a'), undefined],
])('the name of %o with its underscores is %s', (service, expected) => {
  expect(withUnderscores(service, displayName(service))).toBe(expected)
})
