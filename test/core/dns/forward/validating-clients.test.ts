import { describe, expect, test } from 'vitest'
import { ForwardFixture } from './forward-fixture.ts'

const ZONE = '$TTL 60\n@ SOA ns host 1 1h 15m 1w 30\n@ NS ns\n@ A 192.0.2.7\nns A 192.0.2.1\n'
const PARENT = '192.0.2.53'
const CHILD = '192.0.2.9'
const NXDOMAIN = { flags: 0x8183, authorities: ['com. 900 SOA a. b. 900'] }

function createFixture(): ForwardFixture {
  const fixture = new ForwardFixture({ zones: { 'ad.com.': CHILD }, isShort: true })
  for (const zone of ['own.com.', 'sub.own.com.', 'own.test.', 'home.arpa.'])
    fixture.dns.loadZone(zone, ZONE)
  return fixture
}

describe.each(['own.com.', 'ad.com.', 'home.arpa.'])('a DS query for %s', (zone) => {
  test("gets the parent's record, which is cached", () => {
    const fixture = createFixture()
    fixture.upstreamReply = (name) => ({ answers: [`${name} 300 DS 1`] })
    for (let i = 0; i < 2; i++) expect(fixture.query(zone, 'DS').answers).toHaveLength(1)
    expect(fixture.upstreamQueries).toEqual([`${PARENT} ${zone} 43`])
    expect(fixture.query(zone, 'DS', { flags: 0 }).answers).toEqual([])
    fixture.forwarded.isAllowed = false
    expect(fixture.query(zone, 'DS').answers).toEqual([])
  })

  test.each([
    ['denies it', NXDOMAIN],
    ['has a wildcard alias', { answers: [`${zone} 300 CNAME www.com.`] }],
    ['is silent', undefined],
  ])('is answered by the zone if the parent %s', (_, reply) => {
    const fixture = createFixture()
    fixture.upstreamReply = (name, server) =>
      server === PARENT ? reply : { answers: [`${name} 300 A 192.0.2.7`] }
    for (let i = 0; i < 2; i++) expect(fixture.lookup(zone, 'DS')).toBe('')
    expect(fixture.lookup(zone)).toBe('192.0.2.7')
  })
})

test.each(['ns.own.com.', 'sub.own.com.', 'own.test.'])('a DS query for %s stays local', (name) => {
  const fixture = createFixture()
  expect([fixture.lookup(name, 'DS'), fixture.upstreamQueries]).toEqual(['', []])
})

test("a denial of DS that a domain's own server passes on does not cover other types", () => {
  const fixture = createFixture()
  fixture.upstreamReply = () => NXDOMAIN
  fixture.lookup('ad.com.', 'DS')
  fixture.upstreamReply = (name) => ({ answers: [`${name} 300 A 192.0.2.7`] })
  expect(fixture.lookup('ad.com.')).toBe('192.0.2.7')
})

test('a wildcard alias into a local zone keeps its proof, but not the denial of its target', () => {
  const fixture = createFixture()
  fixture.upstreamReply = (name) => ({
    flags: 0x8183,
    answers: [`${name} 60 CNAME own.com.`, `${name} 60 RRSIG CNAME shop.org.`],
    authorities: [
      'a.shop.org. 60 NSEC z.shop.org.',
      'a.shop.org. 60 RRSIG NSEC',
      'a.com. 60 NSEC z.com.',
    ],
  })
  for (let i = 0; i < 2; i++) {
    const { answers, authorities } = fixture.query('x.shop.org.', 'A', {
      edns: 1_232,
      ednsFlags: 0x8000,
    })
    expect(answers.at(-1)?.data).toBe('192.0.2.7')
    expect(authorities.map(({ owner }) => owner)).toEqual(['a.shop.org.', 'a.shop.org.'])
  }
})
