import { expect, test } from 'vitest'
import type { Finding, Opinion } from '../../../src/core/health/opinions.ts'
import { instanceRecordKey } from '../../../src/core/registry/storage-format.ts'
import type { ProbeTarget } from '../../../src/engine/health/check-targets.ts'
import { NO_OPINION, SecondOpinions } from '../../../src/engine/health/second-opinions.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'

type Receiver = (text: string, from: string) => void

const TIMEOUT = { outcome: 'failed', error: 'timeout' } as const

function start() {
  const target = {
    ref: ref('web'),
    key: instance(1).key,
    check: { checker: { type: 'TCP', timeoutMs: 1_000 } },
  } as ProbeTarget
  let receive: Receiver | undefined
  const deps = {
    clock: new SimClock(),
    queries: {
      self: 'a',
      others: ['b', 'c'],
      handle: (_topic: string, receiver: Receiver) => (receive = receiver),
    },
    awaited: () => ['a', 'b', 'c'],
    targets: { find: () => target },
    cutOff: { mergeReport: () => undefined },
  }
  const opinions = new SecondOpinions(
    deps as unknown as ConstructorParameters<typeof SecondOpinions>[0],
  )
  const path = instanceRecordKey(target.ref, target.key)
  const reply = (from: string, finding: Finding) =>
    receive?.(JSON.stringify({ findings: [{ path, ...finding }] }), from)
  const heard: Opinion[] = []
  const ask = () => opinions.ask(target, TIMEOUT, -1, (all) => heard.push(...all))
  return { ask, reply, heard }
}

test("a busy peer's reply does not hide the next peer's success", () => {
  const { ask, reply, heard } = start()
  ask()
  reply('b', NO_OPINION)
  reply('c', { outcome: 'passed', error: '' })
  expect(heard.at(-1)).toMatchObject({ member: 'c', outcome: 'passed' })
})

test.each([
  [1, true],
  [2, false],
])('findings that have answered %i checks answer the next one too: %s', (count, isAnswered) => {
  const { ask, reply, heard } = start()
  for (let i = 0; i < count; i++) ask()
  for (const peer of ['b', 'c']) reply(peer, TIMEOUT)
  heard.length = 0
  ask()
  expect(heard.length > 0).toBe(isAnswered)
})
