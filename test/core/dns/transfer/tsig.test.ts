import { describe, expect, test } from 'vitest'
import { latin1, parseName } from '../../../../src/core/dns/name.ts'
import { TYPE } from '../../../../src/core/dns/protocol.ts'
import type { TransferRule } from '../../../../src/core/dns/transfer/access.ts'
import {
  readTsig,
  TSIG_ERROR,
  TsigSigner,
  unsignedTsig,
  verifyTsig,
  type TsigKey,
} from '../../../../src/core/dns/transfer/tsig.ts'
import { TRANSFER } from '../../../../src/core/dns/answer/responder.ts'
import { readMessage } from '../answer/message-reader.ts'
import { DnsFixture, query, type TestQueryOptions } from '../answer/fixture.ts'

type Rules = readonly TransferRule[]
type Keys = readonly TsigKey[]

const NOW = 1_795_000_000
const KEY = key('xfr.', 7)
const ANY_V4 = { octets: new Uint8Array(4), bits: 0, key: undefined }
/** Zones that cannot be transferred: the registry zone. */
const WITHHELD = new Set([latin1(parseName('nacos.'))])
/** A root SOA record with serial 9, as an IXFR request carries it. */
const SOA_9 = [0, 0, TYPE.SOA, 0, 1, 0, 0, 0, 0, 0, 22, 0, 0, 0, 0, 0, 9, ...Array(16).fill(0)]

function key(name: string, seed: number): TsigKey {
  return { name: parseName(name), secret: new Uint8Array(32).fill(seed) }
}

function sign(message: Uint8Array, by: TsigKey, seconds = NOW): Uint8Array {
  return withRecord(message, new TsigSigner(by, undefined).sign(message, { seconds }))
}

function withRecord(message: Uint8Array, record: Uint8Array): Uint8Array {
  const signed = new Uint8Array(message.length + record.length)
  signed.set(message)
  signed.set(record, message.length)
  const view = new DataView(signed.buffer)
  view.setUint16(10, view.getUint16(10) + 1)
  return signed
}

function createFixture(): DnsFixture {
  const access = { withheld: WITHHELD, rules: [ANY_V4], keys: [KEY] }
  const fixture = new DnsFixture({ responder: { transfer: { access, now: () => NOW } } })
  fixture.loadZone(
    'example.test.',
    '@ 300 SOA a b 1 2 3 4 5\n@ 300 NS ns.other.\nw 300 A 192.0.2.1',
  )
  return fixture
}

function soa(how: TestQueryOptions = {}): Uint8Array {
  return query('example.test.', 'SOA', how)
}

/** Sends a query and returns the response with its rcode and TSIG record. */
function answerTo(packet: Uint8Array) {
  const answer = createFixture().respond(packet)
  if (answer === undefined) throw new Error('no answer')
  const { rcode, additionals, answers } = readMessage(answer)
  const isSigned = additionals.at(-1)?.type === TYPE.TSIG
  const at = answer.length - (isSigned ? lengthOf(answer) : 0)
  return {
    rcode,
    answers: answers.length,
    tsig: isSigned ? readTsig(answer, at) : undefined,
    answer,
  }
}

/** Returns the length of the trailing TSIG record: key name, fixed fields and data. */
function lengthOf(answer: Uint8Array): number {
  const view = new DataView(answer.buffer, answer.byteOffset, answer.length)
  for (let at = answer.length - 20; at > 12; at--) {
    const end = at + 10 + view.getUint16(at + 8)
    const isTsig = view.getUint16(at) === TYPE.TSIG && view.getUint16(at + 2) === 255
    if (isTsig && end === answer.length) return answer.length - at + nameBefore(answer, at)
  }
  throw new Error('no TSIG')
}

function nameBefore(answer: Uint8Array, at: number): number {
  for (let length = 1; length < 64; length++) {
    if (answer[at - length - 1] === length - 1 && answer[at - 1] === 0) return length + 1
  }
  throw new Error('no name')
}

