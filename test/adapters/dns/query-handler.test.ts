import { expect, onTestFinished, test, vi } from 'vitest'
import { QueryHandler, type QueryHandlerDeps } from '../../../src/adapters/dns/query-handler.ts'
import { EDE } from '../../../src/core/dns/protocol.ts'

const [UDP, TCP] = [0, 1] as const
const SERVFAIL_BYTES = 20
const ANSWER_BYTES = 40

/** Returns a handler whose responder knows no roles, and the lengths of the responses sent. */
function setUp(proto: QueryHandlerDeps['proto']) {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const responder = {
    client: {},
    ede: EDE.ROLES_UNKNOWN as number,
    respond: (): number => (responder.ede === EDE.NONE ? ANSWER_BYTES : SERVFAIL_BYTES),
  }
  const counters = { count: vi.fn<() => void>(), countBatch: () => {}, add: vi.fn<() => void>() }
  const reader = { enter: () => undefined, leave: () => undefined }
  const deps = { proto, responder, counters, reader }
  const handler = new QueryHandler(deps as unknown as QueryHandlerDeps)
  const sent: number[] = []
  const end = (length: number): void => void sent.push(length)
  const ask = (): void => {
    handler.answer({ message: new Uint8Array(12), started: 0, begin: () => 0, end })
  }
  return { responder, counters, sent, ask }
}

test('SERVFAIL for unknown roles comes late, so that the answer of another member wins', () => {
  const { counters, sent, ask } = setUp(UDP)
  ask()
  expect(sent).toEqual([])
  vi.runAllTimers()
  expect(sent).toEqual([SERVFAIL_BYTES])
  expect(counters.count).toHaveBeenCalledOnce()
})

test('a held query gets the answer if the roles are known by then', () => {
  const { responder, sent, ask } = setUp(UDP)
  ask()
  responder.ede = EDE.NONE
  vi.runAllTimers()
  expect(sent).toEqual([ANSWER_BYTES])
})

test('at most 1,000 queries are held at a time', () => {
  const { sent, ask } = setUp(UDP)
  for (const answered of [0, 1_001]) {
    for (let count = 0; count < 1_001; count++) ask()
    expect(sent).toHaveLength(answered + 1)
    vi.runAllTimers()
  }
})

test('a query over TCP is not held', () => {
  const { sent, ask } = setUp(TCP)
  ask()
  expect(sent).toEqual([SERVFAIL_BYTES])
})
