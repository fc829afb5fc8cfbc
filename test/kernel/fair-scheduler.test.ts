import { beforeEach, expect, test } from 'vitest'
import { FairScheduler, leaseQueueKey } from '../../src/kernel/fair-scheduler.ts'

let now = 0
let planned: (() => void)[] = []
let done: string[] = []
let turns: FairScheduler

beforeEach(() => {
  now = 0
  planned = []
  done = []
  turns = new FairScheduler(
    () => now,
    (run) => planned.push(run),
  )
})

/** Runs the next event-loop iteration. */
function turn(): void {
  for (const run of planned.splice(0)) run()
}

function run(client: string, name: string, ms: number): void {
  turns.run(client, () => {
    done.push(name)
    now += ms
  })
}

function take(): string {
  return done.splice(0).join(' ')
}

test('cheap work runs immediately', () => {
  for (let i = 0; i < 4; i++) run('a', `a${i}`, 0.2)
  expect([take(), planned.length]).toEqual(['a0 a1 a2 a3', 0])
})

test('work beyond the 5 ms budget waits for the next tick, in per-client order', () => {
  for (let i = 1; i <= 5; i++) run('a', `a${i}`, 3)
  expect(take()).toBe('a1 a2')
  turn()
  expect(take()).toBe('a3 a4')
  turn()
  expect(take()).toBe('a5')
  turn()
  expect(planned).toEqual([])
})

test('a heavy client waits behind light clients', () => {
  for (let i = 0; i < 200; i++) run('greedy', 'g', 3)
  for (let i = 0; i < 10; i++) turn()
  take()
  for (let i = 0; i < 10; i++) run(`honest ${i}`, `h${i}`, 0.1)
  run('greedy', 'g', 3)
  turn()
  expect(take()).toBe('h0 h1 h2 h3 h4 h5 h6 h7 h8 h9 g g')
})

test('saturating clients get equal time, whatever their requests cost', () => {
  for (let i = 0; i < 2_000; i++) {
    run('short', 's', 1)
    run('long', 'l', 10)
  }
  for (let i = 0; i < 500; i++) turn()
  const shares = [
    1 * done.filter((name) => name === 's').length,
    10 * done.filter((name) => name === 'l').length,
  ]
  expect(Math.min(...shares) / Math.max(...shares)).toBeGreaterThan(0.6)
})

test('no client starves, whatever others send', () => {
  for (let i = 0; i < 100; i++) run('greedy', 'g', 30)
  take()
  for (let i = 0; i < 4_000 && !done.includes('g'); i++) {
    for (let n = 0; n < 100; n++) run(`honest ${n}`, 'h', 0.06)
    turn()
  }
  expect(done).toContain('g')
})

test('every client is served even if there are more than fit in a tick', () => {
  const clients = Array.from({ length: 3_000 }, (_, i) => `c${i}`)
  for (const client of clients) run(client, client, 0.5)
  // Each client sends its next request as soon as it gets a response.
  for (let i = 0; i < 600; i++) {
    const from = done.length
    turn()
    for (const client of done.slice(from)) run(client, client, 0.5)
  }
  expect(new Set(done).size).toBe(clients.length)
})

test('work that schedules more work runs once', () => {
  turns.enqueue('a', () => {
    now += 3
    turns.enqueue('a', () => done.push('inner'))
    turns.enqueue('b', () => done.push('other'))
  })
  for (let i = 0; i < 5; i++) turn()
  expect([take(), planned.length]).toEqual(['other inner', 0])
})

test('reports the waits of heartbeats by client, and ignores other requests', () => {
  for (const key of ['a', leaseQueueKey('a'), leaseQueueKey('a'), leaseQueueKey('b')]) {
    turns.enqueue(key, () => undefined)
    now += 100
  }
  expect(turns.readLeaseWaits()).toEqual({ longestMs: 300, secondMs: 100 })
  turn()
  expect(turns.readLeaseWaits()).toEqual({ longestMs: 0, secondMs: 0 })
})

test('waiting work gets as much time as a slow event loop has taken', () => {
  for (let i = 0; i < 9; i++) run('a', `a${i}`, 50)
  turn()
  expect(take()).toBe('a0 a1')
  now += 200
  turn()
  expect(take()).toBe('a2 a3 a4 a5')
})
