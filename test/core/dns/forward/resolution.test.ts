import { describe, expect, test } from 'vitest'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import {
  Resolution,
  RESOLUTION_TIMEOUT_MS,
  type OutgoingQuery,
  type ResolutionAction,
} from '../../../../src/core/dns/forward/resolution.ts'
import type { ForwardQuestion } from '../../../../src/core/dns/forward/question.ts'
import { Upstream } from '../../../../src/core/dns/forward/upstream.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { LIMITS } from './forward-fixture.ts'
import { answerTo, nameIn, type AnswerParts } from './upstream-message.ts'
import { IS_LONG } from '../../../support/long.ts'
import { describeUpstreamError } from '../../../../src/core/dns/forward/upstream-error.ts'

const GENUINE: AnswerParts = { answers: ['www.example.com. 300 A 192.0.2.1'] }
const FORGED: AnswerParts = { answers: ['www.example.com. 300 A 6.6.6.6'] }
/** An address record for the name of the question. */
const RECORD = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 9, 0, 4, 6, 6, 6, 6]
const QUESTION: ForwardQuestion = {
  name: parseName('www.example.com.'),
  type: 1,
  isDnssec: false,
  isCheckingDisabled: false,
}

/** Starts a resolution over `count` upstreams. `first` is its initial query. */
function resolve(count = 1, seed = 5, shared?: readonly Upstream[], question = QUESTION) {
  const upstreams = shared ?? Array.from({ length: count }, (_, i) => upstream(`192.0.2.${i + 1}`))
  const route = { suffix: parseName('.'), upstreams, isInBailiwick: () => true }
  const deps = { question, route, settings: LIMITS, rng: new SeededRng(seed) }
  const flight = new Resolution(deps, 0)
  const first = queryOf(flight.start(0))
  return { flight, first, upstreams }
}

function upstream(address: string): Upstream {
  return new Upstream({ address, port: 53 }, false)
}

function queryOf(move: ResolutionAction): OutgoingQuery {
  if (move.kind !== 'ask') throw new Error(`expected a query, got ${move.kind}`)
  return move.query
}

/** Returns the last address of the answer, or else the failure or step kind. */
function resultOf(move: ResolutionAction): string {
  if (move.kind !== 'done') return move.kind
  if (move.outcome.kind === 'failure')
    return `failure ${describeUpstreamError(move.outcome.ede) ?? move.outcome.ede}`
  return move.outcome.entry.listData(1).at(-1)?.join('.') ?? ''
}

function idOf(packet: Uint8Array): number {
  return ((packet[0] ?? 0) << 8) | (packet[1] ?? 0)
}

/** Returns the question with a changed octet. Its last four octets are the type and class. */
function flip(packet: Uint8Array, fromEnd: number): number[] {
  const question = [...packet.subarray(12, packet.length - 11)]
  const at = question.length - 1 - fromEnd
  question[at] = (question[at] ?? 0) ^ 3
  return question
}

/** Returns the genuine response with the name in lower case. */
function folded(sent: OutgoingQuery): Uint8Array {
  const question = [...sent.packet.subarray(12, sent.packet.length - 11)].map((octet) =>
    octet >= 0x41 && octet <= 0x5a ? octet | 0x20 : octet,
  )
  return answerTo(sent.packet, { ...GENUINE, question })
}

function otherCase(packet: Uint8Array): number[] {
  const at = packet.findIndex((octet, i) => i > 12 && (octet | 0x20) > 0x60)
  return [...packet.subarray(12, packet.length - 11)].map((octet, i) =>
    i === at - 12 ? octet ^ 0x20 : octet,
  )
}

