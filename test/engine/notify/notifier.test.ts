import { expect, test } from 'vitest'
import { deliveryKeyOf } from '../../../src/core/notify/delivery-log.ts'
import {
  decodeNotification,
  encodeNotification,
  outageKey,
  outboxKey,
} from '../../../src/core/notify/storage-format.ts'
import { DEFAULT_SETTINGS } from '../../../src/core/registry/state.ts'
import { buildNotification } from '../../core/notify/build.ts'
import { ref } from '../../core/registry/build.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { GOOD, HOOK, ONE, unhealthy, textsOf, TWO, NotifierFixture } from './notifier-fixture.ts'

test('notifies when the last healthy instance is gone and when one is back', async () => {
  const fixture = new NotifierFixture()
  fixture.put(ONE, 'registered')
  fixture.put(TWO, 'registered')
  fixture.put(unhealthy(ONE), 'silent')
  await fixture.pass(60)
  expect(fixture.sent).toEqual([])
  fixture.put(unhealthy(TWO), 'silent')
  fixture.remove(ONE)
  fixture.remove(TWO)
  await fixture.pass(60)
  expect(textsOf(fixture)).toEqual([
    'orders has no healthy instance (last: 10.0.0.2:8080): heartbeats have stopped',
  ])
  fixture.put(ONE, 'registered')
  await fixture.pass(60)
  expect(textsOf(fixture).slice(1)).toEqual(['orders has a healthy instance again'])
})

test('a new service whose instance is pending causes no notification', async () => {
  const fixture = new NotifierFixture()
  const pending = { ...ONE, healthy: false, down: 'checks', pending: true } as const
  fixture.put(pending, 'registered')
  fixture.put({ ...pending, failure: 'refused' }, 'checks_failed')
  await fixture.pass(55)
  fixture.put(ONE, 'recovered')
  await fixture.pass(60)
  expect(fixture.sent).toEqual([])
})

test('each name of a database is reported by itself, with the reason for its status', async () => {
  const fixture = new NotifierFixture()
  const routes = { 'dns.route': 'role=primary', 'dns.name.orders-read': 'role=replica' }
  const settings = { ...DEFAULT_SETTINGS, metadata: new Map(Object.entries(routes)) }
  fixture.registry.commit([{ kind: 'service_put', ref: ref('orders'), settings, declared: true }])
  fixture.put(TWO, 'registered')
  for (const role of ['replica', 'primary'] as const) {
    fixture.registry.commitRoles([{ ref: ref('orders'), roles: new Map([[TWO.key, role]]) }])
    await fixture.pass(30)
  }
  expect(textsOf(fixture)).toEqual([
    'orders has no healthy instance: no server is confirmed as the primary',
    'orders has a healthy instance again',
    'orders-read of orders has no healthy instance: no healthy server is confirmed as a replica',
  ])
})

test('a restart within 10 s causes no notification', async () => {
  const fixture = new NotifierFixture()
  fixture.put(ONE, 'registered')
  fixture.remove(ONE)
  await fixture.pass(8)
  fixture.put(ONE, 'registered')
  await fixture.pass(60)
  expect(fixture.sent).toEqual([])
})

test('simultaneous events are batched into one message', async () => {
  const fixture = new NotifierFixture()
  const names = Array.from({ length: 300 }, (_, i) => `service-${i}`)
  for (const name of names) fixture.put(ONE, 'registered', name)
  for (const name of names) fixture.remove(ONE, name)
  await fixture.pass(60)
  expect(fixture.sent.map(({ events }) => events.length)).toEqual([300])
})

test('an outage names the cause of the last failed check', async () => {
  const fixture = new NotifierFixture()
  fixture.put(ONE, 'registered')
  fixture.put({ ...unhealthy(ONE), down: 'checks', failure: 'status_503' }, 'checks_failed')
  await fixture.pass(60)
  expect(textsOf(fixture).join()).toContain('health checks are failing (last check: HTTP 503)')
})

test('reports a flapping instance', async () => {
  const fixture = new NotifierFixture()
  fixture.put(TWO, 'registered')
  for (let i = 0; i < 6; i++) {
    fixture.put(ONE, 'recovered')
    await fixture.pass(20)
    fixture.put(unhealthy(ONE), 'silent')
    await fixture.pass(20)
  }
  expect(textsOf(fixture)).toEqual(['10.0.0.1:8080 of orders is flapping: heartbeats have stopped'])
})

test('retries a failing webhook and logs the failure and the recovery', async () => {
  const fixture = new NotifierFixture()
  let isDown = true
  fixture.answer = () => (isDown ? { status: 302, text: 'elsewhere' } : GOOD)
  fixture.publish(1)
  await fixture.pass(20)
  expect(fixture.log).toEqual(['notify_failed', 'notify_failed', 'notify_failed'])
  isDown = false
  await fixture.pass(60)
  expect(textsOf(fixture)).toEqual([
    'config app.yaml (group shop, namespace prod) was published by alice',
  ])
  expect(fixture.log.at(-1)).toBe('notify_works')
})

