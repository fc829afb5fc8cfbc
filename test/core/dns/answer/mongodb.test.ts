import { expect, test } from 'vitest'
import { ref } from '../../registry/build.ts'
import { ForwardFixture } from '../forward/forward-fixture.ts'
import { at, DnsFixture } from './fixture.ts'

const MONGO = { port: 27_017, metadata: { protocol: 'MongoDB' } }

/** Returns a responder that tries the fast path first. */
function createFixture(metadata: Readonly<Record<string, string>> = {}): ForwardFixture {
  const fixture = new ForwardFixture({ isShort: true })
  const settings = { metadata: new Map(Object.entries(metadata)) }
  fixture.dns.put(ref('db'), [at('10.0.0.1', MONGO), at('10.0.0.2')], settings)
  fixture.dns.put(ref('web'), [at('10.0.0.3')])
  fixture.dns.put(ref('1234567'), [at('10.0.0.4')])
  return fixture
}

test.each([
  'db.nacos',
  'db-all.nacos',
  'db.default.nacos',
  'db.default_group.public.nacos',
  '_c-default.db.nacos',
])('the seeds of %s lie below that name and resolve', (name) => {
  const dns = createFixture({ 'dns.name.db-all': '*' })
  expect(dns.lookup(`_mongodb._tcp.${name}`, 'SRV')).toBe(`0 1 27017 10-0-0-1.${name}.`)
  expect(dns.lookup(`10-0-0-1.${name}`)).toBe('10.0.0.1')
  expect(dns.lookup(`10-0-0-1.${name}`, 'AAAA')).toBe('')
})

test('an IPv6 seed resolves, and a host name stays as it is', () => {
  const dns = createFixture()
  dns.dns.put(ref('db'), [at('2001:db8::1', MONGO), at('db.example', MONGO)])
  const seed = '2001-0db8-0000-0000-0000-0000-0000-0001.db.nacos.'
  const { answers } = dns.query('_mongodb._tcp.db.nacos', 'SRV')
  expect(answers.map(({ data }) => data.split(' ')[3] ?? '').toSorted()).toEqual([
    seed,
    'db.example.',
  ])
  expect(dns.lookup(seed, 'AAAA')).toBe('2001:db8:0:0:0:0:0:1')
})

test('other services and other SRV queries keep their names', () => {
  const dns = createFixture()
  expect(dns.lookup('_27017._tcp.db.nacos', 'SRV')).toBe('0 1 27017 10-0-0-1.nacos.')
  expect(dns.lookup('_mongodb._tcp.web.nacos', 'SRV')).toBe('0 1 8080 10-0-0-3.nacos.')
  for (const name of ['10-0-0-3.web.nacos', '10-0-0-9.db.nacos', '1234567.db.nacos']) {
    expect(dns.lookup(name)).toBe('3')
  }
})

test('a long seed list sets TC', () => {
  const { dns } = createFixture()
  dns.put(
    ref('db'),
    Array.from({ length: 20 }, (_, i) => at(`10.0.1.${i}`, MONGO)),
  )
  expect(dns.query('_mongodb._tcp.db.nacos', 'SRV').isTruncated).toBe(true)
  expect(dns.query('_mongodb._tcp.db.nacos', 'SRV', { edns: 1232 }).answers).toHaveLength(20)
})

test('TXT holds only the options that drivers accept', () => {
  expect(createFixture({ 'dns.txt.team': 'a' }).lookup('db.nacos', 'TXT')).toBe('')
  const dns = createFixture({
    'dns.txt.team': 'a',
    'dns.txt.replicaSet': 'rs0',
    'dns.txt.authSource': 'admin',
    'dns.txt.loadBalanced': 'x'.repeat(250),
  })
  expect(dns.lookup('db.nacos', 'TXT')).toBe('authSource=admin&replicaSet=rs0')
  expect(dns.lookup('_why.db.nacos', 'TXT', { edns: 1232 })).toContain('svc=DEFAULT_GROUP@@db|')
})

test('a seed in a restricted namespace resolves only from its networks', () => {
  const views = [
    { networks: [{ octets: Uint8Array.of(10, 1, 0, 0), bits: 16 }], namespaces: ['prod'] },
  ]
  const dns = new DnsFixture({ table: { views }, responder: { visibility: { views } } })
  dns.put(ref('db', 'shop', 'prod'), [at('10.0.0.1', MONGO)])
  dns.put(ref('web'), [at('10.0.0.1')])
  expect(dns.lookup('10-0-0-1.db.shop.prod.nacos')).toBe('NXDOMAIN')
  dns.responder.client.setV4(0x0a01_0001)
  const seed = '10-0-0-1.db.shop.prod.nacos.'
  expect(dns.lookup('_mongodb._tcp.db.shop.prod.nacos', 'SRV')).toBe(`0 1 27017 ${seed}`)
  expect(dns.lookup(seed)).toBe('10.0.0.1')
})
