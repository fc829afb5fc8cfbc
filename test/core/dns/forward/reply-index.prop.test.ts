import { array, assert, integer, nat, property, tuple, uint8Array } from 'fast-check'
import { expect, test } from 'vitest'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { ReplyIndex } from '../../../../src/core/dns/forward/reply-index.ts'
import { matchResponse, buildUpstreamRequest } from '../../../../src/core/dns/forward/request.ts'
import { readReply, TTL_MAX } from './read-reply.ts'
import { answerTo } from './upstream-message.ts'

const QUESTION = {
  name: parseName('www.example.'),
  type: 1,
  isDnssec: true,
  isCheckingDisabled: false,
}
const STYLE = { randomizesCase: true, hasEdns: true, wantsAuthentic: false }

const good = answerTo(buildUpstreamRequest(QUESTION, STYLE, new SeededRng(1)).packet, {
  answers: ['www.example. 9 CNAME a.example.', 'a.example. 9 A 192.0.2.1'],
  authorities: ['example. 9 SOA a.example. b.example. 5'],
})

test('random octets never throw', async () => {
  await assert(
    property(uint8Array({ maxLength: 600 }), (bytes) => {
      readReply(bytes, QUESTION)
    }),
    { numRuns: 2_000 },
  )
})

test('a mutated response never throws and respects the TTL limit', async () => {
  const change = tuple(nat(good.length - 1), nat(255))
  await assert(
    property(array(change, { minLength: 1, maxLength: 6 }), (changes) => {
      const bytes = good.slice()
      for (const [at, octet] of changes) bytes[at] = octet
      const entry = readReply(bytes, QUESTION)
      if (entry !== undefined) expect(entry.ttl).toBeLessThanOrEqual(TTL_MAX)
    }),
    { numRuns: 3_000 },
  )
})

test('a request matches only its own response', async () => {
  await assert(
    property(integer(), integer(), (a, b) => {
      const [first, other] = [a, b].map((seed) =>
        buildUpstreamRequest(QUESTION, STYLE, new SeededRng(seed)),
      )
      if (first === undefined || other === undefined) return
      const answer = answerTo(first.packet)
      expect(matchResponse(first, answer)).toBe(1)
      const isSame = first.packet.every((octet, i) => octet === other.packet[i])
      expect(matchResponse(other, answer) === 1).toBe(isSame)
    }),
  )
})

/** Returns a response with `count` records whose owner name is the given bytes. */
function withOwner(octets: readonly number[], count = 1): Uint8Array {
  const record = [...octets, 0, 1, 0, 1, 0, 0, 0, 9, 0, 4, 192, 0, 2, 1]
  const header = [0, 0, 0x81, 0x80, 0, 0, count >> 8, count & 255, 0, 0, 0, 0]
  return Uint8Array.from([...header, ...Array.from({ length: count }, () => record).flat()])
}

test.each<[string, Uint8Array]>([
  ['a pointer to itself', withOwner([0xc0, 12])],
  ['a forward pointer', withOwner([0xc0, 40])],
  ['a pointer into the header', withOwner([0xc0, 4])],
  ['a label of an unknown kind', withOwner([0x40, 0])],
  ['an excessive record count', withOwner([0], 4_097)],
  ['an address of three octets', withOwner([0]).with(22, 3).subarray(0, -1)],
  ['a record beyond the end', withOwner([0]).subarray(0, -1)],
  ['a count beyond the end', withOwner([0]).with(7, 2)],
])('rejects %s', (_, bytes) => {
  expect(new ReplyIndex().parse(bytes)).toBe(false)
})

test('reads a response with 4,000 records', () => {
  const reply = new ReplyIndex()
  expect([reply.parse(withOwner([0], 4_000)), reply.answers]).toEqual([true, 4_000])
})

test.each<[string, number, readonly number[], string]>([
  ['MX', 15, [0, 9, 0xc0, 12], '0009016100'],
  ['AFSDB', 18, [0, 1, 1, 98, 0xc0, 12], '00010162016100'],
  ['NAPTR', 35, [0, 1, 0, 2, 1, 115, 0, 0, 0xc0, 12], '0001000201730000016100'],
  ['SIG', 24, [...Array<number>(18).fill(7), 0xc0, 12, 9, 9], `${'07'.repeat(18)}0161000909`],
  ['a type that Cairn does not know', 700, [0xc0, 12], 'c00c'],
])('names in record data are decompressed only where allowed: %s', (_, type, data, hex) => {
  // The owner `a.` is at offset 12.
  const record = [1, 97, 0, type >> 8, type & 255, 0, 1, 0, 0, 0, 9, 0, data.length, ...data]
  const reply = new ReplyIndex()
  reply.parse(Uint8Array.from([0, 0, 0x81, 0x80, 0, 0, 0, 1, 0, 0, 0, 0, ...record]))
  expect(reply.recordAt(0).data.toHex()).toBe(hex)
})
