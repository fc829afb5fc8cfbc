import { expect, test } from 'vitest'
import { SeededRng } from '../../src/kernel/rng.ts'
import { UpdateSite } from '../engine/records/update-site.ts'
import { runCount, seedCount } from '../support/long.ts'
import { encodeUpdate, sign } from '../support/update-client.ts'

const RECORDS = [
  'A 10.0.0.1',
  'AAAA fd00::1',
  'CNAME b.lan.',
  'NS ns.b.lan.',
  'DNAME other.',
  'MX 10 b.lan.',
  'TXT "a b" "\\000"',
  'SRV 0 1 80 b.lan.',
  'SOA a. b. 99 1 2 3 4',
  'NAPTR 1 1 "u" "sip" "" b.lan.',
  'CAA 0 issue "ca.example"',
  'HTTPS 1 . alpn=h2 port=443',
  'LOC 52 22 23 N 4 53 32 E 2m',
  'APL 1:10.0.0.0/8',
  'DHCID AAEBzc3N',
  'TYPE65280 \\# 2 0102',
]
const NAMES = ['lan', 'a.lan', 'B.lan', '*.a.lan', 'x\\032\\..a.lan']
/** Lengths, pointers, classes and types at which a parser may go wrong. */
const OCTETS = [0, 1, 6, 12, 41, 63, 64, 0xc0, 250, 254, 255]

test('no damaged update throws, and one that fails changes nothing', async () => {
  const rng = new SeededRng(1)
  const pick = <T>(all: readonly T[]): T => all[rng.u32() % all.length] as T
  const damage = (message: Uint8Array): Uint8Array => {
    for (let left = 1 + (rng.u32() % 3); left > 0; left--) {
      const at = 4 + (rng.u32() % (message.length - 4))
      if (rng.u32() % 8 === 0)
        message.set([0xc0, rng.u32() % (at + 2)].slice(0, message.length - at), at)
      else message[at] = rng.u32() % 2 === 0 ? pick(OCTETS) : rng.u32()
    }
    return rng.u32() % 16 === 0 ? message.slice(0, 12 + (rng.u32() % message.length)) : message
  }
  const line = (verbs: readonly string[]): string =>
    pick(verbs).replace('NAME', pick(NAMES)).replace('RECORD', pick(RECORDS))
  const changes = ['add NAME 60 RECORD', 'add NAME 0 RECORD', 'delete NAME RECORD', 'delete NAME']
  const member = await UpdateSite.start()
  const { store, member: engine } = member.site.fixture
  const codes = new Set<string>()
  const count = runCount(seedCount(100_000, 25_000), 3_000)
  for (let i = 0; i < count; i++) {
    const prerequisites = i % 4 === 0 ? [line(['has NAME RECORD', 'lacks NAME', 'has NAME'])] : []
    const message = encodeUpdate('lan', [...prerequisites, line(changes), line(changes)])
    message.set([i >> 8, i])
    const isForged = i % 5 === 0
    const packet = isForged
      ? damage(sign(message, member.key()))
      : sign(damage(message), member.key())
    const head = store.entries.get('dns/head')
    const code = await member.send(packet)
    codes.add(code)
    const hasChanged = store.entries.get('dns/head') !== head
    if (code === 'SERVFAIL' || (hasChanged && code !== 'NOERROR')) {
      expect.fail(`${code} for ${packet.toHex()}: ${String(member.reasons.at(-1))}`)
    }
  }
  expect([engine.durable.unreadable, member.site.records.store.table?.failure]).toEqual([
    0,
    undefined,
  ])
  expect([...codes].toSorted().join(' ')).toMatch(
    /FORMERR NOERROR NOTAUTH NOTIMP NOTZONE NXDOMAIN NXRRSET REFUSED YXDOMAIN/,
  )
}, 600_000)
