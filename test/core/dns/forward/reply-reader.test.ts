import { describe, expect, test } from 'vitest'
import { ForwardFixture } from './forward-fixture.ts'
import type { AnswerParts } from './upstream-message.ts'

const WWW = 'www.example. 300 A 192.0.2.1'
const SOA = 'example. 600 SOA ns.example. host.example. 60'

function answerOf(parts: AnswerParts, type: 'A' | 'TXT' | 'CNAME' | 'ANY' = 'A', how = {}) {
  const fixture = new ForwardFixture()
  fixture.upstreamReply = () => parts
  return fixture.query('www.example.', type, { edns: 4096, ...how })
}

/** Builds a CNAME chain that starts at `www.example.` and ends in an A record. */
function chainOf(aliases: number): readonly string[] {
  const names = ['www', ...Array.from({ length: aliases }, (_, i) => `n${i}`)]
  return names.map((name, i) => {
    const next = names[i + 1]
    return `${name}.example. 9 ${next === undefined ? 'A 192.0.2.9' : `CNAME ${next}.example.`}`
  })
}

function formatRecords(
  records: readonly { owner: string; ttl: number; type: number; data: string }[],
) {
  return records.map(({ owner, ttl, type, data }) => `${owner} ${ttl} ${type} ${data}`)
}

