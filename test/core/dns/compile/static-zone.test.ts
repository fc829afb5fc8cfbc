import { describe, expect, test } from 'vitest'
import { compileZoneImage, type ZoneImage } from '../../../../src/core/dns/compile/zone-image.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { readZone } from '../../../../src/core/dns/zone-file/read-zone.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture } from '../answer/fixture.ts'

const HEAD = '$TTL 300\n@ SOA ns1 hostmaster 1 3600 600 86400 30\n@ NS ns1\nns1 A 192.0.2.1\n'
const SUB = `${HEAD}www A 192.0.2.9\n`

describe('a zone file that changes', () => {
  test('leaves no name of the old version behind', () => {
    const fixture = new DnsFixture()
    const fresh = { names: fixture.table.nameCount, bytes: fixture.table.usedBytes }
    fixture.loadZone('z.test.', `${HEAD}a.b.c A 192.0.2.2\nd A 192.0.2.3\n*.w TXT "w"\n`)
    expect(fixture.lookup('b.c.z.test')).toBe('-')
    fixture.loadZone('z.test.', `${HEAD}x.c A 192.0.2.4\nd AAAA 2001:db8::1\n`)
    expect(fixture.lookup('a.b.c.z.test')).toBe('NXDOMAIN')
    expect(fixture.lookup('b.c.z.test')).toBe('NXDOMAIN')
    expect(fixture.lookup('c.z.test')).toBe('-')
    expect(fixture.lookup('x.c.z.test')).toBe('192.0.2.4')
    expect(fixture.lookup('d.z.test')).toBe('-')
    expect(fixture.lookup('q.w.z.test', 'TXT')).toBe('NXDOMAIN')
    fixture.unloadZone('z.test.')
    expect(fixture.lookup('x.c.z.test')).toBe('REFUSED')
    fixture.table.finishRound(1)
    expect({ names: fixture.table.nameCount, bytes: fixture.table.usedBytes }).toEqual(fresh)
  })

  test('can be loaded and unloaded indefinitely', () => {
    const fixture = new DnsFixture()
    for (let i = 0; i < 1_100; i++) {
      fixture.loadZone('z.test.', HEAD)
      fixture.unloadZone('z.test.')
      fixture.table.finishRound(i)
    }
    fixture.loadZone('z.test.', HEAD)
    expect(fixture.lookup('ns1.z.test')).toBe('192.0.2.1')
  })
})

function version(net: number, names: number): ZoneImage {
  const hosts = Array.from({ length: names }, (_, i) => `h${i} A 192.0.${net}.1\n`)
  const apex = parseName('z.test.')
  return compileZoneImage(apex, readZone(HEAD + hosts.join(''), 'z', apex).records)
}

describe('a zone file that is installed incrementally', () => {
  test('switches version atomically for all names', () => {
    const fixture = new DnsFixture()
    const lookup = (name: string): string => fixture.lookup(`${name}.z.test`)
    for (const _ of fixture.table.installStatic(version(1, 1500)))
      expect(lookup('h0')).toBe('REFUSED')
    const seen = new Set<string>()
    for (const _ of fixture.table.installStatic(version(2, 2000))) {
      // Two names in both versions, a new name and an unchanged name.
      seen.add(['h0', 'h1499', 'h1999', 'ns1'].map(lookup).join(' '))
      fixture.table.finishRound(1)
    }
    expect([...seen]).toEqual([
      '192.0.1.1 192.0.1.1 NXDOMAIN 192.0.2.1',
      '192.0.2.1 192.0.2.1 192.0.2.1 192.0.2.1',
    ])
    for (const _ of fixture.table.removeStatic(parseName('z.test.'))) continue
    fixture.table.finishRound(2)
    expect(fixture.table.nameCount).toBe(new DnsFixture().table.nameCount)
  })

  test('is unchanged if the installation fails halfway', () => {
    const fixture = new DnsFixture({ bytes: 1 << 20 })
    for (const _ of fixture.table.installStatic(version(1, 100))) continue
    const before = fixture.table.nameCount
    expect(() => {
      for (const _ of fixture.table.installStatic(version(2, 20_000))) continue
    }).toThrow(/full/)
    expect([fixture.lookup('h99.z.test'), fixture.table.nameCount]).toEqual(['192.0.1.1', before])
  })
})

