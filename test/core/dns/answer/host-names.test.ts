import { describe, expect, test } from 'vitest'
import { Explainer, type Explanation } from '../../../../src/core/dns/explain/explainer.ts'
import { followCnames } from '../../../../src/core/dns/explain/follow-cnames.ts'
import { hashLabel, makeAliases } from '../../../../src/core/dns/labels.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { TYPE } from '../../../../src/core/dns/protocol.ts'
import type { Instance } from '../../../../src/core/registry/instance.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { ref } from '../../registry/build.ts'
import { ForwardFixture } from '../forward/forward-fixture.ts'
import { at, DnsFixture, type DnsFixtureOptions } from './fixture.ts'

const ZONE = `$TTL 60
@ SOA ns host 1 1h 15m 1w 30
@ NS ns
ns A 192.0.2.1
a A 192.0.2.7
a AAAA 2001:db8::7
b CNAME a
front CNAME db.nacos.
`

function createFixture(options: DnsFixtureOptions = {}): DnsFixture {
  const dns = new DnsFixture({ bytes: 1 << 20, ...options })
  dns.loadZone('corp.test.', ZONE)
  return dns
}

function withMetadata(entries: Readonly<Record<string, string>>): {
  metadata: ReadonlyMap<string, string>
} {
  return { metadata: new Map(Object.entries(entries)) }
}

/** Returns the share of A answers whose first record has this data. */
function shareOf(dns: DnsFixture, data: string): number {
  const answers = Array.from({ length: 2_000 }, () => dns.query('db.nacos').answers[0]?.data)
  return answers.filter((first) => first === data).length / answers.length
}

function long(n: number): string {
  return `${'a'.repeat(50)}.${'b'.repeat(50)}${n}`
}

function dual(value: string): Instance {
  return at('10.0.0.1', { metadata: { IPv6: value } })
}

function why(dns: DnsFixture, name = 'db.nacos'): readonly string[] {
  dns.responder.client.isTcp = true
  return dns.query(`_why.${name}`, 'TXT').answers.map(({ data }) => data)
}

async function explain(dns: DnsFixture, name: string, type = 'A'): Promise<Explanation> {
  const explainer = new Explainer(dns.memory, dns.settings, new SeededRng(1))
  const explainName = (next: string): Explanation =>
    explainer.explain({ name: next, type, client: '203.0.113.5', isTcp: true })
  return followCnames(explainName(name), explainName)
}

function reasonsOf({ instances }: Explanation): readonly string[] {
  return Array.from(instances, ({ reason, noCname }) => noCname ?? reason)
}

