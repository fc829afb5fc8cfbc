import { mkdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, test } from 'vitest'
import { EtcdClient } from '../../../src/adapters/etcd/client.ts'
import { ALL_CAIRN_KEYS } from '../../../src/adapters/etcd/keys.ts'
import { TXN } from '../../../src/adapters/etcd/proto/kv.ts'
import { accessTo } from '../../support/etcd-fixture.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

test.skipIf(!hasEtcd)(`a stopped member's restore saves the replaced data ${NO_ETCD}`, async () => {
  await using etcd = await EtcdProcess.start()
  const flags = [`--cluster.etcd=${etcd.url}`]
  await using server = await TestServer.start({ flags })
  const { folder } = server
  const publish = (content: string) =>
    eventually(async () => {
      const path = `/nacos/v1/cs/configs?dataId=app&group=g&content=${content}`
      expect(await new NacosApi(server.url).call('POST', path)).toBe('true')
    })
  const run = (...words: readonly string[]) =>
    runCairn([...words, 'copy.backup', `--http.port=${server.http}`, ...flags], { folder })
  await publish('saved')
  expect(await run('backup')).toMatchObject({ code: 0 })
  await publish('only-copy')
  await server.stop()

  for (const source of ['from etcd', "this member's replica"]) {
    const { code, stdout } = await run('restore')
    expect([code, stdout]).toEqual([0, expect.stringContaining(source)])
    const path = resolve(folder, /backed up in (.*)/.exec(stdout)?.[1] ?? '')
    expect(readFileSync(path, 'utf8')).toContain('only-copy')
    using client = new EtcdClient(accessTo(etcd.url))
    const success = [{ delete: ALL_CAIRN_KEYS.from, to: ALL_CAIRN_KEYS.to }]
    await client.call(TXN, { compare: [], success, failure: [] })
  }

  // The replica can no longer be copied.
  mkdirSync(join(folder, 'data/replica.db-wal'))
  expect((await run('restore')).stderr).toMatch(/could not be backed up.*--force/s)
  expect(await run('restore', '--force')).toMatchObject({ code: 0 })
})
