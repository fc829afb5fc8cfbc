import { expect, test } from 'vitest'
import { parseConfigGroup, parseDataId } from '../../../src/core/config/ids.ts'
import type { ConfigReader } from '../../../src/core/config/state.ts'
import { PUBLIC_NAMESPACE } from '../../../src/core/registry/ids.ts'
import type { WatchedConfig } from '../../../src/engine/config/listener.ts'
import { millis, type Millis } from '../../../src/kernel/brand.ts'
import { SimClock } from '../../sim/clock.ts'
import { LISTENS, listenersWith } from '../configs.ts'

const READER: ConfigReader = { address: '10.0.0.9', tag: '', isTagRequired: false }
const HOLD = millis(60_000)

function watch(count: number): readonly WatchedConfig[] {
  return Array.from({ length: count }, (_, i) => {
    return {
      ref: {
        namespace: PUBLIC_NAMESPACE,
        group: parseConfigGroup('G'),
        dataId: parseDataId(`d${i}`),
      },
      md5: '',
    }
  })
}

test('at the memory limit, the client that watches the most configs is evicted', () => {
  const listeners = listenersWith(90_000)
  const ended: string[] = []
  const add = (name: string, count: number): void => {
    listeners.wait(LISTENS, { reader: READER, watched: watch(count) }, HOLD, () => ended.push(name))
  }
  add('few', 10)
  add('most', 70)
  add('many', 50)
  expect(ended).toEqual(['most'])
  expect(listeners.bytes).toBeLessThan(90_000)

  expect(() => add('greedy', 90)).toThrow('config.watched_bytes')
  expect(ended).toEqual(['most'])
  expect(listeners.waiting).toBe(2)
})

test('near the memory limit, long lists are rejected before parsing', () => {
  const listeners = listenersWith(90_000)
  listeners.checkListSize(Infinity)
  listeners.wait(LISTENS, { reader: READER, watched: watch(124) }, HOLD, () => undefined)
  expect(() => listeners.checkListSize(20_000)).toThrow('config.watched_bytes')
  listeners.checkListSize(10_000)
})

test('notifies many listeners in batches, once each, and skips disconnected ones', () => {
  const clock = new SimClock()
  let spentMs = 0
  const now = (): Millis => millis(clock.now() + spentMs)
  const listeners = listenersWith(2 ** 30, {
    now,
    wall: now,
    after: clock.after.bind(clock),
  })
  const answers: (WatchedConfig | undefined)[][] = Array.from({ length: 120 }, () => [])
  const [watched] = watch(1)
  if (watched === undefined) throw new Error('one is watched')
  const waits = answers.map((got) => {
    return listeners.wait(
      LISTENS,
      { reader: READER, watched: [{ ...watched, md5: 'old' }] },
      HOLD,
      (change) => {
        got.push(change)
        // One fiftieth of the time budget for responses per event-loop iteration.
        spentMs += 0.04
      },
    )
  })
  listeners.notifyChange(watched.ref)
  expect(answers.filter((got) => got.length > 0)).toHaveLength(50)
  waits.at(-1)?.[Symbol.dispose]()
  listeners.notifyChange(watched.ref)
  expect(listeners.waiting).toBe(69)
  clock.pass(0)
  expect(answers.map((got) => got.length)).toEqual([...Array.from({ length: 119 }, () => 1), 0])
  expect(listeners.waiting).toBe(0)
})
