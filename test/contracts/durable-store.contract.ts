import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { CairnError } from '../../src/kernel/errors.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { ABSENT, newWriteId, revision, storeId } from '../../src/core/store/ids.ts'
import {
  CHANGES_PER_WRITE_MAX,
  WRITE_ENTRIES_MAX,
  singleKeyRange,
  keysUnder,
  WRITE_BYTES_MAX,
  type EntryChange,
  type WritePrecondition,
  type KeyRange,
  type StoreWrite,
} from '../../src/core/store/write.ts'
import type { StorePage } from '../../src/core/store/events.ts'
import type { DurableStore } from '../../src/engine/ports.ts'
import { StoreMirror } from './store-mirror.ts'

export interface StoreUnderTest extends AsyncDisposable {
  /** The store, initially empty. */
  readonly store: DurableStore
  /** Advances the clock of the store until the promise settles. */
  readonly live: <T>(promise: Promise<T>) => Promise<T>
}

const rng = new SeededRng(1)

export function writeOf(
  changes: Readonly<Record<string, string | undefined>>,
  expect: Readonly<Record<string, number>> = {},
): StoreWrite {
  return {
    id: newWriteId(rng),
    expect: Object.entries(expect).map(([key, at]): WritePrecondition => ({
      key,
      revision: revision(at),
    })),
    changes: Object.entries(changes).map(([key, value]): EntryChange => ({ key, value })),
  }
}