describe('RFC 8945', () => {
  test('a signed query gets a signed response', () => {
    const signed = sign(soa(), KEY)
    const { rcode, tsig, answer } = answerTo(signed)
    const request = readTsig(signed, soa().length)
    expect([rcode, tsig?.error]).toEqual([0, 0])
    if (tsig === undefined) return
    expect(verifyTsig(answer, tsig, KEY, NOW, request?.mac)).toBe(TSIG_ERROR.NONE)
    expect(verifyTsig(answer, tsig, KEY, NOW)).toBe(TSIG_ERROR.BADSIG)
  })

  test.each<[string, Uint8Array, number, number]>([
    ['§5.2.1 an unknown key', sign(soa(), key('other.', 7)), TSIG_ERROR.BADKEY, 0],
    ['§5.2.2 a wrong secret', sign(soa(), key('xfr.', 8)), TSIG_ERROR.BADSIG, 0],
    ['§5.2.2 a changed question', sign(soa(), KEY).with(13, 0x66), TSIG_ERROR.BADSIG, 0],
    ['§5.2.3 an old signature', sign(soa(), KEY, NOW - 301), TSIG_ERROR.BADTIME, 32],
    ['§5.2.3 a future signature', sign(soa(), KEY, NOW + 301), TSIG_ERROR.BADTIME, 32],
  ])('%s: NOTAUTH with the TSIG error, signed only if possible', (_, packet, error, macBytes) => {
    const { rcode, answers, tsig } = answerTo(packet)
    expect({ rcode, answers, error: tsig?.error }).toEqual({ rcode: 9, answers: 0, error })
    expect(tsig?.mac).toHaveLength(macBytes)
    if (error !== TSIG_ERROR.BADTIME) return
    // The server's time is in the Other Data field, and the client's time in Time Signed.
    expect(Buffer.from(tsig?.other ?? []).readUIntBE(0, 6)).toBe(NOW)
    expect(Math.abs((tsig?.seconds ?? 0) - NOW)).toBe(301)
  })

  test('accepts clock skew within the fudge', () => {
    expect(answerTo(sign(soa(), KEY, NOW - 300)).rcode).toBe(0)
  })

  test('§5.1 there must be a single TSIG record, in last position', () => {
    const twice = sign(sign(soa(), KEY), KEY)
    const before = sign(soa({ counts: [1, 0, 0, 0] }), KEY)
    const opt = Uint8Array.from([0, 0, 41, 4, 208, 0, 0, 0, 0, 0, 0])
    for (const packet of [twice, withRecord(before, opt), withRecord(before, Uint8Array.of(0))]) {
      const { rcode, tsig } = answerTo(packet)
      expect([rcode, tsig]).toEqual([1, undefined])
    }
  })

  test('§5.2.2.1 a MAC truncated to half is BADTRUNC, a shorter one BADSIG', () => {
    const request = readTsig(sign(soa(), KEY), soa().length)
    if (request === undefined) throw new Error('no TSIG')
    const cut = (bytes: number) => ({ ...request, mac: request.mac.slice(0, bytes) })
    expect(verifyTsig(sign(soa(), KEY), cut(16), KEY, NOW)).toBe(TSIG_ERROR.BADTRUNC)
    expect(verifyTsig(sign(soa(), KEY), cut(15), KEY, NOW)).toBe(TSIG_ERROR.BADSIG)
    expect(verifyTsig(sign(soa(), KEY), cut(0), KEY, NOW)).toBe(TSIG_ERROR.BADSIG)
  })

  test('corrupted TSIG bytes never cause a server error', () => {
    const signed = sign(soa(), KEY)
    const fixture = createFixture()
    for (let at = soa().length; at < signed.length; at++) {
      for (const octet of [0, 1, 63, 64, 192, 255]) {
        const answer = fixture.respond(signed.with(at, octet))
        if (answer !== undefined) expect([0, 1, 9]).toContain(readMessage(answer).rcode)
        fixture.respond(signed.slice(0, at))
      }
    }
  })

  test('an error record can be read back', () => {
    const request = readTsig(sign(soa(), KEY), soa().length)
    if (request === undefined) throw new Error('no TSIG')
    const record = unsignedTsig(request, TSIG_ERROR.BADSIG)
    expect(readTsig(record, 0)).toMatchObject({ error: 16, mac: new Uint8Array(0) })
  })
})

