import { join } from 'node:path'
import { expect, test } from 'vitest'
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
