import { statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { SqliteStore } from '../../../src/adapters/sqlite/sqlite-store.ts'
import { BETA, FORMAL } from '../../../src/core/config/state.ts'
import type { StoreWrite } from '../../../src/core/store/write.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type { DurableStore } from '../../../src/engine/ports.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { DEFAULT_CONFIG_LIMITS } from '../build.ts'
import { AUTHOR, contentOf, publicationOf, refOf, startOn, toRead, toWrite } from '../configs.ts'
import { MemoryStore } from '../memory-store.ts'

const DAY_MS = 86_400_000

async function publish({ configs }: Engine, name: string, text: string): Promise<void> {
  await configs.publish(toWrite(refOf(name)), publicationOf(text), AUTHOR)
}

/**
 * Checks that both sides of every retained change are readable, and returns the number of changes.
 */
async function changesOf({ configs }: Engine, name: string): Promise<number> {
  const history = await configs.history(toRead(refOf(name)))
  for (const { before, after } of history) {
    for (const release of [before, after]) {
      if (release === undefined) continue
      expect(await configs.contentOf(toRead(refOf(name)), release)).toBeDefined()
    }
  }
  return history.length
}

test('continuous publishing keeps the history and the disk usage bounded', async () => {
  const path = join(newTempDir(), 'durable.db')
  await using store = await SqliteStore.open(path)
  const limit = 8 << 20
  const { member } = startOn(store, {
    ...DEFAULT_CONFIG_LIMITS,
    historyBytes: limit,
    cacheBytes: 0,
  })
  let most = 0
  for (let round = 0; round < 60; round++) {
    const names = Array.from({ length: 16 }, (_, i) => `${i}`)
    await Promise.all(names.map((name) => publish(member, name, `${round}`.padEnd(20_000, name))))
    most = Math.max(most, member.history.count().bytes)
  }
  expect(most).toBeLessThan(limit)
  expect(most).toBeGreaterThan(limit / 2)
  // 20 MB were written.
  expect(statSync(path).size).toBeLessThan(limit * 1.5)
  await member.history.trim()
  expect(await changesOf(member, '3')).toBeGreaterThan(2)
  expect(await contentOf(member.configs, refOf('3'))).toBe('59'.padEnd(20_000, '3'))
})

test('large contents of a few configs do not push out the history of the others', async () => {
  const historyBytes = 8 << 20
  const limits = { ...DEFAULT_CONFIG_LIMITS, historyBytes, cacheBytes: 0 }
  const store = new MemoryStore()
  const { member, clock } = startOn(store, DEFAULT_CONFIG_LIMITS)
  for (let i = 0; i < 300; i++) await publish(member, `small-${i % 100}`, `${i}`)
  clock.stepWall(1_000)
  // Sizes are recomputed after a restart.
  const next = startOn(store, limits, clock).member
  await next.history.trim()
  for (let i = 0; i < 400; i++) await publish(next, `large-${i % 4}`, `${i}`.padEnd(100_000))
  await next.history.trim()
  expect(next.history.count().bytes).toBeLessThan(historyBytes)
  for (let i = 0; i < 100; i++) expect(await changesOf(next, `small-${i}`)).toBe(3)
  for (let i = 0; i < 4; i++) expect(await changesOf(next, `large-${i}`)).toBeGreaterThan(5)
})

test('the history is also bounded when all configs have equal shares', async () => {
  const historyBytes = 1 << 17
  const { member } = startOn(new MemoryStore(), { ...DEFAULT_CONFIG_LIMITS, historyBytes })
  for (let i = 0; i < 400; i++) await publish(member, `${i % 100}`, `${i}`)
  await member.history.trim()
  expect(member.history.count().bytes).toBeLessThan(historyBytes)
  expect(await changesOf(member, '99')).toBeGreaterThan(0)
})

test('nightly trimming removes old versions but keeps the current content', async () => {
  const store = new MemoryStore()
  const { member, clock } = startOn(store, DEFAULT_CONFIG_LIMITS)
  await publish(member, 'a', '1')
  await publish(member, 'a', '2')
  const beta = publicationOf('beta', { channel: BETA, addresses: ['10.0.0.1'] })
  await member.configs.publish(toWrite(refOf('a')), beta, AUTHOR)
  await publish(member, 'gone', '1')
  await member.configs.remove(toWrite(refOf('gone')), FORMAL, AUTHOR)
  clock.stepWall(29 * DAY_MS)
  await publish(member, 'a', '3')
  await member.history.trim()
  expect(await changesOf(member, 'a')).toBe(4)
  clock.stepWall(2 * DAY_MS)
  await member.history.trim()
  expect(await changesOf(member, 'a')).toBe(1)
  expect(await changesOf(member, 'gone')).toBe(0)
  clock.stepWall(40 * DAY_MS)
  await member.history.trim()
  expect(member.history.count()).toMatchObject({ versions: 0, bytes: 0, removed: { age: 6 } })
  const after = startOn(store, { ...DEFAULT_CONFIG_LIMITS, cacheBytes: 0 }).member.configs
  expect(await contentOf(after, refOf('a'))).toBe('3')
  expect((await after.readChannel(toRead(refOf('a')), BETA))?.content).toBe('beta')
  // One head with its two contents, and the tombstone of the removed config.
  expect(store.entries.size).toBe(4)
})

test('a config that changes all the time keeps its latest changes', async () => {
  const { member } = startOn(new MemoryStore(), { ...DEFAULT_CONFIG_LIMITS, versionsMax: 20 })
  for (let i = 0; i < 400; i++) {
    await publish(member, 'a', `${i}`)
    if (i % 50 === 0) await publish(member, 'b', `${i}`)
  }
  await member.history.trim()
  const kept = await changesOf(member, 'a')
  expect(kept).toBeGreaterThanOrEqual(20)
  expect(kept).toBeLessThan(60)
  expect(await changesOf(member, 'b')).toBe(8)
})

test('trimming that is interrupted by a crash resumes after the restart', async () => {
  const disk = new MemoryStore()
  const { member, clock } = startOn(disk, DEFAULT_CONFIG_LIMITS)
  for (let i = 0; i < 150; i++) await publish(member, 'a', `${i}`)
  const { versions, bytes } = member.history.count()
  expect(versions).toBe(150)
  // Two of the five writes reach the disk.
  let left = 2
  const dying: DurableStore = {
    watch: (from, take, scope) => disk.watch(from, take, scope),
    read: (range) => disk.read(range),
    async commit(write: StoreWrite) {
      if (left-- > 0) return disk.commit(write)
      return new Promise(() => undefined)
    },
  }
  clock.stepWall(31 * DAY_MS)
  void startOn(dying, DEFAULT_CONFIG_LIMITS, clock).member.history.trim()
  await expect.poll(() => left).toBeLessThan(0)
  clock.stepWall(-30 * DAY_MS)
  const after = startOn(disk, DEFAULT_CONFIG_LIMITS, clock).member
  await after.history.trim()
  const counted = after.history.count()
  expect(counted.versions).toBe(150 - 66)
  expect(counted.bytes).toBeLessThan(bytes)
  expect(await changesOf(after, 'a')).toBe(150 - 66)
  expect(await contentOf(after.configs, refOf('a'))).toBe('149')
})

test('the history shrinks to a lowered limit while publishing continues', async () => {
  const store = new MemoryStore()
  const before = startOn(store, DEFAULT_CONFIG_LIMITS)
  for (let i = 0; i < 200; i++) await publish(before.member, 'a', `${i}`.padEnd(10_000))
  const { bytes } = before.member.history.count()
  before.clock.stepWall(1_000)
  const limits = { ...DEFAULT_CONFIG_LIMITS, historyBytes: bytes / 10 }
  const { member } = startOn(store, limits, before.clock)
  const trimmed = member.history.trim()
  for (let i = 0; i < 20; i++) await publish(member, 'b', `${i}`)
  await trimmed
  expect(member.history.count().bytes).toBeLessThan(bytes / 10)
  expect(await changesOf(member, 'b')).toBe(20)
})

test('versions removed before the initial count are not subtracted from it', async () => {
  const store = new MemoryStore()
  const { member, clock } = startOn(store, DEFAULT_CONFIG_LIMITS)
  for (let n = 0; n < 50; n++) await publish(member, 'a', `${n}`)
  clock.stepWall(1_000)
  const next = startOn(store, { ...DEFAULT_CONFIG_LIMITS, versionsMax: 4 }, clock).member
  await publish(next, 'a', 'x')
  await next.history.trim()
  expect(next.history.count()).toMatchObject({ versions: 4, removed: { count: 47 } })
})
