import { expect, test } from 'vitest'
import { CheckQueue, type CheckPath } from '../../../src/core/health/check-queue.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'

function path(namespace: string, service: string, lane: Partial<CheckPath> = {}): CheckPath {
  return { namespace, service, reportsRole: false, isHanging: false, ...lane }
}

/** A queue with a number of slots, whose checks are their own paths. */
function withSlots(slots: number) {
  const queue = new CheckQueue<CheckPath>()
  const running: { readonly at: CheckPath; readonly free: () => void }[] = []
  const add = (at: CheckPath, count = 1): void => {
    for (let i = 0; i < count; i++) queue.add(at, at)
  }
  const start = (max = Infinity): readonly CheckPath[] => {
    const started: CheckPath[] = []
    for (const at of queue.admit(() => (started.length < max ? slots - running.length : 0))) {
      started.push(at)
      running.push({ at, free: queue.occupy(at) })
    }
    return started
  }
  return { queue, running, add, start }
}

test('namespaces take turns, then the lanes of a namespace, then the services of a lane', () => {
  const { add, start } = withSlots(1_000)
  add(path('a', 'a1'), 50)
  add(path('a', 'a2'), 50)
  add(path('a', 'db', { reportsRole: true }), 50)
  add(path('b', 'b1'), 50)
  const order = start(8).map(({ service }) => service)
  expect(order).toEqual(['a1', 'b1', 'db', 'b1', 'a2', 'b1', 'db', 'b1'])
})

test.each([
  ['namespace', path('b', 'other')],
  ['lane', path('a', 'other', { reportsRole: true })],
])('checks that never end leave slots for another %s', (_, other) => {
  const { queue, running, add, start } = withSlots(100)
  for (let i = 0; i < 200; i++) add(path('a', `s${i}`))
  expect(start().length).toBe(77)
  expect(queue.hasRoom(path('a', 'new'), 100 - running.length)).toBe(false)
  expect(queue.hasRoom(other, 100 - running.length)).toBe(true)
  add(other)
  expect(start()).toEqual([other])
})

test('a namespace that came first gives up slots until the busy namespaces have equal parts', () => {
  const { running, add, start } = withSlots(1_000)
  add(path('a', 's'), 5_000)
  start()
  for (const namespace of ['b', 'c']) add(path(namespace, 's'), 5_000)
  for (let i = 0; i < 4_000; i++) {
    start()
    running.shift()?.free()
  }
  const parts = Map.groupBy(running, ({ at }) => at.namespace)
  expect(parts.size).toBe(3)
  for (const { length } of parts.values()) expect(Math.abs(length - 286)).toBeLessThan(10)
})

test.each([1, 2, 7, 100])(
  'with %i slots, every check starts once and none exceeds them',
  (slots) => {
    const rng = new SeededRng(slots)
    const below = (bound: number): number => Math.floor(rng.f64() * bound)
    const { queue, running, add, start } = withSlots(slots)
    const added: CheckPath[] = []
    const started: CheckPath[] = []
    for (let step = 0; step < 5_000; step++) {
      const arrivals = step < 500 ? 3 : 0
      for (let i = 0; i < arrivals; i++) {
        const lane = { reportsRole: below(2) === 0, isHanging: below(2) === 0 }
        const at = path(`n${below(3)}`, `s${below(5)}`, lane)
        added.push(at)
        add(at)
      }
      started.push(...start())
      expect(running.length).toBeLessThanOrEqual(slots)
      running.splice(below(running.length), 1)[0]?.free()
    }
    expect(started.length).toBe(added.length)
    expect(new Set(started).size).toBe(added.length)
    expect([queue.isEmpty, ...queue.oldest()]).toEqual([true])
  },
)