describe('a forged response is ignored, and the genuine one is still accepted:', () => {
  test.each<[string, (packet: Uint8Array) => Uint8Array]>([
    ['another ID', (p) => answerTo(p, { ...FORGED, id: idOf(p) ^ 1 })],
    ['a query instead of a response', (p) => answerTo(p, { ...FORGED, flags: 0x0180 })],
    ['another opcode', (p) => answerTo(p, { ...FORGED, flags: 0xa180 })],
    ['another name', (p) => answerTo(p, { ...FORGED, question: [1, 0x61, 0, 0, 1, 0, 1] })],
    ['another type', (p) => answerTo(p, { ...FORGED, question: flip(p, 2) })],
    ['another class', (p) => answerTo(p, { ...FORGED, question: flip(p, 0) })],
    ['another case', (p) => answerTo(p, { ...FORGED, question: otherCase(p) })],
    ['no question', (p) => answerTo(p, { ...FORGED, question: [] })],
    ['truncated in the middle', (p) => answerTo(p, FORGED).subarray(0, -20)],
    ['too short for a header', () => Uint8Array.of(1, 2, 3)],
    ['empty', () => new Uint8Array()],
  ])('%s', (_, forge) => {
    const { flight, first } = resolve()
    const move = flight.receive(first.exchange, forge(first.packet), 10)
    expect(move.kind).not.toBe('done')
    const truth = flight.receive(first.exchange, answerTo(first.packet, GENUINE), 2_000)
    expect(resultOf(truth)).toBe('192.0.2.1')
  })

  test('five forged responses cause a retry over TCP', () => {
    const { flight, first } = resolve()
    const lie = answerTo(first.packet, { ...FORGED, id: idOf(first.packet) ^ 1 })
    for (let i = 0; i < 4; i++) {
      expect(flight.receive(first.exchange, lie, 10)).toEqual({ kind: 'wait' })
    }
    const second = queryOf(flight.receive(first.exchange, lie, 10))
    expect(second.transport).toBe('tcp')
    expect(second.upstream).toBe(first.upstream)
    // Only one TCP retry is made.
    expect(flight.receive(first.exchange, lie, 10)).toEqual({ kind: 'wait' })
    const truth = flight.receive(second.exchange, answerTo(second.packet, GENUINE), 20)
    expect(resultOf(truth)).toBe('192.0.2.1')
  })

  test('a response above the advertised size is retried over TCP, as it may be fragmented', () => {
    const { flight, first } = resolve()
    const many = Array.from({ length: 60 }, (_, i) => `www.example.com. 3 A 6.6.6.${i}`)
    const bytes = answerTo(first.packet, { answers: many })
    expect(bytes.length).toBeGreaterThan(1_232)
    expect(queryOf(flight.receive(first.exchange, bytes, 10)).transport).toBe('tcp')
  })

  test('responses to a finished exchange are ignored', () => {
    const { flight, first } = resolve()
    const truncated = answerTo(first.packet, { flags: 0x8380 })
    const second = queryOf(flight.receive(first.exchange, truncated, 10))
    expect(second.transport).toBe('tcp')
    expect(flight.receive(first.exchange, answerTo(first.packet, FORGED), 11)).toEqual({
      kind: 'wait',
    })
    expect(flight.receive(99, answerTo(first.packet, FORGED), 11)).toEqual({ kind: 'wait' })
  })
})

describe('an upstream that does not preserve case', () => {
  test('is verified over TCP and then queried in lower case', () => {
    const { flight, first, upstreams } = resolve()
    expect(nameIn(first.packet)).not.toBe('www.example.com.')
    const second = queryOf(flight.receive(first.exchange, folded(first), 5))
    expect(second.transport).toBe('tcp')
    expect(resultOf(flight.receive(second.exchange, folded(second), 9))).toBe('192.0.2.1')
    const later = resolve(1, 6, upstreams)
    expect(nameIn(later.first.packet)).toBe('www.example.com.')
    expect(resultOf(later.flight.receive(0, folded(later.first), 5))).toBe('192.0.2.1')
  })

  test('and has no TCP is accepted after three queries', () => {
    const upstreams = [upstream('192.0.2.1')]
    for (let i = 0; i < 3; i++) {
      const { flight, first } = resolve(1, i, upstreams)
      const second = queryOf(flight.receive(0, folded(first), 5))
      expect(flight.fail(second.exchange, 6).kind).not.toBe('done')
    }
    const { flight, first } = resolve(1, 9, upstreams)
    expect(nameIn(first.packet)).toBe('www.example.com.')
    expect(resultOf(flight.receive(0, folded(first), 5))).toBe('192.0.2.1')
  })
})

