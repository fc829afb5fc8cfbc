import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { DatabaseSync } from 'node:sqlite'
import { expect, test } from 'vitest'
import { CairnError } from '../../../src/kernel/errors.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { ABSENT } from '../../../src/core/store/ids.ts'
import { singleKeyRange, keysUnder } from '../../../src/core/store/write.ts'
import { streamBackup } from '../../../src/adapters/backup/stream-backup.ts'
import { EntriesFile } from '../../../src/adapters/sqlite/entries-file.ts'
import { SqliteEphemeralStore } from '../../../src/adapters/sqlite/ephemeral-store.ts'
import { SqliteStore } from '../../../src/adapters/sqlite/sqlite-store.ts'
import { writeOf } from '../../contracts/durable-store.contract.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { StoreMirror } from '../../contracts/store-mirror.ts'

const TEXT = 'a text that fills some of a page '.repeat(10)
const ALL = { from: '', to: undefined }
const newPath = (): string => join(newTempDir(), 'data', 'durable.db')

test('a reopened store keeps its identity and all data', async () => {
  const path = newPath()
  const first = await SqliteStore.open(path)
  for (const value of ['1', '2', '3']) await first.commit(writeOf({ a: value, [value]: '' }))
  const before = new StoreMirror(first)
  await before.reached(3)
  before[Symbol.dispose]()
  await first[Symbol.asyncDispose]()

  await using second = await SqliteStore.open(path)
  using after = new StoreMirror(second, before.position, before.entries.values())
  await after.until(() => after.events.length > 0)
  expect(after.kinds()).toEqual(['caught_up'])
  using fresh = new StoreMirror(second)
  await fresh.reached(3)
  expect(fresh.entries).toEqual(before.entries)
  expect(await second.commit(writeOf({ a: '4' }, { a: 3 }))).toEqual({ revision: 4 })
})

test('a closing store completes pending writes and rejects new ones', async () => {
  const store = await SqliteStore.open(newPath())
  const writes = Array.from({ length: 10 }, () => store.commit(writeOf({ a: '' })))
  const closing = store[Symbol.asyncDispose]()
  await expect(store.commit(writeOf({ a: '' }))).rejects.toMatchObject({ code: 'unavailable' })
  await closing
  expect(await Promise.all(writes)).toHaveLength(10)
})

test('rejects writes before memory runs out when the disk is too slow', async () => {
  await using store = await SqliteStore.open(newPath())
  const value = 'x'.repeat(1_000_000)
  const writes = Array.from({ length: 50 }, (_, i) =>
    store.commit(writeOf({ [`${i % 3}`]: value })),
  )
  const done = await Promise.allSettled(writes)
  const errors = done.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []))
  expect(errors.length).toBeGreaterThan(10)
  expect(errors[0]).toMatchObject({ code: 'overloaded' })
  expect(done[0]?.status).toBe('fulfilled')
})

test('only the owner of the process may read the files', async () => {
  const path = newPath()
  await using store = await SqliteStore.open(path)
  await store.commit(writeOf({ a: '1' }))
  expect([path, `${path}-wal`].map((file) => statSync(file).mode & 0o777)).toEqual([0o600, 0o600])
})

test('a second process, a newer version and a corrupt file each give a one-line error', async () => {
  const path = newPath()
  const first = await SqliteStore.open(path)
  await expect(SqliteStore.open(path)).rejects.toMatchObject({
    code: 'unavailable',
    message: `${path} is in use by another process: stop the running Cairn server first`,
  })
  await first[Symbol.asyncDispose]()

  const database = new DatabaseSync(path)
  database.exec('PRAGMA user_version = 99')
  database.close()
  await expect(SqliteStore.open(path)).rejects.toThrow(`${path} was written by a newer version`)

  writeFileSync(path, 'no database at all, but long enough to look at'.repeat(100))
  await expect(SqliteStore.open(path)).rejects.toThrow(/is damaged .* restore a backup$/)
})

