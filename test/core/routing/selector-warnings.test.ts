import { expect, test } from 'vitest'
import { routingOf } from '../../../src/core/registry/routing.ts'
import { findSelectorWarnings } from '../../../src/core/routing/selector-warnings.ts'

const SELECTORS = ['a!=1', 'a >= 1', 'a=~1', '!a=1', 'a="1"', '{a=1}', 'a=*', 'a=1||2', 'a=v2.*']

test.each([
  ...SELECTORS.map((selector) => ['dns.route', selector]),
  ['dns.name.old', 'a=1;b!=2'],
  ['dns.split', 'a!=1:5'],
])('%s = %s is valid, with a warning unless an instance matches', (key, value) => {
  const settings = { metadata: new Map([[key, value]]) }
  const { errors, pairs } = routingOf(settings)
  expect(errors).toEqual([])
  expect(findSelectorWarnings(settings, [])).toMatchObject([{ key }])
  expect(findSelectorWarnings(settings, [{ cluster: '', metadata: new Map(pairs) }])).toEqual([])
})

test('an ordinary selector that matches nothing causes no warning', () => {
  expect(findSelectorWarnings({ metadata: new Map([['dns.route', 'a=1']]) }, [])).toEqual([])
})
