import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { expect, test } from 'vitest'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { at, DnsFixture } from '../answer/fixture.ts'
import { ref } from '../../registry/build.ts'
import type { AnsweringData, AnsweringResult } from './answering-worker.ts'

const SERVICES = 30
const PUBLISHES = 10_000
/** Number of publishes between two yields to the event loop, which let the worker's messages in. */
const BATCH = 2_000

test('while a writer churns, every answer on another thread matches one published state', async () => {
  const fixture = new DnsFixture({ bytes: 1 << 25 })
  const control = new Int32Array(new SharedArrayBuffer(4))
  const workerData: AnsweringData = {
    table: fixture.memory.buffer,
    control: control.buffer,
    services: SERVICES,
    seed: 5,
  }
  const worker = new Worker(new URL('./answering-worker.ts', import.meta.url), { workerData })
  const result = once(worker, 'message')
  await once(worker, 'online')
  const states = churn()
  const rng = new SeededRng(9)
  for (let i = 0; i < PUBLISHES; i++) {
    const n = rng.u32() % SERVICES
    if (rng.u32() % 10 === 0) fixture.remove(ref(`service-${n}`))
    else states(fixture, n, rng.u32() % 256)
    if (i % BATCH === 0) await new Promise(setImmediate)
  }
  Atomics.store(control, 0, 1)
  const [{ answers, absent, torn }] = (await result) as [AnsweringResult]
  expect(torn).toEqual([])
  expect(answers).toBeGreaterThan(1_000)
  expect(absent).toBeGreaterThan(0)
  await worker.terminate()
  expectEmpty(fixture)
})

test('memory use does not grow with the number of publishes', () => {
  const fixture = new DnsFixture({ bytes: 1 << 20 })
  const states = [1, 2, 3].map((port) => [at(`10.0.0.${port % 2}`, { port })])
  for (let i = 0; i < 200_000; i++)
    fixture.putState(ref(`service-${i % 2}`), states[i % 3] ?? [], i)
  expectEmpty(fixture)
})

function expectEmpty(fixture: DnsFixture): void {
  for (let n = 0; n < SERVICES; n++) fixture.remove(ref(`service-${n}`))
  for (let i = 0; i < 100; i++) fixture.table.finishRound(1)
  const fresh = new DnsFixture()
  expect(fixture.table.nameCount).toBe(fresh.table.nameCount)
  // The index may have grown once or twice, and it never shrinks.
  expect(fixture.table.usedBytes).toBeLessThan(fresh.table.usedBytes + 32_768)
}

/**
 * Returns a function that publishes state g of service n. The instances of each state are cached.
 */
function churn(): (fixture: DnsFixture, n: number, g: number) => void {
  const cache = new Map<number, ReturnType<typeof at>[]>()
  return (fixture, n, g) => {
    const instances =
      cache.get(n * 256 + g) ??
      Array.from({ length: 1 + (g % 20) }, (_, i) => at(`10.${n}.${g}.${i}`, { port: g }))
    cache.set(n * 256 + g, instances)
    fixture.putState(ref(`service-${n}`), instances, g)
  }
}
