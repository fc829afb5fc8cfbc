import { expect, test } from 'vitest'
import { revision, writeId } from '../../../src/core/store/ids.ts'
import { checkWrite, type StoreWrite } from '../../../src/core/store/write.ts'
import { GroupCommit, type CommitOutcome } from '../../../src/engine/store/group-commit.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { clockDriver } from '../../contracts/clock-driver.ts'
import { SimClock } from '../../sim/clock.ts'

const FRESH = { isStale: false, until: Infinity }
const STORED = { revision: revision(7) }

function put(key: string, expected: Readonly<Record<string, number>> = {}, value = ''): StoreWrite {
  const conditions = Object.entries({ [key]: 0, ...expected })
  return {
    id: writeId(key),
    expect: conditions.map(([name, at]) => ({ key: name, revision: revision(at) })),
    changes: [{ key, value }],
  }
}

function start(respond: (keys: string) => CommitOutcome | Promise<CommitOutcome> = () => STORED) {
  const clock = new SimClock()
  /** The changed keys of each transaction. */
  const sent: string[] = []
  const commit = async (write: StoreWrite): Promise<CommitOutcome> => {
    checkWrite(write)
    const keys = write.changes.map(({ key }) => key).join()
    sent.push(keys)
    return respond(keys)
  }
  const groups = new GroupCommit({ clock, rng: new SeededRng(1), commit })
  const commitAll = (writes: readonly StoreWrite[]): Promise<readonly unknown[]> => {
    const outcomes = writes.map((write) => groups.commit(write, FRESH))
    return Promise.all(outcomes.map((outcome) => outcome.catch(({ code }: CairnError) => code)))
  }
  return { groups, sent, commitAll, live: clockDriver(clock) }
}

test('concurrent writes share a transaction, even if they expect the same key', async () => {
  const { sent, commitAll } = start()
  const outcomes = await commitAll([put('a', { fence: 3 }), put('b', { fence: 3 })])
  expect([outcomes, sent]).toEqual([[STORED, STORED], ['a,b']])
})

test.each([
  ['changes a key that the first changes', { ...put('a'), expect: [] }, 'a'],
  ['expects a key that the first changes', put('b', { a: 0 }), 'b'],
  ['expects another revision of a key', put('b', { fence: 4 }), 'b'],
])('a write that %s has a transaction of its own', async (_title, second, key) => {
  const { sent, commitAll } = start()
  await commitAll([put('a', { fence: 3 }), second])
  expect(sent).toEqual(['a', key])
})

test.each([
  ['many', 300, ''],
  ['long', 20, '好'.repeat(100_000)],
])('%s writes are split into transactions that the store accepts', async (_title, count, value) => {
  const { sent, commitAll } = start()
  const outcomes = await commitAll(Array.from({ length: count }, (_, i) => put(`${i}`, {}, value)))
  expect(outcomes).toEqual(Array.from({ length: count }, () => STORED))
  expect(sent.length).toBeLessThanOrEqual(10)
})

test('a conflict fails only the write that caused it', async () => {
  const { sent, commitAll } = start((keys) => (keys.includes('b') ? 'conflict' : STORED))
  expect(await commitAll([put('a'), put('b'), put('c')])).toEqual([STORED, 'conflict', STORED])
  expect(sent).toEqual(['a,b,c', 'a', 'b', 'c'])
})

test('a write that the store finds invalid fails alone', async () => {
  const invalid = new CairnError('invalid_argument', 'request is too large')
  const { sent, commitAll } = start((keys) =>
    keys.includes('b') ? Promise.reject(invalid) : STORED,
  )
  const outcomes = await commitAll([put('a'), put('b'), put('c')])
  expect(outcomes).toEqual([STORED, 'invalid_argument', STORED])
  expect(await commitAll([put('b')])).toEqual(['invalid_argument'])
  expect(sent).toEqual(['a,b,c', 'a', 'b', 'c', 'b'])
})

test('an unknown outcome is reported for every write, and none is sent again', async () => {
  const { sent, commitAll } = start(() => Promise.reject(new CairnError('timeout', 'lost')))
  expect(await commitAll([put('a'), put('b')])).toEqual(['timeout', 'timeout'])
  expect(sent).toEqual(['a,b'])
})

test('a commit without a response delays later writes only briefly', async () => {
  const { sent, commitAll, live } = start((keys) => (keys === 'a' ? new Promise(() => {}) : STORED))
  void commitAll([put('a')])
  await Promise.resolve()
  expect(await live(commitAll([put('b'), put('c')]))).toEqual([STORED, STORED])
  expect(sent).toEqual(['a', 'b,c'])
})

test('a write is not sent after a stall, neither from the queue nor after a conflict', async () => {
  const queued = { isStale: false, until: Infinity }
  const grouped = { isStale: false, until: Infinity }
  const { groups, sent } = start((keys) => {
    grouped.isStale = true
    return keys === 'c' ? STORED : 'conflict'
  })
  const outcomes = [
    groups.commit(put('a'), queued),
    groups.commit(put('b'), grouped),
    groups.commit(put('c'), FRESH),
  ]
  queued.isStale = true
  const late = { reason: { code: 'late' } }
  expect(await Promise.allSettled(outcomes)).toMatchObject([late, late, { value: STORED }])
  expect(sent).toEqual(['b,c', 'c'])
})
