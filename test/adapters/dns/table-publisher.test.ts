import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { CairnError } from '../../../src/kernel/errors.ts'
import { TablePublisher } from '../../../src/adapters/dns/table-publisher.ts'
import type { ZoneTable } from '../../../src/core/dns/compile/zone-table.ts'
import { EMPTY_ANSWERS_BYTES, EmptyAnswers } from '../../../src/core/dns/table/empty-answers.ts'
import {
  DEFAULT_SETTINGS,
  EMPTY_SNAPSHOT,
  type ServiceRef,
  type Snapshot,
} from '../../../src/core/registry/state.ts'
import { ref, next } from '../../core/registry/build.ts'

/** The publisher's fake time in ms, advanced only by the test. */
let now = 0
/** The time up to which the fake timers have run. They catch up once per tick. */
let timersAt = 0

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  vi.spyOn(performance, 'now').mockImplementation(() => now)
})

afterEach(() => {
  vi.restoreAllMocks()
  vi.useRealTimers()
})

/**
 * Fake zone table that records the publisher's calls in order. Compiling can be made slow or fail.
 */
class Table {
  readonly did: string[] = []
  costMs = 0
  isFull = false
  retiredBytes = 0

  reclaim(): void {
    this.retiredBytes = Math.max(0, this.retiredBytes - 100)
  }

  /** Services whose changes do not affect DNS. */
  readonly same = new Set<string>()

  publish({ name }: ServiceRef): boolean {
    if (this.same.has(name)) return false
    this.did.push(name)
    now += this.costMs
    if (this.isFull) throw new CairnError('too_large', 'the DNS table is full')
    return true
  }

  readonly rolesUntil: Record<string, number> = {}

  setRolesUntil({ name }: ServiceRef, until: number): void {
    this.rolesUntil[name] = until
  }

  finishRound(revision: number): void {
    this.did.push(`settle ${revision}`)
  }
}

function build(): {
  readonly table: Table
  readonly publisher: TablePublisher
  readonly events: string[]
  readonly delays: number[]
} {
  const table = new Table()
  const events: string[] = []
  const delays: number[] = []
  const publisher = new TablePublisher({
    table: table as unknown as ZoneTable,
    telemetry: { event: (_level, name) => void events.push(name) },
    observeDelay: (seconds) => void delays.push(seconds),
  })
  return { table, publisher, events, delays }
}

const KNOWN = next(
  EMPTY_SNAPSHOT,
  ['heavy', ...Array.from({ length: 9 }, (_, i) => `heavy-${i}`)].map((name) => ({
    kind: 'service_put',
    ref: ref(name),
    settings: DEFAULT_SETTINGS,
    declared: true,
  })),
)
const at = (revision: number): Snapshot => ({ ...KNOWN, revision })

/** Runs one event-loop iteration, which takes one fake millisecond. */
async function turn(): Promise<void> {
  now++
  vi.advanceTimersByTime(now - timersAt)
  timersAt = now
  await new Promise((done) => setImmediate(done))
}

async function until(isDone: () => boolean): Promise<void> {
  for (let i = 0; i < 10_000 && !isDone(); i++) await turn()
}

describe('a changed service', () => {
  test('is compiled once at the end of the tick, however often it changed', async () => {
    const { table, publisher, delays } = build()
    for (let i = 1; i <= 100; i++) publisher.publish([ref('a'), ref(i % 2 ? 'b' : 'c')], at(i))
    expect([table.did, publisher.backlog]).toEqual([[], 3])
    await turn()
    expect(table.did[0]).toBe('a')
    expect(table.did.filter((call) => !call.startsWith('settle'))).toEqual(['a', 'b', 'c'])
    expect(table.did.at(-1)).toBe('settle 100')
    expect(delays.length).toBe(3)
  })

  test('is compiled within a time budget per tick, so that other work can run', async () => {
    const { table, publisher } = build()
    table.costMs = 3
    const services = Array.from({ length: 9 }, (_, i) => ref(`s${i}`))
    publisher.publish(services, at(1))
    await turn()
    // A tick stops compiling after more than 5 ms.
    expect(publisher.backlog).toBe(7)
    // The serial advances only after the last service, so it never denotes two different contents.
    expect(table.did.at(-1)).toBe('settle 0')
    await until(() => publisher.backlog === 0)
    expect(table.did.at(-1)).toBe('settle 1')
    expect(table.did.filter((call) => call.startsWith('s') && !call.includes(' '))).toHaveLength(9)
  })

  test('is compiled less often if expensive, with its latest state, and never starved', async () => {
    const { table, publisher } = build()
    table.costMs = 5
    const started = now
    let revision = 0
    const compiled = (): number => table.did.filter((call) => call === 'heavy').length
    while (now - started < 300) {
      publisher.publish([ref('heavy')], at(++revision))
      await turn()
    }
    await until(() => publisher.backlog === 0)
    // At most a third of the time is spent compiling.
    expect(compiled()).toBeLessThanOrEqual((now - started) / 15 + 1)
    expect(compiled()).toBeGreaterThan(10)
    expect(table.did.at(-1)).toBe(`settle ${revision}`)
  })

  test('expensive services share one time budget, and each gets compiled', async () => {
    const { table, publisher } = build()
    table.costMs = 5
    const services = Array.from({ length: 9 }, (_, i) => ref(`heavy-${i}`))
    let revision = 0
    publisher.publish(services, at(++revision))
    await until(() => publisher.backlog === 0)
    table.did.length = 0
    const started = now
    while (now - started < 300) {
      publisher.publish(services, at(++revision))
      await turn()
    }
    const compiled = table.did.filter((call) => call.startsWith('heavy'))
    expect(compiled.length).toBeLessThanOrEqual((now - started) / 15 + 1)
    expect(new Set(compiled).size).toBe(9)
  })

  test('a cheap service does not wait for an expensive one that is throttled', async () => {
    const { table, publisher } = build()
    // The heavy service is then throttled for 100 ms.
    table.costMs = 50
    publisher.publish([ref('heavy')], at(1))
    await turn()
    table.costMs = 0
    publisher.publish([ref('heavy'), ref('light')], at(2))
    await turn()
    expect(table.did).toContain('light')
    expect(publisher.backlog).toBe(1)
    await until(() => publisher.backlog === 0)
    expect(table.did.filter((call) => call === 'heavy')).toHaveLength(2)
  })
})