test('in a cluster only one member sends notifications', async () => {
  const fixture = new NotifierFixture(['a', 'b', 'c'])
  fixture.publish(1)
  fixture.put(ONE, 'registered')
  fixture.remove(ONE)
  await fixture.pass(60)
  fixture.publish(2)
  await fixture.pass(60)
  expect(textsOf(fixture)).toHaveLength(3)
  expect(new Set(fixture.sent.map(({ by }) => by)).size).toBe(1)
})

test('if the sender dies, another member sends only the undelivered notifications', async () => {
  const fixture = new NotifierFixture(['a', 'b', 'c'])
  fixture.publish(1)
  await fixture.pass(60)
  const [sender = ''] = fixture.sent.map(({ by }) => by)
  fixture.answer = () => new Promise(() => undefined)
  fixture.publish(2)
  await fixture.pass(10)
  fixture.answer = () => GOOD
  fixture.kill(sender)
  fixture.note(sender, 'silent')
  await fixture.pass(90)
  expect(fixture.sent.map(({ by }) => by === sender)).toEqual([true, false, false])
  expect(textsOf(fixture).slice(1)).toEqual([
    'config app.yaml (group shop, namespace prod) was published by alice',
    `member ${sender} is unreachable`,
  ])
})

test('if the sender cannot reach the webhook, another member delivers', async () => {
  const fixture = new NotifierFixture(['a', 'b', 'c'])
  fixture.publish(1)
  await fixture.pass(60)
  const [sender = ''] = fixture.sent.map(({ by }) => by)
  fixture.answer = (by) => (by === sender ? { status: 0, text: 'no connection' } : GOOD)
  fixture.publish(2)
  await fixture.pass(45)
  expect(fixture.sent.map(({ by }) => by === sender)).toEqual([true, false])
  await fixture.pass(600)
  expect(fixture.sent).toHaveLength(2)
  expect(fixture.waiting).toEqual([0, 0, 0])
})

test("a member that lacks the webhook's secret defers to its peers", async () => {
  const fixture = new NotifierFixture(['a', 'b'])
  fixture.publish(1)
  await fixture.pass(60)
  const [sender = ''] = fixture.sent.map(({ by }) => by)
  fixture.kill(sender)
  fixture.add(sender, true).setStatic([])
  fixture.publish(2)
  await fixture.pass(60)
  expect(fixture.sent.map(({ by }) => by === sender)).toEqual([true, false])
})

test('a restarted member does not repeat notifications that its peers sent', async () => {
  const fixture = new NotifierFixture(['a', 'b'])
  fixture.note('c', 'silent')
  await fixture.pass(600)
  expect(textsOf(fixture)).toEqual(['member c is unreachable'])
  for (const name of ['a', 'b']) {
    // Rolling restart, as in an upgrade.
    fixture.kill(name)
    await fixture.pass(30)
    fixture
      .add(name, true)
      .recordEvent('member', 'silent', { namespace: '', group: '', name: 'c' }, {})
    await fixture.pass(600)
  }
  expect(textsOf(fixture)).toEqual(['member c is unreachable'])
})

test('events that a member missed during its restart are still delivered', async () => {
  const fixture = new NotifierFixture(['a', 'b', 'c'])
  fixture.publish(1)
  await fixture.pass(60)
  const [sender = ''] = fixture.sent.map(({ by }) => by)
  fixture.publish(2)
  // The restart is too fast for the peers to detect.
  fixture.kill(sender)
  fixture.add(sender, true)
  await fixture.pass(60)
  expect(fixture.sent.map(({ by, events }) => [by, events.length])).toEqual([
    [sender, 1],
    [sender, 1],
  ])
})

test('nothing is queued without webhooks', async () => {
  const fixture = new NotifierFixture()
  const notifier = fixture.add('b', false)
  notifier.setStatic([])
  fixture.publish(1)
  await fixture.pass(5)
  expect(notifier.stats).toEqual([])
})

test('simultaneous retries by several members deliver only once', async () => {
  const fixture = new NotifierFixture(['a', 'b', 'c'])
  await fixture.pass(60)
  // All members retry 65 s later.
  const back = fixture.clock.now() + 62_000
  fixture.answer = () => (fixture.clock.now() < back ? { status: 500, text: '' } : GOOD)
  fixture.publish(1)
  await fixture.pass(600)
  expect(textsOf(fixture)).toHaveLength(1)
  expect(fixture.waiting).toEqual([0, 0, 0])
})

