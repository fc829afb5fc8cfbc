import { describe, expect, test } from 'vitest'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture, type TestInstanceOptions } from './fixture.ts'

/** A client address, either IPv4 as a number or IPv6 as bytes. */
type ClientAddress = number | readonly number[]

const FAR = 0xcb00_7105
const NEAR = 0x0a01_0909
const LOOPBACK = 0x7f00_0001
const V6_LOOPBACK = [...Array<number>(15).fill(0), 1]
const V6_FAR = [0x26, ...Array<number>(15).fill(0)]

function answerCount(
  ips: readonly string[],
  client: ClientAddress,
  how: {
    readonly weights?: readonly number[]
    readonly answers?: string
    readonly localNets?: readonly number[]
    readonly name?: string
    readonly type?: 'A' | 'AAAA'
  } = {},
): number {
  const askers = { localNets: how.localNets ?? [], nameServers: [] }
  const fixture = new DnsFixture({ responder: { askers } })
  const metadata = new Map(how.answers === undefined ? [] : [['dns.answers', how.answers]])
  const instances = ips.map((ip, i) => at(ip, { weight: how.weights?.[i] ?? 1 }))
  fixture.put(ref('a'), instances, { metadata })
  if (typeof client === 'number') fixture.responder.client.setV4(client)
  else fixture.responder.client.setV6(Uint8Array.from(client))
  return fixture.query(how.name ?? 'a.nacos', how.type ?? 'A').answers.length
}

const spread = (n: number): string[] => Array.from({ length: n }, (_, i) => `10.${i}.0.1`)
const together = (n: number): string[] => Array.from({ length: n }, (_, i) => `10.1.0.${i + 1}`)
const v6 = (n: number): string[] => Array.from({ length: n }, (_, i) => `2001:db8::${i + 1}`)

describe('the number of records in an answer', () => {
  test.each<[string, number, () => number]>([
    ['one of one', 1, () => answerCount(spread(1), FAR)],
    ['all of seven', 7, () => answerCount(spread(7), FAR)],
    ['eight of eight', 8, () => answerCount(spread(8), FAR)],
    ['eight of twenty', 8, () => answerCount(spread(20), FAR)],
    ['one when weights differ', 1, () => answerCount(spread(3), FAR, { weights: [1, 2, 3] })],
    [
      'all when they are equal, and not 1',
      3,
      () => answerCount(spread(3), FAR, { weights: [7, 7, 7] }),
    ],
    ['one and a spare in the /16 of the client', 2, () => answerCount(together(5), NEAR)],
    ['one when only one of two is in it', 1, () => answerCount(['10.1.0.1', '10.2.0.1'], NEAR)],
    ['three in one /16, far from the client', 3, () => answerCount(together(3), FAR)],
    [
      'three for a loopback client on a host in another network',
      3,
      () => answerCount(together(3), LOOPBACK),
    ],
    [
      'one for a loopback client on a host in their /16',
      1,
      () => answerCount(together(3), LOOPBACK, { localNets: [0xc0a8, 0x0a01] }),
    ],
    [
      'one for ::1 on a host in their /16',
      1,
      () => answerCount(together(3), V6_LOOPBACK, { localNets: [0x0a01] }),
    ],
    ['three for ::1 on a host in another network', 3, () => answerCount(together(3), V6_LOOPBACK)],
    [
      'one for an IPv6 client whose IPv4 address is unknown',
      1,
      () => answerCount(together(3), V6_FAR),
    ],
  ])('%s', (_, count, run) => {
    expect(run()).toBe(count)
  })

  test.each<[string, number, () => number]>([
    ['equal prefixes', 3, () => answerCount(v6(3), V6_FAR, { type: 'AAAA' })],
    ['unequal prefixes', 1, () => answerCount([...v6(1), '2600::1'], V6_FAR, { type: 'AAAA' })],
    [
      'an IPv4 client whose IPv6 address is unknown',
      1,
      () => answerCount(v6(3), FAR, { type: 'AAAA' }),
    ],
    [
      '::1, which is not where the client sends from',
      1,
      () => answerCount(v6(3), V6_LOOPBACK, { type: 'AAAA' }),
    ],
    ['unequal weights', 1, () => answerCount(v6(3), V6_FAR, { type: 'AAAA', weights: [1, 2, 3] })],
    ['a single one', 1, () => answerCount(v6(1), FAR, { type: 'AAAA' })],
  ])('IPv6: %s', (_, count, run) => {
    expect(run()).toBe(count)
  })

  test.each([
    ['1', 1],
    ['3', 3],
    ['64', 12],
    ['all', 12],
    ['auto', 8],
    ['0', 8],
    ['65', 8],
    ['-1', 8],
    ['many', 8],
  ])('dns.answers=%s of twelve gives %i', (answers, count) => {
    expect(answerCount(spread(12), FAR, { answers })).toBe(count)
  })

  test.each([
    ['_one.a.nacos', 1],
    ['_all.a.nacos', 12],
  ])('%s overrides dns.answers', (name, count) => {
    expect(answerCount(spread(12), NEAR, { name, answers: '5' })).toBe(count)
  })

  test('dns.answers overrides the rules for shared subnets and unequal weights', () => {
    expect(answerCount(together(12), NEAR, { answers: '5' })).toBe(5)
    expect(answerCount(spread(3), FAR, { answers: 'all', weights: [1, 2, 3] })).toBe(3)
  })
})

