import { createSocket } from 'node:dgram'
import { expect, test } from 'vitest'
import { answerTo } from '../../../core/dns/forward/upstream-message.ts'
import { FakeUpstream, WELL_BEHAVED, respondWith, type Behaviour } from './fake-upstream.ts'
import { ForwarderFixture } from './forwarder-fixture.ts'

const EVIL = 'www.example. 300 A 6.6.6.6'

/** Sends several kinds of spoofed response before the real one, like an on-path attacker. */
const HOSTILE: Behaviour = ({ packet, id, name }, reply) => {
  const spoofed = { answers: [EVIL] }
  reply(answerTo(packet, { ...spoofed, id: id ^ 0x1111 }))
  reply(answerTo(packet, { ...spoofed, question: [3, 0x77, 0x77, 0x77, 0, 0, 1, 0, 1] }))
  reply(answerTo(packet, { ...spoofed, flags: 0x0100 }))
  reply(answerTo(packet, spoofed).subarray(0, -1))
  const poison = { additionals: ['bank.example. 300 A 6.6.6.6'], authorities: ['. 9 NS evil.'] }
  reply(answerTo(packet, { answers: [`${name} 300 A 192.0.2.7`], ...poison }))
}

test('spoofed responses are discarded, and only the real answer is cached', async () => {
  await using upstream = await FakeUpstream.start()
  using fixture = new ForwarderFixture([upstream])
  upstream.behaviour = HOSTILE
  expect(await fixture.resolve('www.example.')).toBe('7')
  expect(fixture.counts.get('forward_discarded')).toBe(4)
  expect(fixture.cache.size).toBe(1)
  upstream.behaviour = WELL_BEHAVED
  expect(await fixture.resolve('bank.example.')).toBe('7')
})

test('five spoofed responses cause a retry over TCP', async () => {
  await using upstream = await FakeUpstream.start()
  using fixture = new ForwarderFixture([upstream])
  upstream.behaviour = (query, reply) => {
    if (query.via === 'tcp') return WELL_BEHAVED(query, reply)
    const spoofed = answerTo(query.packet, { answers: [EVIL], id: query.id ^ 1 })
    for (let i = 0; i < 5; i++) reply(spoofed)
  }
  expect(await fixture.resolve('www.example.')).toBe('7')
  expect(upstream.heard.map(({ via }) => via)).toEqual(['udp', 'tcp'])
})

test('an answer from another address or port never arrives', async () => {
  await using upstream = await FakeUpstream.start()
  using fixture = new ForwarderFixture([upstream])
  const stranger = createSocket('udp4')
  upstream.behaviour = (query, reply) => {
    const spoofed = answerTo(query.packet, { answers: [EVIL] })
    stranger.send(spoofed, query.port, '127.0.0.1', () => WELL_BEHAVED(query, reply))
  }
  try {
    for (let i = 0; i < 20; i++) expect(await fixture.resolve(`n${i}.example.`)).toBe('7')
    expect(fixture.counts.get('forward_discarded')).toBe(0)
  } finally {
    stranger.close()
  }
})

test('a truncated response is retried over TCP with the same upstream', async () => {
  await using upstream = await FakeUpstream.start()
  using fixture = new ForwarderFixture([upstream])
  upstream.behaviour = (query, reply) => {
    if (query.via === 'tcp') return WELL_BEHAVED(query, reply)
    reply(answerTo(query.packet, { flags: 0x8380 }))
  }
  expect(await fixture.resolve('www.example.')).toBe('7')
  expect(upstream.heard.map(({ via }) => via)).toEqual(['udp', 'tcp'])
  expect(fixture.counts.get('forward_tcp')).toBe(1)
})

test.each<[string, Behaviour]>([
  ['truncated over TCP, too', respondWith({ flags: 0x8380 })],
  [
    'a loop of aliases',
    ({ packet, name }, reply) => reply(answerTo(packet, { answers: [`${name} 9 CNAME ${name}`] })),
  ],
])('%s: the next upstream is tried, and without one the query fails', async (_, behaviour) => {
  await using broken = await FakeUpstream.start()
  await using good = await FakeUpstream.start()
  broken.behaviour = behaviour
  using alone = new ForwarderFixture([broken])
  expect(await alone.resolve('www.example.')).toBe('failure 22')
  using both = new ForwarderFixture([broken, good])
  const queryCount = broken.heard.length
  // The first upstream is chosen at random.
  for (let i = 0; i < 100 && broken.heard.length === queryCount; i++) {
    expect(await both.resolve(`n${i}.example.`)).toBe('7')
  }
  expect(broken.heard.length).toBeGreaterThan(queryCount)
})

