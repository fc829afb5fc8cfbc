import { expect, test } from 'vitest'
import { ref } from '../../core/registry/build.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { GOOD, HOOK, ONE, unhealthy, textsOf, TWO, NotifierFixture } from './notifier-fixture.ts'

test('notifications queued when a server is killed are sent after the restart', async () => {
  const fixture = new NotifierFixture([])
  const copy = new MemoryEphemeralStore()
  fixture.add('a', false, copy)
  fixture.answer = () => ({ status: 0, text: 'no connection' })
  fixture.publish(1)
  fixture.put(ONE, 'registered')
  fixture.remove(ONE)
  await fixture.pass(60)
  fixture.kill('a')
  fixture.add('a', false, new MemoryEphemeralStore(copy.entries))
  fixture.answer = () => GOOD
  await fixture.pass(60)
  const texts = [
    'config app.yaml (group shop, namespace prod) was published by alice',
    'orders has no healthy instance (last: 10.0.0.1:8080): heartbeats have stopped',
  ]
  expect(textsOf(fixture)).toEqual(texts)
})

test('does not store delivered notifications or those for a removed webhook', async () => {
  const fixture = new NotifierFixture([])
  const copy = new MemoryEphemeralStore()
  const notifier = fixture.add('a', false, copy)
  fixture.publish(1)
  expect(copy.entries.size).toBe(1)
  await fixture.pass(60)
  expect(copy.entries.size).toBe(0)
  fixture.publish(2)
  const later = new MemoryEphemeralStore(copy.entries)
  notifier.setStatic([])
  expect(copy.entries.size).toBe(0)
  // The webhook was removed from the settings while the server was stopped.
  fixture.add('b', false, later, []).setStatic([HOOK])
  await fixture.pass(60)
  expect([later.entries.size, fixture.sent.length]).toEqual([0, 1])
})

test('a restarted member checks whether peers have delivered its queued notifications', async () => {
  const fixture = new NotifierFixture([])
  const copy = new MemoryEphemeralStore()
  fixture.add('a', true, copy)
  fixture.add('b', true)
  fixture.answer = () => ({ status: 0, text: 'no connection' })
  fixture.publish(1)
  await fixture.pass(60)
  fixture.kill('a')
  fixture.answer = () => GOOD
  await fixture.pass(600)
  fixture.add('a', true, new MemoryEphemeralStore(copy.entries))
  await fixture.pass(600)
  expect(textsOf(fixture)).toHaveLength(1)
  expect(fixture.waiting).toEqual([0, 0])
})

test('reports the recovery of a service that was down before a restart', async () => {
  const fixture = new NotifierFixture([])
  const copy = new MemoryEphemeralStore()
  fixture.add('a', false, copy)
  fixture.put(ONE, 'registered')
  fixture.put(ONE, 'registered', 'billing')
  fixture.put(TWO, 'registered', 'stock')
  fixture.put(unhealthy(ONE), 'silent')
  await fixture.pass(20)
  fixture.put(unhealthy(ONE), 'silent', 'billing')
  // The outage of `billing` has not been delivered yet.
  await fixture.pass(5)
  fixture.kill('a')
  fixture.put(ONE, 'registered')
  await fixture.pass(1)
  fixture.add('a', false, new MemoryEphemeralStore(copy.entries))
  await fixture.pass(60)
  expect(textsOf(fixture)).toEqual([
    'orders has no healthy instance (last: 10.0.0.1:8080): heartbeats have stopped',
    'billing has no healthy instance (last: 10.0.0.1:8080): heartbeats have stopped',
    'orders has a healthy instance again',
  ])
})

test('a message about a mass outage includes the number of services', async () => {
  const fixture = new NotifierFixture([])
  const hooks = [HOOK, { ...HOOK, name: 'chat', template: 'slack' } as const]
  fixture.add('a', false, new MemoryEphemeralStore(), hooks)
  const refs = Array.from({ length: 25_000 }, (_, i) => ref(`service-${i}`))
  fixture.registry.commit(
    refs.map((service) => ({
      kind: 'instance_put',
      ref: service,
      after: ONE,
      reason: 'registered',
    })),
  )
  fixture.registry.commit(
    refs.map((service) => ({
      kind: 'instance_removed',
      ref: service,
      key: ONE.key,
      reason: 'expired',
    })),
  )
  await fixture.pass(300)
  const [chat = '', ...more] = fixture.sent.flatMap(({ id, events }) => (id === '' ? events : []))
  expect(more).toEqual([])
  const lines = chat.split('\n')
  expect(lines.length).toBe(23)
  expect(lines.at(-1)).toBe('services without a healthy instance now: 25000')
  const messages = fixture.sent.filter(({ id }) => id !== '')
  expect(messages.map(({ events, down }) => [events.length, down])).toEqual(
    Array.from({ length: 20 }, () => [500, 25_000]),
  )
})

