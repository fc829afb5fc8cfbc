import { expect, test } from 'vitest'
import type { EventNotification } from '../../../src/core/notify/notification.ts'
import { WebhookOutbox, OUTBOX_SIZE_MAX } from '../../../src/core/notify/outbox.ts'
import { buildNotification } from './build.ts'

test('batches concurrent events after 2 s, and sends the next message 5 s later', () => {
  const outbox = new WebhookOutbox()
  const [a, b, c] = ['a', 'b', 'c'].map((name) => buildNotification({ name }))
  if (a === undefined || b === undefined || c === undefined) throw new Error()
  outbox.add(a, 0)
  outbox.add(b, 1_500)
  expect(outbox.nextBatch(1_999)).toBe(undefined)
  expect(outbox.nextBatch(2_000)).toEqual({ number: 1, notifications: [a, b] })
  outbox.markDelivered(2_100)
  outbox.add(c, 2_200)
  expect(outbox.nextBatch(7_099)).toBe(undefined)
  expect(outbox.nextBatch(7_100)).toEqual({ number: 2, notifications: [c] })
})

test('sends the next message at once if the backlog exceeds one message', () => {
  const outbox = new WebhookOutbox()
  for (let at = 0; at < 1_200; at++) outbox.add(buildNotification({ at }), 0)
  const sizes = [2_000, 2_000, 2_000, 7_000].map((now) => {
    const size = outbox.nextBatch(now)?.notifications.length
    if (size !== undefined) outbox.markDelivered(now)
    return size
  })
  expect(sizes).toEqual([500, 500, undefined, 200])
})

test('retries a failed message unchanged, with backoff, until it is delivered', () => {
  const outbox = new WebhookOutbox()
  outbox.add(buildNotification(), 0)
  const tries: number[] = []
  for (let second = 0; second < 1_300; second++) {
    const batch = outbox.nextBatch(second * 1_000)
    if (batch === undefined) continue
    tries.push(second)
    expect(batch).toEqual({ number: 1, notifications: [buildNotification()] })
    if (second === 2) outbox.add(buildNotification({ name: 'late' }), 2_000)
    outbox.markFailed(second * 1_000)
  }
  expect(tries).toEqual([2, 7, 17, 37, 77, 157, 317, 617, 917, 1_217])
  outbox.markDelivered(1_300_000)
  expect(outbox.nextBatch(1_305_000)?.notifications).toEqual([buildNotification({ name: 'late' })])
})

/** Runs the outbox until it is empty, and returns the second in which each notice was delivered. */
function drain(
  outbox: WebhookOutbox,
  isAccepted: (notices: readonly EventNotification[], second: number) => boolean,
): {
  delivered: Map<EventNotification, number>
  givenUp: Map<EventNotification, number>
  requests: number
} {
  const result = {
    delivered: new Map<EventNotification, number>(),
    givenUp: new Map<EventNotification, number>(),
    requests: 0,
  }
  for (let second = 0; outbox.waiting > 0 && second < 7_200; second++) {
    const now = second * 1_000
    const notices = outbox.nextBatch(now)?.notifications
    if (notices === undefined) continue
    result.requests++
    expect(outbox.notifications).toHaveLength(outbox.waiting)
    const isDelivered = isAccepted(notices, second)
    if (isDelivered) for (const sent of notices) result.delivered.set(sent, second)
    const givenUp = isDelivered ? outbox.markDelivered(now) : outbox.rejected(now)
    for (const lost of givenUp) result.givenUp.set(lost, second)
  }
  return result
}

function outboxWith(notices: readonly EventNotification[]): WebhookOutbox {
  const outbox = new WebhookOutbox()
  for (const added of notices) outbox.add(added, 0)
  return outbox
}

test.each([0, 250, 499])('only the rejected notice at index %i of 500 is given up', (index) => {
  const all = Array.from({ length: 500 }, (_, i) =>
    buildNotification({ name: i === index ? 'bad' : `${i}` }),
  )
  const outbox = outboxWith(all)
  const { delivered, givenUp, requests } = drain(outbox, (notices) =>
    notices.every(({ name }) => name !== 'bad'),
  )
  expect([...delivered.keys()]).toEqual(all.toSpliced(index, 1))
  expect(Math.max(...delivered.values())).toBeLessThan(100)
  expect([...givenUp.keys()]).toEqual([all[index]])
  expect(Math.min(...givenUp.values())).toBeGreaterThanOrEqual(50 * 60)
  expect(requests).toBeLessThan(40)
  expect([outbox.waiting, outbox.dropped]).toEqual([0, 1])
})

test('a later notice does not wait for a rejected one, which keeps its message number', () => {
  const bad = buildNotification({ name: 'bad' })
  const good = buildNotification({ name: 'good' })
  const outbox = outboxWith([bad])
  outbox.nextBatch(2_000)
  outbox.rejected(2_000)
  outbox.add(good, 3_000)
  expect(outbox.nextBatch(7_000)?.notifications).toEqual([good])
  outbox.markDelivered(7_000)
  expect(outbox.nextBatch(12_000)).toEqual({ number: 1, notifications: [bad] })
})

test('nothing is lost or reordered if a webhook rejects everything for ten minutes', () => {
  const all = [
    buildNotification({ event: 'service_down' }),
    buildNotification({ event: 'service_up' }),
    buildNotification({ name: 'b' }),
  ]
  const { delivered } = drain(outboxWith(all), (_, second) => second > 600)
  expect([...delivered.keys()]).toEqual(all)
})

test('a rejected "down" is not delivered after the "up" of the same service', () => {
  const down = buildNotification({ event: 'service_down' })
  const up = buildNotification({ event: 'service_up' })
  const { delivered, givenUp } = drain(outboxWith([down, up]), (_, second) => second > 10)
  expect([[...delivered.keys()], [...givenUp.keys()]]).toEqual([[up], [down]])
})

test('rejected notices that another member has delivered are not retried', () => {
  const all = [buildNotification({ name: 'a' }), buildNotification({ name: 'b' })]
  const outbox = outboxWith(all)
  for (const now of [2_000, 7_000]) {
    outbox.nextBatch(now)
    outbox.rejected(now)
  }
  outbox.remove(new Set(all))
  expect([outbox.nextBatch(60_000), outbox.waiting]).toEqual([undefined, 0])
})

test('on overflow the oldest notifications are dropped and counted', () => {
  const outbox = new WebhookOutbox()
  for (let at = 0; at < OUTBOX_SIZE_MAX + 5; at++) outbox.add(buildNotification({ at }), 0)
  expect([outbox.waiting, outbox.dropped, outbox.notifications[0]?.at]).toEqual([
    OUTBOX_SIZE_MAX,
    5,
    5,
  ])
})

test('does not send notifications that another member has delivered', () => {
  const outbox = new WebhookOutbox()
  const a = buildNotification({ name: 'a' })
  const b = buildNotification({ name: 'b' })
  outbox.add(a, 0)
  outbox.add(b, 0)
  outbox.nextBatch(2_000)
  outbox.remove(new Set([a]))
  expect(outbox.nextBatch(2_000)).toEqual({ number: 2, notifications: [b] })
  outbox.remove(new Set([b]))
  expect([outbox.nextBatch(9_000), outbox.waiting]).toEqual([undefined, 0])
})
