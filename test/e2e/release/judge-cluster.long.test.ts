import { expect, test } from 'vitest'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { seedCount } from '../../support/long.ts'
import { SEED } from '../../support/seed.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { Site } from '../risks/site.ts'
import { drawRelease } from './draw-release.ts'
import { judgeReleases } from './judge.ts'

test.skipIf(!hasEtcd)(
  `a release keeps its promise, whichever member checks the service ${NO_ETCD}`,
  { timeout: 600_000 },
  async () => {
    await using cluster = await Cluster.start([])
    await using site = await Site.start({ cluster })
    const releases = Array.from({ length: seedCount(64, 16) }, (_, i) => drawRelease(SEED + i))
    expect(await judgeReleases(site, releases)).toEqual([])
  },
)
