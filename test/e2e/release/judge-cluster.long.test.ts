import { expect, test } from 'vitest'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { seedCount } from '../../support/long.ts'
import { SEED } from '../../support/seed.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { drawRelease } from './draw-release.ts'
import { judgeReleases } from './judge.ts'

test.skipIf(!hasEtcd)(
  `a release keeps its promise, whichever member checks the service ${NO_ETCD}`,
  { timeout: 600_000 },
  async () => {
    await using cluster = await Cluster.start(['a', 'b', 'c'], { flags: ['--health.checks=true'] })
    const { servers } = cluster
    for (const { url } of servers)
      await eventually(async () => expect((await sendRequest(`${url}/readyz`)).ok).toBe(true))
    const releases = Array.from({ length: seedCount(64, 16) }, (_, i) => drawRelease(SEED + i))
    expect(await judgeReleases({ servers }, releases)).toEqual([])
  },
)
