import { array, assert, constantFrom, property, string } from 'fast-check'
import { expect, test } from 'vitest'
import { FastVariant } from '../../../../src/core/dns/answer/fast-variant.ts'
import { displayName } from '../../../../src/core/dns/display-name.ts'
import { canonicalLabels } from '../../../../src/core/dns/labels.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { NameFinder } from '../../../../src/core/dns/table/name-index.ts'
import type { ServiceRef } from '../../../../src/core/registry/state.ts'
import { at, DnsFixture, query } from './fixture.ts'
import { PathComparator } from './path-comparator.ts'

const UUID = '7f3c2a9e-0000-4000-8000-000000000001'
const APEX_OCTETS = parseName('nacos.').length

function ref(name: string, group = 'DEFAULT_GROUP', namespace = 'public'): ServiceRef {
  return { name, group, namespace } as ServiceRef
}

test.each([
  [ref('orders', 'DEFAULT_GROUP', 'prod'), undefined],
  [ref('orders', 'DEFAULT_GROUP', UUID), 'live'],
  [ref('order_items'), undefined],
  [ref('db_main', 'MY_GROUP', 'xy_1'), undefined],
  [ref('order_items', 'DEV_GROUP'), undefined],
  [ref('providers:com.shop.Order_Api:1.0.0:', 'DEV_GROUP', 'pre_prod'), undefined],
])('the fast path answers the displayed name of %j', (service, alias) => {
  const fixture = new DnsFixture({ namespaceAliases: new Map([['live', UUID]]) })
  fixture.put(service, [at('10.0.0.1')])
  const paths = new PathComparator(fixture.memory, fixture.settings)
  const name = `${displayName(service, undefined, alias)}.nacos`
  expect(fixture.lookup(name)).toBe('10.0.0.1')
  for (const type of ['A', 'AAAA', 'SRV', 'TXT'] as const) {
    expect(paths.compare(query(name, type))).toBeGreaterThan(0)
  }
})

test('an alias that moves or ends takes effect at once', () => {
  const fixture = new DnsFixture({ namespaceAliases: new Map([['live', 'blue']]) })
  fixture.put(ref('orders', 'DEFAULT_GROUP', 'blue'), [at('10.0.0.1')])
  fixture.put(ref('orders', 'DEFAULT_GROUP', 'green'), [at('10.0.0.2')])
  expect(fixture.lookup('orders.default.live.nacos')).toBe('10.0.0.1')
  fixture.settings.nameAliases.setNamespaces(new Map([['live', 'green']]))
  expect(fixture.lookup('orders.default.live.nacos')).toBe('10.0.0.2')
  fixture.settings.nameAliases.setNamespaces(new Map())
  expect(fixture.lookup('orders.default.live.nacos')).toBe('NXDOMAIN')
})

test('a rewritten name finds no other service than its canonical name does', async () => {
  const aliases = new Map([['a', 'x_a']])
  const fixture = new DnsFixture({ groupAliases: aliases, namespaceAliases: aliases })
  const parts = ['a', 'x_a', '_a', 'a_', 'default']
  for (const name of [...parts, 'a.a', '.a', 'ns1']) {
    for (const group of [...parts, 'DEFAULT_GROUP']) {
      for (const id of [...parts, 'public']) fixture.put(ref(name, group, id), [at('10.0.0.1')])
    }
  }
  const { nameAliases } = fixture.settings
  const variant = new FastVariant(fixture.memory, nameAliases)
  const finder = new NameFinder(fixture.memory)
  const label = constantFrom(
    ...parts,
    'x--5fa',
    'x--78--5fa',
    'a--5f',
    '--5fa',
    'a--2ea',
    'ns1',
    'x--61',
    'x--61--5f',
    'x--64efault',
    'x--78--2ea',
    'x--6es1',
  )
  const noise = string({ unit: constantFrom('a', 'x', '-', '--5f'), maxLength: 2 })
  let found = 0
  await assert(
    property(array(label, { minLength: 1, maxLength: 4 }), noise, (given, suffix) => {
      const labels = given.with(0, `${given[0]}${suffix}`)
      const key = parseName(`${labels.join('.')}.nacos.`)
      if (!variant.rewrite(key, 0, key.length - APEX_OCTETS, key.length)) return
      const block = variant.findService(0)
      if (block <= 0) return
      found++
      const name = parseName(`${canonicalLabels(labels, nameAliases.aliases)?.join('.')}.nacos.`)
      expect(block).toBe(finder.find(new DataView(name.slice().buffer), 0, name.length))
    }),
    { numRuns: 3_000 },
  )
  expect(found).toBeGreaterThan(100)
})