describe('a service whose instances are host names', () => {
  test("answers with one CNAME of TTL 0 and the target's addresses", () => {
    const dns = createFixture({ table: { ttl: 30 } })
    dns.put(ref('db'), [at('B.corp.test')])
    expect(dns.query('db.nacos').answers.map(({ ttl, data }) => `${ttl} ${data}`)).toEqual([
      '0 b.corp.test.',
      '60 a.corp.test.',
      '60 192.0.2.7',
    ])
    expect(dns.query('db.nacos', 'AAAA').answers.map(({ type }) => type)).toEqual([
      TYPE.CNAME,
      TYPE.CNAME,
      TYPE.AAAA,
    ])
    for (const name of ['_all.db.nacos', '_one.db.nacos', '_c-default.db.nacos']) {
      expect(dns.lookup(name)).toBe('b.corp.test. a.corp.test. 192.0.2.7')
    }
    expect(dns.lookup('db.nacos', 'CNAME')).toBe('b.corp.test.')
  })

  test('keeps its other record types', () => {
    const dns = createFixture()
    dns.put(ref('db'), [at('a.corp.test')])
    expect(dns.lookup('db.nacos', 'SRV')).toBe('0 1 8080 a.corp.test.')
    expect(dns.lookup('_8080._tcp.db.nacos', 'SRV')).toBe('0 1 8080 a.corp.test.')
    expect(dns.lookup('db.nacos', 'TXT')).toContain('svc=')
    expect(dns.query('db.nacos', 'ANY').answers.map(({ type }) => type)).toEqual([TYPE.HINFO])
    expect(dns.lookup('db.nacos', 'MX')).toBe('-')
    expect(dns.lookup('_8080._tcp.db.nacos')).toBe('-')
  })

  test('draws a healthy name by weight, summed over its ports', () => {
    const dns = createFixture()
    dns.put(ref('db'), [
      at('x.example', { weight: 6 }),
      at('y.example'),
      at('Y.example.', { port: 81 }),
      at('z.example', { healthy: false }),
    ])
    expect(shareOf(dns, 'x.example.')).toBeCloseTo(0.75, 1)
    expect(shareOf(dns, 'y.example.')).toBeCloseTo(0.25, 1)
    expect(why(dns)[0]).toContain('A=0/0|AAAA=0/0|CNAME=1/2|')
    expect(why(dns).filter((row) => row.startsWith('in|'))).toHaveLength(3)
  })

  test('follows splits, extra names and standbys', () => {
    const dns = createFixture()
    const v2 = at('y.example', { metadata: { version: 'v2' } })
    const settings = withMetadata({ 'dns.split': 'version=v2:10', 'dns.name.db-v2': 'version=v2' })
    dns.put(ref('db'), [at('x.example'), v2], settings)
    expect(shareOf(dns, 'y.example.')).toBeCloseTo(0.1, 1)
    expect(dns.lookup('db-v2.nacos')).toBe('y.example.')
    const standby = at('x.example', { metadata: { 'dns.standby': 'true' } })
    dns.put(ref('db'), [at('10.0.0.1'), standby], withMetadata({ 'dns.cname': 'true' }))
    expect(shareOf(dns, '10.0.0.1')).toBe(1)
    dns.put(ref('db'), [at('10.0.0.1', { healthy: false }), standby])
    expect(dns.lookup('db.nacos')).toBe('x.example.')
  })

  test('sets TC if a CNAME does not fit', () => {
    const dns = createFixture()
    for (let n = 0; n < 4; n++) dns.put(ref(long(n)), [at(`${long(n + 1)}.default.public.nacos`)])
    dns.put(ref(long(4)), [at('10.0.0.1')])
    const name = `${long(0)}.default.public.nacos`
    expect(dns.query(name).isTruncated).toBe(true)
    expect(dns.query(name, 'A', { edns: 1232 }).answers).toHaveLength(5)
  })

  test('forwards the target only for clients that may recurse', () => {
    const fixture = new ForwardFixture({ isShort: true })
    fixture.dns.put(ref('db'), [at('db.example')])
    fixture.upstreamReply = (name) => ({ answers: [`${name} 300 A 192.0.2.7`] })
    fixture.forwarded.isAllowed = false
    expect(fixture.lookup('db.nacos')).toBe('db.example.')
    expect(fixture.upstreamQueries).toEqual([])
    fixture.forwarded.isAllowed = true
    expect(fixture.lookup('db.nacos')).toBe('db.example. 192.0.2.7')
    fixture.forwarded.isAllowed = false
    expect(fixture.lookup('db.nacos')).toBe('db.example.')
  })

  test('does not reveal a target in a restricted namespace', () => {
    const views = [
      { networks: [{ octets: Uint8Array.of(10, 1, 0, 0), bits: 16 }], namespaces: ['prod'] },
    ]
    const dns = createFixture({ table: { views }, responder: { visibility: { views } } })
    dns.put(ref('pg', 'shop', 'prod'), [at('10.0.0.1')])
    dns.put(ref('db'), [at('pg.shop.prod.nacos')])
    expect(dns.lookup('db.nacos')).toBe('NXDOMAIN')
    expect(dns.query('db.nacos').answers).toHaveLength(1)
    dns.responder.client.setV4(0x0a01_0001)
    expect(dns.lookup('db.nacos')).toBe('pg.shop.prod.nacos. 10.0.0.1')
  })

  test('ends loops and long chains, and explains both', async () => {
    const dns = createFixture()
    dns.put(ref('db'), [at('other.nacos')])
    dns.put(ref('other'), [at('db.nacos')])
    expect(dns.lookup('db.nacos')).toBe('other.nacos. db.nacos.')
    expect((await explain(dns, 'db.nacos')).hint).toBe('the CNAME chain loops at db.nacos.')
    for (let i = 0; i < 30; i++) dns.put(ref(`s${i}`), [at(`s${i + 1}.nacos`)])
    expect(dns.query('s0.nacos', 'A', { edns: 1232 }).answers).toHaveLength(17)
    const { answers, hint } = await explain(dns, 's0.nacos')
    expect([answers.length, hint]).toEqual([17, 'the CNAME chain is longer than 16 names'])
  })

  test.each([
    ['a.corp.test', 'A', 'NOERROR', undefined],
    ['ns.corp.test', 'AAAA', 'NOERROR', /ns\.corp\.test\. has no answer: .* types: A$/],
    ['no.corp.test', 'A', 'NXDOMAIN', /no\.corp\.test\. has no answer: .* does not exist/],
    ['db.example', 'A', 'NOERROR', /db\.example\. has no answer: .*dns\.forward/],
    ['web.nacos', 'A', 'NOERROR', undefined],
  ] as const)('explains the answer for the target %s %s', async (host, type, rcode, hint) => {
    const dns = createFixture()
    dns.put(ref('db'), [at(host)])
    dns.put(ref('web'), [at('10.0.0.1'), at('10.0.0.2', { healthy: false })])
    for (const name of ['db.nacos', 'front.corp.test']) {
      const explanation = await explain(dns, name, type)
      expect(explanation.hint).toEqual(hint && expect.stringMatching(hint))
      expect(explanation).toMatchObject({
        rcode,
        service: { name: 'DEFAULT_GROUP@@db' },
        selection: { candidates: 1, because: 'cname' },
      })
      expect(reasonsOf(explanation)).toEqual(['healthy'])
      const real = dns.query(name, type)
      expect(explanation.answers.map((record) => record.data)).toEqual(
        real.answers.map((record) => record.data),
      )
      expect(real.rcode).toBe(rcode === 'NOERROR' ? 0 : 3)
    }
  })
})

