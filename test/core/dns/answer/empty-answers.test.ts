import { DnsClient } from '../../../../src/core/dns/message/client.ts'
import { expect, test } from 'vitest'
import { FastPath } from '../../../../src/core/dns/answer/fast-path.ts'
import { hashLabel } from '../../../../src/core/dns/labels.ts'
import { EMPTY_ANSWERS_BYTES, EmptyAnswers } from '../../../../src/core/dns/table/empty-answers.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture, query } from './fixture.ts'

const ORDERS = ref('orders')
const STATES = {
  'is unknown': () => undefined,
  'is empty': (dns: DnsFixture) => dns.put(ORDERS, []),
  'is the parent of another name': (dns: DnsFixture) => {
    dns.put(ref('list', 'orders'), [at('10.0.0.1')])
  },
}

/** Sends a query as a worker does, and returns true if it counts as demand for `orders`. */
function isDemand(name: string, prepare: (dns: DnsFixture) => void, isFast: boolean): boolean {
  const emptyAnswers = new EmptyAnswers(new SharedArrayBuffer(EMPTY_ANSWERS_BYTES))
  const dns = new DnsFixture({ bytes: 1 << 20, responder: { emptyAnswers } })
  prepare(dns)
  const wasQueried = emptyAnswers.watch(() => dns.table.hashesOf(ORDERS, ['read']))
  const { memory, settings, responder } = dns
  const fast = new FastPath({ memory, settings, rng: new SeededRng(1), client: responder.client })
  const packet = query(name, 'AAAA')
  const buffer = new Uint8Array(2_000)
  buffer.set(packet)
  const view = new DataView(buffer.buffer)
  if (!isFast || fast.respond(view, 0, packet.length, buffer.length) === 0) dns.respond(packet)
  return wasQueried() !== undefined
}

test.each(Object.entries(STATES))(
  'every spelling is demand for a service that %s',
  (_, prepare) => {
    const names = [
      'Orders',
      'orders.default_group',
      'orders.default.ns',
      '_http._tcp.orders',
      'read',
    ]
    const others = ['_why.orders', 'pay', 'orders.default.prod']
    for (const isFast of [true, false]) {
      const all = [...names, hashLabel(ORDERS), ...others]
      const counted = all.filter((name) => isDemand(`${name}.nacos.`, prepare, isFast))
      expect(counted).toEqual([...names, hashLabel(ORDERS)])
    }
  },
)

test.each([true, false])('NODATA from a running service is not recorded: fast=%s', (isFast) => {
  expect(isDemand('orders.nacos.', (dns) => dns.put(ORDERS, [at('10.0.0.1')]), isFast)).toBe(false)
})

test('a watch sees only later queries, and hashes its names once and only after a query', () => {
  const emptyAnswers = new EmptyAnswers(new SharedArrayBuffer(EMPTY_ANSWERS_BYTES))
  const client = new DnsClient()
  let hashings = 0
  emptyAnswers.record(7, client)
  const findClient = emptyAnswers.watch(() => (hashings++, [7]))
  expect([findClient(), hashings]).toEqual([undefined, 0])
  emptyAnswers.record(8, client)
  expect(findClient()).toBeUndefined()
  emptyAnswers.record(7 + 2 ** 16, client)
  expect(findClient()).toBeUndefined()
  emptyAnswers.record(7, client)
  const later = emptyAnswers.watch(() => [7])
  emptyAnswers.record(8, client)
  expect([findClient(), later(), hashings]).toEqual(['', undefined, 1])
})

test('a watch names a client of either address family', () => {
  const emptyAnswers = new EmptyAnswers(new SharedArrayBuffer(EMPTY_ANSWERS_BYTES))
  const watches = [1, 2].map((hash) => emptyAnswers.watch(() => [hash]))
  const client = new DnsClient()
  client.setV4(0xc0_a8_00_01)
  emptyAnswers.record(1, client)
  client.setV6(Uint8Array.from({ length: 16 }, (_, i) => (i === 0 ? 0xfd : Number(i === 15))))
  emptyAnswers.record(2, client)
  expect(watches.map((findClient) => findClient())).toEqual(['192.168.0.1', 'fd00::1'])
})