const REFUSALS: readonly [string, AnswerParts][] = [
  ['FORMERR', { flags: 0x8181, hasOpt: false }],
  ['FORMERR with an OPT record', { flags: 0x8181 }],
  ['NOTIMP', { flags: 0x8184, hasOpt: false }],
  ['FORMERR without the question', { flags: 0x8181, hasOpt: false, question: [] }],
]

/**
 * Runs a resolution in which the upstream rejects EDNS with `rejection` and responds to the retry
 * with `plain`.
 */
function resolveWithoutEdns(
  upstreams: readonly Upstream[],
  rejection: AnswerParts,
  plain: AnswerParts,
): ResolutionAction {
  const { flight, first } = resolve(1, 6, upstreams)
  expect(first.packet[11]).toBe(1)
  const second = queryOf(flight.receive(0, answerTo(first.packet, rejection), 5))
  expect([second.transport, second.packet[11]]).toEqual(['udp', 0])
  const answer = answerTo(second.packet, { hasOpt: false, ...plain })
  return flight.receive(second.exchange, answer, 9)
}

describe('an upstream without EDNS', () => {
  test.each(REFUSALS)(
    'that returns %s is retried without; three times are remembered',
    (_, rejection) => {
      const upstreams = [upstream('192.0.2.1')]
      for (let i = 0; i < 3; i++) {
        expect(resultOf(resolveWithoutEdns(upstreams, rejection, GENUINE))).toBe('192.0.2.1')
      }
      expect(resolve(1, 6, upstreams).first.packet[11]).toBe(0)
      // The state expires within minutes.
      expect(upstreams.map((server) => server.hasEdns(600_000))).toEqual([true])
    },
  )

  test.each(REFUSALS)('%s both with and without EDNS does not disable EDNS', (_, rejection) => {
    const upstreams = [upstream('192.0.2.1')]
    for (let i = 0; i < 10; i++) {
      expect(resultOf(resolveWithoutEdns(upstreams, rejection, rejection))).toMatch(/^failure /)
    }
    expect(resolve(1, 6, upstreams).first.packet[11]).toBe(1)
  })

  test('keeps EDNS if it answers EDNS queries in between', () => {
    const upstreams = [upstream('192.0.2.1')]
    for (let i = 0; i < 10; i++) {
      resolveWithoutEdns(upstreams, { flags: 0x8181, hasOpt: false }, GENUINE)
      const { flight, first } = resolve(1, 7, upstreams)
      expect(first.packet[11]).toBe(1)
      expect(resultOf(flight.receive(0, answerTo(first.packet, GENUINE), 5))).toBe('192.0.2.1')
    }
  })

  test('a header-only error may be forged, so one retry is sent and the answer still counts', () => {
    const { flight, first } = resolve()
    const bare = answerTo(first.packet, { flags: 0x8181, hasOpt: false, question: [] })
    expect(queryOf(flight.receive(0, bare, 5)).packet[11]).toBe(0)
    for (let i = 0; i < 4; i++) expect(flight.receive(0, bare, 5)).toEqual({ kind: 'wait' })
    expect(resultOf(flight.receive(0, answerTo(first.packet, GENUINE), 6))).toBe('192.0.2.1')
  })

  test.each<[string, (packet: Uint8Array) => Uint8Array]>([
    ['counts a missing OPT record', (p) => answerTo(p, FORGED).subarray(0, -11)],
    ['puts the OPT record first', (p) => answerTo(p, { tail: RECORD }).with(7, 1)],
  ])('that %s is retried without, and one such response disables nothing', (_, mangle) => {
    const { flight, first, upstreams } = resolve()
    const second = queryOf(flight.receive(0, mangle(first.packet), 5))
    expect([second.packet[11], flight.isOpen(0)]).toEqual([0, true])
    const plain = answerTo(second.packet, { ...GENUINE, hasOpt: false })
    expect(resultOf(flight.receive(second.exchange, plain, 9))).toBe('192.0.2.1')
    expect(resolve(1, 6, upstreams).first.packet[11]).toBe(1)
  })
})

