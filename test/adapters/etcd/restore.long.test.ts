import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { EtcdClient } from '../../../src/adapters/etcd/client.ts'
import { ALL_CAIRN_KEYS, entryKey, STORE_KEY } from '../../../src/adapters/etcd/keys.ts'
import { RANGE, TXN } from '../../../src/adapters/etcd/proto/kv.ts'
import { LEASE_GRANT } from '../../../src/adapters/etcd/proto/lease.ts'
import { restoreEtcd } from '../../../src/adapters/etcd/restore.ts'
import type { BackupEntry } from '../../../src/core/store/backup-lines.ts'
import { revision, storeId } from '../../../src/core/store/ids.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { accessTo, emptyEtcd } from '../../support/etcd-fixture.ts'
import { eventually } from '../../support/eventually.ts'

/** The shortest lease that etcd grants is 2 s. */
const LOCK_SECONDS = 2
/** Long enough for a busy machine to complete one write. */
const LONG_LOCK_SECONDS = 6
const MANY = 250

/** Yields more entries than fit in one transaction, then calls `end`. */
async function* entries(end: () => void | Promise<void>): AsyncGenerator<BackupEntry, void> {
  for (let i = 0; i < MANY; i++) yield { key: `k${i}`, value: 'v', revision: revision(1) }
  await end()
}

describe.skipIf(!hasEtcd)(`a restore ${hasEtcd ? '' : NO_ETCD}`, () => {
  let etcd: EtcdProcess
  let client: EtcdClient
  beforeAll(async () => {
    etcd = await EtcdProcess.start()
    client = new EtcdClient(accessTo(etcd.url))
  })
  afterAll(async () => {
    client[Symbol.dispose]()
    await etcd[Symbol.asyncDispose]()
  })
  beforeEach(() => emptyEtcd(etcd.url))

  /** Counts the entries of the current store and of other stores. */
  const count = async (): Promise<{ readonly own: number; readonly others: number }> => {
    const all = (await client.call(RANGE, { ...ALL_CAIRN_KEYS, isKeysOnly: true })).entries
    const [store] = (await client.call(RANGE, { from: STORE_KEY })).entries
    const folder = entryKey(storeId(store?.value ?? ''), '')
    const own = all.filter(({ key }) => key.startsWith(folder)).length
    // Subtract the key that holds the store ID.
    return { own, others: all.length - own - 1 }
  }
  const whole = () =>
    restoreEtcd(
      client,
      entries(() => undefined),
    )

  test('that fails half-way leaves nothing', async () => {
    await whole()
    const failing = entries(() => {
      throw new Error('no more')
    })
    await expect(restoreEtcd(client, failing)).rejects.toThrow('no more')
    expect(await count()).toEqual({ own: MANY, others: 0 })
  })

  test('cleans up after a killed restore, and fences a stalled one', async () => {
    const still = Promise.withResolvers<void>()
    const begun = Promise.withResolvers<void>()
    const end = (): Promise<void> => {
      begun.resolve()
      return still.promise
    }
    const first = restoreEtcd(client, entries(end), LOCK_SECONDS)
    const ended = expect(first).rejects.toThrow('the restore lock expired')
    await begun.promise
    await expect(whole()).rejects.toThrow('another restore is running')
    await eventually(async () => expect((await count()).others).toBeGreaterThan(1))
    expect(await eventually(whole)).toBe(MANY)
    still.resolve()
    await ended
    expect(await count()).toEqual({ own: MANY, others: 0 })
  })

  test('may outlast its lock lease, and excludes other restores meanwhile', async () => {
    // A reference lease of the same duration that is never renewed.
    const lease = { id: 4_711, seconds: LONG_LOCK_SECONDS }
    let refused = 0
    async function* slow(): AsyncGenerator<BackupEntry, void> {
      yield* entries(() => undefined)
      await client.call(LEASE_GRANT, lease)
      const success = [{ put: 'witness', value: '1', lease: lease.id }]
      await client.call(TXN, { compare: [], success, failure: [] })
      // Each repeated entry for the same key starts a new transaction.
      while ((await client.call(RANGE, { from: 'witness' })).entries.length > 0) {
        yield { key: 'k0', value: 'last', revision: revision(2) }
        await expect(whole()).rejects.toThrow('another restore is running')
        refused++
      }
    }
    expect(await restoreEtcd(client, slow(), LONG_LOCK_SECONDS)).toBe(MANY)
    expect(refused).toBeGreaterThan(1)
    expect(await count()).toEqual({ own: MANY, others: 0 })
  })
})
