import { makeUnreadyImage } from '../../../../src/core/dns/compile/zone-image.ts'
import { describe, expect, test } from 'vitest'
import { parseName } from '../../../../src/core/dns/name.ts'
import { ForwardFixture } from './forward-fixture.ts'

const RA = 0x80
const AD = 0x20
const CD = 0x10
const SOA = 'example. 600 SOA ns.example. host.example. 60'
const EDE = 15

const ZONE = `$TTL 60
@ SOA ns1 host 1 1h 15m 1w 30
@ NS ns1
ns1 A 192.0.2.1
www A 192.0.2.80
out CNAME www.example.
far CNAME near
near CNAME out.elsewhere.
`

function createFixture(
  options: ConstructorParameters<typeof ForwardFixture>[0] = {},
): ForwardFixture {
  const fixture = new ForwardFixture(options)
  fixture.dns.loadZone('ours.test.', ZONE)
  fixture.upstreamReply = (name) => ({
    answers: [`${name} 300 A 192.0.2.7`, `${name} 300 A 192.0.2.8`],
  })
  return fixture
}

describe('a forwarded name', () => {
  test('is queried once, and then its TTL counts down', () => {
    const dns = createFixture()
    expect(dns.query('www.example.').answers.map(({ ttl }) => ttl)).toEqual([300, 300])
    dns.now += 2_400
    const later = dns.query('www.example.')
    expect(later.answers.map(({ ttl }) => ttl)).toEqual([298, 298])
    expect(later.isAuthoritative).toBe(false)
    expect(later.flags & RA).toBe(RA)
    expect(dns.upstreamQueries).toHaveLength(1)
  })

  test('is answered from one entry in the case of each query', () => {
    const dns = createFixture()
    dns.query('www.example.')
    const { question, answers } = dns.query('WwW.eXample.')
    expect(question[0]?.name).toBe('WwW.eXample.')
    expect(answers[0]?.owner).toBe('WwW.eXample.')
    expect(dns.upstreamQueries).toHaveLength(1)
  })

  test('has its addresses rotated between responses', () => {
    const dns = createFixture()
    const firsts = Array.from({ length: 10 }, () => dns.query('www.example.').answers[0]?.data)
    expect(new Set(firsts).size).toBe(2)
  })

  test('that does not exist is cached, with its TTL counting down', () => {
    const dns = createFixture()
    dns.upstreamReply = () => ({ flags: 0x8183, authorities: [SOA] })
    expect(dns.query('nope.example.').rcode).toBe(3)
    dns.now += 10_000
    const { rcode, authorities } = dns.query('nope.example.')
    expect([rcode, authorities[0]?.ttl]).toEqual([3, 50])
    expect(dns.upstreamQueries).toHaveLength(1)
    dns.now += 60_000
    dns.query('nope.example.')
    expect(dns.upstreamQueries).toHaveLength(2)
  })

  test('that was denied for one type is still asked for another', () => {
    const dns = createFixture()
    dns.upstreamReply = () => ({ flags: 0x8183, authorities: [SOA] })
    expect(dns.query('new.example.', 'SOA').rcode).toBe(3)
    dns.upstreamReply = (name) => ({ answers: [`${name} 300 A 192.0.2.7`] })
    expect(dns.lookup('new.example.')).toBe('192.0.2.7')
  })

  test('a negative answer without an SOA is cached for 5 s', () => {
    const dns = createFixture()
    dns.upstreamReply = () => ({ flags: 0x8183 })
    dns.query('nope.example.')
    dns.now += 4_000
    dns.query('nope.example.')
    expect(dns.upstreamQueries).toHaveLength(1)
    dns.now += 2_000
    dns.query('nope.example.')
    expect(dns.upstreamQueries).toHaveLength(2)
  })

  test('with a TTL of 0 is returned but not cached', () => {
    const dns = createFixture()
    dns.upstreamReply = (name) => ({ answers: [`${name} 0 A 192.0.2.7`] })
    expect(dns.lookup('www.example.')).toBe('192.0.2.7')
    expect(dns.lookup('www.example.')).toBe('192.0.2.7')
    expect(dns.upstreamQueries).toHaveLength(2)
  })

  test.each([
    ['DO', { edns: 4096, ednsFlags: 0x8000 }],
    ['CD', { flags: 0x0110 }],
  ])('queried with %s has a separate cache entry', (_, how) => {
    const dns = createFixture()
    dns.query('www.example.')
    dns.query('www.example.', 'A', how)
    expect(dns.upstreamQueries).toHaveLength(2)
  })

  test('without RD is answered from the cache, else refused', () => {
    const dns = createFixture()
    const cold = dns.query('www.example.', 'A', { flags: 0 })
    expect([cold.rcode, cold.flags & RA, dns.upstreamQueries.length]).toEqual([5, RA, 0])
    dns.query('www.example.')
    expect(dns.lookup('www.example.', 'A', { flags: 0 })).toContain('192.0.2.7')
  })

  test('that does not fit is truncated, and complete with a larger UDP size', () => {
    const dns = createFixture()
    const many = Array.from({ length: 40 }, (_, i) => `www.example. 300 A 192.0.2.${i}`)
    dns.upstreamReply = () => ({ answers: many })
    const cut = dns.query('www.example.')
    expect([cut.isTruncated, cut.answers.length]).toEqual([true, 0])
    expect(dns.query('www.example.', 'A', { edns: 1232 }).answers).toHaveLength(40)
  })

  test.each([0, 41, 128, 249, 254])('of type %i is never forwarded', (type) => {
    const dns = createFixture()
    expect(dns.query('www.example.', type).rcode).toBe(5)
    expect(dns.upstreamQueries).toEqual([])
  })
})

