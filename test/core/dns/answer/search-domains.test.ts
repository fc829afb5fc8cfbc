import { expect, test } from 'vitest'
import { parseName } from '../../../../src/core/dns/name.ts'
import { DnsFixture } from './fixture.ts'

const WILDCARD = '10.0.0.80'

test.each([
  ['db.nacos', 'NXDOMAIN'],
  ['db.shop.prod.NACOS', 'NXDOMAIN'],
  ['db.svc.corp.example', 'NXDOMAIN'],
  ['listed.nacos', '10.0.0.81'],
  ['nacos', WILDCARD],
  ['db', WILDCARD],
  ['nacos.db', WILDCARD],
  ['db.not-nacos', WILDCARD],
])('below a wildcard, %s gets %s', (name, expected) => {
  const zones = [parseName('nacos.'), parseName('svc.corp.example.')]
  const dns = new DnsFixture({ table: { zones } })
  const own = name === 'listed.nacos' ? 'listed.nacos A 10.0.0.81\n' : ''
  dns.loadZone('corp.example.', `@ 60 SOA ns admin 1 1 1 1 1\n@ NS ns.\n* A ${WILDCARD}\n${own}`)
  expect(dns.lookup(`${name}.corp.example`)).toBe(expected)
})
