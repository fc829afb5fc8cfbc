import { expect, test } from 'vitest'
import { EtcdClient } from '../../../src/adapters/etcd/client.ts'
import { MemberStore } from '../../../src/app/cluster/member-store.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'

test.skipIf(!hasEtcd)(`removing a name revokes its tokens and no others ${NO_ETCD}`, async () => {
  await using etcd = await EtcdProcess.start()
  const access = { urls: [etcd.url], tls: {}, user: '', password: '' }
  using client = new EtcdClient(access)
  const store = new MemberStore(client, () => access, { members: [], etcd: [] })
  const unused = { name: 'b', expiresAt: 1, digest: 'unused', usedBy: '' }
  const used = { ...unused, digest: 'used', usedBy: 'key' }
  const other = { ...unused, name: 'c' }
  await eventually(async () => store.save(await store.read(), { tokens: [unused, used, other] }))

  await eventually(() => store.remove('b'))
  expect((await eventually(() => store.read())).tokens).toEqual([other])
})
