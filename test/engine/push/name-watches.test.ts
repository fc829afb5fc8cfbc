import { expect, test } from 'vitest'
import { PUBLIC_NAMESPACE } from '../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { ReadServices } from '../../../src/engine/auth/actions.ts'
import { Deliveries } from '../../../src/engine/push-delivery.ts'
import { FuzzyWatches, type WatchableName } from '../../../src/engine/push/fuzzy-watches.ts'
import { BackgroundIterator } from '../../../src/engine/push/background-iterator.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { SimClock } from '../../sim/clock.ts'

const named = (n: number): WatchableName => {
  return { namespace: PUBLIC_NAMESPACE, group: 'G', name: `s${n}`, key: `s${n}` }
}

test('a new pattern scans 5,000 names per tick, and none if it is cancelled', () => {
  const clock = new SimClock()
  let seen = 0
  const names = new FuzzyWatches<ReadServices>(
    new Deliveries(clock, new SeededRng(1)),
    new BackgroundIterator(clock),
    {
      count: () => 20_000,
      *list() {
        for (let n = 0; n < 20_000; n++) {
          seen++
          yield named(n)
        }
      },
    },
  )
  const action = { action: 'list', namespace: PUBLIC_NAMESPACE, group: undefined } as const
  const pushed: string[] = []
  const watch = (end: string): Disposable =>
    names.watch(internalGrant(action), {
      pattern: { text: end, matches: (_, name) => name.endsWith(end) },
      received: new Set(),
      isInitializing: false,
      push: ({ changes }) => pushed.push([...changes.keys()].join(' ')),
    })
  for (let n = 0; n < 1_000; n++) watch(`${n}`)[Symbol.dispose]()
  expect(seen).toBe(0)
  watch('9999')
  clock.pass(10)
  expect(seen).toBeLessThanOrEqual(5_001)
  names.update(named(9_999), false)
  names.update(named(99_999), true)
  expect(pushed).toEqual([])
  clock.pass(50)
  expect(pushed).toEqual(['s99999 s19999'])
})

test('limits the number of patterns per client', () => {
  const clock = new SimClock()
  const names = new FuzzyWatches<ReadServices>(
    new Deliveries(clock, new SeededRng(1)),
    new BackgroundIterator(clock),
    { count: () => 0, list: () => [] },
  )
  const action = { action: 'list', namespace: PUBLIC_NAMESPACE, group: undefined } as const
  const watch = (client: string, text: string): Disposable =>
    names.watch(internalGrant(action, client), {
      pattern: { text, matches: () => false },
      received: new Set(),
      isInitializing: false,
      push: () => undefined,
    })
  const own = Array.from({ length: 50 }, (_, n) => watch('a', `${n}`))
  expect(() => watch('a', 'x')).toThrow(/this client has reached the limit of 50 watched patterns/)
  watch('a', '7')
  watch('b', 'x')
  own[0]?.[Symbol.dispose]()
  watch('a', 'y')
})

test('names that come and go before they are sent do not pile up', () => {
  const clock = new SimClock()
  const source = { count: () => 1, list: () => [named(0)] }
  const names = new FuzzyWatches(
    new Deliveries(clock, new SeededRng(1)),
    new BackgroundIterator(clock),
    source,
  )
  const pushed: string[] = []
  names.watch(internalGrant({ action: 'list_configs', namespace: PUBLIC_NAMESPACE }), {
    pattern: { text: 'all', matches: () => true },
    received: new Set(),
    isInitializing: false,
    push({ changes }, end) {
      pushed.push([...changes].join(' '))
      clock.at(clock.now() + 100, () => end('taken'))
    },
  })
  clock.pass(10)
  for (const n of [0, 1, 2]) for (const exists of [true, false]) names.update(named(n), exists)
  clock.pass(1_000)
  expect(pushed).toEqual(['s0,true', 's0,false'])
})