test('a deliberately removed service does not count as down', async () => {
  const fixture = new NotifierFixture([])
  fixture.add('a', false)
  const downAfter = async (version: number): Promise<number | undefined> => {
    fixture.publish(version)
    await fixture.pass(20)
    return fixture.sent.at(-1)?.down
  }
  for (const name of ['retired', 'lost', 'sick']) fixture.put(ONE, 'registered', name)
  fixture.put(unhealthy(ONE), 'silent', 'sick')
  fixture.remove(ONE, 'retired', 'deregistered')
  fixture.remove(ONE, 'lost')
  for (const name of ['retired', 'lost']) {
    fixture.registry.commit([{ kind: 'service_removed', ref: ref(name), isIdle: true }])
  }
  await fixture.pass(20)
  expect(await downAfter(1)).toBe(2)
  fixture.clock.pass(86_400_000)
  expect(await downAfter(2)).toBe(1)
})

test('a reused name that fails right after its start is reported', async () => {
  const fixture = new NotifierFixture()
  fixture.put(ONE, 'registered')
  fixture.remove(ONE)
  await fixture.pass(60)
  fixture.registry.commit([{ kind: 'service_removed', ref: ref('orders'), isIdle: true }])
  await fixture.pass(3_600)
  fixture.put(ONE, 'registered')
  await fixture.pass(3)
  fixture.put({ ...ONE, healthy: false }, 'silent')
  await fixture.pass(60)
  expect(textsOf(fixture).filter((text) => text.includes('has no healthy'))).toHaveLength(2)
})

test('in a cluster, a batch larger than one peer message is still sent once', async () => {
  const fixture = new NotifierFixture([])
  for (const name of ['a', 'b']) {
    fixture.add(name, true, new MemoryEphemeralStore(), [{ ...HOOK, template: 'slack' }])
  }
  const names = Array.from({ length: 1_200 }, (_, i) => `service-${i}`)
  for (const name of names) fixture.put(ONE, 'registered', name)
  for (const name of names) fixture.remove(ONE, name)
  await fixture.pass(120)
  expect(fixture.sent).toHaveLength(1)
  expect(textsOf(fixture)[0]).toContain('and 1180 more')
  expect(fixture.waiting).toEqual([0, 0])
})

test('sends reminders while a service stays down, once per cluster', async () => {
  const fixture = new NotifierFixture([])
  for (const name of ['a', 'b']) {
    fixture.add(name, true, new MemoryEphemeralStore(), [{ ...HOOK, remind: '1h' }])
  }
  fixture.put(ONE, 'registered')
  fixture.remove(ONE)
  await fixture.pass(2.5 * 3_600)
  fixture.put(ONE, 'registered')
  await fixture.pass(3_600)
  const texts = textsOf(fixture)
  expect(texts).toHaveLength(4)
  expect(texts[0]).toBe(
    'orders has no healthy instance (last: 10.0.0.1:8080): heartbeats have stopped',
  )
  const still =
    /^orders has had no healthy instance since \d{4}-\d\d-\d\d \d\d:\d\d UTC \(last: .+ stopped$/
  expect(texts.slice(1, 3)).toEqual([expect.stringMatching(still), expect.stringMatching(still)])
  expect(texts[3]).toBe('orders has a healthy instance again')
})

test('reminders keep their reason after an expired service has left the registry', async () => {
  const fixture = new NotifierFixture([])
  fixture.add('a', false, new MemoryEphemeralStore(), [{ ...HOOK, remind: '1h' }])
  fixture.put(ONE, 'registered')
  fixture.remove(ONE)
  await fixture.pass(60)
  fixture.registry.commit([{ kind: 'service_removed', ref: ref('orders'), isIdle: true }])
  await fixture.pass(2.1 * 3_600)
  expect(textsOf(fixture)).toEqual(Array(3).fill(expect.stringMatching(/heartbeats have stopped$/)))
})

test("notifications stay queued while the webhook's secret is unreadable", async () => {
  const fixture = new NotifierFixture([])
  const notifier = fixture.add('a', false)
  notifier.setStatic([{ ...HOOK, isOff: true }])
  fixture.publish(1)
  await fixture.pass(300)
  expect([fixture.sent.length, fixture.waiting]).toEqual([0, [1]])
  expect(notifier.stats[0]?.fault?.text).toBe(
    'the webhook is disabled because its secret_file or ca cannot be read',
  )
  notifier.setStatic([HOOK])
  await fixture.pass(10)
  expect([fixture.sent.length, fixture.waiting]).toEqual([1, [0]])
})

test('a member without the secret defers to its peers and drops delivered entries', async () => {
  const fixture = new NotifierFixture([])
  const members = ['a', 'b'].map((name) => [name, fixture.add(name, true)] as const)
  fixture.publish(1)
  await fixture.pass(60)
  const sender = fixture.sent[0]?.by
  for (const [name, notifier] of members) {
    if (name === sender) notifier.setStatic([{ ...HOOK, isOff: true }])
  }
  fixture.publish(2)
  await fixture.pass(120)
  expect(fixture.sent.map(({ by }) => by === sender)).toEqual([true, false])
  expect(fixture.waiting).toEqual([0, 0])
})
