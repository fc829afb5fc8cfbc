import { expect, test } from 'vitest'
import { isPrivateServer } from '../../../../src/core/dns/forward/private-servers.ts'
import { ForwardFixture, type ForwardFixtureOptions } from './forward-fixture.ts'

const AUTO = { forwardsPrivateReverse: 'auto', forwardsSingleLabels: 'auto' } as const
const PRIVATE = '10.0.0.53'
const PUBLIC = '192.0.2.53'

/** Returns a fixture whose servers never respond, so that a lookup tries each that it may ask. */
function createFixture(options: ForwardFixtureOptions): ForwardFixture {
  return new ForwardFixture({ reserved: AUTO, ...options })
}

function listAsked({ upstreamQueries }: ForwardFixture): readonly string[] {
  return [...new Set(upstreamQueries.map((line) => line.split(' ')[0] ?? ''))].toSorted()
}

test.each([
  ['127.0.0.53', 'loopback', true],
  ['192.168.1.1', 'a private network', true],
  ['fe80::1%eth0', 'a link', true],
  ['169.254.169.253', 'AWS', true],
  ['fd00:ec2::253', 'AWS', true],
  ['169.254.169.254', 'Google and Oracle', true],
  ['100.100.2.136', 'Alibaba', true],
  ['100.125.1.250', 'Huawei', true],
  ['168.63.129.16', 'Azure', true],
  ['183.60.83.19', 'Tencent', true],
  ['161.26.0.10', 'IBM', true],
  ['203.0.113.53', 'an attached network', true],
  ['2001:db8:1::53', 'an attached network', true],
  ['168.63.129.17', 'a neighbour of Azure', false],
  ['100.128.0.1', 'a neighbour of the shared network', false],
  ['198.51.100.53', 'another network', false],
  ['2001:db8:2::53', 'another network', false],
])('%s of %s is private: %s', (address, _, expected) => {
  expect(isPrivateServer(address, ['203.0.113.5/24', '2001:db8:1::5/64'])).toBe(expected)
})

test.each([
  ['payroll-db.', 'A', '3'],
  ['payroll-db.', 'AAAA', '3'],
  ['payroll-db.', 'TXT', ''],
  ['payroll-db.', 'SVCB', ''],
  ['77.0.0.10.in-addr.arpa.', 'PTR', '3'],
  ['77.0.64.100.in-addr.arpa.', 'PTR', '3'],
  ['5.10.in-addr.arpa.', 'DS', '3'],
  ['local.', 'DS', '3'],
  ['1.d.f.ip6.arpa.', 'SOA', '3'],
] as const)('%s %s goes only to private servers, and is otherwise denied', (name, type, denial) => {
  const mixed = createFixture({ servers: [PRIVATE, PUBLIC] })
  expect(mixed.lookup(name, type)).toBe('2')
  expect(listAsked(mixed)).toEqual([PRIVATE])
  const onlyPublic = createFixture({ servers: [PUBLIC] })
  expect(onlyPublic.lookup(name, type)).toBe(denial)
  expect(listAsked(onlyPublic)).toEqual([])
})

test.each([
  ['com.', 'DS'],
  ['com.', 'DNSKEY'],
  ['com.', 'NS'],
  ['com.', 'SOA'],
  ['.', 'NS'],
  ['10.in-addr.arpa.', 'DS'],
  ['1.0.128.100.in-addr.arpa.', 'PTR'],
  ['www.example.', 'A'],
] as const)('%s %s may go to a public server', (name, type) => {
  const fixture = createFixture({ servers: [PRIVATE, PUBLIC] })
  fixture.lookup(name, type)
  expect(listAsked(fixture)).toEqual([PRIVATE, PUBLIC])
})

test('a rule, or the value true, sends private questions to a public server', () => {
  const zones = { '10.in-addr.arpa.': PUBLIC, 'payroll-db.': PUBLIC }
  const reserved = { forwardsPrivateReverse: true, forwardsSingleLabels: true }
  for (const options of [{ zones }, { reserved }]) {
    const fixture = createFixture(options)
    fixture.upstreamReply = () => ({ answers: [] })
    fixture.lookup('payroll-db.')
    fixture.lookup('77.0.0.10.in-addr.arpa.', 'PTR')
    expect(fixture.upstreamQueries).toHaveLength(2)
  }
})
