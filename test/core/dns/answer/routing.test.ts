import { describe, expect, test } from 'vitest'
import { FastPath } from '../../../../src/core/dns/answer/fast-path.ts'
import { responseMaxAge } from '../../../../src/core/dns/answer/max-age.ts'
import { computeTrafficShares } from '../../../../src/core/dns/compile/traffic-shares.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { EDE } from '../../../../src/core/dns/protocol.ts'
import type { Instance } from '../../../../src/core/registry/instance.ts'
import type { InstanceRole } from '../../../../src/core/registry/roles.ts'
import { findService, type ServiceRef } from '../../../../src/core/registry/state.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { DnsFixture, at, query, type DnsFixtureOptions } from './fixture.ts'
import { readMessage } from './message-reader.ts'
import { refOf, withMetadata, setRoles } from './routing-fixture.ts'
import { IS_LONG } from '../../../support/long.ts'

const WEB = refOf('web')
const DB = refOf('db')
const V1 = { metadata: { version: 'v1' } }
const V2 = { metadata: { version: 'v2' } }
const STANDBY = { metadata: { 'dns.standby': 'true' } }
const DOWN = { healthy: false }

function all(dns: DnsFixture, name: string): string {
  return dns.lookup(`_all.${name}.nacos`).split(' ').sort().join(' ')
}

function why(dns: DnsFixture, name: string): string {
  return dns.lookup(`_why.${name}.nacos`, 'TXT', { edns: 1232 })
}

const failed = (ip: string, failure: string): Instance => {
  return { ...at(ip, DOWN), down: 'checks', failure }
}

/** Returns the response of the fast path, or of the full path if the fast path declines. */
function respond(dns: DnsFixture, name: string, type: 'A' | 'AAAA' | 'SRV'): Uint8Array {
  const { memory, settings: responder } = dns
  const { client } = dns.responder
  const fast = new FastPath({ memory, settings: responder, rng: new SeededRng(1), client })
  const packet = query(name, type)
  const buffer = new Uint8Array(4096)
  buffer.set(packet)
  const length = fast.respond(new DataView(buffer.buffer), 0, packet.length, buffer.length)
  return length > 0 ? buffer.slice(0, length) : (dns.respond(packet) ?? buffer)
}

const fleet = (v1: number, v2: number): Instance[] => [
  ...Array.from({ length: v1 }, (_, i) => at(`10.0.1.${i}`, V1)),
  ...Array.from({ length: v2 }, (_, i) => at(`10.0.2.${i}`, V2)),
]

function shares(dns: DnsFixture, ref: ServiceRef): number[] {
  const service = findService(dns.snapshot, ref)
  if (service === undefined) return []
  const traffic = computeTrafficShares(service, true)
  return service.instances.list.map((item) => Math.round(traffic.shareOf(item) * 1000) / 10)
}

