import { expect, test } from 'vitest'
import { ForwardFixture } from './forward-fixture.ts'

const ZONE = `$TTL 60
@ SOA ns host 1 1h 15m 1w 30
@ NS ns
ns A 192.0.2.1
ad NS dc.ad
dc.ad A 192.0.2.2
own.lab A 192.0.2.3
*.apps.lab A 192.0.2.4
*.any A 192.0.2.5
login CNAME dc.ad
`
const UPSTREAM = '192.0.2.7'

function createFixture(isShort: boolean): ForwardFixture {
  const domains = ['ad.corp.', 'lab.corp.', 'vpn.any.corp.', 'corp.']
  const zones = Object.fromEntries(domains.map((domain) => [domain, '192.0.2.53']))
  const fixture = new ForwardFixture({ zones, isShort })
  fixture.dns.loadZone('corp.', ZONE)
  fixture.upstreamReply = (name) => ({ answers: [`${name} 300 A ${UPSTREAM}`] })
  return fixture
}

test.each([
  ['the delegation', 'ad.corp.', UPSTREAM],
  ['glue', 'dc.ad.corp.', UPSTREAM],
  ['a delegated name', 'pc.ad.corp.', UPSTREAM],
  ['the target of a local CNAME', 'login.corp.', `dc.ad.corp. ${UPSTREAM}`],
  ['a missing name', 'pc.lab.corp.', UPSTREAM],
  ['an empty non-terminal', 'lab.corp.', UPSTREAM],
  ['a name with records', 'own.lab.corp.', '192.0.2.3'],
  ['a wildcard inside the rule', 'x.apps.lab.corp.', '192.0.2.4'],
  ['a wildcard above the rule', 'x.vpn.any.corp.', UPSTREAM],
  ['a name that only the rule for the apex covers', 'bad.corp.', '3'],
])('below a zone file, %s (%s) gives %s', (_, name, expected) => {
  for (const isShort of [false, true]) expect(createFixture(isShort).lookup(name)).toBe(expected)
})

test('resolvers and strangers still get the referral, and the parent answers DS', () => {
  const fixture = createFixture(true)
  const referral = { rcode: 0, answers: [], authorities: [{ data: 'dc.ad.corp.' }] }
  expect(fixture.query('pc.ad.corp.', 'A', { flags: 0 })).toMatchObject(referral)
  expect(fixture.lookup('ad.corp.', 'DS')).toBe('')
  fixture.forwarded.isAllowed = false
  expect(fixture.query('pc.ad.corp.')).toMatchObject(referral)
  expect(fixture.upstreamQueries).toEqual([])
})

test('a DNAME below a rule reaches the client, which needs it to validate', () => {
  const fixture = createFixture(true)
  fixture.upstreamReply = () => ({
    answers: ['old.ad.corp. 90 DNAME new.ad.corp.', 'pc.old.ad.corp. 90 CNAME pc.new.ad.corp.'],
  })
  expect(fixture.query('pc.old.ad.corp.', 'CNAME', { edns: 4096 }).answers).toMatchObject([
    { type: 39 },
    { type: 5 },
  ])
})
