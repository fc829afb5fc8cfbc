import { cpSync, existsSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Readable } from 'node:stream'
import { expect, test } from 'vitest'
import { EntriesFile } from '../../../src/adapters/sqlite/entries-file.ts'
import { restoreSqliteStore } from '../../../src/adapters/sqlite/restore.ts'
import type { Durability } from '../../../src/adapters/sqlite/worker-messages.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'

const MISSING = /is missing or empty.*cairn restore.*--start-empty/

/** Writes 40 entries and returns the path of the database, as a kill or a clean stop leaves it. */
function createDatabase(durability: Durability, end: 'killed' | 'stopped'): string {
  const live = newTempDir()
  const snapshot = newTempDir()
  const file = new EntriesFile(join(live, 'test.db'), durability)
  for (let i = 0; i < 40; i++) file.write([{ expect: [], changes: [{ key: `k${i}`, value: 'v' }] }])
  cpSync(live, snapshot, { recursive: true })
  file.close()
  return join(end === 'killed' ? snapshot : live, 'test.db')
}

/** Opens the database, reads it, and returns the losses that it reports. */
function readLosses(path: string, durability: Durability = 'truth'): readonly string[] {
  const losses: string[] = []
  const file = new EntriesFile(path, durability, { onLoss: (message) => losses.push(message) })
  file.page({ from: '', to: undefined })
  file.close()
  return losses
}

function zero(path: string): void {
  writeFileSync(path, Buffer.alloc(statSync(path).size))
}

test.each(['killed', 'stopped'] as const)('a %s server has lost nothing', (end) => {
  expect(readLosses(createDatabase('truth', end))).toEqual([])
})

test.each([
  ['removed', (path: string) => rmSync(path)],
  ['truncated', (path: string) => truncateSync(path)],
  ['left with a zeroed write-ahead log only', (path: string) => zero(`${path}-wal`)],
])('a store that was %s is refused until a restore succeeds', async (_, damage) => {
  const path = createDatabase('truth', 'killed')
  damage(path)
  expect(() => readLosses(path)).toThrow(MISSING)
  await expect(
    restoreSqliteStore(path, Readable.from([]).destroy(new Error('bad backup'))),
  ).rejects.toThrow('bad backup')
  expect(() => readLosses(path)).toThrow(MISSING)
  expect(
    await restoreSqliteStore(path, Readable.from([{ key: 'a', value: 'v', revision: 1 }])),
  ).toBe(1)
  expect(readLosses(path)).toEqual([])
})

test('a directory of a released version is recognized by copy.db, and is left unchanged', () => {
  const path = join(newTempDir(), 'durable.db')
  writeFileSync(join(dirname(path), 'copy.db'), '')
  expect(() => readLosses(path)).toThrow(MISSING)
  writeFileSync(join(dirname(path), 'replica.db'), '')
  expect(() => readLosses(path)).toThrow('set cluster.etcd')
  expect(existsSync(path)).toBe(false)
})

test('an empty file from a crash during the first start is accepted', () => {
  const path = join(newTempDir(), 'durable.db')
  writeFileSync(path, '')
  expect(readLosses(path)).toEqual([])
})

test('a damaged marker is not a loss', () => {
  const path = createDatabase('truth', 'stopped')
  writeFileSync(`${path}-revision`, '99 1')
  expect(readLosses(path)).toEqual([])
})

test.each(['truth', 'copy'] as const)(
  'a truncated write-ahead log is reported (%s)',
  (durability) => {
    const path = createDatabase(durability, 'killed')
    truncateSync(`${path}-wal`, Math.floor(statSync(`${path}-wal`).size / 2))
    const reported = [expect.stringContaining('but 40 was committed')]
    expect(readLosses(path, durability)).toEqual(reported)
    expect(readLosses(path, durability)).toEqual(reported)
  },
)

test.each([
  ['copy', zero, 'is damaged'],
  ['replica', zero, 'is damaged'],
  ['copy', truncateSync, 'was missing or empty'],
] as const)('a lost %s is reported once (%#)', (durability, damage, message) => {
  const path = createDatabase(durability, 'stopped')
  damage(path)
  expect(readLosses(path, durability)).toEqual([expect.stringContaining(message)])
  expect(readLosses(path, durability)).toEqual([])
})

test('damaged entries of a copy are reported in one message', () => {
  const path = createDatabase('copy', 'stopped')
  const database = new DatabaseSync(path)
  database.exec("UPDATE entries SET value = 'changed'")
  database.close()
  expect(readLosses(path, 'copy')).toEqual(['damaged entries are skipped; the first is k0'])
})
