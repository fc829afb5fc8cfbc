import { expect, test } from 'vitest'
import type { EtcdClient } from '../../../src/adapters/etcd/client.ts'
import type { TxnRequest } from '../../../src/adapters/etcd/proto/kv.ts'
import { ClusterBackupSchedule } from '../../../src/app/server/backup-schedule.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'

test('a schedule outlives its member, until that member starts without it', async () => {
  let value: string | undefined
  const call = async (_: unknown, { success = [] }: Partial<TxnRequest>): Promise<unknown> => {
    for (const operation of success) value = 'put' in operation ? operation.value : undefined
    return { entries: value === undefined ? [] : [{ value, revision: 1 }] }
  }
  const clock = { after: () => new DisposableStack() }
  const start = async (
    name: string,
    time: string,
    dir = newTempDir(),
  ): Promise<ClusterBackupSchedule> => {
    const sources = {
      file: undefined,
      env: { CAIRN_BACKUP_TIME: time, CAIRN_SERVER_DATA_DIR: dir },
      flags: [],
    }
    const { settings } = resolveSettings(sources, { name, cores: 2 })
    const schedule = new ClusterBackupSchedule(settings, { call } as Pick<EtcdClient, 'call'>)
    await schedule.start(clock)
    return schedule
  }
  const c = await start('c', '04:00')
  const original = newTempDir()
  await start('a', '05:00', original)
  // The default schedule displaces no other.
  await start('d', '03:17')
  // A replacement has the same name, but another data directory.
  await start('a', 'off')
  const b = await start('b', 'off')
  await c.start(clock)
  expect(await b.read()).toEqual({ time: '05:00', keep: 7 })
  await start('a', 'off', original)
  expect(await b.read()).toBeUndefined()
  await c.start(clock)
  expect(await b.read()).toEqual({ time: '04:00', keep: 7 })
})
