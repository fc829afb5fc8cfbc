import { expect, test } from 'vitest'
import { DueQueue } from '../../../src/core/bridge/due-queue.ts'

test('a due item is returned once until it is scheduled again', () => {
  const queue = new DueQueue<string>(1_000)
  queue.set('a', 2_000)
  queue.set('b', 3_000)
  queue.set('never', Infinity)
  expect(queue.popDue(1_999, 10)).toEqual([])
  expect(queue.popDue(2_000, 10)).toEqual(['a'])
  expect(queue.popDue(2_500, 10)).toEqual([])
  queue.set('a', 2_600)
  expect(queue.popDue(1e6, 10)).toEqual(['a', 'b'])
})

test('a new due time replaces the old one', () => {
  const queue = new DueQueue<string>(0)
  queue.set('a', 5_000)
  queue.set('a', 1_000)
  queue.set('b', 1_000)
  queue.set('b', 5_000)
  queue.set('c', 1_000)
  queue.set('c', Infinity)
  queue.set('d', 1_000)
  queue.delete('d')
  expect(queue.popDue(1_000, 10)).toEqual(['a'])
  expect(queue.popDue(9_000, 10)).toEqual(['b'])
})

test('a time in the past is due at the next poll', () => {
  const queue = new DueQueue<string>(0)
  expect(queue.popDue(1_000, 10)).toEqual([])
  queue.set('a', 0)
  expect(queue.popDue(1_250, 10)).toEqual(['a'])
})

test('items above the limit are due at the next poll', () => {
  const queue = new DueQueue<number>(0)
  for (let n = 0; n < 5; n++) queue.set(n, 1_000)
  expect(queue.popDue(1_000, 2)).toEqual([0, 1])
  queue.set(0, 0)
  expect(queue.popDue(1_000, 2)).toEqual([2, 3])
  expect(queue.popDue(1_250, 10)).toEqual([4, 0])
})
