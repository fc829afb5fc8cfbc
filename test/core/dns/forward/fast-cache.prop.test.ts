import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { runCount, seedCount } from '../../../support/long.ts'
import { query } from '../answer/fixture.ts'
import { ForwardFixture, type FakeUpstream } from './forward-fixture.ts'

const RUNS = runCount(seedCount(200, 60), 12)
const SOA = 'example. 600 SOA ns.example. host.example. 60'

/**
 * Upstream responses covering addresses, an alias, an alias into a local zone, too many records,
 * NODATA and NXDOMAIN.
 */
const RESPONSES: Readonly<Record<string, ReturnType<FakeUpstream>>> = {
  'one.example.': { answers: ['one.example. 20 A 192.0.2.1'] },
  'many.example.': {
    flags: 0x81a0,
    answers: [1, 2, 3, 4, 5].map((n) => `many.example. 300 A 192.0.2.${n}`),
  },
  'alias.example.': {
    answers: ['alias.example. 30 CNAME one.example.', 'one.example. 20 A 192.0.2.1'],
  },
  'open.example.': { answers: ['open.example. 60 CNAME www.ours.test.'] },
  'large.example.': {
    answers: Array.from({ length: 60 }, (_, n) => `large.example. 90 A 192.0.2.${n}`),
  },
  '_dmarc.example.': { answers: ['_dmarc.example. 40 TXT p=none'] },
  'empty.example.': { authorities: [SOA] },
  'none.example.': { flags: 0x8183, authorities: [SOA] },
}
const KNOWN = Object.keys(RESPONSES)
const OTHERS = ['silent.example.', 'www.ours.test.', 'nope.ours.test.']

const ZONE = `$TTL 60
@ SOA ns1 host 1 1h 15m 1w 30
@ NS ns1
ns1 A 192.0.2.1
www A 192.0.2.80
`

interface Step {
  readonly name: string
  readonly type: 'A' | 'AAAA' | 'TXT'
  readonly flags: number
  readonly edns: number | undefined
  readonly ednsFlags: number
  readonly waitMs: number
  readonly isAllowed: boolean
  readonly isUpper: boolean
}

const STEP: fc.Arbitrary<Step> = fc.record({
  name: fc.constantFrom(...KNOWN, ...KNOWN, 'many.example.', 'one.example.', ...OTHERS),
  // Mostly one type, so that cache entries are hit again.
  type: fc.constantFrom('A', 'A', 'A', 'A', 'A', 'A', 'AAAA', 'TXT'),
  // RD, no RD, RD with CD, and RD with AD.
  flags: fc.constantFrom(0x0100, 0x0000, 0x0110, 0x0110, 0x0120, 0x0120),
  edns: fc.constantFrom(undefined, 512, 1_232),
  ednsFlags: fc.constantFrom(0, 0, 0x8000),
  waitMs: fc.constantFrom(0, 0, 0, 0, 0, 0, 0, 0, 10, 900, 2_500, 18_500, 60_000),
  isAllowed: fc.constantFrom(true, true, true, true, false),
  isUpper: fc.boolean(),
})

function open(isShort: boolean, bytesMax: number = 1 << 20): ForwardFixture {
  const fixture = new ForwardFixture({ isShort, isTrusted: true, bytesMax })
  fixture.dns.loadZone('ours.test.', ZONE)
  fixture.upstreamReply = (name) => RESPONSES[name]
  return fixture
}

function answerOf(fixture: ForwardFixture, step: Step): string {
  const { name, type, flags, edns, ednsFlags, isUpper } = step
  fixture.now += step.waitMs
  fixture.forwarded.isAllowed = step.isAllowed
  const how = { id: 7, flags, ...(edns === undefined ? {} : { edns, ednsFlags }) }
  const packet = query(isUpper ? name.toUpperCase() : name, type, how)
  return Buffer.from(fixture.answer(packet)).toString('hex')
}

const MANY: Step = {
  name: 'many.example.',
  type: 'A',
  flags: 0x0100,
  waitMs: 0,
  edns: undefined,
  ednsFlags: 0,
  isAllowed: true,
  isUpper: false,
}

describe('the fast path with the forwarding cache', () => {
  test('produces the same bytes and counters as the full path', async () => {
    let shortCount = 0
    await fc.assert(
      fc.property(fc.array(STEP, { minLength: 50, maxLength: 150 }), (steps) => {
        const full = open(false)
        const fast = open(true)
        for (const step of steps) expect(answerOf(fast, step)).toBe(answerOf(full, step))
        expect(fast.upstreamQueries).toEqual(full.upstreamQueries)
        expect(fast.counts).toEqual(full.counts)
        expect(fast.cache.bytes).toBe(full.cache.bytes)
        shortCount += fast.fastCount
      }),
      { numRuns: RUNS },
    )
    expect(shortCount).toBeGreaterThan(5 * RUNS)
  })

  test('an evicted entry is queried again', () => {
    const fixture = open(true, 500)
    for (let i = 0; i < 3; i++) answerOf(fixture, MANY)
    expect(fixture.fastCount).toBe(2)
    for (const name of KNOWN.filter((known) => known !== MANY.name)) {
      answerOf(fixture, { ...MANY, name })
    }
    expect(fixture.cache.evictions).toBeGreaterThan(0)
    const queryCount = fixture.upstreamQueries.length
    answerOf(fixture, MANY)
    expect(fixture.fastCount).toBe(2)
    expect(fixture.upstreamQueries).toHaveLength(queryCount + 1)
  })

  test('a frequently queried entry stays in the cache', () => {
    const fixture = open(true, 1_000)
    for (let i = 0; i < 60; i++) {
      answerOf(fixture, { ...MANY, waitMs: 900 })
      fixture.upstreamReply = (name) => RESPONSES[name] ?? { answers: [`${name} 300 A 192.0.2.7`] }
      if (i % 3 === 2) answerOf(fixture, { ...MANY, name: `n${i}.example.` })
    }
    expect(fixture.cache.evictions).toBeGreaterThan(5)
    expect(fixture.fastCount).toBeGreaterThan(20)
    expect(fixture.upstreamQueries.filter((line) => line.includes(' many.'))).toHaveLength(1)
  })

  test('a replaced entry is no longer returned', () => {
    const fixture = open(true)
    const step = MANY
    for (let i = 0; i < 3; i++) answerOf(fixture, step)
    expect(fixture.fastCount).toBe(2)
    fixture.upstreamReply = () => ({ answers: ['many.example. 300 A 192.0.2.99'] })
    const changed = answerOf(fixture, { ...step, waitMs: 300_000 })
    expect(changed).toContain('c0000263')
    expect(fixture.upstreamQueries).toHaveLength(2)
  })
})
