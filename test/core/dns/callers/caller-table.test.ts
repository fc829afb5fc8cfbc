import { expect, test } from 'vitest'
import { parseName } from '../../../../src/core/dns/name.ts'
import { joinWords, recordNameId, serviceNameId } from '../../../../src/core/dns/table/name-id.ts'
import {
  CLIENT_SECONDS,
  createCallerMemory,
  NAME_SECONDS,
  NEW_CLIENTS_PER_DAY,
  CallerTable,
} from '../../../../src/core/dns/callers/caller-table.ts'
import { formatIPv4 } from '../../../../src/kernel/ip.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { recordLookup } from '../../../support/caller-table.ts'
import { SEED } from '../../../support/seed.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture, query } from '../answer/fixture.ts'
import { setClient } from '../../../../src/adapters/dns/client-address.ts'
import { LookupQueue } from '../../../../src/core/dns/callers/lookup-queue.ts'
import { DnsClient } from '../../../../src/core/dns/message/client.ts'

const DAY = 86_400
const START = 1_800_000_000
const ADDRESSES = ['10.0.0.1', '10.0.0.2', '255.0.0.1', 'fd00::1', 'fd01::1', 'fd00::a00:1']

function createTable(namesMax: number, pairsMax: number): CallerTable {
  const table = new CallerTable(createCallerMemory({ namesMax, pairsMax }, 7))
  table.now = START
  return table
}

test.each([
  ['has room', 100, 1_000],
  ['is full of pairs', 100, 12],
  ['is full of names', 8, 1_000],
])('a table that %s agrees with a map', (state, namesMax, pairsMax) => {
  const rng = new SeededRng(SEED)
  const callers = createTable(namesMax, pairsMax)
  const dns = new DnsFixture({ bytes: 1 << 20, responder: { callers } })
  const model = new Map<string, { time: number; clients: Map<string, number> }>()
  const existing = new Set<string>()
  const losses = new Set<string>()
  const errors: string[] = []
  const compare = (name: string): void => {
    const { time = 0, clients = new Map<string, number>() } = model.get(name) ?? {}
    const [, seenAt = 0, missedAt = 0, listed = []] =
      callers.read(serviceNameId(ref(name)), 0) ?? []
    if (seenAt !== time && (seenAt !== 0 || callers.nameMissedAt < time))
      errors.push(`time of ${name}`)
    if (seenAt !== time && time >= callers.now - NAME_SECONDS) losses.add('is full of names')
    if (listed.some(([ip, askedAt]) => clients.get(ip) !== askedAt))
      errors.push(`stranger at ${name}`)
    for (const [ip, askedAt] of clients) {
      const { length } = listed.filter(([address]) => address === ip)
      if (length === 1 || (length === 0 && callers.nameMissedAt >= askedAt)) continue
      if (length === 0 && missedAt >= askedAt) losses.add('is full of pairs')
      else errors.push(`${ip} at ${name}`)
    }
  }
  for (let step = 0; step < 3_000; step++) {
    const name = `s${rng.u32() % 20}`
    const choice = rng.u32() % 200
    if (choice === 0) {
      callers.forgetClients().toArray()
      for (const { clients } of model.values()) clients.clear()
    } else if (choice < 12) {
      callers.now += rng.u32() % ((choice === 1 ? 500 : 20) * DAY)
      callers.expire().toArray()
      for (const entry of model.values()) {
        entry.clients = new Map(
          [...entry.clients].filter(([, time]) => time >= callers.now - CLIENT_SECONDS),
        )
      }
    } else if (choice < 40) {
      if (existing.delete(name)) dns.remove(ref(name))
      else {
        existing.add(name)
        dns.put(ref(name), [at('10.9.9.9')])
      }
    } else {
      const address = ADDRESSES[rng.u32() % ADDRESSES.length] ?? ''
      callers.now += rng.u32() % 3
      setClient(dns.responder.client, address)
      const packet = query(`${name}.nacos.`, 'A')
      dns.responder.respond(new DataView(packet.buffer), packet.byteOffset, packet.length, 0)
      const clients = model.get(name)?.clients ?? new Map<string, number>()
      if (existing.has(name))
        model.set(name, { time: callers.now, clients: clients.set(address, callers.now) })
    }
    for (let i = 0; i < 20; i++) compare(`s${i}`)
  }
  expect(errors.slice(0, 3)).toEqual([])
  expect([...losses]).toEqual(state === 'has room' ? [] : [state])
  callers.now += NAME_SECONDS + 1
  callers.expire().toArray()
  expect([callers.names.size, callers.pairs.size]).toEqual([0, 0])
})

test('many sources on one name leave room for the clients of another', () => {
  const callers = createTable(10, 2_000)
  const [flooded, other] = [joinWords(5, 1), joinWords(5, 2)]
  recordLookup(callers, flooded, '10.0.0.1')
  for (let i = 0; i < 5_000; i++) recordLookup(callers, flooded, formatIPv4(i))
  callers.now++
  recordLookup(callers, flooded, '10.0.0.1')
  recordLookup(callers, other, '10.0.0.2')
  expect(callers.pairs.size).toBe(NEW_CLIENTS_PER_DAY + 1)
  expect(callers.read(flooded, callers.now)).toEqual([
    flooded,
    callers.now,
    START,
    [['10.0.0.1', callers.now]],
  ])
  expect(callers.read(other, 0)).toEqual([other, callers.now, 0, [['10.0.0.2', callers.now]]])
  callers.now += DAY
  recordLookup(callers, flooded, '10.0.0.3')
  expect(callers.read(flooded, callers.now)?.[3]).toEqual([['10.0.0.3', callers.now]])
})

test('a busy worker loses no queued lookup, even if it dies', () => {
  const memory = createCallerMemory({ namesMax: 10, pairsMax: 1_000 }, 7)
  const { pairs } = new CallerTable(memory)
  const queue = new LookupQueue(memory, 1)
  const client = new DnsClient()
  queue.tick(START)
  for (let i = 0; i < 1_000; i++) {
    client.setV4(i >> 1)
    queue.record(5, 0, client)
    if (i === 0) expect(pairs.size).toBe(1)
  }
  expect(pairs.size).toBeLessThan(500)
  new LookupQueue(memory, 1).tick(START)
  expect(pairs.size).toBe(500)
})

test('a worker frees the lock with which its predecessor died', () => {
  const memory = createCallerMemory({ namesMax: 1, pairsMax: 1 }, 7)
  new Int32Array(memory.shared)[0] = 1
  const other = new CallerTable(memory, 1)
  recordLookup(other, 5, '10.0.0.1')
  expect([other.timeOf(5), other.nameMissedAt]).toEqual([0, 1])
  recordLookup(new CallerTable(memory, 0), 5, '10.0.0.1')
  expect(other.timeOf(5)).toBe(1)
})

test('the IDs that members exchange and save never change', () => {
  expect([serviceNameId(ref('orders')), recordNameId(parseName('nas.lan.'))]).toEqual([
    8534945493715902, 1415221251084382,
  ])
})
