import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { EtcdClient } from '../../../src/adapters/etcd/client.ts'
import { openEtcdDatabase } from '../../../src/adapters/etcd/database-file.ts'
import { entryKey } from '../../../src/adapters/etcd/keys.ts'
import { COMPACT, TXN, type TxnOperation } from '../../../src/adapters/etcd/proto/kv.ts'
import { createStore } from '../../../src/adapters/etcd/replicator.ts'
import { readEtcdPages } from '../../../src/adapters/etcd/restore.ts'
import { formatBackupEntries } from '../../../src/core/store/backup-lines.ts'
import { accessTo } from '../../support/etcd-fixture.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'

test.skipIf(!hasEtcd)(`the file of a killed etcd has what etcd served ${NO_ETCD}`, async () => {
  await using etcd = await EtcdProcess.start()
  const directory = join(etcd.folder, 'data')
  using client = new EtcdClient(accessTo(etcd.url))
  const write = async (success: readonly TxnOperation[]): Promise<number> =>
    (await client.call(TXN, { compare: [], success, failure: [] }, 30_000)).revision
  const openAt = (revision: number) =>
    eventually(() => {
      using probe = openEtcdDatabase(directory)
      expect(probe?.position.revision).toBe(revision)
      return openEtcdDatabase(directory)
    })
  expect(openEtcdDatabase(etcd.folder)).toBeUndefined()
  expect(await eventually(() => openEtcdDatabase(directory))).toBeUndefined()
  const store = await eventually(() => createStore(client))
  using small = await openAt(2)

  // Enough for three levels of pages, with values that are replaced, deleted and compacted.
  for (let round = 0; round < 20; round++) {
    const revision = await write(
      Array.from({ length: 100 }, (_, i) => {
        const key = entryKey(store, `键${round * 70 + i}`)
        return i % 7 === 0 ? { delete: key } : { put: key, value: `é${round}`.repeat(i * 3) }
      }),
    )
    if (round === 10) await client.call(COMPACT, revision, 30_000)
  }
  const last = await write([
    { put: entryKey(store, 'archive/large'), value: 'x'.repeat(100_000) },
    { put: 'cairn/entry/other/key', value: 'of an unfinished restore' },
  ])
  const served = (await Array.fromAsync(readEtcdPages(client, store))).join('').split('\n')
  using _saved = await openAt(last)
  expect(() => Array.from(small?.entries() ?? [])).toThrow('changed while it was read')
  await etcd.kill()
  using database = await openAt(last)
  const read = formatBackupEntries(Array.from(database?.entries() ?? [])).split('\n')
  expect(read.toSorted()).toEqual(served.toSorted())

  const path = join(directory, 'member/snap/db')
  const sound = readFileSync(path)
  for (const bytes of ['', sound.subarray(0, 200_000), Buffer.from(sound).fill(0, 200_000)]) {
    writeFileSync(path, bytes)
    expect(() => openEtcdDatabase(directory)).toThrow('is damaged')
  }
})