describe('a host name that cannot be a CNAME target', () => {
  const aliases = makeAliases(new Map([['g', 'DEFAULT_GROUP']]), new Map([['p', '']]), false)
  const table = { zones: [parseName('nacos.'), parseName('svc.test.')], aliases }

  test.each([
    ['db01', 'single_label'],
    ['db01.', 'single_label'],
    ['DB.nacos.', 'own_name'],
    ['db.svc.test', 'own_name'],
    ['db.default_group.nacos', 'own_name'],
    ['db.default.ns.nacos', 'own_name'],
    ['db.g.p.nacos', 'own_name'],
    ['d--62.nacos', 'own_name'],
    ['_one._c-default.db.nacos', 'own_name'],
    [`${hashLabel(ref('db'))}.nacos`, 'own_name'],
    ['db-ro.nacos', 'own_name'],
    ['db-ro.default.public.svc.test', 'own_name'],
  ])('%s stays in SRV only, as %s', async (host, cause) => {
    const dns = createFixture({ table })
    const settings = withMetadata({ 'dns.name.db-ro': '*' })
    dns.put(ref('db'), [at(host)], settings)
    expect([dns.lookup('db.nacos'), dns.lookup('db-ro.nacos')]).toEqual(['-', '-'])
    expect(dns.query('db.nacos', 'SRV').answers).toHaveLength(1)
    expect(why(dns)[1]).toMatch(/^out.*why=no_address/)
    expect(reasonsOf(await explain(dns, 'db.nacos'))).toEqual([cause])
    expect(reasonsOf(await explain(dns, 'db.nacos', 'SRV'))).toEqual(['healthy'])
    dns.put(ref('db'), [at(host, { weight: 1_000 }), at('x.example')], settings)
    expect(dns.lookup('db.nacos')).toBe('x.example.')
  })

  test('does not include the same name in another group', () => {
    const dns = createFixture({ table })
    dns.put(ref('db', 'shop'), [at('10.0.0.1')])
    dns.put(ref('db'), [at('db.shop.nacos')])
    expect(dns.lookup('db.nacos')).toBe('db.shop.nacos. 10.0.0.1')
  })
})

describe('a service with addresses and host names', () => {
  const instances = [at('10.0.0.1', { weight: 3 }), at('x.example')]

  test('returns the CNAME only when no address is left', async () => {
    const dns = createFixture()
    dns.put(ref('db'), instances)
    expect(shareOf(dns, '10.0.0.1')).toBe(1)
    expect(dns.lookup('db.nacos', 'AAAA')).toBe('-')
    expect(reasonsOf(await explain(dns, 'db.nacos'))).toEqual(['healthy', 'mixed'])
    dns.put(ref('db'), [at('10.0.0.1', { healthy: false }), at('x.example')])
    expect(dns.lookup('db.nacos')).toBe('x.example.')
  })

  test('draws among both by weight with dns.cname=true', async () => {
    const dns = createFixture()
    dns.put(ref('db'), instances, withMetadata({ 'dns.cname': 'true' }))
    expect(shareOf(dns, 'x.example.')).toBeCloseTo(0.25, 1)
    expect(why(dns)[0]).toContain('A=1/1 only_one|AAAA=0/0|CNAME=1/1|')
    expect(reasonsOf(await explain(dns, 'db.nacos')).toSorted()).toEqual(['healthy', 'not_chosen'])
    for (let i = 0; i < 50; i++) {
      expect(dns.lookup('_all.db.nacos')).toBe('10.0.0.1')
      expect(dns.lookup('db.nacos', 'AAAA')).toBe('-')
    }
    expect(reasonsOf(await explain(dns, '_all.db.nacos'))).toEqual(['healthy', 'addresses_only'])
  })

  test.each([
    ['prefer', 'false', '10.0.0.1'],
    ['prefer', 'true', 'x.example.'],
    ['only', 'false', 'x.example.'],
  ])('with locality %s and dns.cname=%s, returns %s', (mode, cname, expected) => {
    const localities = [{ octets: Uint8Array.of(203, 0, 113, 0), bits: 24, cluster: 'bj' }]
    const dns = createFixture({ responder: { localities } })
    const settings = withMetadata({ 'dns.locality': mode, 'dns.cname': cname })
    dns.put(ref('db'), [at('10.0.0.1'), at('x.example', { cluster: 'bj' })], settings)
    expect(shareOf(dns, expected)).toBe(1)
  })
})

