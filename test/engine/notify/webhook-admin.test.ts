import { expect, test } from 'vitest'
import type { WebhookResponse } from '../../../src/core/notify/webhook-response.ts'
import { WebhookAdmin } from '../../../src/engine/notify/webhook-admin.ts'
import { GOOD, HOOK, NotifierFixture, textsOf } from './notifier-fixture.ts'

const BROKEN: WebhookResponse = { status: 500, text: '' }
/** `WebhookAdmin` only passes a grant on to the audit log. */
const GRANT = undefined as never

type Handler = (text: string) => string | undefined

/** Returns the members `a`, which delivers, and `b`. Their receiver gives `receiver.response`. */
function createCluster() {
  const fixture = new NotifierFixture([])
  const receiver: { response: WebhookResponse | Promise<WebhookResponse> } = { response: GOOD }
  fixture.answer = () => receiver.response
  const handlers = new Map<string, Handler>()
  const createMember = (self: string, other: string) => {
    const notifier = fixture.add(self, true)
    const send = (topic: string, text: string) => handlers.get(`${other} ${topic}`)?.(text)
    const queries = {
      others: [other],
      handle: (topic: string, handler: Handler) => handlers.set(`${self} ${topic}`, handler),
      notify: (_to: string, topic: string, text: string) => send(topic, text),
      query: async (topic: string, text: string) => ({ answers: [send(topic, text)], silent: [] }),
    }
    const admin = new WebhookAdmin({
      notifier,
      webhooks: { sender: self, post: async () => receiver.response },
      clock: fixture.clock,
      audit: { log: () => undefined } as never,
      queries: queries as never,
      networks: [],
    })
    return {
      notifier,
      test: () => admin.test(GRANT, HOOK.name),
      stats: async () => (await admin.list(GRANT)).hooks[0]?.counts,
    }
  }
  return { fixture, receiver, a: createMember('a', 'b'), b: createMember('b', 'a') }
}

test('every member lists the latest test, which counts as no delivery', async () => {
  const { fixture, receiver, a, b } = createCluster()
  receiver.response = BROKEN
  await a.test()
  const failed = { lastTest: { fault: 'status 500' }, failed: 0, fault: undefined }
  expect([await a.stats(), await b.stats()]).toMatchObject([failed, failed])
  await fixture.pass(1)
  receiver.response = GOOD
  await b.test()
  const passed = { lastTest: { at: fixture.clock.wall(), fault: undefined }, sent: 0 }
  expect([await a.stats(), await b.stats()]).toMatchObject([passed, passed])
})

test('a test says nothing about another URL, even if it ends after the change', async () => {
  const { receiver, a } = createCluster()
  await a.test()
  const late = Promise.withResolvers<WebhookResponse>()
  receiver.response = late.promise
  const running = a.test()
  a.notifier.setStatic([{ ...HOOK, url: 'http://127.0.0.1:2/' }])
  late.resolve(GOOD)
  await running
  expect(await a.stats()).toHaveProperty('lastTest', undefined)
})

test.for([
  { title: 'ends the backoff of all members', failure: BROKEN, delivered: 1 },
  { title: 'respects Retry-After', failure: { ...BROKEN, retryAfterMs: 600_000 }, delivered: 0 },
])('a passed test $title', async ({ failure, delivered }) => {
  const { fixture, receiver, a, b } = createCluster()
  receiver.response = failure
  fixture.publish(1)
  // Only `a` has tried so far. After its third attempt, it pauses for 20 s.
  await fixture.pass(22)
  receiver.response = GOOD
  await b.test()
  await fixture.pass(2)
  expect(textsOf(fixture)).toHaveLength(delivered)
  expect((await a.stats())?.waiting).toBe(1 - delivered)
})
