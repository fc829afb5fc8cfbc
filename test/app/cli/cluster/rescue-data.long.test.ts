import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { EtcdClient } from '../../../../src/adapters/etcd/client.ts'
import { entryKey, STORE_KEY } from '../../../../src/adapters/etcd/keys.ts'
import { TXN } from '../../../../src/adapters/etcd/proto/kv.ts'
import { EntriesFile } from '../../../../src/adapters/sqlite/entries-file.ts'
import { planRescue } from '../../../../src/app/cli/cluster/rescue/plan.ts'
import { openSurvivingData } from '../../../../src/app/cli/backup/surviving-data.ts'
import { auditEntry } from '../../../../src/core/auth/audit-records.ts'
import { OPERATOR_ACCOUNT } from '../../../../src/core/auth/ids.ts'
import { versionId } from '../../../../src/core/config/ids.ts'
import { contentKey } from '../../../../src/core/config/keys.ts'
import { storeId } from '../../../../src/core/store/ids.ts'
import type { EntryChange } from '../../../../src/core/store/write.ts'
import { millis } from '../../../../src/kernel/brand.ts'
import { newTempDir } from '../../../contracts/temp-dir.ts'
import { accessTo } from '../../../support/etcd-fixture.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../../support/etcd-process.ts'

const CONTENT = contentKey('public/G/old', versionId(1))
const HEAD = JSON.stringify({ id: 1, createdAt: 1, formal: { version: 1, at: 1 } })

function auditedAt(time: number): EntryChange {
  const record = { account: OPERATOR_ACCOUNT, address: '', what: 'backup_restored', subject: '' }
  return auditEntry(0, { ...record, number: 0, at: millis(time) })
}

/** Returns a data directory with a replica that has two configs, but not their contents. */
function makeReplica(store: string, revision: number, auditTime = 50): string {
  const directory = newTempDir()
  const file = new EntriesFile(join(directory, 'replica.db'), 'replica')
  file.replicate(store, revision, ({ state }) => {
    state.change(auditedAt(auditTime), 1)
    for (const id of ['old', 'new']) state.change({ key: `config/public/G/${id}`, value: HEAD }, 1)
  })
  file.close()
  return directory
}

describe.skipIf(!hasEtcd)(`the data of a rescue ${NO_ETCD}`, () => {
  const etcds = new Map<string, EtcdProcess>()
  const dirsOf = (store: string) => {
    return { active: `${etcds.get(store)?.folder}/data`, staged: newTempDir() }
  }
  beforeAll(async () => {
    for (const store of ['s', 'new-s'].map(storeId)) {
      const etcd = await EtcdProcess.start()
      etcds.set(store, etcd)
      const success = [auditedAt(50), { key: CONTENT, value: 'text' }]
        .map(({ key, value = '' }) => ({ put: entryKey(store, key), value }))
        .concat({ put: STORE_KEY, value: store })
      {
        using client = new EtcdClient(accessTo(etcd.url))
        await client.call(TXN, { compare: [], success, failure: [] }, 30_000)
      }
      await etcd.stop()
    }
  })
  afterAll(async () => {
    for (const etcd of etcds.values()) await etcd[Symbol.asyncDispose]()
  })

  // Each etcd has revision 2, and an audit record of the time 50.
  test.each([
    ['etcd', 'the server was down', 's', ['s', 1]],
    ['replica', 'etcd was down', 's', ['s', 3]],
    ['etcd', 'the server has missed a rescue', 's', ['t', 900, 40]],
    ['replica', 'etcd has missed a restore', 's', ['t', 1, 60]],
    ['replica', 'etcd has started again without data', 'new-s', ['t', 1, 40]],
  ] as const)('comes from the %s if %s', async (source, _, store, [id, revision, time]) => {
    using data = await openSurvivingData(makeReplica(id, revision, time), dirsOf(store))
    expect(data.copies.indexOf(data.etcd ?? expect.fail())).toBe(source === 'etcd' ? 0 : 1)
  })

  test('has the contents that only etcd has, and the other configs are reported', async () => {
    using data = await openSurvivingData(makeReplica('s', 3), dirsOf('s'))
    const newest = data.copies[0] ?? expect.fail()
    expect([...newest.entries()]).toContainEqual({ key: CONTENT, value: 'text', revision: 2 })
    const { warnings } = planRescue(newest)
    expect(warnings).toEqual([expect.stringContaining('config public/G/new;')])
    expect([...data.warnings].join()).toContain('may have gaps')
  })

  test('comes from the sound copy if the other is damaged', async () => {
    const directory = makeReplica('s', 3)
    mkdirSync(join(directory, 'member/snap'), { recursive: true })
    writeFileSync(join(directory, 'member/snap/db'), 'x'.repeat(9_000))
    using first = await openSurvivingData(directory, { ...dirsOf('s'), active: directory })
    expect(first.copies).toMatchObject([{ position: { revision: 3 } }])
    expect([...first.warnings].join()).toContain('snap/db is damaged')
    writeFileSync(join(directory, 'replica.db'), 'x'.repeat(9_000))
    using second = await openSurvivingData(directory, dirsOf('s'))
    expect(second.copies).toMatchObject([{ position: { revision: 2 } }])
    expect([...second.warnings].join()).toMatch(/replica.db has lost data.*is not used/)
    expect(first.damagedReplica).toBeUndefined()
    expect(second.damagedReplica).toBe(join(directory, 'replica.db'))
  })
})
