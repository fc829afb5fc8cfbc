import { expect, test } from 'vitest'
import type { WireRecord } from '../../../src/core/distro/messages.ts'
import { CLOSED, GONE, OPEN, type RecordStage } from '../../../src/core/distro/record.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { parseWeight } from '../../../src/core/registry/ids.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { startClustered } from '../clustered.ts'

const ORDERS = ref('orders')

/** One of several near-simultaneous writes. A weight of 0 means that the instance was removed. */
type Write = readonly [at: number, by: string, weight: number, stage: RecordStage]

const CASES: Readonly<Record<string, readonly Write[]>> = {
  'a registration wins over earlier deregistrations': [
    [1, 'b', 1, OPEN],
    [1, 'c', 2, OPEN],
    [2, 'b', 0, GONE],
    [3, 'c', 0, GONE],
    [4, 'b', 4, OPEN],
    [4, 'c', 5, OPEN],
  ],
  'a deregistration wins over earlier registrations': [
    [1, 'c', 1, OPEN],
    [2, 'b', 2, OPEN],
    [2, 'c', 3, OPEN],
    [3, 'b', 4, OPEN],
    [3, 'b', 4, CLOSED],
    [3, 'b', 0, GONE],
  ],
}

test.each(Object.entries(CASES))('in any delivery order, %s', async (_, writes) => {
  const { member, deliver } = await startClustered()
  const orders = permutations(writes)
  // Each order has an instance of its own.
  for (const [n, order] of orders.entries()) {
    for (const write of order) deliver({ kind: 'records', records: [recordOf(n, write)] })
  }
  const weights = orders.map((_order, n) => {
    const found = findService(member.registry.snapshot, ORDERS)?.instances.get(instance(n).key)
    return found?.weight ?? 0
  })
  expect(orders).toHaveLength(720)
  expect(new Set(weights)).toEqual(new Set([writes.at(-1)?.[2]]))
  member[Symbol.dispose]()
})

function recordOf(n: number, [at, by, weight, stage]: Write): WireRecord {
  const sample = instance(n, { weight: parseWeight(weight) })
  const value = stage === GONE ? '0' : encodeInstanceRecord(sample)
  const version = { at, by: parseMemberName(by), stage }
  const path = instanceRecordKey(ORDERS, sample.key)
  return { path, value, ...version, holder: undefined, ageMs: 0 }
}

function permutations<T>(all: readonly T[]): readonly (readonly T[])[] {
  if (all.length < 2) return [all]
  return all.flatMap((item, i) =>
    permutations(all.toSpliced(i, 1)).map((rest) => [item].concat(rest)),
  )
}
