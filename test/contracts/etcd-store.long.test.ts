import { afterAll, beforeAll, describe } from 'vitest'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../support/etcd-process.ts'
import { accessTo, emptyEtcd, MemberStore } from '../support/etcd-fixture.ts'
import { durableStoreContract } from './durable-store.contract.ts'
import { newTempDir } from './temp-dir.ts'

describe.skipIf(!hasEtcd)(`with a real etcd ${hasEtcd ? '' : NO_ETCD}`, () => {
  let etcd: EtcdProcess
  beforeAll(async () => {
    etcd = await EtcdProcess.start()
  })
  afterAll(() => etcd[Symbol.asyncDispose]())

  durableStoreContract('the store in etcd', async () => {
    await emptyEtcd(etcd.url)
    const member = await MemberStore.open(newTempDir(), accessTo(etcd.url))
    return {
      store: member.store,
      live: (promise) => promise,
      [Symbol.asyncDispose]: () => member[Symbol.asyncDispose](),
    }
  })
})