test.each<[string, (flight: Resolution) => ResolutionAction]>([
  ['refuses', (flight) => flight.fail(1, 20)],
  ['ignores', (flight) => flight.wake(flight.wakeAt)],
])('an oversized response is used if its server %s TCP, but no truncated one', (_, end) => {
  const answers = Array.from({ length: 60 }, (_, i) => `www.example.com. 3 A 192.0.2.${i}`)
  const results = [0x8180, 0x8380].map((flags) => {
    const { flight, first } = resolve()
    flight.receive(0, answerTo(first.packet, { answers, flags }), 10)
    return resultOf(end(flight))
  })
  expect(results).toEqual(['192.0.2.59', expect.stringMatching(/^(?:ask|failure)/)])
})

describe('timing:', () => {
  test('timeouts try the next upstream, back off, and fail before stubs give up', () => {
    const { flight, first, upstreams } = resolve(2)
    const order = [first.upstream.address]
    let move: ResolutionAction = { kind: 'wait' }
    let now = 0
    while (move.kind !== 'done') {
      now = flight.wakeAt
      move = flight.wake(now)
      if (move.kind === 'ask') order.push(move.query.upstream.address)
    }
    expect(order).toHaveLength(6)
    expect(new Set(order.slice(0, 2)).size).toBe(upstreams.length)
    expect(now).toBe(RESOLUTION_TIMEOUT_MS)
    expect(resultOf(move)).toBe('failure 22')
  })

  test('the first attempt waits 1.2 round trips, between 150 ms and 1.5 s', () => {
    const slow = upstream('192.0.2.1')
    expect(resolve(1, 5, [slow]).flight.wakeAt).toBeCloseTo(360)
    for (let i = 0; i < 100; i++) slow.recordResponse(100_000)
    expect(resolve(1, 5, [slow]).flight.wakeAt).toBe(1_500)
    for (let i = 0; i < 100; i++) slow.recordResponse(1)
    expect(resolve(1, 5, [slow]).flight.wakeAt).toBe(150)
  })

  test('a late response from the first upstream is accepted', () => {
    const { flight, first } = resolve(2)
    const second = queryOf(flight.wake(flight.wakeAt))
    expect(second.upstream).not.toBe(first.upstream)
    expect(resultOf(flight.receive(0, answerTo(first.packet, GENUINE), 900))).toBe('192.0.2.1')
  })

  test.each([
    ['SERVFAIL', 0x8182],
    ['REFUSED', 0x8185],
  ])('%s moves to the next upstream at once, without retrying the first', (_, flags) => {
    const { flight, first } = resolve(2)
    const second = queryOf(flight.receive(0, answerTo(first.packet, { flags }), 5))
    expect(second.upstream).not.toBe(first.upstream)
    const end = flight.receive(second.exchange, answerTo(second.packet, { flags }), 9)
    expect(resultOf(end)).toMatch(/^failure (SERVFAIL|REFUSED)$/)
  })

  test('a closed port fails immediately with a different EDE', () => {
    const { flight } = resolve()
    expect(resultOf(flight.fail(0, 3))).toBe('failure 23')
  })

  test('upstreams that are down are tried last', () => {
    const dead = upstream('192.0.2.1')
    const good = upstream('192.0.2.2')
    dead.failure = 'silent'
    good.recordResponse(1_400)
    const firsts = Array.from({ length: 100 }, (_, i) => resolve(2, i, [dead, good]).first.upstream)
    expect(firsts.filter((server) => server === good).length).toBeGreaterThan(85)
  })

  test('fails immediately without a usable upstream', () => {
    const looping = upstream('192.0.2.1')
    looping.failure = 'looping'
    const route = { suffix: parseName('.'), upstreams: [looping], isInBailiwick: () => true }
    const deps = { question: QUESTION, route, settings: LIMITS, rng: new SeededRng(1) }
    expect(resultOf(new Resolution(deps, 0).start(0))).toBe('failure 22')
  })
})