describe('the flags', () => {
  test('RA is also set on authoritative answers if the client may recurse', () => {
    const dns = createFixture()
    expect(dns.query('www.ours.test.').flags & RA).toBe(RA)
    dns.forwarded.isAllowed = false
    expect(dns.query('www.ours.test.').flags & RA).toBe(0)
  })

  test('a client that may not recurse is refused with an EDE, even for reserved names', () => {
    const dns = createFixture()
    dns.forwarded.isAllowed = false
    for (const name of ['www.example.', 'localhost.']) {
      const { rcode, flags, opt } = dns.query(name, 'A', { edns: 1232 })
      expect([rcode, flags & RA, opt?.options.get(EDE)]).toEqual([5, 0, '0012'])
    }
    expect(dns.upstreamQueries).toEqual([])
    expect(dns.lookup('www.ours.test.')).toBe('192.0.2.80')
  })

  test.each<[boolean, number, number, number]>([
    // Columns: upstream is trusted, upstream flags, query flags, expected AD.
    [true, 0x81a0, 0x0120, AD],
    [true, 0x81a0, 0x0100, 0],
    [true, 0x8180, 0x0120, 0],
    [false, 0x81a0, 0x0120, 0],
  ])('AD: trusted %s, upstream %i, query %i: %i', (isTrusted, flags, queryFlags, expected) => {
    const dns = createFixture({ isTrusted })
    dns.upstreamReply = (name) => ({ flags, answers: [`${name} 300 A 192.0.2.7`] })
    for (let i = 0; i < 2; i++) {
      expect(dns.query('www.example.', 'A', { flags: queryFlags }).flags & AD).toBe(expected)
    }
  })

  test('CD is copied in forwarded answers and cleared in authoritative ones', () => {
    const dns = createFixture()
    expect(dns.query('www.example.', 'A', { flags: 0x0110 }).flags & CD).toBe(CD)
    expect(dns.query('www.ours.test.', 'A', { flags: 0x0110 }).flags & CD).toBe(0)
  })
})

describe('routing:', () => {
  test('local zones, then the longest suffix rule, then reserved names, then the default', () => {
    const dns = createFixture({
      zones: { 'corp.example.': '192.0.2.10', 'lab.corp.example.': '192.0.2.11', 'x.test.': '::9' },
    })
    dns.lookup('www.ours.test.')
    dns.lookup('nope.ours.test.')
    dns.lookup('a.corp.example.')
    dns.lookup('corp.example.')
    dns.lookup('a.lab.corp.example.')
    dns.lookup('a.x.test.')
    dns.lookup('a.y.test.')
    dns.lookup('notcorp.example.')
    dns.lookup('any.nacos.')
    expect(dns.upstreamQueries).toEqual([
      '192.0.2.10 a.corp.example. 1',
      '192.0.2.10 corp.example. 1',
      '192.0.2.11 a.lab.corp.example. 1',
      '::9 a.x.test. 1',
      '192.0.2.53 notcorp.example. 1',
    ])
  })

  test('without a default upstream, a name that matches no rule is refused', () => {
    const dns = createFixture({ zones: { 'corp.example.': '192.0.2.10' }, hasDefault: false })
    const { rcode, opt } = dns.query('www.example.', 'A', { edns: 1232 })
    expect([rcode, opt?.options.get(EDE)]).toEqual([5, '0014'])
  })

  test('a local zone that failed to load is not forwarded', () => {
    const dns = createFixture({ zones: { 'broken.example.': '192.0.2.10' } })
    const image = makeUnreadyImage(parseName('broken.example.'))
    for (const _ of dns.dns.table.installStatic(image));
    for (const name of ['broken.example.', 'a.b.broken.example.']) {
      expect(dns.query(name).rcode).toBe(2)
    }
    expect(reason(dns, 'a.b.broken.example.')).toContain('zone file has errors')
    expect(dns.upstreamQueries).toEqual([])
    dns.lookup('unbroken.example.')
    expect(dns.upstreamQueries).toHaveLength(1)
  })

  test('a zone that is not ready yet is never forwarded', () => {
    const dns = createFixture()
    dns.dns.table.setComplete('no')
    expect(dns.query('any.nacos.').rcode).toBe(2)
    expect(dns.upstreamQueries).toEqual([])
  })
})

