import { describe, expect, test } from 'vitest'
import { SystemClock } from '../../../src/adapters/clock/system-clock.ts'
import { INTERNAL_WRITE, StoreClient } from '../../../src/engine/store/store-client.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { accessTo, MemberStore } from '../../support/etcd-fixture.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'

/** Rethrows a timeout, which a busy host can cause, so that the write is repeated. */
function describeUnlessTimeout(error: unknown): string {
  if (error instanceof CairnError && error.code === 'timeout') throw error
  return String(error)
}

describe.skipIf(!hasEtcd)(`an etcd with lowered limits ${hasEtcd ? '' : NO_ETCD}`, () => {
  test('stores concurrent writes that exceed a limit only together', async () => {
    await using etcd = await EtcdProcess.start(['--max-txn-ops=32', '--max-request-bytes=100000'])
    await using member = await MemberStore.open(newTempDir(), accessTo(etcd.url))
    using client = new StoreClient({
      store: member.store,
      clock: new SystemClock(),
      rng: new SeededRng(1),
      telemetry: { event: () => undefined },
    })
    await client.start()
    const writeAll = async (count: number, value: string): Promise<ReadonlySet<string>> => {
      const writes = Array.from({ length: count }, async (_, i) => {
        const changes = [{ key: `${count}/${i}`, value }]
        const write = async () =>
          client.write(INTERNAL_WRITE, () => ({ changes, outcome: 'stored' }))
        return eventually(() => write().catch(describeUnlessTimeout))
      })
      return new Set(await Promise.all(writes))
    }
    const stored = new Set(['stored'])
    expect.soft(await writeAll(40, 'x')).toEqual(stored)
    expect.soft(await writeAll(4, 'x'.repeat(50_000))).toEqual(stored)
    // At 512 KiB above the limit, etcd's gRPC library rejects the request with another status.
    expect.soft(await writeAll(8, '好'.repeat(30_000))).toEqual(stored)
    expect(client.size).toBe(52)
  })
})