describe('routes', () => {
  const route = withMetadata({ 'dns.route': 'version=v2,cluster=DEFAULT; version=v1' })

  test('the first step with a healthy instance answers for every record type', () => {
    const dns = new DnsFixture()
    const rest = [at('10.0.0.1', V1), at('fd00::1', V1), at('10.0.0.3')]
    dns.put(WEB, [at('10.0.0.2', V2), ...rest], route)
    expect(all(dns, 'web')).toBe('10.0.0.2')
    expect(dns.lookup('web.nacos', 'AAAA')).toBe('-')
    expect(dns.query('web.nacos', 'SRV').answers).toHaveLength(1)
    expect(why(dns, 'web')).toMatch(/step=1\/2.*why=later_step.*why=healthy.*why=not_selected/)
    dns.put(WEB, [at('10.0.0.2', { ...V2, ...DOWN }), ...rest], route)
    expect(all(dns, 'web')).toBe('10.0.0.1')
    expect(dns.query('web.nacos', 'SRV').answers).toHaveLength(2)
  })

  test.each([
    [true, undefined, '10.0.0.2'],
    [true, 'false', '-'],
    [false, undefined, '-'],
    [false, 'true', '10.0.0.2'],
  ])('fail-open (server %s, service %s) reaches only the first step', (failOpen, own, answer) => {
    const dns = new DnsFixture({ table: { failOpen } })
    const metadata = { 'dns.route': 'version=v2;version=v1', ...(own && { 'dns.fail_open': own }) }
    const list = [at('10.0.0.1', { ...V1, ...DOWN }), at('10.0.0.2', { ...V2, ...DOWN })]
    dns.put(WEB, list, withMetadata(metadata))
    expect(all(dns, 'web')).toBe(answer)
  })

  test('a cluster does not fail open to a later step', () => {
    const dns = new DnsFixture()
    dns.put(WEB, [at('10.0.0.1', V1), at('10.0.0.2', { ...V1, ...DOWN, cluster: 'b' })], route)
    expect(dns.lookup('_c-b.web.nacos')).toBe('-')
  })

  test('a change of selected metadata alone changes the answer', () => {
    const dns = new DnsFixture()
    dns.put(WEB, [at('10.0.0.1', V1), at('10.0.0.2', V1)], route)
    const update = (after: Instance): void =>
      dns.change(WEB, [{ kind: 'instance_put', ref: WEB, after, reason: 'updated' }])
    update(at('10.0.0.2', { metadata: { version: 'v1', 'dns.standby': 'true' } }))
    expect(all(dns, 'web')).toBe('10.0.0.1')
    update(at('10.0.0.1'))
    expect(all(dns, 'web')).toBe('10.0.0.2')
  })

  test('a standby answers only if no other instance is healthy, and never by failing open', () => {
    const dns = new DnsFixture()
    const standby = { ...STANDBY, cluster: 'b' }
    dns.put(WEB, [at('10.0.0.1'), at('10.0.0.9', standby)])
    expect([all(dns, 'web'), dns.lookup('_c-b.web.nacos')]).toEqual(['10.0.0.1', '10.0.0.9'])
    expect(why(dns, 'web')).toContain('why=standby')
    dns.put(WEB, [at('10.0.0.1', DOWN), at('10.0.0.9', standby)])
    expect(all(dns, 'web')).toBe('10.0.0.9')
    dns.put(WEB, [at('10.0.0.1', DOWN), at('10.0.0.9', { ...standby, ...DOWN })])
    expect(all(dns, 'web')).toBe('10.0.0.1')
    expect(why(dns, 'web')).toMatch(/ in\|.*why=fail_open.* out\|10\.0\.0\.9/)
  })

  test.each([0, 0.9])(
    'a read-only instance is not returned at threshold %d',
    (protectThreshold) => {
      const dns = new DnsFixture()
      const list = [failed('10.0.0.1', 'refused'), failed('10.0.0.2', 'read_only')]
      dns.put(DB, list, { protectThreshold })
      expect(all(dns, 'db')).toBe('10.0.0.1')
    },
  )

  test('an invalid route is ignored for the service but empties an extra name', () => {
    const dns = new DnsFixture()
    dns.put(WEB, [at('10.0.0.1')], withMetadata({ 'dns.route': 'v2', 'dns.name.two': 'v2' }))
    expect([all(dns, 'web'), all(dns, 'two')]).toEqual(['10.0.0.1', '-'])
    expect(why(dns, 'web')).toContain('invalid=dns.route,dns.name.two')
  })
})

