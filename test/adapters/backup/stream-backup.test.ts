import { join } from 'node:path'
import { readdirSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { addBackup } from '../../../src/adapters/backup/backup-directory.ts'
import { streamBackup } from '../../../src/adapters/backup/stream-backup.ts'
import { SqliteStore } from '../../../src/adapters/sqlite/sqlite-store.ts'
import { writeOf } from '../../contracts/durable-store.contract.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'

test('a stalled reader is aborted before buffered changes exhaust memory', async () => {
  await using store = await SqliteStore.open(join(newTempDir(), 'durable.db'))
  await store.commit(writeOf({ a: 'x' }))
  const text = streamBackup(store)
  // Read the header and the first page, then stall.
  await text.next()
  await text.next()
  const value = 'x'.repeat(1_000_000)
  for (let i = 0; i < 18; i++) await store.commit(writeOf({ a: value }))
  await expect(text.next()).rejects.toMatchObject({ code: 'overloaded' })
})

test('only the newest backups are retained, and other files are untouched', async () => {
  const folder = newTempDir()
  await using store = await SqliteStore.open(join(folder, 'durable.db'))
  const path = join(folder, 'backups')
  for (let day = 1; day <= 5; day++) {
    await addBackup(
      store,
      { path, keep: 3, recipients: [] },
      new Date(Date.UTC(2026, 11, day, 3, 17)),
    )
    if (day > 1) continue
    writeFileSync(join(path, 'mine.backup'), '')
    writeFileSync(join(path, 'cairn-2026-11-30T03-17-00Z.backup.part'), 'killed')
  }
  expect(readdirSync(path).toSorted()).toEqual([
    'cairn-2026-12-03T03-17-00Z.backup',
    'cairn-2026-12-04T03-17-00Z.backup',
    'cairn-2026-12-05T03-17-00Z.backup',
    'mine.backup',
  ])
})
