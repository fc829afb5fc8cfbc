import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { revision, storeId } from '../../../src/core/store/ids.ts'
import { readBackup } from '../../../src/adapters/backup/read-backup.ts'
import { streamBackup } from '../../../src/adapters/backup/stream-backup.ts'
import { writeBackup } from '../../../src/adapters/backup/write-backup.ts'
import { restoreSqliteStore } from '../../../src/adapters/sqlite/restore.ts'
import { SqliteStore } from '../../../src/adapters/sqlite/sqlite-store.ts'
import { writeOf } from '../../contracts/durable-store.contract.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { StoreMirror } from '../../contracts/store-mirror.ts'

const TEXTS = { 'a\u2028b': '1\n\u2029', '{"sha256"': '🦊', gone: 'x', kept: 'é' }

async function backupOf(path: string): Promise<string> {
  await using store = await SqliteStore.open(path)
  await store.commit(writeOf(TEXTS))
  await store.commit(writeOf({ gone: undefined }))
  const backup = join(dirname(path), 'backup')
  await writeBackup(streamBackup(store), backup)
  return backup
}

async function read(path: string): Promise<StoreMirror> {
  await using store = await SqliteStore.open(path)
  using mirror = new StoreMirror(store)
  await mirror.until(() => mirror.position !== undefined)
  return mirror
}

test('a restored store has the entries of the backup, and another id', async () => {
  const path = join(newTempDir(), 'durable.db')
  const backup = await backupOf(path)
  const before = await read(path)
  {
    await using store = await SqliteStore.open(path)
    await store.commit(writeOf({ kept: 'other', more: 'x' }))
  }
  await restoreSqliteStore(path, readBackup(backup))
  const after = await read(path)
  expect(after.entries).toEqual(before.entries)
  expect(after.position?.store).not.toBe(before.position?.store)
  expect(readdirSync(dirname(path)).sort()).toEqual(['backup', 'durable.db', 'durable.db-revision'])
})

test('a commit during a backup is included entirely or not at all', async () => {
  const path = join(newTempDir(), 'durable.db')
  const backup = join(dirname(path), 'backup')
  {
    await using store = await SqliteStore.open(path)
    const text = 'x'.repeat(10_000)
    for (let i = 0; i < 500; i++) await store.commit(writeOf({ [`a${i}`]: text, [`b${i}`]: text }))
    const run = { isOn: true }
    const writing = (async () => {
      for (let n = 0; run.isOn; n++) {
        await store.commit(writeOf({ [`a${n % 500}`]: `${n}`, [`b${n % 500}`]: `${n}` }))
      }
    })()
    await writeBackup(streamBackup(store), backup)
    run.isOn = false
    await writing
  }
  await restoreSqliteStore(path, readBackup(backup))
  const values = (await read(path)).values()
  const halves = Array.from({ length: 500 }, (_, i) => [values[`a${i}`], values[`b${i}`]] as const)
  expect(halves.filter(([a, b]) => a === undefined || a !== b)).toEqual([])
  expect(halves.filter(([a = '']) => a.length < 10_000).length).toBeGreaterThan(0)
})

test('changes after the backup snapshot are not included', async () => {
  const backup = join(newTempDir(), 'backup')
  const position = { store: storeId('a'), revision: revision(1) }
  const changes = [{ key: 'late', value: '' }]
  let late: unknown
  await writeBackup(
    streamBackup({
      commit: () => Promise.resolve('conflict'),
      read: () => Promise.resolve({ entries: [], next: undefined }),
      watch: (_, take) => {
        queueMicrotask(() => {
          void take({ kind: 'start_over' })
          void take({ kind: 'caught_up', position })
          setImmediate(() => {
            late = take({ kind: 'change', revision: revision(2), changes })
          })
        })
        return { [Symbol.dispose]: () => {} }
      },
    }),
    backup,
  )
  await late
  expect(readFileSync(backup, 'utf8')).not.toContain('late')
})

test.each<[string, (text: string) => string]>([
  ['cut short', (text) => text.slice(0, -100)],
  ['without its end', (text) => text.slice(0, text.lastIndexOf('{'))],
  ['changed', (text) => text.replace('é', 'è')],
  ['no backup', () => 'hello\n'],
  ['empty', () => ''],
  ['continued', (text) => `${text}["more",1,"x"]\n`],
])('a backup that is %s is rejected, and nothing changes', async (_, spoil) => {
  const path = join(newTempDir(), 'durable.db')
  const backup = await backupOf(path)
  const before = await read(path)
  writeFileSync(backup, spoil(readFileSync(backup, 'utf8')))
  await expect(restoreSqliteStore(path, readBackup(backup))).rejects.toMatchObject({
    code: 'invalid_argument',
  })
  expect((await read(path)).position).toEqual(before.position)
})

test('a failed backup leaves no file, and the store keeps working', async () => {
  const folder = newTempDir()
  await using store = await SqliteStore.open(join(folder, 'durable.db'))
  await expect(writeBackup(streamBackup(store), join(folder, 'none', 'backup'))).rejects.toThrow(
    'ENOENT',
  )
  expect(existsSync(join(folder, 'none'))).toBe(false)
  expect(await store.commit(writeOf({ a: '1' }))).toEqual({ revision: 1 })
})
