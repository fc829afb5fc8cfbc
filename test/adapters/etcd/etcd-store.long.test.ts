import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { EtcdChannel } from '../../../src/adapters/etcd/channel.ts'
import { EtcdClient } from '../../../src/adapters/etcd/client.ts'
import { etcdTimeoutError } from '../../../src/adapters/etcd/errors.ts'
import { STORE_KEY } from '../../../src/adapters/etcd/keys.ts'
import { COMPACT, RANGE, TXN } from '../../../src/adapters/etcd/proto/kv.ts'
import { SqliteReplica } from '../../../src/adapters/sqlite/sqlite-replica.ts'
import { currentStore, restoreEtcd } from '../../../src/adapters/etcd/restore.ts'
import type { BackupEntry } from '../../../src/core/store/backup-lines.ts'
import { ABSENT, revision } from '../../../src/core/store/ids.ts'
import type { StoreWrite } from '../../../src/core/store/write.ts'
import { writeOf } from '../../contracts/durable-store.contract.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { StoreMirror } from '../../contracts/store-mirror.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { accessTo, emptyEtcd, MemberStore } from '../../support/etcd-fixture.ts'
import { eventually } from '../../support/eventually.ts'

const WAIT_OPTIONS = { timeout: 60_000, interval: 100 }

async function* backup(): AsyncGenerator<BackupEntry, void> {
  yield { key: 'b', value: 'old', revision: revision(7) }
  yield { key: 'b', value: '2', revision: revision(8) }
  yield { key: 'c', value: undefined, revision: revision(8) }
  yield { key: 'archive/b', value: '2', revision: revision(8) }
}

