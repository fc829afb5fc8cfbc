import { expect, test } from 'vitest'
import { EtcdClient } from '../../../src/adapters/etcd/client.ts'
import { RANGE } from '../../../src/adapters/etcd/proto/kv.ts'
import { writeOf } from '../../contracts/durable-store.contract.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { accessTo, MemberStore } from '../../support/etcd-fixture.ts'
import { EtcdProcess, hasEtcd, NO_ETCD, startEtcds } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'

test.skipIf(!hasEtcd)(
  `a member returns to its own etcd without losing a write or its sync ${NO_ETCD}`,
  async () => {
    await using stack = new AsyncDisposableStack()
    const etcds = (await startEtcds(['a', 'b', 'c'])).map((etcd) => stack.use(etcd))
    const [own, other] = etcds as [EtcdProcess, EtcdProcess]
    await own.waitUntilReady()
    await own.stop()
    await other.waitUntilReady()
    const access = { ...accessTo(own.url), urls: [own.url, other.url], ownUrl: own.url }
    await using member = await MemberStore.open(newTempDir(), access)
    expect(member.client.url).toBe(other.url)

    own.start()
    await own.waitUntilReady()
    const write = async (): Promise<void> => {
      await member.store.commit(writeOf({ a: `${Math.random()}` }))
      expect(member.store.stats().isReachable).toBe(true)
    }
    while (member.client.url !== own.url) await Promise.all([write(), write()])
    for (let i = 0; i < 10; i++) await write()
    expect(member.events).not.toContain('etcd_lost')
  },
)

test.skipIf(!hasEtcd)(
  `a member stays away from an own etcd that belongs to another cluster ${NO_ETCD}`,
  async () => {
    await using own = await EtcdProcess.start()
    await using other = await EtcdProcess.start()
    await own.stop()
    const access = { ...accessTo(own.url), urls: [own.url, other.url], ownUrl: own.url }
    using client = new EtcdClient(access)
    await client.call(RANGE, { from: 'a' })
    own.start()
    await own.waitUntilReady()
    // Each test of the own etcd asks for its status. Five passed tests would end in a move.
    await eventually(async () => {
      const metrics = await (await fetch(`${own.url}/metrics`)).text()
      const [, count] =
        /^grpc_server_started_total\{grpc_method="Status".* (\d+)$/m.exec(metrics) ?? []
      expect(Number(count)).toBeGreaterThan(6)
    })
    expect(client.url).toBe(other.url)
  },
)