describe('spellings of an address', () => {
  test('share one AAAA record, and a link-local address with a zone ID has none', () => {
    const dns = createFixture()
    const hosts = ['[fd00:0:0:0:0:0:0:7]', 'FD00::7', 'fd00:0:0:0:0:0:0:8%eth0', 'fe80::9%eth0']
    dns.put(
      ref('db'),
      hosts.map((host) => at(host)),
    )
    const records = dns.query('_all.db.nacos', 'AAAA').answers.map(({ data }) => data)
    expect(records.toSorted()).toEqual(['fd00:0:0:0:0:0:0:7', 'fd00:0:0:0:0:0:0:8'])
  })

  test('an IPv4-mapped address is served as IPv4', async () => {
    const dns = createFixture()
    const hosts = ['10.0.0.1', '10.0.0.2', '::ffff:10.0.0.1', '[::ffff:a00:3]']
    dns.put(
      ref('db'),
      hosts.map((host) => at(host)),
    )
    const dataOf = (type: 'A' | 'AAAA' | 'SRV') =>
      dns.query('_all.db.nacos', type).answers.map(({ data }) => data)
    expect(dataOf('A').toSorted()).toEqual(['10.0.0.1', '10.0.0.2', '10.0.0.3'])
    expect(dataOf('AAAA')).toEqual([])
    expect(
      dataOf('SRV')
        .map((data) => data.split(' ').at(-1) ?? '')
        .toSorted(),
    ).toEqual([1, 2, 3].map((n) => `10-0-0-${n}.nacos.`))
    expect(dns.lookup('10-0-0-3.nacos')).toBe('10.0.0.3')
    expect(new Set(reasonsOf(await explain(dns, '_all.db.nacos', 'A')))).toEqual(
      new Set(['healthy']),
    )
  })
})

describe('IPv6 metadata', () => {
  const optIn = withMetadata({ 'dns.ipv6': 'true' })

  test('supplies AAAA records only with dns.ipv6=true', async () => {
    const dns = createFixture()
    const instances = [dual('[2001:db8::1]'), at('10.0.0.2')]
    dns.put(ref('db'), instances)
    expect(dns.lookup('db.nacos', 'AAAA')).toBe('-')
    dns.put(ref('db'), instances, optIn)
    expect(dns.lookup('db.nacos', 'AAAA')).toBe('2001:db8:0:0:0:0:0:1')
    expect(why(dns)[1]).toMatch(/^in\|10\.0\.0\.1:8080\|.*\|ipv6=2001:db8:0:0:0:0:0:1$/)
    expect(reasonsOf(await explain(dns, 'db.nacos', 'AAAA'))).toEqual(['healthy', 'wrong_family'])
    for (const type of ['A', 'SRV']) {
      expect(reasonsOf(await explain(dns, 'db.nacos', type))).toEqual(['healthy', 'healthy'])
    }
  })

  test('is published when only the metadata changes', () => {
    const dns = createFixture()
    dns.put(ref('db'), [dual('[2001:db8::1]')], optIn)
    const after = dual('2001:db8::2')
    dns.change(ref('db'), [{ kind: 'instance_put', ref: ref('db'), after, reason: 'registered' }])
    expect(dns.lookup('db.nacos', 'AAAA')).toBe('2001:db8:0:0:0:0:0:2')
  })

  test.each(['', 'null', '[fe80::1]', '[::]', 'ff02::1', '::ffff:10.0.0.1', '10.0.0.2', 'a.test'])(
    'is ignored if it is "%s"',
    (value) => {
      const dns = createFixture()
      dns.put(ref('db'), [dual(value)], optIn)
      expect([dns.lookup('db.nacos'), dns.lookup('db.nacos', 'AAAA')]).toEqual(['10.0.0.1', '-'])
    },
  )
})