describe('an alias chain continues', () => {
  test('from a local zone to an upstream', () => {
    const dns = createFixture()
    const answer = dns.query('far.ours.test.')
    expect(answer.answers.map(({ owner, data }) => `${owner} ${data}`)).toEqual([
      'far.ours.test. near.ours.test.',
      'near.ours.test. out.elsewhere.',
      'out.elsewhere. 192.0.2.7',
      'out.elsewhere. 192.0.2.8',
    ])
    expect(answer.isAuthoritative).toBe(true)
    expect(dns.upstreamQueries).toEqual(['192.0.2.53 out.elsewhere. 1'])
  })

  test('only with RD and for clients that may recurse', () => {
    const dns = createFixture()
    expect(dns.lookup('out.ours.test.', 'A', { flags: 0 })).toBe('www.example.')
    dns.forwarded.isAllowed = false
    expect(dns.lookup('out.ours.test.')).toBe('www.example.')
    expect(dns.upstreamQueries).toEqual([])
  })

  test('into a local zone, ignoring upstream records for that zone', () => {
    const dns = createFixture()
    dns.upstreamReply = () => ({
      answers: ['www.example. 300 CNAME www.ours.test.', 'www.ours.test. 300 A 6.6.6.6'],
    })
    expect(dns.lookup('www.example.')).toBe('www.ours.test. 192.0.2.80')
    expect(dns.lookup('www.example.')).toBe('www.ours.test. 192.0.2.80')
  })

  test('also below a suffix with a rule, and in zones of the registry', () => {
    const dns = createFixture({ zones: { 'example.': '192.0.2.10' } })
    dns.dns.loadZone('ours.example.', ZONE)
    dns.upstreamReply = (name) => ({
      answers: [`${name} 300 CNAME www.OURS.example.`, 'www.ours.example. 300 A 6.6.6.6'],
    })
    expect(dns.lookup('www.example.')).toBe('www.OURS.example. 192.0.2.80')
    dns.upstreamReply = (name) => ({
      answers: [`${name} 9 CNAME a.nacos.`, 'a.nacos. 300 A 6.6.6.6'],
    })
    expect(dns.lookup('other.example.')).toBe('3 a.nacos.')
  })

  test('to a name that is routed to another upstream', () => {
    const dns = createFixture({ zones: { 'corp.example.': '192.0.2.10' } })
    dns.upstreamReply = (name, upstream) =>
      upstream === '192.0.2.10'
        ? { answers: [`${name} 300 A 192.0.2.99`] }
        : { answers: [`${name} 9 CNAME a.corp.example.`, 'a.corp.example. 9 A 6.6.6.6'] }
    expect(dns.lookup('www.example.')).toBe('a.corp.example. 192.0.2.99')
  })

  test('until it loops between local and upstream zones, which is SERVFAIL', () => {
    const dns = createFixture()
    dns.upstreamReply = (name) => ({ answers: [`${name} 0 CNAME out.ours.test.`] })
    const { rcode, answers } = dns.query('www.example.')
    expect(rcode).toBe(2)
    expect(answers.length).toBeLessThanOrEqual(17)
    expect(dns.upstreamQueries.length).toBeLessThanOrEqual(8)
  })

  test('until an upstream fails, which is SERVFAIL', () => {
    const dns = createFixture()
    dns.upstreamReply = () => undefined
    const { rcode, answers } = dns.query('out.ours.test.')
    expect([rcode, answers.length]).toEqual([2, 1])
  })
})

/** Returns the `_why` text for a name that gets SERVFAIL. */
function reason(dns: ForwardFixture, name: string): string | undefined {
  return dns.query(`_why.${name}`, 'TXT').answers[0]?.data
}