test.runIf(IS_LONG)('none of 100,000 off-path guesses is accepted', () => {
  const { flight, first } = resolve()
  const rng = new SeededRng(77)
  for (let i = 0; i < 100_000; i++) {
    const guess = answerTo(first.packet, { ...FORGED, id: rng.u32() & 0xffff })
    // The attacker must also guess the case, which is randomized per query.
    for (let at = 13; at < 28; at++) {
      const octet = guess[at] ?? 0
      if ((octet | 0x20) > 0x60) guess[at] = (octet | 0x20) ^ (rng.u32() & 0x20)
    }
    const move = flight.receive(0, guess, 10)
    if (move.kind === 'done') throw new Error(`forged response ${i} was accepted`)
  }
  expect(flight.mismatches).toBeGreaterThan(90_000)
})

test.each([
  [false, 1],
  [true, 0],
])("a refusal counts as an upstream's error unless it answers a probe: %s", (isProbe, errors) => {
  const server = upstream('192.0.2.1')
  const route = { suffix: parseName('.'), upstreams: [server], isInBailiwick: () => true }
  const deps = { question: QUESTION, route, isProbe, settings: LIMITS, rng: new SeededRng(1) }
  const flight = new Resolution(deps, 0)
  const sent = queryOf(flight.start(0))
  flight.receive(sent.exchange, answerTo(sent.packet, { flags: 0x8185 }), 10)
  expect(server).toMatchObject({ errors, probeErrors: 1 - errors })
})

test.each([
  ['auto', '9.9.9.9', '.', true],
  ['auto', '2620:fe::fe', '.', true],
  ['auto', '10.96.0.10', '.', false],
  ['auto', '100.100.100.100', '.', false],
  ['auto', 'fe80::1%eth0', '.', false],
  ['auto', '9.9.9.9', 'example.com.', false],
  [true, '10.96.0.10', 'example.com.', true],
  [false, '9.9.9.9', '.', false],
] as const)(
  'with %s, the case for %s in the route %s is random: %s',
  (mode, to, suffix, isRandom) => {
    const route = {
      suffix: parseName(suffix),
      upstreams: [upstream(to)],
      isInBailiwick: () => true,
    }
    const settings = { ...LIMITS, randomizesCase: mode }
    const flight = new Resolution({ question: QUESTION, route, settings, rng: new SeededRng(5) }, 0)
    expect(nameIn(queryOf(flight.start(0)).packet) !== 'www.example.com.').toBe(isRandom)
  },
)

const bareHeader = ({ packet }: OutgoingQuery, ...flags: number[]): Uint8Array =>
  Uint8Array.of(...packet.subarray(0, 2), ...flags, ...new Uint8Array(8))

test('an answer without the requested signatures is cached for one second', () => {
  const { flight, first } = resolve(1, 5, undefined, { ...QUESTION, isDnssec: true })
  const plain = queryOf(flight.receive(0, bareHeader(first, 0x81, 0x82), 1))
  expect(flight.receive(plain.exchange, answerTo(plain.packet, GENUINE), 2)).toMatchObject({
    outcome: { entry: { ttl: 1 } },
  })
})

test('a truncated response without a question leads to TCP at once', () => {
  const { flight, first } = resolve()
  expect(queryOf(flight.receive(0, bareHeader(first, 0x83, 0x80), 1)).transport).toBe('tcp')
})

test('the only server is asked again after a closed port, if it has been working', () => {
  const { flight, first } = resolve()
  first.upstream.recordSuccess()
  expect(resultOf(flight.fail(0, 1))).toBe('wait')
  const again = queryOf(flight.wake(flight.wakeAt))
  expect(resultOf(flight.receive(again.exchange, answerTo(again.packet, GENUINE), 300))).toBe(
    '192.0.2.1',
  )
})