test('a hundred identical queries share one upstream query', async () => {
  await using upstream = await FakeUpstream.start()
  using fixture = new ForwarderFixture([upstream], { perClientMax: 1 })
  const results = Array.from({ length: 100 }, () => fixture.resolve('www.example.'))
  expect(new Set(await Promise.all(results))).toEqual(new Set(['7']))
  expect(upstream.heard).toHaveLength(1)
})

test('a closed port fails immediately, and the next upstream is tried', async () => {
  const dead = await FakeUpstream.start()
  await using good = await FakeUpstream.start()
  using fixture = new ForwarderFixture([dead, good])
  using alone = new ForwarderFixture([dead])
  await dead[Symbol.asyncDispose]()
  for (let i = 0; i < 20; i++) expect(await fixture.resolve(`n${i}.example.`)).toBe('7')
  expect(await alone.resolve('www.example.')).toBe('failure 23')
})

test('a shed query is answered from the stale cache', async () => {
  await using upstream = await FakeUpstream.start()
  using fixture = new ForwarderFixture([upstream], { inFlightMax: 1 })
  fixture.seed('stale.example.', 300)
  upstream.behaviour = () => undefined
  void fixture.resolve('a.example.')
  expect(await fixture.resolve('c.example.', 'a', true)).toBe('failure -1')
  expect(await fixture.resolve('stale.example.', 'a', true)).toBe('stale')
  expect(fixture.cached('stale.example.')?.staleUntil).toBeGreaterThan(0)
  expect(fixture.counts.get('forward_shed')).toBe(2)
})

test('a prefetch displaces no client, and can be retried if it got no slot', async () => {
  await using upstream = await FakeUpstream.start()
  using fixture = new ForwarderFixture([upstream], { inFlightMax: 1 })
  fixture.seed('popular.example.', 300)
  const popular = fixture.cached('popular.example.')
  const started = Promise.withResolvers<() => void>()
  upstream.behaviour = (query, reply) => started.resolve(() => WELL_BEHAVED(query, reply))
  const first = fixture.resolve('a.example.')
  if (popular !== undefined) popular.isRefreshing = true
  fixture.refresh('popular.example.')
  expect(popular?.isRefreshing).toBe(false)
  // The prefetch was skipped, not failed, so the entry must not be served past its TTL.
  expect(popular?.staleUntil).toBe(0)
  expect(fixture.counts.get('cache_prefetches')).toBeUndefined()
  const answer = await started.promise
  upstream.behaviour = WELL_BEHAVED
  answer()
  expect(await first).toBe('7')
  fixture.refresh('popular.example.')
  expect(fixture.forwarder.inFlight).toBe(1)
  expect(fixture.counts.get('cache_prefetches')).toBe(1)
})

test('a refresh that fails may be tried again', async () => {
  await using upstream = await FakeUpstream.start()
  using fixture = new ForwarderFixture([upstream])
  fixture.seed('popular.example.', 300)
  const popular = fixture.cached('popular.example.')
  if (popular !== undefined) popular.isRefreshing = true
  upstream.behaviour = respondWith({ flags: 0x8182 })
  fixture.refresh('popular.example.')
  // This query joins the prefetch and therefore completes with it.
  expect(await fixture.resolve('popular.example.', 'a', true)).toBe('stale')
  expect(popular?.isRefreshing).toBe(false)
})

test('an upstream that supports neither EDNS nor case preservation still works', async () => {
  await using upstream = await FakeUpstream.start()
  using fixture = new ForwarderFixture([upstream])
  upstream.behaviour = (query, reply) => {
    if (query.packet[11] === 1) return respondWith({ flags: 0x8181, hasOpt: false })(query, reply)
    const question = [...query.packet.subarray(12)].map((octet) =>
      octet >= 0x41 && octet <= 0x5a ? octet | 0x20 : octet,
    )
    const answers = [`${query.name.toLowerCase()} 300 A 192.0.2.7`]
    reply(answerTo(query.packet, { question, answers, hasOpt: false }))
  }
  // With few letters, the random case is now and then all lower, and the server seems to keep it.
  expect(await fixture.resolve(`${'first'.repeat(12)}.example.`)).toBe('7')
  expect(await fixture.resolve('second.example.')).toBe('7')
  const last = upstream.heard.at(-1)
  expect([last?.via, last?.name, last?.packet[11]]).toEqual(['udp', 'second.example.', 0])
})
