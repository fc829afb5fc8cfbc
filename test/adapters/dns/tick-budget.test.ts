import { expect, test } from 'vitest'
import { TickBudget } from '../../../src/adapters/dns/tick-budget.ts'

async function nextTurn(): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  setImmediate(resolve)
  await promise
}

function takeAll(budget: TickBudget): number {
  let taken = 0
  while (budget.tryAcquire()) taken++
  return taken
}

test('the budget is refilled on every tick', async () => {
  const budget = new TickBudget()
  expect(takeAll(budget)).toBe(512)
  expect(budget.tryAcquire()).toBe(false)
  await nextTurn()
  expect(takeAll(budget)).toBe(512)
})

test('long responses use more budget, and a maximum-size one uses a whole tick', async () => {
  const budget = new TickBudget()
  budget.tryAcquire()
  budget.spend(10 * 128)
  expect(takeAll(budget)).toBe(512 - 11)
  await nextTurn()
  budget.tryAcquire()
  budget.spend(65_535)
  expect(budget.tryAcquire()).toBe(false)
  await nextTurn()
  expect(takeAll(budget)).toBe(512)
})

test('deferred callbacks run in order, and only while budget remains', async () => {
  const budget = new TickBudget()
  takeAll(budget)
  const seen: string[] = []
  budget.defer(() => seen.push(`a ${takeAll(budget)}`))
  budget.defer(() => seen.push(`b ${takeAll(budget)}`))
  expect(seen).toEqual([])
  await nextTurn()
  expect(seen).toEqual(['a 512'])
  await nextTurn()
  expect(seen).toEqual(['a 512', 'b 512'])
})