describe('extra names', () => {
  const names = withMetadata({ 'dns.name.web-v2': 'version=v2' })
  const list = [at('10.0.0.1', V1), at('10.0.0.2', { ...V2, cluster: 'east' })]

  test('an extra name works in every form and zone, and leaves nothing behind', () => {
    const dns = new DnsFixture({ table: { zones: [parseName('nacos.'), parseName('svc.')] } })
    const before = dns.table.nameCount
    dns.put(WEB, list, names)
    const forms = ['web-v2', 'web-v2.default', 'WEB-v2.default_group.public', '_one.web-v2']
    for (const name of [...forms, '_all.web-v2', '_c-east.web-v2']) {
      expect([dns.lookup(`${name}.nacos`), dns.lookup(`${name}.svc`)]).toEqual([
        '10.0.0.2',
        '10.0.0.2',
      ])
    }
    expect(dns.lookup('_8080._tcp.web-v2.nacos', 'SRV')).toMatch(/^0 1 8080 10-0-0-2\.nacos\.?$/)
    expect(why(dns, 'web-v2')).toMatch(/svc=DEFAULT_GROUP@@web\|.*name=web-v2/)
    dns.put(WEB, list)
    expect(dns.lookup('web-v2.nacos')).toBe('NXDOMAIN')
    dns.put(WEB, list, names)
    dns.remove(WEB)
    expect(dns.table.nameCount).toBe(before)
  })

  test('a real service wins the name even while empty, unless it must yield', () => {
    const dns = new DnsFixture()
    dns.put(WEB, list, names)
    dns.put(refOf('web-v2'), [])
    expect([all(dns, 'web-v2'), dns.table.hasNames(WEB, 'web-v2')]).toEqual(['-', false])
    dns.remove(refOf('web-v2'))
    dns.put(refOf('WEB-V2'), [{ ...at('10.6.6.6'), yields: true }])
    expect([all(dns, 'web-v2'), dns.table.hasNames(WEB, 'web-v2')]).toEqual(['10.0.0.2', true])
  })

  test.each([
    ['a', 'b'],
    ['b', 'a'],
  ])('of two services with one extra name, the first by name wins (%s, %s)', (...order) => {
    const dns = new DnsFixture()
    for (const name of order) dns.put(refOf(name), name === 'a' ? [] : list, names)
    expect(all(dns, 'web-v2')).toBe('-')
    dns.remove(refOf('a'))
    expect(all(dns, 'web-v2')).toBe('10.0.0.2')
  })

  test('an extra name of a restricted namespace resolves only in its view', () => {
    const views = [
      { namespaces: ['prod'], networks: [{ octets: Uint8Array.of(10, 0, 0, 0), bits: 8 }] },
    ]
    const dns = new DnsFixture({ table: { views }, responder: { visibility: { views } } })
    dns.put(refOf('web', 'shop', 'prod'), list, names)
    expect(all(dns, 'web-v2.shop.prod')).toBe('NXDOMAIN')
    dns.responder.client.setV4(0x0a09_0909)
    expect(all(dns, 'web-v2.shop.prod')).toBe('10.0.0.2')
  })
})