test('members exchange no duplicates while a webhook fails', async () => {
  const fixture = new NotifierFixture(['a', 'b'])
  fixture.answer = () => ({ status: 500, text: '' })
  fixture.put(ONE, 'registered')
  for (let i = 0; i < 2; i++) {
    fixture.remove(ONE)
    await fixture.pass(60)
    fixture.put(ONE, 'registered')
    await fixture.pass(60)
  }
  await fixture.pass(1_800)
  expect(fixture.waiting).toEqual([4, 4])
  fixture.answer = () => GOOD
  await fixture.pass(600)
  expect(textsOf(fixture)).toHaveLength(4)
  expect(fixture.waiting).toEqual([0, 0])
})

test('events from a time without webhooks do not hide a later outage', async () => {
  const fixture = new NotifierFixture()
  const notifier = fixture.add('b', false)
  fixture.kill('a')
  fixture.put(ONE, 'registered')
  fixture.remove(ONE)
  await fixture.pass(30)
  notifier.setStatic([])
  fixture.put(ONE, 'registered')
  await fixture.pass(30)
  notifier.setStatic([HOOK])
  fixture.remove(ONE)
  await fixture.pass(60)
  expect(textsOf(fixture)).toHaveLength(2)
})

test.each(['a', 'b'])('each event is sent once even if the clock of %s is wrong', async (name) => {
  const fixture = new NotifierFixture(['a', 'b'])
  fixture.ahead.set(name, 3_600_000)
  // Wait, because events right after a start may already have been sent by peers.
  await fixture.pass(60)
  fixture.publish(1)
  fixture.put(ONE, 'registered')
  fixture.remove(ONE)
  await fixture.pass(600)
  expect(textsOf(fixture)).toHaveLength(2)
  expect(fixture.waiting).toEqual([0, 0])
})

test('reports the next outage after the clock was set back', async () => {
  const fixture = new NotifierFixture(['a', 'b'])
  for (let i = 1; i <= 2; i++) {
    fixture.put(ONE, 'registered')
    await fixture.pass(60)
    fixture.remove(ONE)
    await fixture.pass(60)
    expect(textsOf(fixture)).toHaveLength(2 * i - 1)
    fixture.clock.stepWall(-3_600_000)
  }
})

test.each(['a', 'b'])(
  'a flapping instance is reported once, even if %s restarted',
  async (name) => {
    const fixture = new NotifierFixture(['a', 'b'])
    fixture.put(TWO, 'registered')
    for (let i = 0; i < 5; i++) {
      fixture.put(ONE, 'recovered')
      await fixture.pass(20)
      fixture.put(unhealthy(ONE), 'silent')
      await fixture.pass(70)
      if (i > 0) continue
      fixture.kill(name)
      fixture.add(name, true)
    }
    expect(textsOf(fixture)).toEqual([
      '10.0.0.1:8080 of orders is flapping: heartbeats have stopped',
    ])
  },
)

test('skips corrupt stored entries', async () => {
  const fixture = new NotifierFixture()
  const keys = [outageKey(ref('orders')), outboxKey({ webhook: 'team', number: 1 })]
  const damaged = '{"event":"service_down","isDown":true}'
  const copy = new MemoryEphemeralStore(new Map(keys.map((key) => [key, damaged])))
  const { stats } = fixture.add('b', false, copy)
  expect(stats).toMatchObject([{ waiting: 0 }])
  await fixture.pass(60)
  expect(fixture.sent).toEqual([])
})

test('reports a role conflict once per cluster, and unknown roles do not end it', async () => {
  const fixture = new NotifierFixture(['a', 'b'])
  const setRole = async (role: 'superseded' | 'contested' | 'replica' | undefined) => {
    const roles = role && new Map([[ONE.key, role]])
    fixture.registry.commitRoles([{ ref: ref('orders'), roles }])
    await fixture.pass(60)
  }
  fixture.put(ONE, 'registered')
  await setRole('superseded')
  await setRole(undefined)
  expect(textsOf(fixture)).toEqual([
    '10.0.0.1:8080 of orders was superseded but claims to be primary',
  ])
  await setRole('contested')
  await setRole('replica')
  expect(textsOf(fixture).slice(1)).toEqual([
    'no superseded instance of orders claims to be primary any more',
    'orders has several primaries, so DNS returns none; see cairn primary',
    'orders no longer has several primaries',
  ])
})

test('the last instance is stored, but does not affect deduplication between members', () => {
  const about = buildNotification({ trigger: { ip: '10.0.0.1', port: 80 }, cause: 'silent' })
  expect(deliveryKeyOf(about, 0)).toEqual(deliveryKeyOf(buildNotification(), 0))
  expect(decodeNotification(encodeNotification(about))).toMatchObject([about])
})
