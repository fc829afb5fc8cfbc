import { expect, test } from 'vitest'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { seedCount } from '../../support/long.ts'
import { eventually } from '../../support/server.ts'
import { sendRequest } from '../../support/send-request.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { Shop } from './rollout.ts'

test.skipIf(!hasEtcd)(
  `no member fails a request during replacements ${NO_ETCD}`,
  { timeout: 300_000 },
  async () => {
    await using cluster = await Cluster.start(['a', 'b', 'c'], { flags: ['--health.checks=true'] })
    for (const { url } of cluster.servers)
      await eventually(async () => expect((await sendRequest(`${url}/readyz`)).ok).toBe(true))
    await using shop = await Shop.start(cluster.servers)
    await shop.replace(seedCount(20, 3))
    expect(await shop.apply([99], '', '--timeout=1')).toMatchObject({ code: 3 })
    await shop.waitForRequests()
    expect(shop.failures).toEqual([])
  },
)