describe('transfer authorization', () => {
  const axfr = query('example.test.', 'AXFR')
  const registry = query('nacos.', 'IXFR', { counts: [1, 0, 1, 0], tail: SOA_9 })
  const ixfr = query('example.test.', 'IXFR', { counts: [1, 0, 1, 0], tail: SOA_9 })

  function requestTransfer(packet: Uint8Array, isTcp: boolean, rules: Rules, keys: Keys): number {
    const access = { withheld: WITHHELD, rules, keys }
    const fixture = new DnsFixture({ responder: { transfer: { access, now: () => NOW } } })
    fixture.loadZone('example.test.', '@ 300 SOA a b 1 2 3 4 5\n@ 300 NS ns.other.')
    fixture.responder.client.isTcp = isTcp
    fixture.responder.client.setV4(0x0a00_0001)
    const view = new DataView(packet.buffer, packet.byteOffset, packet.length)
    const length = fixture.responder.respond(view, 0, packet.length, 0)
    return length === TRANSFER ? TRANSFER : fixture.responder.rcode
  }

  const TEN = { octets: Uint8Array.of(10, 0, 0, 0), bits: 8, key: undefined }
  const ELEVEN = { octets: Uint8Array.of(11, 0, 0, 0), bits: 8, key: undefined }
  const V6 = { octets: new Uint8Array(16), bits: 0, key: undefined }

  test.each<[string, Uint8Array, boolean, Rules, Keys, number]>([
    ['no rule', axfr, true, [], [], 5],
    ['another network', axfr, true, [ELEVEN, V6], [], 5],
    ['its network', axfr, true, [ELEVEN, TEN], [], TRANSFER],
    ['its network, but keys and no signature', axfr, true, [TEN], [KEY], 5],
    ['signed', sign(axfr, KEY), true, [TEN], [KEY], TRANSFER],
    ["signed with a key other than the rule's", sign(axfr, KEY), true, [named('b.')], [KEY], 5],
    ['signed by the key of the rule', sign(axfr, KEY), true, [named('xfr.')], [KEY], TRANSFER],
    ['AXFR over UDP (RFC 5936 §4.2)', axfr, false, [TEN], [], 4],
    ['IXFR', ixfr, true, [TEN], [], TRANSFER],
    ['IXFR over UDP: the SOA alone (RFC 1995 §2)', ixfr, false, [TEN], [], 0],
    ['IXFR over UDP from a disallowed network', ixfr, false, [ELEVEN], [], 5],
    ['IXFR without a serial', query('example.test.', 'IXFR'), true, [TEN], [], 1],
    ['AXFR of the registry', query('NACOS.', 'AXFR'), true, [TEN], [], 5],
    ['IXFR of the registry', registry, true, [TEN], [], 5],
    ['IXFR of the registry over UDP', registry, false, [TEN], [], 5],
    ['class ANY', query('example.test.', 'AXFR', { class: 255 }), true, [TEN], [], 5],
  ])('%s', (_, ...[packet, isTcp, rules, keys, expected]) => {
    expect(requestTransfer(packet, isTcp, rules, keys)).toBe(expected)
  })

  function named(name: string) {
    return { ...TEN, key: parseName(name) }
  }

  test('IXFR over UDP for a name that is not an apex gets an empty NOTAUTH', () => {
    const packet = query('w.example.test.', 'IXFR', { counts: [1, 0, 1, 0], tail: SOA_9 })
    const access = { withheld: WITHHELD, rules: [TEN], keys: [] }
    const fixture = new DnsFixture({ responder: { transfer: { access, now: () => NOW } } })
    fixture.loadZone(
      'example.test.',
      '@ 300 SOA a b 1 2 3 4 5\n@ 300 NS ns.other.\nw 300 A 192.0.2.1',
    )
    fixture.responder.client.setV4(0x0a00_0001)
    const { rcode, answers, authorities } = readMessage(
      fixture.respond(packet) ?? new Uint8Array(0),
    )
    expect({ rcode, answers, authorities }).toEqual({ rcode: 9, answers: [], authorities: [] })
  })
})

test.each([
  ['nacos.', 'SOA', KEY, []],
  ['nacos.', 'AXFR', KEY, ['only zone files can be transferred']],
  ['example.test.', 'SOA', KEY, [undefined]],
  ['example.test.', 'SOA', key('xfr.', 8), ['wrong TSIG secret']],
] as const)("a secondary's answered query is no rejection: %s %s", (zone, type, by, expected) => {
  const rejections: (string | undefined)[] = []
  const access = { withheld: WITHHELD, rules: [{ ...ANY_V4, secondary: 'ns2' }], keys: [KEY] }
  const fixture = new DnsFixture({
    responder: {
      transfer: { access, now: () => NOW, onSecondary: (each) => rejections.push(each.rejection) },
    },
  })
  fixture.respond(sign(query(zone, type), by))
  expect(rejections).toEqual(expected)
})

test('compressed names cannot make an error response much longer than its request', () => {
  const long = query(Array(4).fill('a'.repeat(60)).join('.'), 'SOA')
  const [pointer, plain] = [
    [0xc0, 12],
    [1, 107, 0],
  ]
  const isRead = (owner: number[], algorithm: number[]): boolean => {
    const data = [...algorithm, ...Array<number>(16).fill(0)]
    const record = [...owner, 0, 250, 0, 255, 0, 0, 0, 0, 0, data.length, ...data]
    return readTsig(Uint8Array.from([...long, ...record]), long.length) !== undefined
  }
  expect([isRead(plain, plain), isRead(pointer, plain), isRead(plain, pointer)]).toEqual([
    true,
    false,
    false,
  ])
})