test.each(['copy', 'replica'] as const)(
  'a %s file written by a newer version is reset',
  (durability) => {
    const path = newPath()
    const file = new EntriesFile(path, durability)
    file.write([{ expect: [], changes: [{ key: 'a', value: '1' }] }])
    file.close()
    const database = new DatabaseSync(path)
    database.exec('PRAGMA user_version = 99; ALTER TABLE entries RENAME TO others')
    database.close()
    const anew = new EntriesFile(path, durability)
    expect(anew.page(ALL).keys).toEqual([])
    anew.close()
  },
)

test('any flipped bit on disk is either detected or harmless', () => {
  const path = newPath()
  const keys = Array.from({ length: 300 }, (_, i) => `key ${i % 10} ${i}`)
  const file = new EntriesFile(path, 'truth')
  file.write([{ expect: [], changes: keys.map((key) => ({ key, value: key.repeat(20) })) }])
  file.close()
  const original = readFileSync(path)
  const rng = new SeededRng(1)
  const results = { found: 0, harmless: 0 }
  for (let page = 0; page < original.length; page += 4096) {
    for (let i = 0; i < 4; i++) {
      const corrupted = Buffer.from(original)
      const at = page + (rng.u32() % 4096)
      corrupted[at] = (corrupted[at] ?? 0) ^ (1 << (rng.u32() % 8))
      writeFileSync(path, corrupted)
      results[readAll(path, keys)]++
      writeFileSync(path, corrupted)
      expect(useCopy(path)).toBe(true)
    }
  }
  expect(results.found).toBeGreaterThan(results.harmless)
})

/**
 * Opens the file as a local copy and returns whether it is writable. Corruption in a copy must
 * never prevent startup.
 */
function useCopy(path: string): boolean {
  const file = new EntriesFile(path, 'copy')
  file.page(ALL)
  const [written] = file.write([{ expect: [], changes: [{ key: 'new', value: '' }] }])
  file.close()
  return typeof written === 'number'
}

/**
 * Reads all entries and returns whether corruption was detected. Throws if an entry is wrong or
 * missing.
 */
function readAll(path: string, keys: readonly string[]): 'found' | 'harmless' {
  let file: EntriesFile | undefined
  try {
    file = new EntriesFile(path, 'truth')
    expect(file.revision).toBe(1)
    expect(file.page(ALL).keys).toEqual(keys.toSorted())
    const writes = keys.map((key) => ({ expect: [{ key, revision: ABSENT }], changes: [] }))
    expect(new Set(file.write(writes))).toEqual(new Set(['conflict']))
    return 'harmless'
  } catch (error) {
    if (error instanceof CairnError && error.message.includes('is damaged')) return 'found'
    throw error
  } finally {
    file?.close()
    rmSync(`${path}-wal`, { force: true })
  }
}

test('a corrupt archive entry fails only the reads that include it', async () => {
  const path = newPath()
  const file = new EntriesFile(path, 'truth')
  const changes = [
    { key: 'archive/1', value: 'a value to look for' },
    { key: 'b', value: '' },
  ]
  file.write([{ expect: [], changes }])
  file.close()
  const bytes = readFileSync(path, 'latin1').replace('a value', 'A value')
  writeFileSync(path, Buffer.from(bytes, 'latin1'))
  await using store = await SqliteStore.open(path)
  using mirror = new StoreMirror(store, undefined, [], 'state')
  await mirror.reached(1)
  expect(mirror.values()).toEqual({ b: '' })
  const damaged = store.read(singleKeyRange('archive/1'))
  await expect(damaged).rejects.toMatchObject({ code: 'internal' })
  expect((await store.read(singleKeyRange('b'))).entries).toHaveLength(1)
  await expect(text(streamBackup(store))).rejects.toMatchObject({ code: 'internal' })
  expect(await store.commit(writeOf({ b: '2' }))).toEqual({ revision: 2 })
})