const lookup = (
  rows: readonly (readonly [string, TestInstanceOptions])[],
  settings: { readonly protectThreshold?: number } = {},
  failOpen = true,
): { readonly data: string; readonly ede: string | undefined } => {
  const fixture = new DnsFixture({ table: { failOpen } })
  fixture.put(
    ref('a'),
    rows.map(([ip, parts]) => at(ip, parts)),
    settings,
  )
  const { answers, opt, rcode } = fixture.query('_all.a.nacos', 'A', { edns: 1232 })
  expect(rcode).toBe(0)
  const data = answers.map(({ data }) => data.split('.')[3] ?? '').toSorted(byText)
  return { data: data.join(' '), ede: opt?.options.get(15) }
}
const byText = (a: string, b: string): number => a.localeCompare(b)
const SYNTHESIZED = '001d'
const host = (n: number, healthy = true): readonly [string, TestInstanceOptions] => [
  `10.${n}.0.${n}`,
  { healthy },
]

describe('which instances are returned', () => {
  test('the healthy ones, when there are any', () => {
    expect(lookup([host(1), host(2, false), host(3)])).toEqual({ data: '1 3', ede: undefined })
  })

  test('all, when none is healthy', () => {
    const rows = [host(1, false), host(2, false)]
    expect(lookup(rows)).toEqual({ data: '1 2', ede: SYNTHESIZED })
  })

  test('none, when none is healthy and fail-open is disabled', () => {
    const rows = [host(1, false), host(2, false)]
    expect(lookup(rows, {}, false)).toEqual({ data: '', ede: undefined })
  })

  test.each([
    [0.5, [host(1), host(2, false)], '1 2', SYNTHESIZED],
    [0.49, [host(1), host(2, false)], '1', undefined],
    [0.67, [host(1), host(2), host(3, false)], '1 2 3', SYNTHESIZED],
    [0.66, [host(1), host(2), host(3, false)], '1 2', undefined],
    // Protection does not apply when all instances are healthy.
    [1, [host(1), host(2)], '1 2', undefined],
    [0.5, [host(1, false)], '1', SYNTHESIZED],
  ])('at the protect threshold %d', (protectThreshold, rows, data, ede) => {
    expect(lookup(rows, { protectThreshold })).toEqual({ data, ede })
    // A configured threshold applies regardless of dns.fail_open.
    expect(lookup(rows, { protectThreshold }, false)).toEqual({ data, ede })
  })

  test('disabled and zero-weight instances are never returned or counted', () => {
    const rows = [
      host(1),
      ['10.2.0.2', { enabled: false }],
      ['10.3.0.3', { weight: 0 }],
      host(4, false),
    ] as const
    expect(lookup(rows, { protectThreshold: 0.4 })).toEqual({ data: '1', ede: undefined })
    expect(lookup(rows, { protectThreshold: 0.5 })).toEqual({ data: '1 4', ede: SYNTHESIZED })
    const disabled = [['10.2.0.2', { enabled: false, healthy: false }]] as const
    expect(lookup(disabled)).toEqual({ data: '', ede: undefined })
  })

  test('the rule applies to each cluster separately', () => {
    const fixture = new DnsFixture()
    fixture.put(ref('a'), [
      at('10.1.0.1', { cluster: 'x', healthy: false }),
      at('10.2.0.1', { cluster: 'y' }),
    ])
    expect(fixture.lookup('_all.a.nacos')).toBe('10.2.0.1')
    expect(fixture.lookup('_all._c-x.a.nacos')).toBe('10.1.0.1')
  })

  test('several ports of one address are one record, with the sum of their weights', () => {
    const fixture = new DnsFixture()
    fixture.put(ref('a'), [
      at('10.1.0.1', { port: 1, weight: 1 }),
      at('10.1.0.1', { port: 2, weight: 1 }),
      at('10.2.0.1', { port: 1, weight: 2 }),
    ])
    expect(fixture.query('a.nacos').answers).toHaveLength(2)
    expect(fixture.query('a.nacos', 'SRV').answers).toHaveLength(3)
  })

  test('a host name is an SRV target but not an address record', () => {
    const fixture = new DnsFixture()
    fixture.put(ref('a'), [at('db.example.com'), at('not..a.name'), at('10.1.0.1')])
    expect(fixture.lookup('_all.a.nacos')).toBe('10.1.0.1')
    const { answers, additionals } = fixture.query('a.nacos', 'SRV')
    expect(answers.map(({ data }) => data).toSorted()).toEqual([
      '0 1 8080 10-1-0-1.nacos.',
      '0 1 8080 db.example.com.',
    ])
    expect(additionals.map(({ data }) => data)).toEqual(['10.1.0.1'])
    expect(fixture.table.unpublished).toBe(1)
  })

  test('a service without instances has names, but no addresses', () => {
    const fixture = new DnsFixture()
    fixture.put(ref('a'), [])
    for (const type of ['A', 'AAAA', 'SRV', 'HTTPS'] as const) {
      const { rcode, answers, authorities } = fixture.query('a.nacos', type)
      expect([rcode, answers.length, authorities.map((record) => record.type)]).toEqual([0, 0, [6]])
    }
    expect(fixture.lookup('a.nacos', 'TXT')).toContain('healthy=0/0')
  })
})

