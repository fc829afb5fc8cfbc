import { expect, test } from 'vitest'
import { TOP_NAMES_BYTES } from '../../../../src/core/dns/top-names/minute-bucket.ts'
import { NameCounter } from '../../../../src/core/dns/top-names/name-counter.ts'
import { readTopNames } from '../../../../src/core/dns/top-names/top-names.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { query } from '../answer/fixture.ts'

/** A timestamp at the start of a minute. */
const START = 29_000_000 * 60_000

class Worker {
  readonly memory = new SharedArrayBuffer(TOP_NAMES_BYTES)
  counter = new NameCounter(this.memory, new SeededRng(1))
  /** The number of queries whose names were sampled. */
  samples = 0

  send(message: Uint8Array, times = 1, wallMs = START): void {
    for (let i = 0; i < times; i++) {
      if (this.counter.nextSample(0, 1, wallMs) !== 0) continue
      this.samples++
      const { buffer, byteOffset, length } = message
      this.counter.count(new DataView(buffer, byteOffset, length), 0, length)
    }
  }

  /** Returns `name count` entries, most queried first. */
  list(wallMs = START): readonly string[] {
    return listOf([this], wallMs)
  }
}

function listOf(workers: readonly Worker[], wallMs = START): readonly string[] {
  const memories = workers.map(({ memory }) => memory)
  return readTopNames(memories, wallMs, 0).names.map(({ name, count }) => `${name} ${count}`)
}

test('at a low rate every query is counted, case-insensitively', () => {
  const worker = new Worker()
  worker.send(query('orders.nacos', 'A'), 3)
  worker.send(query('ORDERS.nacos', 'AAAA'))
  worker.send(query('cart.shop.nacos', 'A'), 2)
  worker.send(query('.', 'NS'))
  expect(worker.list()).toEqual(['orders.nacos. 4', 'cart.shop.nacos. 2', '. 1'])
})

test('counts of all workers are summed', () => {
  const workers = [new Worker(), new Worker()]
  for (const [i, worker] of workers.entries()) {
    worker.send(query('orders.nacos', 'A'), 2 + i)
    worker.send(query(`only-${i}.nacos`, 'A'), 4 * i + 1)
  }
  expect(listOf(workers)).toEqual(['only-1.nacos. 5', 'orders.nacos. 5', 'only-0.nacos. 1'])
})

test('queries older than two minutes expire', () => {
  const worker = new Worker()
  worker.send(query('old.nacos', 'A'), 5, START)
  worker.send(query('new.nacos', 'A'), 2, START + 60_000)
  expect(worker.list(START + 119_999)).toEqual(['old.nacos. 5', 'new.nacos. 2'])
  expect(worker.list(START + 120_000)).toEqual(['new.nacos. 2'])
  worker.send(query('new.nacos', 'A'), 1, START + 120_000)
  expect(worker.list(START + 120_000)).toEqual(['new.nacos. 3'])
  expect(worker.list(START + 240_000)).toEqual([])
})

test.each([
  [START + 30_000, 0, 90],
  [START + 30_000, START + 10_000, 20],
  [START, START, 1],
])('at %i, since %i, %i seconds were counted', (wallMs, since, seconds) => {
  expect(readTopNames([], wallMs, since).seconds).toBe(seconds)
})

test('at a high rate queries are sampled and proportions are preserved', () => {
  const worker = new Worker()
  const busy = query('busy.nacos', 'A')
  const calm = query('calm.nacos', 'A')
  for (let i = 0; i < 250_000; i++) {
    worker.send(busy, 3)
    worker.send(calm)
  }
  expect(worker.samples).toBeLessThan(12_000)
  const { names } = readTopNames([worker.memory], START, 0)
  expect(names.map(({ name }) => name)).toEqual(['busy.nacos.', 'calm.nacos.'])
  const [first = 0, second = 0] = names.map(({ count }) => count)
  expect(Math.abs(first / 750_000 - 1)).toBeLessThan(0.05)
  expect(Math.abs(second / 250_000 - 1)).toBeLessThan(0.1)
})

test('after a busy minute, the next one counts every query again', () => {
  const worker = new Worker()
  worker.send(query('busy.nacos', 'A'), 100_000)
  worker.send(query('calm.nacos', 'A'), 3, START + 60_000)
  expect(worker.list(START + 60_000)).toContain('calm.nacos. 3')
})

test('a batch is sampled like the same queries one by one', () => {
  const counter = new NameCounter(new SharedArrayBuffer(TOP_NAMES_BYTES), new SeededRng(1))
  const single = new NameCounter(new SharedArrayBuffer(TOP_NAMES_BYTES), new SeededRng(1))
  const inBatches: number[] = []
  const alone: number[] = []
  for (let from = 0; from < 64_000; from += 64) {
    for (
      let i = counter.nextSample(0, 64, START);
      i >= 0;
      i = counter.nextSample(i + 1, 64, START)
    ) {
      inBatches.push(from + i)
    }
  }
  for (let i = 0; i < 64_000; i++) if (single.nextSample(0, 1, START) === 0) alone.push(i)
  expect(inBatches).toEqual(alone)
  expect(inBatches.slice(0, 1_024)).toEqual(Array.from({ length: 1_024 }, (_, i) => i))
})

test('a flood of random names does not hide the busy one', () => {
  const worker = new Worker()
  for (let i = 0; i < 1_000; i++) {
    worker.send(query(`x${i}.nacos`, 'A'))
    if (i % 4 === 0) worker.send(query('orders.nacos', 'A'))
  }
  const { names } = readTopNames([worker.memory], START, 0)
  expect(names[0]?.name).toBe('orders.nacos.')
  expect(names.length).toBeLessThanOrEqual(128)
  expect(Math.max(...names.slice(1).map(({ count }) => count))).toBeLessThanOrEqual(2)
})

test('a flood that displaces a name reports how much may be uncounted', () => {
  const worker = new Worker()
  for (let i = 0; i < 5; i++) worker.send(query('orders.nacos', 'A'))
  expect(readTopNames([worker.memory], START, 0).uncounted).toBe(0)
  for (let i = 0; i < 1_000; i++) worker.send(query(`x${i}.nacos`, 'A'))
  expect(listOf([worker]).join()).not.toContain('orders')
  expect(readTopNames([worker.memory], START, 0).uncounted).toBeGreaterThanOrEqual(5)
})

test('responses and malformed packets are not counted', () => {
  const worker = new Worker()
  const valid = query('orders.nacos', 'A')
  worker.send(query('orders.nacos', 'A', { flags: 0x8000 }))
  worker.send(valid.slice(0, 20))
  worker.send(valid.slice(0, 12))
  worker.send(new Uint8Array(0))
  const long = valid.slice()
  long[12] = 64
  worker.send(long)
  const endless = new Uint8Array(600).fill(1)
  endless.set(valid.slice(0, 12))
  worker.send(endless)
  expect(worker.list()).toEqual([])
})

test('a worker that died during a write is skipped, and its successor starts empty', () => {
  const worker = new Worker()
  worker.send(query('orders.nacos', 'A'))
  Atomics.add(new Int32Array(worker.memory, 0, 1), 0, 1)
  expect(worker.list()).toEqual([])
  worker.counter = new NameCounter(worker.memory, new SeededRng(2))
  expect(worker.list()).toEqual([])
  worker.send(query('cart.nacos', 'A'))
  expect(worker.list()).toEqual(['cart.nacos. 1'])
})
