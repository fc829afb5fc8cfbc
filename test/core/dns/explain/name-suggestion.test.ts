import { expect, test } from 'vitest'
import { makeAliases } from '../../../../src/core/dns/labels.ts'
import { displayName } from '../../../../src/core/dns/display-name.ts'
import { suggestName } from '../../../../src/core/dns/explain/name-suggestion.ts'
import {
  parseGroupName,
  parseNamespaceId,
  parseServiceName,
} from '../../../../src/core/registry/ids.ts'
import { DEFAULT_SETTINGS, EMPTY_SNAPSHOT } from '../../../../src/core/registry/state.ts'
import { applyChanges } from '../../../../src/core/registry/apply-changes.ts'

const SERVICES = [
  '/DEFAULT_GROUP/pay',
  '/shop/orders',
  'prod/DEFAULT_GROUP/Stock.Web',
  '/DEFAULT_GROUP/UserAPI',
  'prod/billing/pays',
  'prod/DEFAULT_GROUP/orders',
]

const { snapshot } = applyChanges(
  EMPTY_SNAPSHOT,
  SERVICES.map((path) => {
    const [namespace = '', group = '', name = ''] = path.split('/')
    const ref = {
      namespace: parseNamespaceId(namespace),
      group: parseGroupName(group),
      name: parseServiceName(name),
    }
    return { kind: 'service_put', ref, settings: DEFAULT_SETTINGS, declared: true }
  }),
)

const ALIASES = makeAliases(new Map(), new Map([['live', 'prod']]), false)

function hintFor(
  name: string,
  overrides: Partial<Parameters<typeof suggestName>[3]> = {},
): string | undefined {
  const all = {
    aliases: ALIASES,
    nameOf: displayName,
    mayRead: () => true,
    isHidden: () => false,
    ...overrides,
  }
  return suggestName(name, ['nacos.'], snapshot, all)?.hint
}

test.each([
  ['payy.nacos', 'no service payy in public / DEFAULT_GROUP, did you mean pay.nacos.?'],
  ['_one.PAYY.nacos.', 'no service payy in public / DEFAULT_GROUP, did you mean pay.nacos.?'],
  ['orders.nacos', 'no service orders in public / DEFAULT_GROUP, did you mean orders.shop.nacos.?'],
  ['zzz.nacos', 'no service zzz in public / DEFAULT_GROUP'],
  [
    'x.default.dev.nacos',
    'no service x in dev / DEFAULT_GROUP: the namespace does not exist or has no services',
  ],
  [
    'stock.wep.default.prod.nacos',
    'no service stock.wep in prod / DEFAULT_GROUP, did you mean stock.web.default.prod.nacos.?',
  ],
  ['userap.nacos', 'no service userap in public / DEFAULT_GROUP, did you mean userapi.nacos.?'],
  [
    'stock.wep.default.live.nacos',
    'no service stock.wep in prod / DEFAULT_GROUP, did you mean stock.web.default.prod.nacos.?',
  ],
  ['pay.nacso', 'service names end in nacos., did you mean pay.nacos.?'],
  ['www.example.test', undefined],
  ['nacos', undefined],
])('%s: %s', (name, hint) => {
  expect(hintFor(name)).toBe(hint)
})

test('hints reveal nothing about a namespace without read permission', () => {
  const denied = { mayRead: () => false }
  expect(hintFor('payy.nacos', denied)).toBe('no service payy in public / DEFAULT_GROUP')
  expect(hintFor('x.default.dev.nacos', denied)).toBe('no service x in dev / DEFAULT_GROUP')
})

test('with read permission, the hint reports a client outside the namespace networks', () => {
  const hidden = { isHidden: (namespace: string) => namespace === 'prod' }
  expect(hintFor('stock.default.prod.nacos', hidden)).toBe(
    'no service stock in prod / DEFAULT_GROUP for this client: ' +
      'dns.namespace_networks restricts this namespace to other networks',
  )
  expect(hintFor('stock.default.prod.nacos', { ...hidden, mayRead: () => false })).toBe(
    'no service stock in prod / DEFAULT_GROUP',
  )
})

test('a service of the same name in another namespace is suggested before a similar name', () => {
  const hint = 'no service pays in public / DEFAULT_GROUP, did you mean'
  expect(hintFor('pays.nacos')).toBe(`${hint} pays.billing.prod.nacos.?`)
  expect(hintFor('pays.nacos', { mayRead: (id) => id === 'prod' })).toBe(
    `${hint} pays.billing.prod.nacos.?`,
  )
  expect(hintFor('pays.default.dev.nacos')).toContain('did you mean pays.billing.prod.nacos.?')
  expect(hintFor('pays.nacos', { mayRead: (id) => id !== 'prod' })).toBe(`${hint} pay.nacos.?`)
  expect(hintFor('pays.nacos', { isHidden: (id) => id === 'prod' })).toBe(`${hint} pay.nacos.?`)
})
