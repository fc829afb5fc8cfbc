// Failovers of real databases, seen by a client that resolves through glibc. Each step waits for
// its final state, such as a write to the new primary or the alert, and throws if it never comes.

import { describe, expect, test } from 'vitest'
import { hasEtcd } from '../../support/etcd-process.ts'
import { canRunLab, DATABASES, runLab, type StepName } from '../../support/failover/lab.ts'

const SAFE = { reachedReplica: 0, ambiguousAnswers: 0 }
const OLD_PRIMARY_UNUSED = { ...SAFE, otherAnswers: 0 }

const missing = DATABASES.filter((database) => !canRunLab(database))
if (missing.length > 0) console.warn(`no root or not installed: skipping ${missing.join(', ')}`)

describe.concurrent('a name that routes to the primary', () => {
  for (const database of DATABASES) {
    test.skipIf(missing.includes(database))(
      `follows a failover and a switchover of ${database}, unlike a name without the route`,
      async () => {
        const steps: StepName[] = ['control', 'crash', 'rejoin', 'switchover']
        const [control, ...results] = await runLab({ database, isCluster: false, steps })
        expect(control?.reachedReplica).toBeGreaterThan(0)
        expect(control?.ambiguousAnswers).toBeGreaterThan(0)
        expect(results).toMatchObject([SAFE, SAFE, SAFE])
      },
    )
  }

  test.skipIf(missing.includes('mariadb'))(
    'never returns an old primary that comes back, also after a restart and in a partition',
    async () => {
      const events: StepName[] = [
        'returnAsPrimary',
        'restartCairn',
        'isolatePrimary',
        'restartCairn',
        'reconnectPrimary',
      ]
      const steps: StepName[] = ['hostLoss', ...events]
      const results = await runLab({ database: 'mariadb', isCluster: false, steps })
      expect(results).toMatchObject([SAFE, ...events.map(() => OLD_PRIMARY_UNUSED)])
    },
  )

  test.skipIf(missing.includes('postgres') || !hasEtcd)(
    'follows a failover that kills the owning member, and keeps the old primary out',
    async () => {
      const events: StepName[] = ['returnAsPrimary', 'restartCairn', 'isolatePrimary', 'killOwner']
      const steps: StepName[] = ['crashWithOwner', ...events, 'reconnectPrimary']
      const results = await runLab({ database: 'postgres', isCluster: true, steps })
      expect(results).toMatchObject([SAFE, ...steps.slice(1).map(() => OLD_PRIMARY_UNUSED)])
    },
  )
})