describe('a zone inside a zone', () => {
  const parent = `${HEAD}sub NS ns.sub\nns.sub A 192.0.2.53\nother A 192.0.2.7\n`

  test.each([
    ['the outer first', ['z.test.', 'sub.z.test.']],
    ['the inner first', ['sub.z.test.', 'z.test.']],
  ])('answers for itself: %s', (_, order) => {
    const fixture = new DnsFixture()
    for (const apex of order) fixture.loadZone(apex, apex === 'z.test.' ? parent : SUB)
    for (let i = 0; i < 3; i++) {
      expect(fixture.lookup('www.sub.z.test')).toBe('192.0.2.9')
      expect(fixture.lookup('ns.sub.z.test')).toBe('NXDOMAIN')
      expect(fixture.query('nope.sub.z.test').authorities[0]?.owner).toBe('sub.z.test.')
      expect(fixture.lookup('other.z.test')).toBe('192.0.2.7')
      // Reloading either zone must not affect the other.
      fixture.loadZone(order[i % 2] ?? '', order[i % 2] === 'z.test.' ? parent : SUB)
      fixture.table.finishRound(i)
    }
  })

  test('returns its names to the outer zone when it is removed', () => {
    const fixture = new DnsFixture()
    fixture.loadZone('z.test.', parent)
    fixture.loadZone('sub.z.test.', SUB)
    fixture.unloadZone('sub.z.test.')
    const { authorities, additionals, isAuthoritative } = fixture.query('www.sub.z.test')
    expect(isAuthoritative).toBe(false)
    expect(authorities.map(({ data }) => data)).toEqual(['ns.sub.z.test.'])
    expect(additionals.map(({ data }) => data)).toEqual(['192.0.2.53'])
    fixture.unloadZone('z.test.')
    fixture.table.finishRound(1)
    expect(fixture.table.nameCount).toBe(new DnsFixture().table.nameCount)
  })

  test('remains when the outer zone is removed', () => {
    const fixture = new DnsFixture()
    fixture.loadZone('z.test.', parent)
    fixture.loadZone('sub.z.test.', SUB)
    fixture.unloadZone('z.test.')
    fixture.table.finishRound(1)
    expect(fixture.lookup('www.sub.z.test')).toBe('192.0.2.9')
    expect(fixture.lookup('other.z.test')).toBe('REFUSED')
  })
})

describe('a zone file and the registry', () => {
  test.each([
    ['is the zone of', 'nacos.'],
    ['is inside', 'pay.nacos.'],
    ['is inside the reverse zone of', '0.10.in-addr.arpa.'],
  ])('a file that %s the registry is rejected', (_, apex) => {
    const reverseZones = [parseName('10.in-addr.arpa.')]
    const fixture = new DnsFixture({ table: { reverseZones } })
    expect(() => fixture.loadZone(apex, HEAD)).toThrow(/registered services/)
  })

  test('the registry zone takes precedence over an enclosing zone file', () => {
    const fixture = new DnsFixture({ table: { zones: [parseName('nacos.internal.')] } })
    fixture.put(ref('a'), [at('10.0.0.1')])
    const text = `${HEAD}nacos NS elsewhere.example.\na.nacos A 192.0.2.66\nb A 192.0.2.2\n`
    fixture.loadZone('internal.', text)
    fixture.loadZone('internal.', text)
    expect(fixture.lookup('a.nacos.internal')).toBe('10.0.0.1')
    expect(fixture.lookup('b.internal')).toBe('192.0.2.2')
    fixture.unloadZone('internal.')
    expect(fixture.lookup('a.nacos.internal')).toBe('10.0.0.1')
  })
})