describe('role routes', () => {
  const metadata = {
    'dns.route': 'role=primary',
    'dns.name.db-read': 'role=replica;*',
    'dns.ttl': '60',
    'dns.fail_open': 'true',
  }
  const settings = { ...withMetadata(metadata), protectThreshold: 1 }
  const FIRST = at('10.0.0.1', { cluster: 'a' })
  const SECOND = at('10.0.0.2', { cluster: 'b', metadata: { role: 'primary' } })

  function database(roles: InstanceRole[] | undefined, options?: DnsFixtureOptions): DnsFixture {
    const dns = new DnsFixture(options)
    dns.put(DB, [FIRST, SECOND], settings)
    setRoles(dns, DB, roles)
    return dns
  }

  test('only the primary is returned, with TTL 0, whatever the threshold and metadata', () => {
    const dns = database(['primary', 'replica'])
    expect([all(dns, 'db'), all(dns, 'db-read')]).toEqual(['10.0.0.1', '10.0.0.2'])
    expect(dns.lookup('_c-b.db.nacos')).toBe('-')
    for (const type of ['A', 'SRV'] as const) {
      expect(readMessage(respond(dns, 'db.nacos', type)).answers).toMatchObject([{ ttl: 0 }])
    }
    setRoles(dns, DB, ['replica', 'primary'])
    expect(all(dns, 'db')).toBe('10.0.0.2')
  })

  test.each([
    ['prefer', '10.0.0.1'],
    ['spill', '10.0.0.1'],
    ['only', '-'],
  ] as const)('locality %s does not return the nearby replica', (locality, answer) => {
    const localities = [{ octets: Uint8Array.of(203, 0, 113, 0), bits: 24, cluster: 'b' }]
    const dns = database(['primary', 'replica'], { table: { locality }, responder: { localities } })
    expect([dns.lookup('db.nacos'), dns.lookup('db-read.nacos')]).toEqual([answer, '10.0.0.2'])
  })

  test('another data centre does not replace a failed primary', () => {
    const dns = database(['primary'])
    dns.put(
      DB,
      [
        { ...FIRST, healthy: false },
        { ...SECOND, far: true },
      ],
      settings,
    )
    expect([dns.lookup('db.nacos'), all(dns, 'db')]).toEqual(['-', '-'])
  })

  test.each(['A', 'AAAA', 'SRV'] as const)('an empty %s answer cannot be cached', (type) => {
    const dns = database(['primary', 'replica'])
    dns.put(DB, [{ ...FIRST, healthy: false }, SECOND], settings)
    for (const name of ['db.nacos', '_all.db.nacos', '_c-a.db.nacos']) {
      const bytes = respond(dns, name, type)
      const view = new DataView(bytes.buffer)
      expect(readMessage(bytes)).toMatchObject({ rcode: 0, answers: [], authorities: [{ ttl: 0 }] })
      expect([view.getUint32(bytes.length - 4), responseMaxAge(view, 0, 0)]).toEqual([0, 0])
    }
  })

  test.each(['superseded', 'contested'] as const)('a %s instance matches no step', (role) => {
    const dns = database([role, role])
    expect([all(dns, 'db'), all(dns, 'db-read')]).toEqual(['-', '-'])
    expect(why(dns, 'db')).toContain(`why=${role}`)
  })

  test('a healthy instance without a role does not match the step *', () => {
    const dns = database(['primary'])
    expect(all(dns, 'db-read')).toBe('10.0.0.1')
    expect(why(dns, 'db-read')).toContain('why=no_role')
    setRoles(dns, DB, [])
    expect(all(dns, 'db-read')).toBe('-')
  })

  test('unknown roles give SERVFAIL, and a check without roles gives NODATA', () => {
    const dns = database(undefined)
    expect(readMessage(respond(dns, 'db.nacos', 'A')).rcode).toBe(2)
    expect([all(dns, 'db'), all(dns, 'db-read')]).toEqual(['SERVFAIL', 'SERVFAIL'])
    expect(why(dns, 'db')).toContain('does not know the current roles')
    setRoles(dns, DB, [])
    expect(all(dns, 'db')).toBe('-')
    expect(why(dns, 'db')).toContain('why=no_role')
  })

  test('a missing primary counts as unknown roles while the registry is incomplete', () => {
    const dns = database([])
    dns.table.setComplete('no')
    expect(dns.lookup('db.nacos')).toBe('SERVFAIL')
    expect(dns.responder.ede).toBe(EDE.ROLES_UNKNOWN)
  })

  test.each([1_000, 2 ** 31 - 500, 2 ** 32 - 500])(
    'roles expire without the main thread, %d ms after the start of the process',
    (start) => {
      let now = start
      const dns = database(['primary', 'replica'], { responder: { monotonicNow: () => now } })
      dns.put(refOf('web'), [FIRST])
      dns.table.setRolesUntil(DB, start + 1_000)
      dns.put(refOf('cache'), [FIRST], withMetadata({ 'dns.route': 'role=primary' }))
      setRoles(dns, refOf('cache'), ['primary'])
      dns.table.setRolesUntil(refOf('cache'), start + 2_000)
      // A recompiled service keeps its deadline.
      setRoles(dns, DB, ['primary', 'replica'])
      expect([dns.lookup('db.nacos'), all(dns, 'db-read')]).toEqual(['10.0.0.1', '10.0.0.2'])
      now += 1_000
      expect(readMessage(respond(dns, 'db.nacos', 'A')).rcode).toBe(2)
      expect(readMessage(respond(dns, 'db-read.nacos', 'A')).rcode).toBe(2)
      expect([dns.lookup('web.nacos'), dns.lookup('cache.nacos')]).toEqual(['10.0.0.1', '10.0.0.1'])
    },
  )

  test.each(['role=master', 'role:primary', 'role=primary;', 'Role', 'primary'])(
    'the invalid route %s returns nothing',
    (route) => {
      const dns = new DnsFixture()
      dns.put(DB, [FIRST, SECOND], withMetadata({ 'dns.route': route }))
      expect(all(dns, 'db')).toBe('-')
    },
  )

  test('a service that differs in case does not get the name while there is no primary', () => {
    const dns = database(['replica', 'replica'])
    dns.put(refOf('DB'), [at('10.6.6.6')])
    expect(all(dns, 'db')).toBe('-')
  })

  test.runIf(IS_LONG)(
    'a full table answers SERVFAIL instead of the previous primary, in every zone',
    () => {
      const zones = [parseName('nacos.'), parseName('svc.')]
      const dns = database(['primary', 'replica'], { bytes: 1 << 20, table: { zones } })
      const many = Array.from({ length: 30_000 }, (_, i) => at(`10.1.${i >> 8}.${i & 255}`))
      expect(() => dns.put(DB, [FIRST, SECOND, ...many], settings)).toThrow(/full/)
      for (const name of ['db.nacos', 'db.svc', 'db-read.svc']) {
        expect(readMessage(respond(dns, name, 'A')).rcode).toBe(2)
      }
      dns.put(DB, [FIRST, SECOND], settings)
      expect(dns.lookup('db.svc')).toBe('10.0.0.1')
      const routeRemoved = withMetadata({ 'dns.name.db-read': 'role=replica' })
      expect(() => dns.put(DB, [FIRST, SECOND, ...many], routeRemoved)).toThrow(/full/)
      expect(readMessage(respond(dns, 'db.nacos', 'A')).rcode).toBe(2)
    },
  )
})

