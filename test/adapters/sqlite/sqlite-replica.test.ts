import { join } from 'node:path'
import { expect, test } from 'vitest'
import { revision, storeId } from '../../../src/core/store/ids.ts'
import { SqliteReplica } from '../../../src/adapters/sqlite/sqlite-replica.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'

test('a key deleted between two load attempts does not reappear', async () => {
  await using replica = await SqliteReplica.open(join(newTempDir(), 'replica.db'))
  await replica.loadPage([{ key: 'deleted', value: '', revision: revision(1) }], true)
  // The connection was lost here.
  await replica.loadPage([{ key: 'a', value: '', revision: revision(2) }], true)
  await replica.loadPage([{ key: 'b', value: '', revision: revision(3) }], false)
  await replica.finishLoad({ store: storeId('s'), revision: revision(4) })
  const { entries } = await replica.read({ from: '', to: undefined })
  expect(entries.map(({ key }) => key)).toEqual(['a', 'b'])
})
