import { DnsClient } from '../../../src/core/dns/message/client.ts'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { CairnError } from '../../../src/kernel/errors.ts'
import { TablePublisher } from '../../../src/adapters/dns/table-publisher.ts'
import type { ZoneTable } from '../../../src/core/dns/compile/zone-table.ts'
import { EMPTY_ANSWERS_BYTES, EmptyAnswers } from '../../../src/core/dns/table/empty-answers.ts'
import { EMPTY_SNAPSHOT, type ServiceRef, type Snapshot } from '../../../src/core/registry/state.ts'
import { instance, ref, next } from '../../core/registry/build.ts'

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

const HEAVY = Array.from({ length: 9 }, (_, i) => ref(`heavy-${i}`))
const SIZES: readonly (readonly [ServiceRef, number])[] = [
  [ref('largest-small'), 200],
  [ref('smallest-large'), 201],
  [ref('huge'), 5_000],
  [ref('heavy'), 1_000],
  ...HEAVY.map((service) => [service, 1_000] as const),
]
const INSTANCES = Array.from({ length: 5_000 }, (_, n) => instance(n + 1))
const KNOWN = next(
  EMPTY_SNAPSHOT,
  SIZES.flatMap(([service, size]) =>
    INSTANCES.slice(0, size).map((after) => {
      return { kind: 'instance_put', ref: service, after, reason: 'registered' } as const
    }),
  ),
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

/** Changes services in every tick for a second, and awaits DNS. Returns the last revision. */
async function keepChanging(
  publisher: TablePublisher,
  services: readonly ServiceRef[],
): Promise<number> {
  let revision = 0
  for (const end = now + 1_000; now < end; await turn()) publisher.publish(services, at(++revision))
  await until(() => publisher.backlog === 0)
  return revision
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

  test.each([
    ['largest-small', 1],
    ['smallest-large', 21],
    ['heavy', 100],
    ['huge', 250],
  ])('such as %s waits up to %i ms under constant changes', async (name, waitMs) => {
    const { table, publisher, delays } = build()
    const revision = await keepChanging(publisher, [ref(name)])
    expect(Math.round(1_000 * Math.max(...delays))).toBe(waitMs)
    expect(table.did.at(-1)).toBe(`settle ${revision}`)
  })

  test('is not throttled if it is small, however long its compilation takes', async () => {
    const { table, publisher } = build()
    table.costMs = 50
    for (const revision of [1, 2]) {
      publisher.publish([ref('largest-small')], at(revision))
      await turn()
      expect(publisher.backlog).toBe(0)
    }
  })

  test('waits little more than 250 ms among many large services', async () => {
    const { table, publisher, delays } = build()
    table.costMs = 1
    await keepChanging(publisher, HEAVY)
    expect(Math.max(...delays)).toBeLessThan(0.28)
    expect(delays.length).toBeLessThan(6 * HEAVY.length)
  })

  test('large services get at most half of the time, and each gets compiled', async () => {
    const { table, publisher } = build()
    table.costMs = 100
    const started = now
    await keepChanging(publisher, HEAVY)
    const compiled = table.did.filter((call) => call.startsWith('heavy'))
    expect(compiled.length).toBeLessThanOrEqual((now - started) / 200 + 1)
    expect(new Set(compiled).size).toBe(HEAVY.length)
  })

  test('a small service does not wait for a large one that is throttled', async () => {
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

describe('a wait for DNS', () => {
  test('for a small service ends with the next tick, despite a backlog', async () => {
    const { table, publisher } = build()
    table.costMs = 10
    const names = ['a', 'b', 'c', 'd', 'e']
    publisher.publish(
      names.map((name) => ref(name)),
      at(1),
    )
    await Promise.all(['d', 'e'].map(async (name) => publisher.whenPublished('small', ref(name))))
    expect(table.did).toEqual(['d', 'e', 'a', 'settle 0'])
    expect(publisher.whenPublished('small', ref('d'))).toBeUndefined()
    await publisher.whenPublished('small')
    expect(publisher.backlog).toBe(0)
  })

  test('takes several rounds if many responses wait', async () => {
    const { table, publisher } = build()
    table.costMs = 30
    const services = ['a', 'b', 'c', 'd', 'e'].map((name) => ref(name))
    publisher.publish(services, at(1))
    await Promise.all(services.map(async (service) => publisher.whenPublished('small', service)))
    expect(table.did).toEqual(['a', 'b', 'c', 'settle 0', 'd', 'e', 'settle 1'])
  })

  test.each([ref('heavy'), undefined])('includes a large service on request', async (service) => {
    const { publisher } = build()
    publisher.publish([ref('heavy')], at(1))
    await turn()
    publisher.publish([ref('heavy')], at(2))
    const changedAt = now
    expect(publisher.whenPublished('small', service)).toBeUndefined()
    let isOver = false
    void publisher.whenPublished('all', service)?.then(() => (isOver = true))
    await until(() => isOver)
    expect([now - changedAt, publisher.backlog]).toEqual([100, 0])
  })

  test('does not last until a full table has space', async () => {
    const { table, publisher } = build()
    table.isFull = true
    publisher.publish([ref('a')], at(1))
    await publisher.whenPublished('small', ref('a'))
    expect([publisher.backlog, publisher.whenPublished('all')]).toEqual([1, undefined])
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
  const poll = (): number[] => watches.flatMap((watch, n) => (watch() === undefined ? [] : [n]))
  emptyAnswers.record(5, new DnsClient())
  emptyAnswers.record(1_400, new DnsClient())
  expect([poll(), hashesOf.mock.calls.length]).toEqual([[5], 1_000])
  now += 1_000
  expect([poll(), hashesOf.mock.calls.length]).toEqual([[5, 1_400], 1_500])
})