describe('splits', () => {
  const split = withMetadata({ 'dns.split': 'version=v2:5', 'dns.answers': 'all' })
  test.each([
    [1, 1],
    [1, 50],
    [50, 1],
    [50, 50],
    [19, 1],
  ])('one answer in twenty goes to v2 with %d and %d instances', (v1, v2) => {
    const dns = new DnsFixture()
    // Instances of the other family must not shift the split of A answers.
    dns.put(WEB, [...fleet(v1, v2), at('fd00::1', V1)], split)
    const answers = Array.from({ length: 5000 }, () => dns.lookup('web.nacos'))
    const mixed = answers.filter((each) => each.includes('10.0.1.') && each.includes('10.0.2.'))
    expect(mixed).toEqual([])
    const share = answers.filter((answer) => answer.startsWith('10.0.2.')).length / 50
    expect(Math.abs(share - 5)).toBeLessThan(1)
  })

  test.each([
    ['only host names', 'A', {}, [at('a.example', V1), at('b.example', V1), at('v2.example', V2)]],
    ['a mixed service', 'A', { 'dns.cname': 'true' }, [...fleet(3, 0), at('v2.example', V2)]],
    [
      'IPv6 metadata',
      'AAAA',
      { 'dns.ipv6': 'true' },
      [
        ...fleet(3, 3),
        at('fd00::1', V1),
        at('10.0.3.1', { metadata: { version: 'v2', IPv6: 'fd00::2' } }),
      ],
    ],
  ] as const)('the split holds with %s', (_, type, metadata, list) => {
    const dns = new DnsFixture()
    dns.put(WEB, list, withMetadata({ 'dns.split': 'version=v2:5', ...metadata }))
    const answers = Array.from({ length: 5000 }, () => dns.lookup('web.nacos', type))
    const share = answers.filter((answer) => /^v2\.|:0*2$/.test(answer)).length / 50
    expect(Math.abs(share - 5)).toBeLessThan(1)
  })

  test('SRV weights, shares and _why show the split, with instance weights inside a part', () => {
    const dns = new DnsFixture()
    dns.put(WEB, [...fleet(1, 1), at('10.0.2.9', { ...V2, weight: 4 })], split)
    const weights = dns.query('web.nacos', 'SRV').answers.map(({ data }) => data.split(' ')[1])
    expect(weights.map(Number).sort((a, b) => a - b)).toEqual([500, 2000, 47_500])
    expect(shares(dns, WEB)).toEqual([95, 1, 4])
    expect(why(dns, 'web')).toContain('split=5/95')
  })

  test.each([
    ['version=v2:10;version=v3:50', false, [80, 20]],
    ['version=v2:100', false, [0, 100]],
    ['version=v2:0', false, [100, 0]],
    ['version=v2:100', true, [100, 0]],
    ['version=v2:5', true, [100, 0]],
  ])('%s with v2 down: %s gives the shares %j', (value, isDown, expected) => {
    const dns = new DnsFixture()
    const list = [at('10.0.1.1', V1), at('10.0.2.1', { ...V2, healthy: !isDown })]
    dns.put(WEB, list, withMetadata({ 'dns.split': value }))
    expect(shares(dns, WEB)).toEqual(expected)
    expect(all(dns, 'web').split(' ')).toEqual(
      list.filter((_, i) => expected[i] !== 0).map(({ ip }) => ip),
    )
  })
})

