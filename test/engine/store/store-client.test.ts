import { describe, expect, test } from 'vitest'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { revision, type WriteId } from '../../../src/core/store/ids.ts'
import type { StoreEvent } from '../../../src/core/store/events.ts'
import type { EntryChange } from '../../../src/core/store/write.ts'
import {
  StoreClient,
  INTERNAL_WRITE,
  type Decision,
  type StoreClientDeps,
} from '../../../src/engine/store/store-client.ts'
import type { DurableStore } from '../../../src/engine/ports.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { clockDriver } from '../../contracts/clock-driver.ts'
import { SimRandom } from '../../sim/random.ts'
import { SimClock } from '../../sim/clock.ts'
import { SimStore } from '../../sim/store.ts'

const A = 'k/a'
const SILENT = { event: (): void => undefined }

/** A shared store and members that increment counters in it. */
class Counters {
  readonly clock: SimClock = new SimClock()
  readonly store: SimStore = new SimStore(this.clock, new SimRandom(1))
  readonly live: ReturnType<typeof clockDriver> = clockDriver(this.clock)
  #members = 0

  async join(
    way: (link: DurableStore) => DurableStore = (link) => link,
    isShared = false,
  ): Promise<Counter> {
    const rng = new SeededRng(++this.#members)
    const shared = isShared ? { isShared, latestRevision: () => this.store.latestRevision() } : {}
    const store = way({ ...this.store.link(), ...shared })
    const deps = { store, clock: this.clock, rng, telemetry: SILENT }
    const counter = new Counter(new StoreClient(deps))
    await this.live(counter.durable.start())
    return counter
  }
}

function depsOn(clock: SimClock): Omit<StoreClientDeps, 'store'> {
  return { clock, rng: new SeededRng(1), telemetry: SILENT }
}

class Counter {
  readonly durable: StoreClient
  readonly known: Map<string, string> = new Map()
  readonly applied: (readonly [change: EntryChange, isNews: boolean])[] = []
  /** Number of times that the write callback has run. */
  decided = 0
  readonly wish: { isStale: boolean } = { isStale: false }

  constructor(durable: StoreClient) {
    this.durable = durable
    durable.addConsumer({
      prefix: 'k/',
      read: (change, isNews) => [change, isNews] as const,
      apply: (changes) => {
        this.applied.push(...changes)
        for (const [{ key, value }] of changes) {
          if (value === undefined) this.known.delete(key)
          else this.known.set(key, value)
        }
      },
    })
  }

  async remove(key: string = A): Promise<void> {
    await this.durable.write(INTERNAL_WRITE, () => ({
      changes: [{ key, value: undefined }],
      outcome: undefined,
    }))
  }