/** Returns the SRV weights for instances with the given weights. */
function weightsOf(weights: readonly number[]): readonly number[] {
  const fixture = new DnsFixture()
  fixture.put(
    ref('a'),
    weights.map((weight, i) => at(`10.${i}.0.1`, { weight, port: i })),
  )
  const rows = fixture
    .query('a.nacos', 'SRV')
    .answers.map(({ data }) => data.split(' ').map(Number))
    .toSorted((a, b) => (a[2] ?? 0) - (b[2] ?? 0))
  expect(rows.every((row) => row[0] === 0)).toBe(true)
  return rows.map((row) => row[1] ?? 0)
}

const sum = (all: readonly number[]): number => all.reduce((a, b) => a + b, 0)

describe('SRV weights', () => {
  test.each([
    [[1], [1]],
    [
      [100, 100],
      [1, 1],
    ],
    [
      [1, 2, 5],
      [10_000, 20_000, 50_000],
    ],
    [
      [0.5, 1],
      [25_000, 50_000],
    ],
    [
      [0.125, 1, 2],
      [2_500, 20_000, 40_000],
    ],
    [
      [1, 10_000],
      [5, 50_000],
    ],
    [
      [0.5, 6_553],
      [5, 65_530],
    ],
    [
      [0.333_33, 1],
      [16_667, 50_000],
    ],
    [
      [0.01, 10_000],
      [1, 50_000],
    ],
  ])('%j become %j', (weights, expected) => {
    expect(weightsOf(weights)).toEqual(expected)
  })

  test('a sum that 16 bits cannot hold is scaled down', () => {
    const fixture = new DnsFixture()
    // One host and port in eight clusters merge into one record with weight 80,000.
    const heavy = Array.from({ length: 8 }, (_, i) =>
      at('10.1.0.1', { weight: 10_000, cluster: `c${i}` }),
    )
    fixture.put(ref('a'), [...heavy, at('10.2.0.1', { weight: 8_000 })])
    const rows = fixture.query('a.nacos', 'SRV').answers.map(({ data }) => data)
    expect(rows.toSorted()).toEqual(['0 4000 8080 10-2-0-1.nacos.', '0 40000 8080 10-1-0-1.nacos.'])
  })

  test.each([[[1, 2, 5]], [[1, 3]], [[1, 10]], [[3, 7, 30]], [[0.1, 0.2, 0.7]]])(
    '%j keep their ratio where a client divides by 256 and adds one',
    (weights) => {
      const seen = weightsOf(weights).map((weight) => Math.floor(weight / 256) + 1)
      for (const [i, weight] of weights.entries()) {
        const share = weight / sum(weights)
        expect(Math.abs((seen[i] ?? 0) / sum(seen) - share)).toBeLessThan(0.01)
      }
    },
  )

  test('zero-weight instances are omitted, because SRV weight 0 still gets traffic', () => {
    const fixture = new DnsFixture()
    fixture.put(ref('a'), [at('10.1.0.1', { weight: 0 }), at('10.2.0.1')])
    expect(fixture.lookup('a.nacos', 'SRV')).toBe('0 1 8080 10-2-0-1.nacos.')
  })
})

