import { expect, test } from 'vitest'
import type { Finding, Opinion } from '../../../src/core/health/opinions.ts'
import { instanceRecordKey } from '../../../src/core/registry/storage-format.ts'
import type { ProbeTarget } from '../../../src/engine/health/check-targets.ts'
import { NO_OPINION, SecondOpinions } from '../../../src/engine/health/second-opinions.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'

type Receiver = (text: string, from: string) => void

test("a busy peer's reply does not hide the next peer's success", () => {
  const target = {
    ref: ref('web'),
    key: instance(1).key,
    check: { checker: { timeoutMs: 1_000 } },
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
  using opinions = new SecondOpinions(
    deps as unknown as ConstructorParameters<typeof SecondOpinions>[0],
  )
  const path = instanceRecordKey(target.ref, target.key)
  const reply = (from: string, finding: Finding) =>
    receive?.(JSON.stringify({ findings: [{ path, ...finding }] }), from)
  const heard: Opinion[] = []
  opinions.ask(target, { outcome: 'failed', error: 'timeout' }, 0, (all) => heard.push(...all))
  reply('b', NO_OPINION)
  reply('c', { outcome: 'passed', error: '' })
  expect(heard.at(-1)).toMatchObject({ member: 'c', outcome: 'passed' })
})