  /** Increments a counter and returns its new value. */
  async count(key: string = A): Promise<string> {
    return this.durable.write(this.wish, (): Decision<string> => {
      this.decided++
      const value = String(Number(this.known.get(key) ?? 0) + 1)
      return { changes: [{ key, value }], outcome: value }
    })
  }
}

describe('a durable write', () => {
  test('resolves after it is applied locally', async () => {
    const { live, store, join } = bound(new Counters())
    store.faults.delayMs = 50
    const counter = await join()
    expect(await live(counter.count())).toBe('1')
    expect(counter.known.get(A)).toBe('1')
  })

  test('without changes returns synchronously', async () => {
    const counter = await new Counters().join()
    expect(counter.durable.write(INTERNAL_WRITE, () => ({ changes: [], outcome: 'nothing' }))).toBe(
      'nothing',
    )
  })

  test.each([
    [4_000, 'deleted'],
    [9_000, 'late'],
  ])('that waits %d ms for the disk does not undo a later deletion', async (diskMs, expected) => {
    const { live, clock, join } = bound(new Counters())
    const pass = (ms: number) => new Promise<void>((done) => clock.after(millis(ms), done))
    const { durable, known, wish } = await join((link) => ({
      ...link,
      commit: async (write) => {
        if (write.changes[0]?.value !== undefined) await pass(diskMs)
        return link.commit(write)
      },
    }))
    const creation = durable.write(wish, () => ({
      changes: [{ key: A, value: '1' }],
      outcome: 'created',
    }))
    const deletion = pass(3_000).then(() =>
      durable.write({ isStale: false }, () => ({
        changes: known.has(A) ? [{ key: A, value: undefined }] : [],
        outcome: 'deleted',
      })),
    )
    const outcome = deletion.catch((error: CairnError) => error.code)
    expect(await live(Promise.all([creation, outcome]))).toEqual(['created', expected])
    expect(known.has(A)).toBe(expected === 'late')
  })

  test('is retried when another member wins the race, so no increment is lost', async () => {
    const { live, store, join } = bound(new Counters())
    const counter = await join()
    const two = await join()
    store.faults.delayMs = 20
    const counts = await live(
      Promise.all(Array.from({ length: 6 }, (_, i) => (i % 2 === 0 ? counter : two).count())),
    )
    expect(counts.toSorted()).toEqual(['1', '2', '3', '4', '5', '6'])
    expect(counter.decided + two.decided).toBeGreaterThan(6)
  })

  test('waits for earlier writes to the same entry, avoiding conflicts', async () => {
    const { live, store, join } = bound(new Counters())
    const counter = await join()
    store.faults.delayMs = 20
    const counts = await live(Promise.all(Array.from({ length: 50 }, () => counter.count())))
    expect(counts).toEqual(Array.from({ length: 50 }, (_, i) => String(i + 1)))
    expect(counter.decided).toBeLessThan(100)
  })

  test('waits for the conflicting change, not for any change', async () => {
    const followers: ((event: StoreEvent) => unknown)[] = []
    let outcome: Awaited<ReturnType<DurableStore['commit']>> = 'conflict'
    const store: DurableStore = {
      watch: (_from, take) => {
        followers.push(take)
        return { [Symbol.dispose]: () => {} }
      },
      commit: async () => outcome,
      read: async () => ({ entries: [], next: undefined }),
    }
    const clock = new SimClock()
    const counter = new Counter(new StoreClient({ store, ...depsOn(clock) }))
    const emit = async (key: string, at: number): Promise<void> => {
      const changes = [{ key, value: '5' }]
      for (const follower of followers)
        follower({ kind: 'change', revision: revision(at), changes })
      await clockDriver(clock)(Promise.resolve())
    }
    void counter.durable.start()
    const counting = counter.count()
    for (let at = 1; at < 50; at++) await emit('k/other', at)
    expect(counter.decided).toBe(1)
    outcome = { revision: revision(51) }
    await emit(A, 50)
    await emit(A, 51)
    expect([await counting, counter.decided]).toEqual(['6', 2])
  })

  test('that always loses the race fails with a conflict and changes nothing', async () => {
    const { live, store, join } = bound(new Counters())
    const two = await join()
    const counter = await join((link) => ({
      ...link,
      // Another member wins the race every time.
      commit: async (write) => {
        await two.count()
        return link.commit(write)
      },
    }))
    await expect(live(counter.count())).rejects.toMatchObject({ code: 'conflict' })
    expect([counter.decided, store.entries.get(A)?.value]).toEqual([20, '20'])
  })
})

describe('a write without a response', () => {
  test('is retried with the same ID and applied once', async () => {
    const { live, store, join } = bound(new Counters())
    const ids: WriteId[] = []
    const counter = await join((link) => ({
      ...link,
      commit: (write) => {
        ids.push(write.id)
        store.faults.unknown = ids.length < 8 ? 1 : 0
        return link.commit(write)
      },
    }))
    expect(await live(counter.count())).toBe('1')
    expect([ids.length, new Set(ids).size, store.revision]).toEqual([8, 1, 1])
  })

  test('keeps an unknown outcome when its retry is rejected', async () => {
    const { live, join } = bound(new Counters())
    let tries = 0
    const counter = await join((link) => ({
      ...link,
      commit: async (write) => {
        const done = await link.commit(write)
        if (++tries === 1) throw new CairnError('timeout', 'the response is lost')
        if (tries < 4) throw new CairnError('unavailable', 'not now')
        return done
      },
    }))
    expect(await live(counter.count())).toBe('1')
    expect([tries, counter.decided]).toEqual([4, 1])
  })

  test('times out if the store stays unreachable', async () => {
    const { clock, live, store, join } = bound(new Counters())
    const counter = await join()
    store.faults.unknown = 1
    const waiting = counter.count()
    clock.after(1_000 as never, () => store.setUp(false))
    await expect(live(waiting)).rejects.toMatchObject({ code: 'timeout' })
    expect(clock.now()).toBeGreaterThan(5_000)
  })

  test('fails immediately if the store rejects it immediately', async () => {
    const { clock, live, store, join } = bound(new Counters())
    const counter = await join()
    store.setUp(false)
    await expect(live(counter.count())).rejects.toMatchObject({ code: 'unavailable' })
    expect(clock.now()).toBeLessThan(100)
  })
})

describe('a write for a request from before a pause', () => {
  test('is not re-evaluated, so concurrent writes are preserved', async () => {
    const { live, store, join } = bound(new Counters())
    const two = await join()
    const counter = await join((link) => ({
      ...link,
      commit: async (write) => {
        await two.count()
        counter.wish.isStale = true
        return link.commit(write)
      },
    }))
    await expect(live(counter.count())).rejects.toMatchObject({ code: 'late' })
    expect([counter.decided, store.entries.get(A)?.value]).toEqual([1, '1'])
  })

  test('is withdrawn instead of retried', async () => {
    const { live, store, join } = bound(new Counters())
    const counter = await join((link) => ({
      ...link,
      commit: async (write) => {
        if (counter.wish.isStale) return link.commit(write)
        counter.wish.isStale = true
        throw new CairnError('timeout', 'the response is lost')
      },
    }))
    await expect(live(counter.count())).rejects.toMatchObject({ code: 'late' })
    expect(store.entries.has(A)).toBe(false)
  })
})

describe('a write whose client may have timed out', () => {
  test.each([
    ['the store was unreachable', 'timeout'],
    ['the store was slow', 'conflict'],
  ])('is not re-evaluated after a conflicting write: %s', async (_why, first) => {
    const { clock, live, store, join } = bound(new Counters())
    const two = await join()
    let tries = 0
    const commitLate = (link: DurableStore): DurableStore => ({
      ...link,
      commit: async (write) => {
        if (++tries > 1) return link.commit(write)
        await new Promise<void>((resolve) => clock.after(millis(3_500), resolve))
        await two.count()
        if (first === 'timeout') throw new CairnError('timeout', 'the response is lost')
        return link.commit(write)
      },
    })
    const counter = await join(commitLate, true)
    const waiting = counter.count()
    const next = counter.count()
    const both = Promise.allSettled([waiting, next])
    const late = { status: 'rejected', reason: { code: 'late' } }
    expect(await live(both)).toMatchObject([late, late])
    expect([counter.decided, store.entries.get(A)?.value]).toEqual([2, '1'])
  })
})

describe('a write that reaches the store late', () => {
  test.each([
    [false, 'late'],
    [true, '1'],
  ])('is withdrawn once its client may have given up (stored: %s)', async (isStored, expected) => {
    const { clock, live, store, join } = bound(new Counters())
    // Simulates an etcd that elects a leader for 4 s, as after a restart of all members.
    const electing = (link: DurableStore): DurableStore => ({
      ...link,
      commit: async (write) => {
        if (clock.now() > 4_000) return link.commit(write)
        if (isStored) await link.commit(write)
        throw new CairnError('timeout', 'the response is lost')
      },
    })
    const counter = await join(electing, true)
    expect(await live(counter.count()).catch((error: CairnError) => error.code)).toBe(expected)
    expect(store.entries.has(A)).toBe(isStored)
  })

  test('does not create an entry after a deletion that found nothing', async () => {
    const { live, store, join } = bound(new Counters())
    const two = await join(undefined, true)
    const counter = await join((link) => ({
      ...link,
      commit: async (write) => {
        await two.durable.write(two.wish, () => ({ changes: [], outcome: '', absentKey: A }))
        counter.wish.isStale = true
        return link.commit(write)
      },
    }))
    await expect(live(counter.count())).rejects.toMatchObject({ code: 'late' })
    expect(store.entries.has(A)).toBe(false)
  })

  test('is deleted if it overtakes a deletion that found nothing', async () => {
    const { live, store, join } = bound(new Counters())
    const creator = await join()
    const overtaken = (link: DurableStore): DurableStore => ({
      ...link,
      commit: async (write) => {
        if (creator.decided === 0) await creator.count()
        return link.commit(write)
      },
    })
    const { durable, known, wish } = await join(overtaken, true)
    const deletion = durable.write(wish, () =>
      known.has(A)
        ? { changes: [{ key: A, value: undefined }], outcome: 'removed' }
        : { changes: [], outcome: 'absent', absentKey: A },
    )
    expect([await live(Promise.resolve(deletion)), store.entries.has(A)]).toEqual([
      'removed',
      false,
    ])
  })

  test('does not recreate an entry that was removed meanwhile', async () => {
    const { clock, live, store, join } = bound(new Counters())
    const two = await join()
    const counter = await join((link) => ({
      ...link,
      // Simulates an etcd that was paused too.
      commit: async (write) => {
        await two.count()
        await two.remove()
        counter.wish.isStale = true
        return link.commit(write)
      },
    }))
    await expect(live(counter.count())).rejects.toMatchObject({ code: 'late' })
    expect([store.entries.has(A), clock.now() < 1_000]).toEqual([false, true])
  })
})

/** Returns a member that has not received the first count, and gets it after 100 ms. */
async function laggingMember(): Promise<{ counters: Counters; lagging: Counter }> {
  const counters = new Counters()
  const writer = await counters.join()
  const delay = (link: DurableStore): DurableStore => ({
    ...link,
    watch: (from, take, scope) =>
      link.watch(
        from,
        (event) => void counters.clock.after(millis(100), () => void take(event)),
        scope,
      ),
  })
  const lagging = await counters.join(delay, true)
  await counters.live(writer.count())
  expect(lagging.known.has(A)).toBe(false)
  return { counters, lagging }
}

describe('a write at a member whose copy is behind', () => {
  test('decides a no-op on all acknowledged writes', async () => {
    const { counters, lagging } = await laggingMember()
    const seen = lagging.durable.write(INTERNAL_WRITE, () => ({
      changes: [],
      outcome: lagging.known.get(A),
    }))
    expect(await counters.live(Promise.resolve(seen))).toBe('1')
  })

  test('does not throw an error that only the stale copy justifies', async () => {
    const { counters, lagging } = await laggingMember()
    const result = lagging.durable.write(INTERNAL_WRITE, () => {
      if (!lagging.known.has(A)) throw new CairnError('not_found', 'no such counter')
      return { changes: [], outcome: 'found' }
    })
    expect(await counters.live(Promise.resolve(result))).toBe('found')
  })

  test('reads current values of keys that it does not change', async () => {
    const { counters, lagging } = await laggingMember()
    const copied = lagging.durable.write(INTERNAL_WRITE, () => ({
      changes: [{ key: 'k/b', value: lagging.known.get(A) ?? 'stale' }],
      outcome: undefined,
    }))
    await counters.live(Promise.resolve(copied))
    expect(counters.store.entries.get('k/b')?.value).toBe('1')
  })

  test('is refused without a quorum, even if it is a no-op', async () => {
    const { counters, lagging } = await laggingMember()
    counters.store.setUp(false)
    const result = lagging.durable.write(INTERNAL_WRITE, () => ({ changes: [], outcome: 'done' }))
    await expect(counters.live(Promise.resolve(result))).rejects.toMatchObject({
      code: 'unavailable',
    })
  })
})

describe('after a store was restored', () => {
  test('missing entries are removed locally, but not as live updates', async () => {
    const { live, store, join } = bound(new Counters())
    const counter = await join()
    await live(counter.count())
    await live(counter.count('k/b'))
    store.restore([{ key: A, value: '7', revision: revision(3) }], revision(3))
    // A write that conflicts with a restored or removed entry is re-evaluated.
    expect([await live(counter.count()), await live(counter.count('k/b'))]).toEqual(['8', '1'])
    expect(counter.applied).toContainEqual([{ key: 'k/b', value: undefined }, false])
    expect(Object.fromEntries(counter.known)).toEqual({ [A]: '8', 'k/b': '1' })
  })

  test('a write at a lower revision than before is applied locally before it resolves', async () => {
    const { clock, live, store, join } = bound(new Counters())
    const counter = await join()
    for (let i = 0; i < 50; i++) await live(counter.count())
    const many = Array.from({ length: 40 }, (_, i) => `k/${i}`)
    store.restore(
      many.map((key) => ({ key, value: '7', revision: revision(1) })),
      revision(1),
    )
    // The restored store is received page by page while a client writes.
    while (!counter.known.has('k/0')) await live(Promise.resolve(clock.step(clock.now() + 1)))
    store.faults.delayMs = 50
    for (const count of ['1', '2', '3']) {
      expect(await live(counter.count('k/new'))).toBe(count)
      expect(counter.known.get('k/new')).toBe(count)
    }
  })
})

/** Returns the fixture's members with bound methods, so that they can be destructured. */
function bound(counters: Counters) {
  const { clock, store, live } = counters
  return { clock, store, live, join: counters.join.bind(counters) }
}