describe('scrubbing an upstream response:', () => {
  test('keeps the records of the queried name and type', () => {
    const answer = answerOf({ answers: [WWW, 'www.example. 300 A 192.0.2.2'] })
    expect(formatRecords(answer.answers)).toEqual([
      'www.example. 300 1 192.0.2.1',
      'www.example. 300 1 192.0.2.2',
    ])
    expect(answer.authorities).toEqual([])
    expect(answer.additionals).toEqual([])
  })

  test.each<[string, AnswerParts]>([
    ['another name in the answer', { answers: [WWW, 'bank.example. 300 A 6.6.6.6'] }],
    ['another type in the answer', { answers: [WWW, 'www.example. 300 TXT evil'] }],
    ['name servers in authority', { answers: [WWW], authorities: ['example. 300 NS evil.test.'] }],
    ['addresses in additional', { answers: [WWW], additionals: ['ns.example. 300 A 6.6.6.6'] }],
    [
      'the name itself in additional',
      { answers: [WWW], additionals: ['www.example. 9 A 6.6.6.6'] },
    ],
    ['an unrelated CNAME', { answers: [WWW, 'a.example. 300 CNAME evil.test.'] }],
    ['an unrequested signature', { answers: [WWW, 'www.example. 300 RRSIG A'] }],
  ])('%s is left out', (_, parts) => {
    const answer = answerOf(parts)
    expect(
      formatRecords([...answer.answers, ...answer.authorities, ...answer.additionals]),
    ).toEqual(['www.example. 300 1 192.0.2.1'])
  })

  test('does not cache dropped records', () => {
    const fixture = new ForwardFixture()
    fixture.upstreamReply = (name) =>
      name === 'www.example.'
        ? { answers: [WWW], additionals: ['bank.example. 300 A 6.6.6.6'] }
        : { answers: ['bank.example. 300 A 192.0.2.9'] }
    fixture.lookup('www.example.')
    expect(fixture.lookup('bank.example.')).toBe('192.0.2.9')
    expect(fixture.upstreamQueries).toHaveLength(2)
  })

  test('returns the CNAME chain in order, regardless of the upstream order', () => {
    const answer = answerOf({
      answers: [
        'c.example. 50 A 192.0.2.3',
        'b.example. 100 CNAME c.example.',
        'www.example. 200 CNAME b.example.',
      ],
    })
    expect(formatRecords(answer.answers)).toEqual([
      'www.example. 200 5 b.example.',
      'b.example. 100 5 c.example.',
      'c.example. 50 1 192.0.2.3',
    ])
  })

  test.each([
    [
      'loops back to its start',
      ['www.example. 9 CNAME b.example.', 'b.example. 9 CNAME www.example.'],
    ],
    ['has 17 aliases', chainOf(17)],
  ])('a chain that %s yields SERVFAIL', (_, answers) => {
    const answer = answerOf({ answers })
    expect([answer.rcode, answer.answers]).toEqual([2, []])
  })

  test('accepts a chain of 16 CNAMEs', () => {
    const { rcode, answers } = answerOf({ answers: chainOf(16) })
    expect([rcode, answers.length, answers.at(-1)?.data]).toEqual([0, 17, '192.0.2.9'])
  })

  test('does not follow the alias for a CNAME query', () => {
    const answer = answerOf({ answers: ['www.example. 9 CNAME b.example.'] }, 'CNAME')
    expect(formatRecords(answer.answers)).toEqual(['www.example. 9 5 b.example.'])
  })

  test('keeps a DNAME above the name and its synthesized CNAME', () => {
    const answer = answerOf({
      answers: [
        'example. 90 DNAME other.',
        'www.example. 90 CNAME www.other.',
        'www.other. 90 A 192.0.2.7',
      ],
    })
    expect(formatRecords(answer.answers)).toEqual([
      expect.stringContaining('example. 90 39 '),
      'www.example. 90 5 www.other.',
      'www.other. 90 1 192.0.2.7',
    ])
  })

  test('drops a DNAME above the zone that the upstream serves', () => {
    const fixture = new ForwardFixture({ zones: { 'corp.example.': '192.0.2.54' } })
    fixture.upstreamReply = () => ({
      answers: ['example. 90 DNAME other.', 'www.corp.example. 90 CNAME www.corp.other.'],
    })
    const { answers } = fixture.query('www.corp.example.', 'CNAME', { edns: 4096 })
    expect(formatRecords(answers)).toEqual(['www.corp.example. 90 5 www.corp.other.'])
  })

  test.each<[string, AnswerParts, number, number]>([
    ['no such name', { flags: 0x8183, authorities: [SOA] }, 3, 60],
    ['no such type', { authorities: [SOA] }, 0, 60],
    ['the TTL of the SOA, if smaller', { authorities: [SOA.replace('600', '7')] }, 0, 7],
  ])('%s: the SOA with the negative TTL (RFC 2308 §5)', (_, parts, rcode, ttl) => {
    const answer = answerOf(parts)
    expect(answer.rcode).toBe(rcode)
    expect(answer.authorities.map((record) => [record.owner, record.ttl])).toEqual([
      ['example.', ttl],
    ])
  })

  test('drops an SOA of an unrelated zone', () => {
    const answer = answerOf({ flags: 0x8183, authorities: [SOA.replaceAll('example', 'test')] })
    expect(answer.rcode).toBe(3)
    expect(answer.authorities).toEqual([])
  })

  test('drops an SOA of another class', () => {
    const answer = answerOf({ flags: 0x8183, authorities: [SOA.replace('SOA', 'CH:SOA')] })
    expect(answer.rcode).toBe(3)
    expect(answer.authorities).toEqual([])
  })

  test('a DNAME or a signature of another class is left out', () => {
    const answers = [
      'example. 90 CH:DNAME other.',
      'www.example. 90 CNAME www.other.',
      'www.example. 90 CH:RRSIG CNAME',
      'www.other. 90 A 192.0.2.7',
    ]
    const answer = answerOf({ answers }, 'A', { ednsFlags: 0x8000 })
    expect(formatRecords(answer.answers)).toEqual([
      'www.example. 90 5 www.other.',
      'www.other. 90 1 192.0.2.7',
    ])
  })

  test('NXDOMAIN with answer data yields SERVFAIL', () => {
    expect(answerOf({ flags: 0x8183, answers: [WWW] }).rcode).toBe(2)
  })

  test('NXDOMAIN with the requested CNAME yields that CNAME', () => {
    const parts = { flags: 0x8183, answers: ['www.example. 9 CNAME gone.example.'] }
    expect(answerOf(parts, 'CNAME')).toMatchObject({
      rcode: 0,
      answers: [{ data: 'gone.example.' }],
    })
  })

  test.each([
    ["the name's zone, from a recursive server", 'example.', 0x8180, 0],
    ["the name's zone, from another server", 'example.', 0x8100, 2],
    ['another zone', 'other.', 0x8180, 2],
    ['the root', '.', 0x8180, 2],
  ])('only the NS records of %s', (_, zone, flags, rcode) => {
    const answer = answerOf({ flags, authorities: [`${zone} 9 NS ns.example.`] })
    expect(answer).toMatchObject({ rcode, answers: [], authorities: [] })
  })

  test('with the DO bit, keeps only the relevant signatures and proofs', () => {
    const parts = {
      answers: [WWW, 'www.example. 300 RRSIG A', 'other.example. 300 RRSIG A'],
      authorities: [
        'a.example. 60 NSEC b.example.',
        'a.example. 60 RRSIG NSEC',
        'example. 1 NS a.',
      ],
    }
    const answer = answerOf(parts, 'A', { ednsFlags: 0x8000 })
    expect(answer.answers.map((record) => [record.owner, record.type])).toEqual([
      ['www.example.', 1],
      ['www.example.', 46],
    ])
    expect(answer.authorities.map((record) => [record.owner, record.type])).toEqual([
      ['a.example.', 47],
      ['a.example.', 46],
    ])
  })

  test.each([
    ['A', 200_000, 86_400],
    ['the top bit (RFC 2181 §8)', 0x8000_0001, 0],
  ])('clamps an out-of-range TTL: %s', (_, ttl, shownTtl) => {
    const answer = answerOf({ answers: [`www.example. ${ttl} A 192.0.2.1`] })
    expect(answer.answers.map((record) => record.ttl)).toEqual([shownTtl])
  })
})