/** Defines the tests that every `DurableStore` must pass. */
export function durableStoreContract(name: string, make: () => Promise<StoreUnderTest>): void {
  describe(`${name} satisfies the durable store contract:`, () => {
    let subject: StoreUnderTest
    let store: DurableStore
    beforeEach(async () => {
      subject = await make()
      store = subject.store
    })
    afterEach(() => subject[Symbol.asyncDispose]())

    /** Retries on timeouts, which etcd may produce on a busy host. Writes are idempotent. */
    const commitOnce = async (write: StoreWrite): Promise<number | 'conflict'> => {
      try {
        const done = await store.commit(write)
        return done === 'conflict' ? done : done.revision
      } catch (error) {
        if (error instanceof CairnError && error.code === 'timeout') return commitOnce(write)
        throw error
      }
    }
    const commit = (write: StoreWrite): Promise<number | 'conflict'> =>
      subject.live(commitOnce(write))
    const mustCommit = async (write: StoreWrite): Promise<number> => {
      const done = await commit(write)
      if (done === 'conflict') throw new Error('a conflict')
      return done
    }
    const read = async (range: KeyRange): Promise<StorePage> => subject.live(store.read(range))
    const follow = async (...known: [StoreMirror?]): Promise<StoreMirror> => {
      const [{ position, entries } = {}] = known
      const mirror = new StoreMirror(store, position, entries?.values())
      await subject.live(mirror.until(() => mirror.kinds().includes('caught_up')))
      return mirror
    }

    test('a new subscriber to an empty store catches up without entries', async () => {
      using mirror = await follow()
      expect(mirror.kinds()).toEqual(['start_over', 'caught_up'])
    })

    test('a subscriber receives every write atomically and in order', async () => {
      using mirror = await follow()
      const first = writeOf({ a: '1', b: '1' })
      const second = writeOf({ a: '2', b: undefined, c: '2' })
      const revisions = [await mustCommit(first), await mustCommit(second)]
      await subject.live(mirror.reached(revisions[1] ?? 0))
      expect(revisions[1]).toBeGreaterThan(revisions[0] ?? 0)
      expect(mirror.events.slice(2)).toEqual([
        { kind: 'change', revision: revisions[0], changes: first.changes },
        { kind: 'change', revision: revisions[1], changes: second.changes },
      ])
      expect(mirror.values()).toEqual({ a: '2', c: '2' })
    })

    test('an entry has the revision of the write that made it', async () => {
      const a = await mustCommit(writeOf({ a: '1' }))
      const b = await mustCommit(writeOf({ b: '1' }))
      using mirror = await follow()
      expect(mirror.entries.get('a')?.revision).toBe(a)
      expect(mirror.entries.get('b')?.revision).toBe(b)
    })

    test('a write with a failed precondition changes nothing', async () => {
      const at = await mustCommit(writeOf({ a: '1' }, { a: ABSENT }))
      expect(await commit(writeOf({ a: '2', b: '2' }, { a: ABSENT }))).toBe('conflict')
      expect(await commit(writeOf({ b: '2' }, { a: at + 1 }))).toBe('conflict')
      expect(await commit(writeOf({ b: '2' }, { b: at }))).toBe('conflict')
      using mirror = await follow()
      expect(mirror.values()).toEqual({ a: '1' })
      const next = await mustCommit(writeOf({ a: undefined, b: '3' }, { a: at, b: ABSENT }))
      expect(next).toBeGreaterThan(at)
      expect(await mustCommit(writeOf({ a: '4' }, { a: ABSENT }))).toBeGreaterThan(next)
    })

    test('only one of many concurrent writes with the same precondition succeeds', async () => {
      const done = await subject.live(
        Promise.all(
          Array.from({ length: 50 }, (_, i) => store.commit(writeOf({ a: `${i}` }, { a: ABSENT }))),
        ),
      )
      expect(done.filter((result) => result !== 'conflict')).toHaveLength(1)
    })

    test('a repeated write is applied once and succeeds again', async () => {
      using mirror = await follow()
      const write = writeOf({ a: '1' }, { a: ABSENT })
      const [first, second] = await subject.live(
        Promise.all([store.commit(write), store.commit(write)]),
      )
      expect(second).toEqual(first)
      const last = await mustCommit(writeOf({ b: '1' }))
      expect(await subject.live(store.commit(write))).toEqual(first)
      await subject.live(mirror.reached(last))
      expect(mirror.kinds()).toEqual(['start_over', 'caught_up', 'change', 'change'])
    })

    test('a returning subscriber receives only the changes it missed', async () => {
      await mustCommit(writeOf({ a: '1', b: '1' }))
      const before = await follow()
      before[Symbol.dispose]()
      const eventCount = before.events.length
      await mustCommit(writeOf({ a: '2' }))
      await mustCommit(writeOf({ b: undefined }))
      using after = await follow(before)
      expect(after.kinds()).toEqual(['change', 'change', 'caught_up'])
      expect(after.values()).toEqual({ a: '2' })
      expect(before.events).toHaveLength(eventCount)
      using again = await follow(after)
      expect(again.kinds()).toEqual(['caught_up'])
    })

    test('a subscriber from another store or a future revision starts over', async () => {
      const at = await mustCommit(writeOf({ a: '1' }))
      using right = await follow()
      const store = right.position?.store ?? storeId('')
      for (const position of [
        { store: storeId('other'), revision: revision(at) },
        { store, revision: revision(at + 1) },
      ]) {
        right.entries.set('stale', { key: 'stale', value: '', revision: revision(1) })
        right.position = position
        using mirror = await follow(right)
        expect(mirror.kinds()).toEqual(['start_over', 'page', 'caught_up'])
        expect(mirror.values()).toEqual({ a: '1' })
      }
    })

    test('a subscriber that is too far behind starts over', async () => {
      await mustCommit(writeOf({ 'a-0': '', old: '' }))
      const before = await follow()
      before[Symbol.dispose]()
      await mustCommit(writeOf({ old: undefined }))
      // On a busy host, a store rejects some of 1,000 writes that all wait at once.
      for (let first = 0; first < 1000; first += 50) {
        const batch = Array.from({ length: 50 }, (_, i) =>
          store.commit(writeOf({ [`a-${first + i}`]: 'x' })),
        )
        await subject.live(Promise.all(batch))
      }
      using after = await follow(before)
      expect(after.kinds()[0]).toBe('start_over')
      expect(after.entries.size).toBe(1000)
      expect(after.entries.has('old')).toBe(false)
    })

    test('a slow subscriber delays pages but not writes, and still converges', async () => {
      const text = 'x'.repeat(10_000)
      for (let i = 0; i < 20; i++) {
        const keys = Array.from(
          { length: CHANGES_PER_WRITE_MAX },
          (_, j) => [`${i}-${j}`, text] as const,
        )
        await mustCommit(writeOf(Object.fromEntries(keys)))
      }
      using mirror = new StoreMirror(store)
      const { promise, resolve } = Promise.withResolvers<void>()
      mirror.onPage = () => promise
      await subject.live(mirror.until(() => mirror.kinds().includes('page')))
      const last = await mustCommit(
        writeOf({ '0-0': 'new', '19-99': 'new', '1-1': undefined, z: 'new' }),
      )
      expect(mirror.kinds().filter((kind) => kind === 'page')).toHaveLength(1)
      resolve()
      await subject.live(mirror.reached(last))
      await subject.live(mirror.until(() => mirror.kinds().includes('caught_up')))
      expect(mirror.entries.size).toBe(2000)
      expect(mirror.values()).toMatchObject({ '0-0': 'new', '19-99': 'new', z: 'new', '2-2': text })
    })

    test('a write has at most 110 entries and 1.25 MiB', async () => {
      const entries = Array.from({ length: WRITE_ENTRIES_MAX }, (_, i) => [`${i}`, ''] as const)
      await mustCommit(writeOf(Object.fromEntries(entries)))
      const tooMany = writeOf({ ...Object.fromEntries(entries), more: '' })
      await expect(commit(tooMany)).rejects.toMatchObject({ code: 'too_large' })
      await mustCommit(writeOf({ k: 'é'.repeat(WRITE_BYTES_MAX / 2 - 1) }))
      const long = writeOf({ k: 'é'.repeat(WRITE_BYTES_MAX / 2) })
      await expect(commit(long)).rejects.toMatchObject({ code: 'too_large' })
    })

    test('entries can be read by key or by prefix, page by page', async () => {
      const at = await mustCommit(writeOf({ 'a/1': 'x', 'a/2': 'y', a: '-', a0: '-', 'b/1': '-' }))
      const page = { entries: [{ key: 'a/1', value: 'x', revision: at }], next: undefined }
      expect(await read(singleKeyRange('a/1'))).toEqual(page)
      expect(await read(singleKeyRange('a/'))).toEqual({ entries: [], next: undefined })
      const { entries } = await read(keysUnder('a/'))
      expect(entries.map(({ key, value }) => `${key} ${value}`)).toEqual(['a/1 x', 'a/2 y'])
      for (let i = 0; i < 11; i++) {
        const keys = Array.from(
          { length: CHANGES_PER_WRITE_MAX },
          (_, j) => `many/${1000 + i * 100 + j}`,
        )
        await mustCommit(writeOf(Object.fromEntries(keys.map((key) => [key, '']))))
      }
      const first = await read(keysUnder('many/'))
      const second = await read({ ...keysUnder('many/'), from: first.next ?? '' })
      const found = [...first.entries, ...second.entries].map(({ key }) => key)
      expect(found).toEqual(Array.from({ length: 1100 }, (_, i) => `many/${1000 + i}`))
      expect(second.next).toBeUndefined()
    })

    test('a state subscriber gets new archive entries but not existing ones', async () => {
      await mustCommit(writeOf({ a: '1', 'archive/1': 'old', archive: '1', b: '1' }))
      using mirror = new StoreMirror(store, undefined, [], 'state')
      await subject.live(mirror.until(() => mirror.kinds().includes('caught_up')))
      expect(mirror.values()).toEqual({ a: '1', archive: '1', b: '1' })
      await subject.live(mirror.reached(await mustCommit(writeOf({ 'archive/2': 'new' }))))
      expect(mirror.values()).toEqual({ a: '1', archive: '1', b: '1', 'archive/2': 'new' })
      using full = await follow()
      expect(full.values()).toMatchObject({ 'archive/1': 'old' })
    })

    test('keys and values may be any well-formed text', async () => {
      const texts = { 'a\0b': 'c\0d', é: '中文 🦊\r\n', '': '', ' ': '\u{10FFFF}\uFEFF', "'": '"%' }
      await mustCommit(writeOf(texts))
      using mirror = await follow()
      expect(mirror.values()).toEqual(texts)
      await expect(commit(writeOf({ a: '\uD800' }))).rejects.toThrow('well-formed')
    })
  })
}
