import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { readBackup } from '../../../src/adapters/backup/read-backup.ts'
import { streamBackup } from '../../../src/adapters/backup/stream-backup.ts'
import { writeBackup } from '../../../src/adapters/backup/write-backup.ts'
import { EtcdClient } from '../../../src/adapters/etcd/client.ts'
import { restoreEtcd } from '../../../src/adapters/etcd/restore.ts'
import { SqliteReplica } from '../../../src/adapters/sqlite/sqlite-replica.ts'
import { revision, storeId } from '../../../src/core/store/ids.ts'
import { writeOf } from '../../contracts/durable-store.contract.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { StoreMirror } from '../../contracts/store-mirror.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { accessTo, MemberStore } from '../../support/etcd-fixture.ts'
import { eventually } from '../../support/eventually.ts'

async function valuesOf({ store }: MemberStore): Promise<Readonly<Record<string, string>>> {
  using mirror = new StoreMirror(store)
  await mirror.until(() => mirror.kinds().includes('caught_up'))
  return mirror.values()
}

const write = (member: MemberStore, entries: Parameters<typeof writeOf>[0]) =>
  eventually(() => member.store.commit(writeOf(entries)))

const has = (member: MemberStore, entries: Readonly<Record<string, string>>) =>
  eventually(async () => expect(await valuesOf(member)).toEqual(entries))

describe.skipIf(!hasEtcd)(`after etcd has lost its disk ${hasEtcd ? '' : NO_ETCD}`, () => {
  let etcd: EtcdProcess
  let folder: string
  const open: MemberStore[] = []
  beforeEach(async () => {
    etcd = await EtcdProcess.start()
    folder = newTempDir()
  })
  afterEach(async () => {
    for (const member of open.splice(0)) await member[Symbol.asyncDispose]()
    await etcd[Symbol.asyncDispose]()
  })

  const start = async (name: string): Promise<MemberStore> => {
    const member = await MemberStore.open(join(folder, name), accessTo(etcd.url), name)
    open.push(member)
    return member
  }
  const empty = async (): Promise<void> => {
    await etcd.kill()
    rmSync(join(etcd.folder, 'data'), { recursive: true })
    etcd.start()
    await etcd.waitUntilReady()
  }

  test('a new member starts an empty store, which does not replace a populated replica', async () => {
    const a = await start('a')
    await write(a, { x: '1', 'archive/x': 'old' })
    await has(a, { x: '1', 'archive/x': 'old' })
    await empty()
    const b = await start('b')
    await write(b, { y: '2' })
    await eventually(() => expect(a.events).toContain('cluster_data_lost'))
    expect(await valuesOf(a)).toEqual({ x: '1', 'archive/x': 'old' })
    await expect(a.store.commit(writeOf({ x: '3' }))).rejects.toMatchObject({ code: 'unavailable' })
    // The data also survives a restart.
    const again = open.splice(0, 1)
    for (const member of again) await member[Symbol.asyncDispose]()
    const later = await start('a')
    expect(await valuesOf(later)).toEqual({ x: '1', 'archive/x': 'old' })
    // Follow the advice in the log: back up this member's replica and restore it.
    const file = join(folder, 'copy.backup')
    await writeBackup(streamBackup(later.store), file)
    using client = new EtcdClient(accessTo(etcd.url))
    await restoreEtcd(client, readBackup(file))
    for (const member of [later, b]) await has(member, { x: '1', 'archive/x': 'old' })
    await write(later, { x: '3' })
    for (const member of [later, b]) await has(member, { x: '3', 'archive/x': 'old' })
  })

  test('a replica with an incomplete archive cannot be backed up', async () => {
    await etcd.kill()
    const path = join(folder, 'a', 'replica.db')
    mkdirSync(join(folder, 'a'))
    {
      await using replica = await SqliteReplica.open(path)
      await replica.loadPage([{ key: 'x', value: '1', revision: revision(1) }], true)
      await replica.finishLoad({ store: storeId('s'), revision: revision(1) })
    }
    const a = await start('a')
    const made = writeBackup(streamBackup(a.store), join(folder, 'copy.backup'))
    await expect(made).rejects.toThrow('still synchronizing configs')
  })

  test('a member with an empty replica joins the new store', async () => {
    const a = await start('a')
    await write(a, { x: '1' })
    await write(a, { x: undefined })
    await has(a, {})
    await empty()
    await write(a, { x: '2' })
    await has(await start('b'), { x: '2' })
  })
})