describe('TTLs', () => {
  test.each([
    [undefined, 1],
    ['0', 0],
    ['30', 30],
    ['3600', 3600],
    ['3601', 1],
    ['9s', 9],
    ['1m30s', 90],
    ['1h', 3600],
    ['2h', 1],
    ['500ms', 1],
    ['-1', 1],
    ['1.5', 1],
    ['x', 1],
  ])('dns.ttl=%s gives %i', (text, ttl) => {
    const fixture = new DnsFixture()
    const metadata = new Map(text === undefined ? [] : [['dns.ttl', text]])
    fixture.put(ref('a'), [at('10.1.0.1'), at('2001:db8::1')], { metadata })
    for (const type of ['A', 'AAAA', 'SRV', 'TXT'] as const) {
      const { answers, additionals } = fixture.query('a.nacos', type)
      expect([...answers, ...additionals].every((record) => record.ttl === ttl)).toBe(true)
    }
    expect(fixture.query('10-1-0-1.nacos').answers[0]?.ttl).toBe(30)
    expect(fixture.query('nacos', 'SOA').answers[0]?.ttl).toBe(30)
    expect(fixture.query('nope.nacos').authorities[0]?.ttl).toBe(5)
  })

  test('only dns.txt.* metadata is exposed in TXT records', () => {
    const fixture = new DnsFixture()
    const metadata = new Map([
      ['dns.txt.owner', 'team-a'],
      ['secret', 'x'],
      ['dns.answers', 'all'],
      ...Array.from({ length: 40 }, (_, i) => [`dns.txt.k${i}`, 'v'.repeat(400)] as const),
    ])
    fixture.put(ref('a'), [at('10.1.0.1', { metadata: { 'dns.txt.b': 'c' } })], { metadata })
    fixture.responder.client.isTcp = true
    const texts = fixture.lookup('a.nacos', 'TXT').split('|')
    expect(texts).toHaveLength(16)
    expect(texts).toContain('owner=team-a')
    expect(texts.every((text) => text.length <= 255)).toBe(true)
    expect(texts.join()).not.toContain('secret')
  })
})

test('the serial is the revision of the registry, modulo 2^32', () => {
  const fixture = new DnsFixture()
  fixture.put(ref('a'), [at('10.1.0.1')])
  const serialOf = (name: string): string | undefined => {
    const { answers, authorities } = fixture.query(name, 'SOA')
    return [...answers, ...authorities][0]?.data.split(' ')[2]
  }
  expect(serialOf('nacos')).toBe(String(fixture.snapshot.revision))
  fixture.table.finishRound(2 ** 32 + 7)
  expect(serialOf('nacos')).toBe('7')
  fixture.table.finishRound(2 ** 32 - 1)
  expect(serialOf('nope.nacos')).toBe('4294967295')
})
