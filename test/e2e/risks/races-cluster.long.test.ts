import { test } from 'vitest'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { seedCount } from '../../support/long.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { expectFairRaces, RACES_TIMEOUT_MS } from './expect-races.ts'

test.skipIf(!hasEtcd)(
  `commands that run at once on any members end as if they took turns ${NO_ETCD}`,
  { timeout: RACES_TIMEOUT_MS },
  async () => {
    await using cluster = await Cluster.start([])
    await expectFairRaces(seedCount(160, 32), cluster)
  },
)
