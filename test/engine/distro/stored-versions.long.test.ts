import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { SqliteEphemeralStore } from '../../../src/adapters/sqlite/ephemeral-store.ts'
import { StorageThread } from '../../../src/adapters/sqlite/storage-thread.ts'
import type { WireRecord } from '../../../src/core/distro/messages.ts'
import { OPEN } from '../../../src/core/distro/record.ts'
import { parseWeight } from '../../../src/core/registry/ids.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import type { EphemeralStore } from '../../../src/engine/ports.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { OTHER, startClustered } from '../clustered.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { eventually } from '../../support/eventually.ts'

const { key } = instance(1)
/** With this metadata, the instances of all services need two transactions. */
const metadata = new Map([['padding', 'x'.repeat(8_000)]])
const SERVICES = Array.from({ length: 200 }, (_, index) => ref(`s${index}`))

/** Returns a record for each service. The instance's weight equals the version. */
function recordsAt(at: number): readonly WireRecord[] {
  const value = encodeInstanceRecord(instance(1, { weight: parseWeight(at), metadata }))
  const fields = { value, at, by: OTHER, stage: OPEN, holder: undefined, ageMs: 0 } as const
  return SERVICES.map((service) => ({ path: instanceRecordKey(service, key), ...fields }))
}

/** Starts a member, and returns the distinct pairs of version and weight that it restores. */
async function restoredPairs(copy: EphemeralStore): Promise<readonly string[]> {
  const { member } = await startClustered({ copy })
  const pairs = SERVICES.map((service) => {
    const version = member.cluster?.distro.records.find(service, key)
    return `${version?.at}:${member.registry.find(service, key)?.weight}`
  })
  member[Symbol.dispose]()
  return [...new Set(pairs)]
}

test.each(['version', 'instance'])(
  'a kill during a flush leaves each instance with its own version, if the %s was queued first',
  async (first) => {
    using write = vi.spyOn(StorageThread.prototype, 'write')
    await using copy = await SqliteEphemeralStore.open(join(newTempDir(), 'copy.db'))
    // Virtual time would run on while the empty file is read.
    vi.spyOn(copy, 'load').mockResolvedValue()
    const { member, deliver } = await startClustered({ copy })
    const flushed = (): Promise<void> => eventually(() => expect(copy.stats().waiting).toBe(0))
    deliver({ kind: 'records', records: recordsAt(1) })
    await flushed()
    const earlier = write.mock.calls.length
    // A change of health queues an instance without its version.
    if (first === 'instance')
      for (const { path, value } of recordsAt(1)) copy.put(path, () => value)
    deliver({ kind: 'records', records: recordsAt(2) })
    await flushed()
    member[Symbol.dispose]()

    const disk = new MemoryEphemeralStore()
    const restored: (readonly string[])[] = []
    for (const [index, [writes]] of write.mock.calls.entries()) {
      for (const { key: entry, value } of writes.flatMap(({ changes }) => changes)) {
        disk.put(entry, value === undefined ? undefined : () => value)
      }
      if (index < earlier) continue
      restored.push(await restoredPairs(new MemoryEphemeralStore(disk.entries)))
    }
    expect(restored).toEqual([['2:2', '1:1'], ['2:2']])
  },
)
