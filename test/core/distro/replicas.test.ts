import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { recordIdOf } from '../../../src/core/distro/ids.ts'
import { CLOSED, GONE, isNewerVersion, OPEN } from '../../../src/core/distro/record.ts'
import {
  recordPosition,
  RECORD_POSITIONS,
  Replicas,
  type ReplicaRecord,
} from '../../../src/core/distro/replicas.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { parseInstanceKey } from '../../../src/core/registry/ids.ts'
import { refOf } from '../../sim/scenario.ts'

const REF = refOf(1)

function replica(i: number, change: Partial<ReplicaRecord> = {}): ReplicaRecord {
  const key = parseInstanceKey(`10.0.0.${i}#80#DEFAULT#e`)
  const version = { at: 1, by: parseMemberName('a'), stage: OPEN } as const
  const own = { name: recordIdOf(REF, key), ref: REF, key, holder: undefined, lastSeenAt: 0 }
  return { ...own, ...version, ...change }
}

function holding(...all: readonly ReplicaRecord[]): Replicas {
  const replicas = new Replicas(100)
  for (const entry of all) replicas.put(entry)
  return replicas
}

const DIGESTS = [
  { of: 'its bucket', digestOf: (replicas: Replicas) => replicas.digests.join() },
  { of: 'all records', digestOf: (replicas: Replicas) => replicas.digest },
]

test('consecutive pages contain every record once', () => {
  const all = holding(...Array.from({ length: 200 }, (_, i) => replica(i)))
  const found: ReplicaRecord[] = []
  for (let position = 0; position < RECORD_POSITIONS;) {
    const [first, second, next] = all.from(position)
    found.push(...[first, second].filter((entry) => entry !== undefined))
    position = next === undefined ? RECORD_POSITIONS : recordPosition(next.name)
  }
  expect(found).toHaveLength(200)
  expect(new Set(found).size).toBe(200)
})

const ANY = fc.record({
  i: fc.nat(5),
  at: fc.constantFrom(1, 2, 2 ** 41, 2 ** 41 + 1),
  by: fc.constantFrom('a', 'b').map(parseMemberName),
  stage: fc.constantFrom(OPEN, CLOSED, GONE),
})

test('the digests do not depend on the order in which records arrive', async () => {
  await fc.assert(
    fc.property(fc.array(ANY, { maxLength: 6 }), fc.iterator(fc.nat()), (sent, draws) => {
      const take = (order: typeof sent): Replicas => {
        const replicas = new Replicas(100)
        for (const { i, ...version } of order) {
          const candidate = replica(i, version)
          if (isNewerVersion(candidate, replicas.get(candidate.name))) replicas.put(candidate)
        }
        return replicas
      }
      const order = new Map(sent.map((entry) => [entry, draws.next().value]))
      const shuffled = sent.toSorted((a, b) => (order.get(a) ?? 0) - (order.get(b) ?? 0))
      const first = take(shuffled)
      const second = take(sent)
      for (const { digestOf } of DIGESTS) expect(digestOf(first)).toEqual(digestOf(second))
    }),
  )
})

test.each(DIGESTS)(
  'a different version, member or stage changes the digest of $of',
  ({ digestOf }) => {
    const changes = [
      {},
      { at: 2 },
      { at: 1 + 2 ** 32 },
      { by: parseMemberName('b') },
      { stage: GONE },
    ] as const
    const digests = changes.map((change) => digestOf(holding(replica(1, change))))
    expect(new Set(digests).size).toBe(digests.length)
    const replicas = holding(replica(1))
    replicas.delete(replica(1).name)
    expect(digestOf(replicas)).toBe(digestOf(holding()))
  },
)

test('tombstones are limited in number and age', () => {
  const replicas = new Replicas(2)
  const put = (i: number) => replicas.put(replica(i, { stage: GONE, lastSeenAt: i }))?.lastSeenAt
  expect([1, 2, 3, 4].map(put)).toEqual([undefined, undefined, 1, 2])
  replicas.put(replica(9))
  expect(replicas.tombstoneCount).toBe(2)
  expect(replicas.expireTombstones(4).map(({ lastSeenAt }) => lastSeenAt)).toEqual([3])
  expect(replicas.size).toBe(2)
})

test('an old tombstone that arrives late still expires on time', () => {
  const replicas = new Replicas(9)
  for (const lastSeenAt of [5, 2]) replicas.put(replica(lastSeenAt, { stage: GONE, lastSeenAt }))
  expect(replicas.expireTombstones(4).map(({ lastSeenAt }) => lastSeenAt)).toEqual([2])
})
