import { expect, test } from 'vitest'
import { ForwardFixture } from './forward-fixture.ts'

const LOOPBACK6 = `1.${'0.'.repeat(31)}ip6.arpa.`
const LONG_TAIL = '1.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0'

test.each<[string, 'A' | 'AAAA' | 'PTR' | 'TXT' | 'SVCB', string]>([
  ['localhost.', 'A', '127.0.0.1'],
  ['LocalHost.', 'A', '127.0.0.1'],
  ['a.b.localhost.', 'A', '127.0.0.1'],
  ['localhost.', 'AAAA', '0:0:0:0:0:0:0:1'],
  ['localhost.', 'TXT', ''],
  ['1.0.0.127.in-addr.arpa.', 'PTR', 'localhost.'],
  ['9.8.7.127.in-addr.arpa.', 'PTR', 'localhost.'],
  ['7.127.in-addr.arpa.', 'PTR', ''],
  ['1.0.0.127.in-addr.arpa.', 'A', ''],
  [LOOPBACK6, 'PTR', 'localhost.'],
  ['invalid.', 'A', '3'],
  ['a.invalid.', 'A', '3'],
  ['a.test.', 'A', '3'],
  ['printer.local.', 'A', '3'],
  ['x.onion.', 'A', '3'],
  ['x.alt.', 'A', '3'],
  ['x.home.arpa.', 'A', '3'],
  ['1.0.in-addr.arpa.', 'PTR', '3'],
  ['255.255.255.255.in-addr.arpa.', 'PTR', '3'],
  ['resolver.arpa.', 'A', ''],
  ['_dns.resolver.arpa.', 'SVCB', ''],
])('%s %s is answered locally: %s', (name, type, expected) => {
  const fixture = new ForwardFixture()
  expect(fixture.lookup(name, type)).toBe(expected)
  expect(fixture.upstreamQueries).toEqual([])
})

test.each([
  ['notlocalhost.', false],
  ['localhost.example.', false],
  ['com.', false],
  ['1.0.0.10.in-addr.arpa.', false],
  [`${LONG_TAIL}.c.f.ip6.arpa.`, false],
])('%s is forwarded', (name) => {
  const fixture = new ForwardFixture()
  fixture.upstreamReply = () => ({ answers: [] })
  fixture.lookup(name, 'PTR')
  expect(fixture.upstreamQueries).toHaveLength(1)
})

test('private reverse names and single labels are blocked only if configured', () => {
  const reserved = { forwardsPrivateReverse: false, forwardsSingleLabels: false }
  const fixture = new ForwardFixture({ reserved })
  const names = ['1.0.0.10.in-addr.arpa.', '1.1.20.172.in-addr.arpa.', '1.1.168.192.in-addr.arpa.']
  for (const name of [...names, `${LONG_TAIL}.d.f.ip6.arpa.`]) {
    expect(fixture.lookup(name, 'PTR')).toBe('3')
  }
  expect(fixture.lookup('printer.')).toBe('3')
  expect(fixture.upstreamQueries).toEqual([])
  fixture.upstreamReply = () => ({ answers: [] })
  fixture.lookup('com.', 'NS')
  fixture.lookup('1.1.32.172.in-addr.arpa.', 'PTR')
  expect(fixture.upstreamQueries).toHaveLength(2)
})

test('a denial has an SOA for negative caching', () => {
  const [soa] = new ForwardFixture().query('a.b.onion.').authorities
  expect(soa).toMatchObject({ owner: 'onion.', type: 6, ttl: 3_600 })
  expect(soa?.data).toBe('onion. nobody.invalid. 1 3600 1200 604800 3600')
})

test('forwarding rules and local zones override reserved names', () => {
  const fixture = new ForwardFixture({ zones: { 'home.arpa.': '192.0.2.9' } })
  fixture.upstreamReply = (name) => ({ answers: [`${name} 9 A 192.0.2.77`] })
  expect(fixture.lookup('nas.home.arpa.')).toBe('192.0.2.77')
  fixture.dns.loadZone('local.', '$TTL 60\n@ SOA a b 1 1 1 1 1\n@ NS a\nnas A 192.0.2.78\n')
  expect(fixture.lookup('nas.local.')).toBe('192.0.2.78')
})
