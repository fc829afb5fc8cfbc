import type { DecodedPacket } from 'dns-packet'
import { expect, test } from 'vitest'
import { newLedger, type ClientLedger } from './client.ts'
import { compare } from './compare.ts'
import {
  QUESTIONS,
  readAnswer,
  readList,
  type InstanceQuestion,
  type ListedInstances,
} from './instance-list.ts'

const NOW = 60_000
const CONNECTED = { sentAt: NOW, receivedAt: NOW, cutSince: Infinity }
const [SAMPLE, ALL, SRV] = QUESTIONS as [InstanceQuestion, InstanceQuestion, InstanceQuestion]

/** Returns the ledger of a client whose events happened the given number of ms ago. */
function client(
  ip: string,
  ago: { registered?: number; heard?: number; gone?: number },
): ClientLedger {
  const { registered, heard = 0, gone } = ago
  return {
    ...newLedger('http', 's', ip),
    lastSeenAt: NOW - heard,
    registeredAt: registered === undefined ? undefined : NOW - registered,
    goneAt: gone === undefined ? undefined : NOW - gone,
  }
}

function answerOf(type: 'A' | 'SRV', ips: readonly string[], more: object = {}): DecodedPacket {
  const answers = ips.map((ip) => {
    const target = `${ip.replaceAll('.', '-')}.nacos`
    return { name: 's.nacos', type, data: type === 'A' ? ip : { port: 80, target } }
  })
  return { rcode: 'NOERROR', flag_tc: false, answers, ...more } as unknown as DecodedPacket
}

function violationsIn(
  ledgers: readonly ClientLedger[],
  listed: ListedInstances | undefined,
  times = CONNECTED,
): string {
  if (listed === undefined) return 'nothing listed'
  return compare(ledgers, listed, times)
    .map(({ what, instance }) => `${what} ${instance}`)
    .join(', ')
}

const live = ['10.1.0.1', '10.1.0.2'].map((ip) => client(ip, { registered: 5_000 }))

test('an answer with all live instances is correct', () => {
  const ips = ['10.1.0.2', '10.1.0.1']
  expect(violationsIn(live, readAnswer(answerOf('A', ips), ALL))).toBe('')
  expect(violationsIn(live, readAnswer(answerOf('SRV', ips), SRV))).toBe('')
})

test('a missing live instance is a violation for every record type', () => {
  const missing = 'missing 10.1.0.2'
  expect(violationsIn(live, readAnswer(answerOf('A', ['10.1.0.1']), ALL))).toBe(missing)
  expect(violationsIn(live, readAnswer(answerOf('SRV', ['10.1.0.1']), SRV))).toBe(missing)
  expect(violationsIn(live, readAnswer(answerOf('A', ['10.1.0.1']), SAMPLE))).toBe(missing)
})

test('a full sample or truncated answer may omit live instances but not list dead ones', () => {
  const many = Array.from({ length: 9 }, (_, i) => client(`10.1.1.${i}`, { registered: 5_000 }))
  const sample = many.slice(1).map(({ ip }) => ip)
  expect(violationsIn(many, readAnswer(answerOf('A', sample), SAMPLE))).toBe('')
  expect(violationsIn(many, readAnswer(answerOf('A', sample), ALL))).toBe('missing 10.1.1.0')
  const truncated = answerOf('A', ['10.1.1.1'], { flag_tc: true })
  expect(violationsIn(many, readAnswer(truncated, ALL))).toBe('')
  const gone = [client('10.1.1.1', { gone: 1_001 }), ...many.slice(2)]
  expect(violationsIn(gone, readAnswer(truncated, ALL))).toBe('ghost 10.1.1.1')
  expect(violationsIn(gone, readAnswer(answerOf('A', sample), SAMPLE))).toBe('ghost 10.1.1.1')
})

test('an address that belongs to no client of the service is a violation', () => {
  const ips = ['10.1.0.1', '10.1.0.2', '10.1.0.3']
  expect(violationsIn(live, readAnswer(answerOf('A', ips), ALL))).toBe('stranger 10.1.0.3')
})

test('instances changed within 1 s or unconfirmed for 8 s are not checked', () => {
  const unsure = [
    client('10.1.0.1', { registered: 999 }),
    client('10.1.0.2', { gone: 999 }),
    client('10.1.0.3', { registered: 9_000, heard: 8_001 }),
    client('10.1.0.4', {}),
  ]
  expect(violationsIn(unsure, readAnswer(answerOf('A', []), ALL))).toBe('')
  const ips = unsure.map(({ ip }) => ip)
  expect(violationsIn(unsure, readAnswer(answerOf('A', ips), ALL))).toBe('')
})

test('a partitioned member may miss changes from 1 s before the partition onward', () => {
  const changed = [client('10.1.0.1', { registered: 5_000 }), client('10.1.0.2', { gone: 5_000 })]
  const listed = readAnswer(answerOf('A', ['10.1.0.2']), ALL)
  expect(violationsIn(changed, listed, { ...CONNECTED, cutSince: NOW - 4_001 })).toBe('')
  const both = 'missing 10.1.0.1, ghost 10.1.0.2'
  expect(violationsIn(changed, listed, { ...CONNECTED, cutSince: NOW - 3_999 })).toBe(both)
})

test('a list reports unhealthy instances, and NXDOMAIN is ignored', () => {
  const hosts = [{ ip: '10.1.0.1', healthy: false }]
  const both = 'unhealthy 10.1.0.1, missing 10.1.0.2'
  expect(violationsIn(live, readList(JSON.stringify({ hosts })))).toBe(both)
  expect(readAnswer(answerOf('A', [], { rcode: 'NXDOMAIN' }), ALL)).toBeUndefined()
})