test('the lag is the age of the oldest pending change', async () => {
  const { publisher } = build()
  expect(publisher.lagSeconds()).toBe(0)
  publisher.publish([ref('a')], at(1))
  publisher.publish([ref('b')], at(2))
  now += 5_000
  expect(publisher.lagSeconds()).toBe(5)
  await turn()
  expect(publisher.lagSeconds()).toBe(0)
})

test('memory retired by a burst is reclaimed without further publishes', async () => {
  const { table, publisher } = build()
  table.retiredBytes = 2_000
  publisher.publish([ref('a')], at(1))
  await until(() => table.retiredBytes === 0)
  expect(table.retiredBytes).toBe(0)
  expect(table.did).toEqual(['a', 'settle 1'])
})

test('a full table is logged once, and again only after a recovery', async () => {
  const { table, publisher, events } = build()
  const publish = async (isFull: boolean): Promise<void> => {
    table.isFull = isFull
    publisher.publish([ref('a'), ref('b')], at(1))
    await turn()
  }
  await publish(true)
  await publish(true)
  expect(events).toEqual(['table_full'])
  await publish(false)
  await publish(true)
  expect(events).toEqual(['table_full', 'table_full'])
  expect(table.did.filter((call) => call.startsWith('settle'))).toHaveLength(4)
})

test('at startup services are compiled in bounded rounds, without throttling', async () => {
  const { table, publisher, delays } = build()
  table.costMs = 20
  const names = ['a', 'b', 'c', 'd']
  await publisher.compileDuring(async () => {
    publisher.publish([ref('a')], at(1))
    await turn()
    publisher.publish(
      names.map((name) => ref(name)),
      at(2),
    )
  })
  expect(table.did).toEqual(['a', 'settle 1', 'a', 'b', 'c', 'settle 1', 'd', 'settle 2'])
  expect(delays).toEqual([])
  publisher.publish([ref('late')], at(3))
  await turn()
  expect(table.did).toContain('late')
})

test('startup ends although services keep changing', async () => {
  const { table, publisher } = build()
  let revision = 1
  const change = (): void => publisher.publish([ref(`s${revision}`)], at(revision++))
  const compile = table.publish.bind(table)
  table.costMs = 60
  table.publish = (service) => {
    if (revision < 50) change()
    return compile(service)
  }
  await publisher.compileDuring(async () => change())
  expect([table.did[0], publisher.backlog]).toEqual(['s1', 1])
})

test('a service that does not fit at startup is retried later', async () => {
  const { table, publisher, events } = build()
  table.isFull = true
  await publisher.compileDuring(async () => publisher.publish([ref('a')], at(1)))
  expect([table.did, events]).toEqual([['a', 'settle 1'], ['table_full']])
  expect(publisher.backlog).toBe(1)
})

test('a change that does not affect DNS does not count as recovery of a full table', async () => {
  const { table, publisher, events } = build()
  table.isFull = true
  table.same.add('b')
  publisher.publish([ref('a')], at(1))
  await turn()
  publisher.publish([ref('b')], at(2))
  await until(() => table.did.filter((call) => call === 'a').length === 2)
  expect(events).toEqual(['table_full'])
  table.isFull = false
  await until(() => publisher.backlog === 0)
})

test("the deadline of a service's roles waits only for that service's compilation", async () => {
  const { table, publisher } = build()
  publisher.confirmRoles(ref('hung'), 100)
  publisher.publish([ref('hung')], at(1))
  publisher.confirmRoles(ref('hung'), 3_000)
  publisher.confirmRoles(ref('db'), 2_000)
  expect(table.rolesUntil).toEqual({ hung: now + 100, db: now + 2_000 })
  const start = now
  await turn()
  expect(table.rolesUntil).toEqual({ hung: start + 3_000, db: start + 2_000 })
})

test('one query makes at most 1,000 watched services hash their names per second', () => {
  const emptyAnswers = new EmptyAnswers(new SharedArrayBuffer(EMPTY_ANSWERS_BYTES))
  const hashesOf = vi.fn(({ name }: ServiceRef) => [Number(name)])
  const publisher = new TablePublisher({
    table: { hashesOf } as unknown as ZoneTable,
    emptyAnswers,
    telemetry: { event: () => undefined },
    observeDelay: () => undefined,
  })
  const watches = Array.from({ length: 1_500 }, (_, n) => publisher.watchQueries(ref(`${n}`), []))
  const poll = (): number[] => watches.flatMap((wasQueried, n) => (wasQueried() ? [n] : []))
  emptyAnswers.record(5)
  emptyAnswers.record(1_400)
  expect([poll(), hashesOf.mock.calls.length]).toEqual([[5], 1_000])
  now += 1_000
  expect([poll(), hashesOf.mock.calls.length]).toEqual([[5, 1_400], 1_500])
})
