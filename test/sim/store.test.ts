import { describe, expect, test } from 'vitest'
import { CairnError } from '../../src/kernel/errors.ts'
import { ABSENT, revision } from '../../src/core/store/ids.ts'
import type { StoreWrite } from '../../src/core/store/write.ts'
import type { DurableStore } from '../../src/engine/ports.ts'
import { writeOf } from '../contracts/durable-store.contract.ts'
import { clockDriver } from '../contracts/clock-driver.ts'
import { StoreMirror } from '../contracts/store-mirror.ts'
import { SimRandom } from './random.ts'
import { SimClock } from './clock.ts'
import { SimStore } from './store.ts'

type Outcome = Awaited<ReturnType<DurableStore['commit']>>

function createFixture(seed = 1) {
  const clock = new SimClock()
  const store = new SimStore(clock, new SimRandom(seed))
  return { clock, store, link: store.link(), live: clockDriver(clock) }
}

describe('the simulated store', () => {
  test('rejects writes and notifies no watchers while unavailable', async () => {
    const { store, link, live } = createFixture()
    using mirror = new StoreMirror(link)
    await live(mirror.until(() => mirror.position !== undefined))
    store.setUp(false)
    await expect(live(link.commit(writeOf({ a: '1' })))).rejects.toMatchObject({
      code: 'unavailable',
    })
    expect(store.revision).toBe(ABSENT)
    store.setUp(true)
    await live(link.commit(writeOf({ a: '2' })))
    await live(mirror.reached(1))
    expect(mirror.values()).toEqual({ a: '2' })
  })

  test('applies a write once when it is retried after lost responses', async () => {
    const { clock, store, link, live } = createFixture()
    const repeat = async (write: StoreWrite): Promise<Outcome> => {
      for (;;) {
        try {
          return await link.commit(write)
        } catch (error) {
          if (!(error instanceof CairnError && error.code === 'timeout')) throw error
          unanswered++
        }
      }
    }
    let unanswered = 0
    store.faults.unknown = 0.5
    let at = 0
    for (let i = 0; i < 200; i++) {
      const done = await live(repeat(writeOf({ a: `${i}` }, { a: at })))
      if (done === 'conflict') throw new Error('a conflict without another writer')
      at = done.revision
    }
    // A delayed earlier attempt must not be applied now.
    clock.pass(10_000)
    expect(unanswered).toBeGreaterThan(50)
    expect(store.revision).toBe(200)
    expect(store.entries.get('a')?.value).toBe('199')
  })

  test('a write whose response is lost may be applied at once, later or never', async () => {
    const { clock, store, link, live } = createFixture()
    store.faults.unknown = 1
    const seen = { now: 0, later: 0, never: 0 }
    for (let i = 0; i < 50; i++) {
      const key = `k${i}`
      await expect(live(link.commit(writeOf({ [key]: '' })))).rejects.toMatchObject({
        code: 'timeout',
      })
      const isThere = store.entries.has(key)
      clock.pass(10_000)
      seen[isThere ? 'now' : store.entries.has(key) ? 'later' : 'never']++
    }
    expect(Math.min(...Object.values(seen))).toBeGreaterThan(5)
  })

  test('a watcher resynchronizes after a restore', async () => {
    const { store, link, live } = createFixture()
    await live(link.commit(writeOf({ a: '1', b: '1' })))
    using mirror = new StoreMirror(link)
    await live(mirror.until(() => mirror.position !== undefined))
    await live(link.commit(writeOf({ a: '2' })))
    store.restore([{ key: 'a', value: '1', revision: revision(1) }], revision(2))
    await live(mirror.until(() => mirror.position?.store === store.id))
    expect(mirror.values()).toEqual({ a: '1' })
  })

  test('a disconnected watcher resynchronizes after a compaction', async () => {
    const { store, link, live } = createFixture()
    const before = new StoreMirror(link)
    await live(before.until(() => before.position !== undefined))
    before[Symbol.dispose]()
    await live(link.commit(writeOf({ a: '1' })))
    store.compact()
    using after = new StoreMirror(link, before.position)
    await live(after.reached(1))
    expect(after.kinds()).toEqual(['start_over', 'page', 'caught_up'])
  })

  test('the same seed produces the same outcomes at the same times', async () => {
    expect(await outcomes(7)).toEqual(await outcomes(7))
  })
})

async function outcomes(seed: number): Promise<readonly unknown[]> {
  const { clock, store, link, live } = createFixture(seed)
  Object.assign(store.faults, { unknown: 0.3, unavailable: 0.3, delayMs: 50 })
  const done: unknown[] = []
  for (let i = 0; i < 50; i++) {
    const outcome = await live(link.commit(writeOf({ a: `${i}` }))).catch(String)
    done.push([clock.now(), outcome])
  }
  return done
}
