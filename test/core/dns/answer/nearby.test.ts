import { expect, test } from 'vitest'
import { INTERNAL_NETWORKS } from '../../../../src/core/dns/message/private-networks.ts'
import type { ViewAcl, Visibility } from '../../../../src/core/dns/locality/views.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { TYPE } from '../../../../src/core/dns/protocol.ts'
import { parseIPv4 } from '../../../../src/kernel/ip.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture, query } from './fixture.ts'
import { PathComparator } from './path-comparator.ts'

const NEARBY = parseIPv4('100.64.0.7') ?? -1
const OUTSIDER = parseIPv4('198.51.100.7') ?? -1
const EVERYBODY: ViewAcl = { networks: [{ octets: new Uint8Array(4), bits: 0 }] }
const OFFICE: ViewAcl = { networks: [{ octets: Uint8Array.of(10, 1, 0, 0), bits: 16 }] }
const WEB = ref('shop', 'DEFAULT_GROUP', 'web')
const ZONE = `
@ 60 SOA ns1.nacos. admin 1 60 60 60 60
@ 60 NS ns1.nacos.
@ 60 MX 10 10-0-0-1.nacos.
www 60 CNAME pay.nacos.
_http._tcp 60 CNAME _http._tcp.pay.nacos.
all 60 DNAME nacos.
`

class Site extends DnsFixture {
  /** The number of refusals that the responder has reported. */
  readonly reports: { count: number }
  readonly visibility: Visibility

  /** With `isPublished`, the namespace `web` has a view for all addresses. */
  constructor(isPublished: boolean) {
    const views = isPublished ? [{ ...EVERYBODY, namespaces: ['web'] }] : []
    const visibility = { views, nearby: INTERNAL_NETWORKS }
    const reports = { count: 0 }
    super({
      table: { views, reverseZones: [parseName('10.in-addr.arpa.')] },
      responder: { visibility, onServiceWithheld: () => reports.count++ },
      namespaceAliases: new Map([['w', 'web']]),
    })
    this.reports = reports
    this.visibility = visibility
    this.put(ref('pay'), [at('10.0.0.1')])
    this.put(ref('db', 'DEFAULT_GROUP', 'prod'), [at('10.0.0.2')])
    this.put(WEB, [at('10.0.0.3')])
    this.loadZone('example.com', ZONE)
    this.from(OUTSIDER)
  }

  from(client: number): this {
    this.responder.client.setV4(client)
    return this
  }
}

const INTERNAL_NAMES = [
  'pay.nacos',
  'missing.nacos',
  '_why.pay.nacos',
  '_all.pay.nacos',
  '_http._tcp.pay.nacos',
  'default_group.public.nacos',
  'db.default.prod.nacos',
  'missing.default.prod.nacos',
  'prod.nacos',
  '10-0-0-1.nacos',
  '10-0-0-1.pay.nacos',
  'ns1.nacos',
  '1.0.0.10.in-addr.arpa',
  '9.0.0.10.in-addr.arpa',
]
const TYPES = ['A', 'AAAA', 'SRV', 'TXT', 'PTR', 'NS', 'SOA', 'CNAME', 'DS', 'ANY'] as const

test.each([false, true])('an outsider is refused every internal name (a view: %s)', (hasView) => {
  const site = new Site(hasView)
  const paths = new PathComparator(site.memory, site.settings)
  paths.client.setV4(OUTSIDER)
  for (const name of INTERNAL_NAMES) {
    for (const type of TYPES) {
      const response = { name, type, ...site.query(name, type) }
      expect(response).toMatchObject({ rcode: 5, answers: [], authorities: [] })
      expect(paths.compare(query(name, TYPE[type]))).toBe(0)
    }
  }
  expect(site.from(NEARBY).lookup('pay.nacos')).toBe('10.0.0.1')
  expect(site.lookup('missing.nacos')).toBe('NXDOMAIN')
})

test('the apex is refused to an outsider without a view', () => {
  expect(new Site(false).lookup('nacos', 'SOA')).toBe('REFUSED')
})

test.each([
  ['shop.default_group.web.nacos', 'A', '10.0.0.3'],
  ['shop.default.w.nacos', 'A', '10.0.0.3'],
  ['shop.default.web.nacos', 'AAAA', '-'],
  ['10-0-0-3.nacos', 'A', '10.0.0.3'],
  ['3.0.0.10.in-addr.arpa', 'PTR', '10-0-0-3.nacos.'],
  ['nacos', 'A', '-'],
  ['nacos', 'NS', 'REFUSED'],
  ['web.nacos', 'A', '-'],
  ['default.w.nacos', 'A', '-'],
  ['missing.default.web.nacos', 'A', 'NXDOMAIN'],
  ['missing.default.w.nacos', 'A', 'NXDOMAIN'],
] as const)('a view for all addresses publishes its namespace: %s %s', (name, type, expected) => {
  expect(new Site(true).lookup(name, type)).toBe(expected)
})

test.each([
  ['www.example.com', 'A', ['pay.nacos.', '10.0.0.1']],
  ['www.example.com', 'TXT', ['pay.nacos.']],
  ['www.example.com', 'SRV', ['pay.nacos.']],
  ['_http._tcp.example.com', 'SRV', ['_http._tcp.pay.nacos.', expect.stringContaining('10-0-0-1')]],
  ['pay.all.example.com', 'A', [expect.any(String), 'pay.nacos.']],
] as const)('an alias in a zone publishes only what it is for: %s %s', (name, type, expected) => {
  const site = new Site(false)
  expect(site.query(name, type).answers.map(({ data }) => data)).toEqual(expected)
  expect(site.lookup('pay.nacos')).toBe('REFUSED')
})

test('the additional section has internal addresses only for nearby clients', () => {
  const site = new Site(false)
  const countAddresses = (): number =>
    site.query('example.com', 'MX').additionals.filter(({ type }) => type === TYPE.A).length
  expect(countAddresses()).toBe(0)
  site.from(NEARBY)
  expect(countAddresses()).toBe(1)
})

test('only the refusal of an existing service is reported', () => {
  const site = new Site(false)
  for (const name of ['missing.nacos', 'nacos', 'www.example.com']) site.lookup(name, 'TXT')
  expect(site.reports.count).toBe(0)
  site.lookup('db.default.prod.nacos')
  expect(site.reports.count).toBe(1)
})

test('a service moves into a view and back, with the names of its hosts', () => {
  const site = new Site(false).from(NEARBY)
  const { nameCount } = site.table
  const names = ['shop.default.web.nacos', '10-0-0-3.nacos']
  const place = (...namespaces: readonly string[]): readonly string[] => {
    site.visibility.views = [OFFICE]
    site.table.setViews([{ namespaces }])
    site.table.invalidate(WEB)
    site.table.publish(WEB, site.snapshot)
    return names.map((name) => site.lookup(name))
  }
  expect(place('web')).toEqual(['NXDOMAIN', 'NXDOMAIN'])
  expect(site.from(0x0a01_0001).lookup('shop.default.web.nacos')).toBe('10.0.0.3')
  site.from(NEARBY)
  expect(place()).toEqual(['10.0.0.3', '10.0.0.3'])
  // Only the view's copy of the apex stays.
  expect(site.table.nameCount).toBe(nameCount + 1)
})