describe.skipIf(!hasEtcd)(`a member, while its etcd ${hasEtcd ? '' : NO_ETCD}`, () => {
  let etcd: EtcdProcess
  let folder: string
  let member: MemberStore
  beforeAll(async () => {
    etcd = await EtcdProcess.start()
  })
  afterAll(() => etcd[Symbol.asyncDispose]())
  beforeEach(async () => {
    await emptyEtcd(etcd.url)
    folder = newTempDir()
    member = await MemberStore.open(folder, accessTo(etcd.url))
  })
  afterEach(() => member[Symbol.asyncDispose]())

  const values = async (): Promise<Readonly<Record<string, string>>> => {
    using mirror = new StoreMirror(member.store)
    await mirror.until(() => mirror.kinds().includes('caught_up'))
    return mirror.values()
  }
  /** Retries the same write until it has an outcome, as the engine does. */
  const settle = async (write: StoreWrite) => eventually(() => member.store.commit(write))

  test('is killed: writes fail, reads and restarts use the replica, and it recovers', async () => {
    await settle(writeOf({ a: '1', 'archive/a': 'old' }))
    await eventually(async () => expect(await values()).toEqual({ a: '1', 'archive/a': 'old' }))
    await etcd.kill()
    const refused = { code: 'unavailable' }
    await eventually(() =>
      expect(member.store.commit(writeOf({ b: '1' }))).rejects.toMatchObject(refused),
    )
    await member[Symbol.asyncDispose]()
    member = await MemberStore.open(folder, accessTo(etcd.url))
    expect(await values()).toEqual({ a: '1', 'archive/a': 'old' })
    expect(member.events).toEqual(['etcd_lost'])
    etcd.start()
    await settle(writeOf({ a: '2' }))
    expect(await values()).toEqual({ a: '2', 'archive/a': 'old' })
    expect(member.events).toEqual(['etcd_lost', 'etcd_connected'])
  })

  test('is killed: the member gives up writing only after an attempt to reconnect', async () => {
    await settle(writeOf({ a: '1' }))
    await eventually(() => expect(member.store.stats().isReachable).toBe(true))
    etcd.signal('SIGKILL')
    while (!member.events.includes('etcd_lost')) await new Promise(setImmediate)
    expect(member.store.stats()).toMatchObject({ isReachable: false, canWrite: true })
    await eventually(() => expect(member.store.stats().canWrite).toBe(false))
    await etcd.kill()
    etcd.start()
    await settle(writeOf({ a: '2' }))
  })

  test('is paused: a write with an unknown outcome is applied once', async () => {
    using mirror = new StoreMirror(member.store)
    const write = writeOf({ a: '1' }, { a: ABSENT })
    {
      using _ = await etcd.pause()
      await expect(member.store.commit(write)).rejects.toMatchObject({ code: 'timeout' })
    }
    const made = await settle(write)
    expect(made).not.toBe('conflict')
    expect(await settle(write)).toEqual(made)
    await mirror.reached(made === 'conflict' ? 0 : made.revision)
    expect(mirror.events.filter(({ kind }) => kind === 'change')).toHaveLength(1)
  })

  test('has a write of another member: the latest revision covers it', async () => {
    await using other = await MemberStore.open(newTempDir(), accessTo(etcd.url), 'b')
    const write = writeOf({ a: '1' })
    const written = await eventually(() => other.store.commit(write))
    expect({ revision: await eventually(() => member.store.latestRevision()) }).toEqual(written)
  })

  test.each(['elsewhere', 'cairn/entry/other/a'])(
    'has a later write to %s, which followers never get: the latest revision ignores it',
    async (key) => {
      const written = await settle(writeOf({ a: '1' }))
      using client = new EtcdClient(accessTo(etcd.url))
      await client.call(TXN, { compare: [], success: [{ put: key, value: '' }], failure: [] })
      expect({ revision: await eventually(() => member.store.latestRevision()) }).toEqual(written)
    },
  )

  test('does not answer: reading the latest revision fails as unavailable', async () => {
    using calls = vi.spyOn(EtcdChannel.prototype, 'call')
    calls.mockRejectedValue(etcdTimeoutError(etcd.url))
    await expect(member.store.latestRevision()).rejects.toMatchObject({ code: 'unavailable' })
  })

  test('loses a response after the commit: the retry succeeds', async () => {
    // oxlint-disable-next-line typescript/unbound-method -- it is given its channel below
    const real = EtcdChannel.prototype.call
    const lossy = vi.spyOn(EtcdChannel.prototype, 'call')
    lossy.mockImplementation(async function lose(this: EtcdChannel, ...call) {
      const answer = await real.apply(this, call)
      if (!call[0].endsWith('Txn')) return answer
      lossy.mockRestore()
      throw etcdTimeoutError(this.url)
    })
    const write = writeOf({ a: '1' }, { a: ABSENT })
    await expect(member.store.commit(write)).rejects.toMatchObject({ code: 'timeout' })
    const made = await settle(write)
    expect(made).toEqual({ revision: expect.any(Number) })
    expect(await settle(writeOf({ a: '2' }, { a: ABSENT }))).toBe('conflict')
  })

  test('compacts revisions while the member is offline: it reloads everything', async () => {
    await settle(writeOf({ a: '1', b: '1' }))
    await eventually(async () => expect(await values()).toEqual({ a: '1', b: '1' }))
    await member[Symbol.asyncDispose]()
    await using other = await MemberStore.open(newTempDir(), accessTo(etcd.url), 'b')
    await other.store.commit(writeOf({ a: undefined }))
    const last = await other.store.commit(writeOf({ c: '1' }))
    using client = new EtcdClient(accessTo(etcd.url))
    await client.call(COMPACT, last === 'conflict' ? 0 : last.revision)
    member = await MemberStore.open(folder, accessTo(etcd.url))
    await eventually(async () => expect(await values()).toEqual({ b: '1', c: '1' }))
  })

  test('compacts a deletion while the member is offline: it still applies the deletion', async () => {
    await settle(writeOf({ a: '1' }))
    await vi.waitFor(async () => expect(await values()).toEqual({ a: '1' }), WAIT_OPTIONS)
    await member[Symbol.asyncDispose]()
    await using other = await MemberStore.open(newTempDir(), accessTo(etcd.url), 'b')
    const deleted = await other.store.commit(writeOf({ a: undefined }))
    using client = new EtcdClient(accessTo(etcd.url))
    await client.call(COMPACT, deleted === 'conflict' ? 0 : deleted.revision)
    member = await MemberStore.open(folder, accessTo(etcd.url))
    await vi.waitFor(async () => expect(await values()).toEqual({}), WAIT_OPTIONS)
    expect(member.events).toEqual([])
  })

  test('silently dropped a change: the member detects it and reloads everything', async () => {
    await settle(writeOf({ a: '1', 'archive/a': '1' }))
    await vi.waitFor(
      async () => expect(await values()).toEqual({ a: '1', 'archive/a': '1' }),
      WAIT_OPTIONS,
    )
    await member[Symbol.asyncDispose]()
    {
      await using replica = await SqliteReplica.open(join(folder, 'replica.db'))
      const { position } = replica
      if (position === undefined) throw new Error('it was copied')
      await replica.loadPage([{ key: 'old', value: '1', revision: revision(1) }], true)
      await replica.finishLoad(position)
    }
    member = await MemberStore.open(folder, accessTo(etcd.url))
    expect(await values()).toEqual({ old: '1', 'archive/a': '1' })
    const right = { a: '1', 'archive/a': '1' }
    await vi.waitFor(async () => expect(await values()).toEqual(right), WAIT_OPTIONS)
    expect(member.events).toEqual(['changes_missed'])
  })

  test('is written to quickly: old revisions are compacted before they fill it', async () => {
    await using other = await MemberStore.open(newTempDir(), accessTo(etcd.url), 'b', {
      historyBytes: 2 ** 20,
    })
    const first = await other.store.commit(writeOf({ a: '1' }))
    const at = first === 'conflict' ? 0 : first.revision
    using client = new EtcdClient(accessTo(etcd.url))
    const isForgotten = async (): Promise<void> => {
      await other.store.commit(writeOf({ a: 'x'.repeat(2 ** 18) }))
      await expect(client.call(RANGE, { from: 'a', revision: at })).rejects.toThrow('compacted')
    }
    await eventually(isForgotten)
    expect(await values()).toMatchObject({ a: 'x'.repeat(2 ** 18) })
  })

  test('is restored from a backup, which replaces all data', async () => {
    await settle(writeOf({ a: '1', 'archive/a': '1' }))
    using mirror = new StoreMirror(member.store)
    await mirror.until(() => mirror.kinds().includes('caught_up'))
    using client = new EtcdClient(accessTo(etcd.url))
    expect(await restoreEtcd(client, backup())).toBe(2)
    await mirror.until(() => mirror.kinds().filter((kind) => kind === 'caught_up').length === 2)
    expect(mirror.values()).toMatchObject({ b: '2' })
    expect(mirror.values()).not.toHaveProperty('a')
    await settle(writeOf({ a: '3' }, { a: ABSENT }))
    await eventually(async () =>
      expect(await values()).toEqual({ a: '3', b: '2', 'archive/b': '2' }),
    )
    // A rescue before 0.10.0 kept the entries, and gave the ID a suffix.
    const success = [{ put: STORE_KEY, value: `${await currentStore(client)}.1` }]
    await client.call(TXN, { compare: [], success, failure: [] })
    await settle(writeOf({ a: '4' }))
    await eventually(async () => expect(await values()).toMatchObject({ a: '4', b: '2' }))
  })
})