test('corrupt archive pages do not prevent startup', async () => {
  const path = newPath()
  const file = new EntriesFile(path, 'truth')
  const texts = Array.from({ length: 100 }, (_, n) => ({ key: `archive/${n}`, value: TEXT }))
  file.write([{ expect: [], changes: [...texts, { key: 'b', value: '' }] }])
  file.close()
  const bytes = readFileSync(path)
  for (let at = 0; at < bytes.length; at += 4096) {
    const isArchived = bytes.subarray(at, at + 4096).includes(TEXT)
    if (isArchived) bytes.fill(0xff, at, at + 16)
  }
  writeFileSync(path, bytes)
  await using store = await SqliteStore.open(path)
  using mirror = new StoreMirror(store, undefined, [], 'state')
  await mirror.reached(1)
  expect(mirror.values()).toEqual({ b: '' })
  await expect(store.read(keysUnder('archive/'))).rejects.toMatchObject({ code: 'internal' })
})

test('migrates archive entries from a file without a separate archive table', async () => {
  const path = newPath()
  const file = new EntriesFile(path, 'truth')
  const keys = ['a', 'archive', 'archive/1', 'archive/2', 'archive0', 'b']
  file.write([{ expect: [], changes: keys.map((key) => ({ key, value: key })) }])
  expect(file.page(ALL).keys).toEqual(keys)
  file.close()
  const database = new DatabaseSync(path)
  database.exec(
    'INSERT INTO entries SELECT * FROM archive; DROP TABLE archive; DROP TABLE archive_copy',
  )
  database.exec('PRAGMA user_version = 1')
  database.close()
  const upgraded = new EntriesFile(path, 'truth')
  expect(upgraded.page(ALL)).toMatchObject({ keys, values: keys, next: undefined })
  expect(upgraded.page(keysUnder('archive/')).keys).toEqual(['archive/1', 'archive/2'])
  upgraded.close()
})

test('a corrupt entry of a local copy is skipped', () => {
  const path = newPath()
  const file = new EntriesFile(path, 'copy')
  file.write([{ expect: [], changes: [{ key: 'key', value: 'a value to look for' }] }])
  file.close()
  writeFileSync(
    path,
    Buffer.from(readFileSync(path, 'latin1').replace('a value', 'A value'), 'latin1'),
  )
  const copy = new EntriesFile(path, 'copy')
  expect(copy.page(ALL).keys).toEqual([])
  copy.close()
})

test('a corrupt local copy is replaced by an empty one', async () => {
  const path = newPath()
  const first = await SqliteEphemeralStore.open(path)
  first.put('a', () => '1')
  await first[Symbol.asyncDispose]()
  writeFileSync(path, 'no database at all, but long enough to look at'.repeat(100))
  await using second = await SqliteEphemeralStore.open(path)
  const pages: unknown[] = []
  await second.load((page) => pages.push(...page))
  expect(pages).toEqual([])
})

test('a local copy closed while batching a large write keeps the latest values', async () => {
  const path = newPath()
  const first = await SqliteEphemeralStore.open(path)
  const keys = Array.from({ length: 10_000 }, (_, n) => `k${n}`)
  const { promise: closed, resolve } = Promise.withResolvers<void>()
  first.put('changed', () => {
    queueMicrotask(() => {
      first.put('changed', () => 'last')
      resolve(first[Symbol.asyncDispose]())
    })
    return 'first'
  })
  for (const key of keys) first.put(key, () => key)
  await closed
  await using second = await SqliteEphemeralStore.open(path)
  const found = new Map<string, string>()
  await second.load((page) => page.forEach((value, key) => found.set(key, value)))
  expect(found).toEqual(new Map([...keys.map((key) => [key, key] as const), ['changed', 'last']]))
})

test('the WAL is checkpointed and stays bounded', async () => {
  const path = newPath()
  await using store = await SqliteStore.open(path)
  const value = 'x'.repeat(100_000)
  for (let i = 0; i < 300; i++) await store.commit(writeOf({ [`k${i % 10}`]: value }))
  expect(statSync(`${path}-wal`).size).toBeLessThan(10_000_000)
})