describe('when upstreams fail', () => {
  test.each([
    ['silence', undefined],
    ['SERVFAIL', { flags: 0x8182 }],
  ])('_why gives the reason after %s', (_, reply) => {
    const dns = createFixture()
    dns.upstreamReply = () => reply
    expect(reason(dns, 'www.example.')).toContain('do not answer it')
    expect(reason(dns, 'www.example.')).toContain('have just failed')
  })

  test('the response is SERVFAIL without an EDE, and the failure is cached for a second', () => {
    const dns = createFixture()
    dns.upstreamReply = () => undefined
    const failed = { rcode: 2, opt: { options: new Map() } }
    expect(dns.query('www.example.', 'A', { edns: 1232 })).toMatchObject(failed)
    const queryCount = dns.upstreamQueries.length
    expect(dns.query('www.example.', 'A', { edns: 1232 })).toMatchObject(failed)
    expect(dns.upstreamQueries).toHaveLength(queryCount)
    dns.now += 1_001
    dns.query('www.example.')
    expect(dns.upstreamQueries.length).toBeGreaterThan(queryCount)
  })

  test('a stale answer is served with TTL 30 and an EDE, and retried every 30 s', () => {
    const dns = createFixture()
    dns.query('www.example.')
    dns.upstreamReply = () => undefined
    dns.now += 301_000
    const { answers, opt } = dns.query('www.example.', 'A', { edns: 1232 })
    expect(answers.map(({ ttl }) => ttl)).toEqual([30, 30])
    expect(opt?.options.get(EDE)).toBe('0003')
    const queryCount = dns.upstreamQueries.length
    dns.now += 29_000
    dns.query('www.example.')
    expect(dns.upstreamQueries).toHaveLength(queryCount)
    dns.now += 2_000
    dns.upstreamReply = (name) => ({ answers: [`${name} 300 A 192.0.2.70`] })
    expect(dns.lookup('www.example.')).toBe('192.0.2.70')
  })

  test.each([
    ['its first link', ['www.example. 300 CNAME mid.example.']],
    [
      'its last link',
      ['www.example. 300 CNAME mid.example.', 'mid.example. 300 CNAME EDGE.example.'],
    ],
  ])('a chain that now ends at %s keeps its last addresses if the target fails', (_, links) => {
    const dns = createFixture()
    const chain = ['www.example. 300 CNAME mid.example.', 'mid.example. 300 CNAME edge.example.']
    const addresses = ['edge.example. 300 A 192.0.2.7', 'edge.example. 300 A 192.0.2.8']
    dns.upstreamReply = () => ({ answers: [...chain, ...addresses] })
    dns.query('www.example.')
    dns.now += 301_000
    dns.upstreamReply = (name) => (name === 'www.example.' ? { answers: links } : undefined)
    const { rcode, answers, opt } = dns.query('www.example.', 'A', { edns: 1232 })
    expect([rcode, answers.length, opt?.options.get(EDE)]).toEqual([0, 4, '0003'])
    expect(dns.lookup('www.example.')).toMatch(/192\.0\.2\.7/)
    dns.now += 31_000
    dns.upstreamReply = (name) => ({ answers: [`${name} 300 A 192.0.2.70`] })
    expect(dns.lookup('www.example.')).toMatch(/192\.0\.2\.70$/)
  })

  test('a stale NXDOMAIN has a different EDE', () => {
    const dns = createFixture()
    dns.upstreamReply = () => ({ flags: 0x8183, authorities: [SOA] })
    dns.query('nope.example.')
    dns.upstreamReply = () => undefined
    dns.now += 61_000
    const { rcode, opt } = dns.query('nope.example.', 'A', { edns: 1232 })
    expect([rcode, opt?.options.get(EDE)]).toEqual([3, '0013'])
  })

  test('a stale answer expires after a day', () => {
    const dns = createFixture()
    dns.query('www.example.')
    dns.upstreamReply = () => undefined
    dns.now += 86_400_000 + 300_000
    expect(dns.query('www.example.').rcode).toBe(2)
  })

  test('a name that reappears replaces its cached NXDOMAIN', () => {
    const dns = createFixture()
    dns.upstreamReply = () => ({ flags: 0x8183, authorities: [SOA] })
    dns.query('www.example.')
    dns.now += 61_000
    dns.upstreamReply = (name) => ({ answers: [`${name} 300 A 192.0.2.7`] })
    expect(dns.lookup('www.example.')).toBe('192.0.2.7')
    dns.upstreamReply = () => undefined
    dns.now += 301_000
    expect(dns.lookup('www.example.')).toBe('192.0.2.7')
  })
})

test('a popular name is prefetched once before it expires', () => {
  const dns = createFixture()
  for (let i = 0; i < 3; i++) dns.query('www.example.')
  expect(dns.forwarded.prefetch).toBeUndefined()
  dns.now += 271_000
  dns.query('www.example.')
  expect(dns.forwarded.prefetch).toBeDefined()
  dns.query('www.example.')
  expect(dns.forwarded.prefetch).toBeUndefined()
})

test('the loop probe is answered with its proof, and similar names are forwarded', () => {
  const dns = createFixture()
  dns.upstreamReply = () => ({ flags: 0x8183, authorities: ['. 9 SOA a. b. 9'] })
  expect(dns.lookup('f00d12345678.loop.example.', 'TXT')).toBe('proven')
  expect(dns.upstreamQueries).toEqual([])
  dns.lookup('f00e12345678.loop.example.', 'TXT')
  expect(dns.upstreamQueries).toHaveLength(1)
})
