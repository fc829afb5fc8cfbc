import { expect, test } from 'vitest'
import { INLINE_OWNER, type CacheEntry } from '../../../../src/core/dns/forward/cache-entry.ts'
import { EntryDraft, singleRecord } from '../../../../src/core/dns/forward/entry-draft.ts'
import { ReplyIndex } from '../../../../src/core/dns/forward/reply-index.ts'
import { formatName, parseName } from '../../../../src/core/dns/name.ts'
import { ForwardFixture } from './forward-fixture.ts'
import { writeResponse } from './read-reply.ts'

const NAME = parseName('www.example.')
const QUESTION = { name: NAME, type: 1, isDnssec: false, isCheckingDisabled: false }

type DraftRecord = readonly [link: number, skip: number, type: number, data: Uint8Array]

function build(answers: readonly DraftRecord[], authority?: DraftRecord): CacheEntry | undefined {
  const draft = new EntryDraft()
  const add = ([link, skip, type, data]: DraftRecord): void => {
    draft.add(singleRecord(type, 60, data), 0, { link, skip, ttlMax: 60, lowersData: false })
  }
  draft.begin(NAME, 60)
  for (const record of answers) add(record)
  draft.endAnswers()
  if (authority !== undefined) add(authority)
  return draft.finish(0, 0, 0)
}

/**
 * Returns an entry with a signature of `signatureBytes`, followed by a DNAME chain to an address.
 */
function chain(signatureBytes: number): CacheEntry {
  const answers: readonly DraftRecord[] = [
    [0, 0, 46, new Uint8Array(signatureBytes)],
    [0, 4, 39, parseName('other.')],
    [0, 0, 5, parseName('www.other.')],
    [1, 4, 39, parseName('last.')],
    [1, 0, 5, parseName('www.last.')],
    [2, 0, 1, Uint8Array.of(192, 0, 2, 1)],
  ]
  const entry = build(answers, [2, 4, 6, new Uint8Array(22)])
  if (entry === undefined) throw new Error('too large')
  return entry
}

const OWNERS = 'www.example. example. www.example. other. www.other. www.last. last.'

// Pointers cannot reach offsets above 0x3fff. These sizes put that limit before, within and after
// the chain.
test.each([0, 16_200, 16_270, 16_280, 16_290, 16_300, 16_310, 16_320, 16_330, 17_000, 60_000])(
  'a chain after %s octets has the correct owner names',
  (signatureBytes) => {
    const reply = new ReplyIndex()
    expect(reply.parse(writeResponse(chain(signatureBytes), QUESTION).bytes)).toBe(true)
    const owners = Array.from({ length: reply.records }, (_, i) => reply.recordAt(i).owner)
    expect(owners.map(formatName).join(' ')).toBe(OWNERS)
  },
)

test('uncompressed names count exactly toward the size limit', () => {
  const entry = chain(17_000)
  const { length } = writeResponse(entry, QUESTION).bytes
  expect(writeResponse(entry, QUESTION, length).isTruncated).toBe(false)
  const { isTruncated, bytes } = writeResponse(entry, QUESTION, length - 1)
  expect([isTruncated, bytes[7], bytes[9]]).toEqual([true, 0, 0])
  // The answer is omitted entirely, so nothing follows the question.
  expect(bytes.length).toBe(12 + NAME.length + 4)
})

test('an answer larger than a message cannot be built', () => {
  const record: DraftRecord = [0, 0, 16, new Uint8Array(40_000)]
  expect(build([record])).toBeDefined()
  expect(build([record], [INLINE_OWNER, 1, 47, record[3]])).toBeUndefined()
})

const DOMAIN = `${'long'.repeat(10)}.${'name'.repeat(8)}.Cdn.example.`
const TARGETS = ['a', 'b', 'c', 'd'].map((label) => `${label}.${DOMAIN}`)
const ALIASES = TARGETS.map((target, i) => `${TARGETS[i - 1] ?? 'www.example.'} 9 CNAME ${target}`)

test.each([false, true])('long aliases are compressed to fit into 512 bytes: %s', (isShort) => {
  const fixture = new ForwardFixture({ isShort })
  const addresses = Array.from({ length: 12 }, (_, i) => `192.0.2.${i}`)
  const records = addresses.map((address) => `${TARGETS.at(-1)} 9 A ${address}`)
  // The test's upstream does not compress, so its response needs TCP.
  fixture.upstreamReply = () => ({ answers: [...ALIASES, ...records] })
  for (let i = 0; i < 2; i++)
    expect(fixture.lookup('www.example.').split(' ').toSorted()).toEqual(
      [...TARGETS, ...addresses].toSorted(),
    )
})

test('a compressed chain continues in a local zone', () => {
  const fixture = new ForwardFixture()
  fixture.dns.loadZone('own.example.', '$TTL 9\n@ SOA a b 1 1 1 1 1\n@ NS a\na A 192.0.2.1\n')
  const targets = [...TARGETS, `e.${DOMAIN}`, `f.${DOMAIN}`, 'a.own.example.']
  const answers = targets.map((to, i) => `${targets[i - 1] ?? 'www.example.'} 9 CNAME ${to}`)
  fixture.upstreamReply = () => ({ answers })
  expect(fixture.lookup('www.example.')).toBe([...targets, '192.0.2.1'].join(' '))
})