describe('a canary at 0%', () => {
  test.each([
    ['a standby', '*', STANDBY],
    ['the next step', 'cluster=DEFAULT;*', { cluster: 'west' }],
  ])('yields to %s, and then to the unhealthy version', (_, route, spare) => {
    const dns = new DnsFixture()
    const settings = withMetadata({ 'dns.route': route, 'dns.split': 'version=v2:0' })
    const regular = [at('10.0.0.1', DOWN), at('10.0.0.2', V2)]
    dns.put(WEB, [...regular, at('10.0.0.9', spare)], settings)
    expect(all(dns, 'web')).toBe('10.0.0.9')
    expect(why(dns, 'web')).toContain('why=zero_share')
    dns.put(WEB, [...regular, at('10.0.0.9', { ...spare, ...DOWN })], settings)
    expect(all(dns, 'web')).toBe('10.0.0.1')
  })

  test.each([
    ['a named part', 'version=v2:0', '-'],
    ['a named part beside another', 'version=v1:100;version=v2:0', '-'],
    ['the unnamed remainder', 'version=v1:100', '10.0.0.2'],
    ['the remainder as *', 'version=v1:100;*:0', '10.0.0.2'],
  ])('is the last resort only as the remainder: %s', (_, split, expected) => {
    const dns = new DnsFixture()
    const rules = { 'dns.split': split, 'dns.fail_open': 'false', 'dns.name.next': 'version=v2' }
    const instances = [at('10.0.0.1', { ...V1, ...DOWN }), at('10.0.0.2', { ...V2, cluster: 'b' })]
    dns.put(WEB, instances, withMetadata(rules))
    expect([all(dns, 'web'), dns.lookup('_c-b.web.nacos')]).toEqual([expected, expected])
    expect(all(dns, 'next')).toBe('10.0.0.2')
  })

  test('gives no replica the writes if it is the primary of a role route', () => {
    const dns = new DnsFixture()
    const rules = { 'dns.route': 'role=primary;role=replica', 'dns.split': 'version=v2:0' }
    dns.put(DB, [at('10.0.0.1', V2), at('10.0.0.2', V1)], withMetadata(rules))
    setRoles(dns, DB, ['primary', 'replica'])
    expect(all(dns, 'db')).toBe('-')
  })
})

function ofCluster(dns: DnsFixture, name: string): readonly string[] {
  return ['east', 'west'].map((cluster) => dns.lookup(`_c-${cluster}.${name}.nacos`))
}

describe('a query for one cluster', () => {
  const [EAST, WEST] = [{ cluster: 'east' }, { cluster: 'west' }]

  test.each([
    ['cluster=east;*', ['10.0.0.1', '10.0.0.3']],
    ['version=v2;*', ['10.0.0.2', '10.0.0.3']],
    ['cluster=east', ['10.0.0.1', '-']],
  ])('gets the route %s within that cluster', (route, expected) => {
    const dns = new DnsFixture()
    const east = route.startsWith('version') ? [at('10.0.0.2', { ...EAST, ...V2 })] : []
    const instances = [at('10.0.0.1', EAST), ...east, at('10.0.0.3', WEST)]
    dns.put(WEB, instances, withMetadata({ 'dns.route': route }))
    expect(ofCluster(dns, 'web')).toEqual(expected)
    expect(all(dns, 'web')).toBe(expected[0])
  })

  test('is explained by its own step, also beside the section of another data centre', () => {
    const dns = new DnsFixture()
    const far: Instance = { ...at('10.0.0.2', EAST), far: true }
    const instances = [at('10.0.0.1', EAST), far, at('10.0.0.3', WEST)]
    dns.put(WEB, instances, withMetadata({ 'dns.route': 'cluster=east;*' }))
    expect(ofCluster(dns, 'web')).toEqual(['10.0.0.1', '10.0.0.3'])
    expect(why(dns, 'web')).toMatch(/step=1\/2.* out\|10\.0\.0\.3.*why=later_step/)
    expect(why(dns, '_c-west.web')).toMatch(/step=2\/2.* in\|10\.0\.0\.3.*why=healthy/)
  })

  test('gets no replica in place of the primary', () => {
    const dns = new DnsFixture()
    const settings = withMetadata({ 'dns.route': 'role=primary;role=replica' })
    dns.put(DB, [at('10.0.0.1', EAST), at('10.0.0.2', WEST)], settings)
    setRoles(dns, DB, ['primary', 'replica'])
    expect(ofCluster(dns, 'db')).toEqual(['10.0.0.1', '-'])
  })
})
