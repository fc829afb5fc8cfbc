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
  '5c1f/DEFAULT_GROUP/pay',
  '/DEFAULT_GROUP/pay.grpc',
  '/shop/cart.rpc',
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
    titleOf: (id: string) => (id === '5c1f' ? 'Staging' : id),
    mayRead: () => true,
    isHidden: () => false,
    existsInView: () => true,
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
  const other = 'pays.billing.prod.nacos.? That service is in another namespace, prod'
  expect(hintFor('pays.nacos')).toBe(`${hint} ${other}`)
  expect(hintFor('pays.nacos', { mayRead: (id) => id === 'prod' })).toBe(`${hint} ${other}`)
  expect(hintFor('pays.default.dev.nacos')).toContain('did you mean pays.billing.prod.nacos.?')
  expect(hintFor('pays.nacos', { mayRead: (id) => id !== 'prod' })).toBe(`${hint} pay.nacos.?`)
  expect(hintFor('pays.nacos', { isHidden: (id) => id === 'prod' })).toBe(`${hint} pay.nacos.?`)
})

test.each([
  ['pay.DEFAULT_GROUP.staging.nacos', /5c1f\.nacos\.\? .* namespace set 5c1f --alias staging$/],
  ['payy.default.staging.nacos', /mean pay\.default\.5c1f\.nacos/],
  ['pay.staging.nacos', /mean pay\.default\.5c1f\.nacos.* namespace, Staging$/],
  ['orders.live.nacos', /mean orders\.default\.prod\.nacos/],
  ['userapi.default.staging.nacos', /mean userapi\.nacos.* another namespace, public$/],
  ['pay.grpc.nacos', /mean pay\.grpc\.default\.public\.nacos\.\?$/],
  ['cart.rpc.shop.nacos', /mean cart\.rpc\.shop\.public\.nacos/],
  ['stock.web.nacos', /mean stock\.web\.default\.prod\.nacos.* another namespace, prod$/],
])('%s finds the service that was meant', (name, hint) => {
  expect(hintFor(name)).toMatch(hint)
})

test('a display name reveals no namespace that the caller may not read', () => {
  const hint = hintFor('pay.default.staging.nacos', { mayRead: (id) => id === 'public' })
  expect(hint).not.toMatch(/5c1f|Staging/)
})

test('a namespace that has an alias is not told to replace it', () => {
  const aliases = makeAliases(new Map(), new Map([['stage', '5c1f']]), false)
  expect(hintFor('pay.default.staging.nacos', { aliases })).not.toContain('--alias')
})
