import { expect, test } from 'vitest'
import { revision, type Revision } from '../../../src/core/store/ids.ts'
import { ReadBarrier } from '../../../src/engine/store/read-barrier.ts'

function nextTurn(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve))
}

function createBarrier(isApplied = true): {
  barrier: ReadBarrier
  reads: PromiseWithResolvers<Revision>[]
} {
  const reads: PromiseWithResolvers<Revision>[] = []
  const latestRevision = (): Promise<Revision> => {
    const read = Promise.withResolvers<Revision>()
    reads.push(read)
    return read.promise
  }
  const barrier = new ReadBarrier({ latestRevision, waitUntilApplied: async () => isApplied })
  return { barrier, reads }
}

test('callers that arrive during a read share the next read', async () => {
  const { barrier, reads } = createBarrier()
  const first = barrier.wait()
  await nextTurn()
  let passed = 0
  const later = Array.from({ length: 100 }, () => barrier.wait().then(() => passed++))
  reads[0]?.resolve(revision(1))
  await first
  await nextTurn()
  expect(passed).toBe(0)
  reads[1]?.resolve(revision(2))
  await Promise.all(later)
  expect(reads).toHaveLength(2)
})

test('a failed read does not fail the next batch', async () => {
  const { barrier, reads } = createBarrier()
  const first = barrier.wait()
  await nextTurn()
  const second = barrier.wait()
  reads[0]?.reject(new Error('no quorum'))
  await expect(first).rejects.toThrow('no quorum')
  await nextTurn()
  reads[1]?.resolve(revision(1))
  await expect(second).resolves.toBeUndefined()
})

test('rejects if the local copy does not catch up', async () => {
  const { barrier, reads } = createBarrier(false)
  const waiting = barrier.wait()
  await nextTurn()
  reads[0]?.resolve(revision(1))
  await expect(waiting).rejects.toMatchObject({ code: 'unavailable' })
})

test('limits the number of waiting callers', async () => {
  const { barrier } = createBarrier()
  for (let i = 0; i < 10_000; i++) void barrier.wait()
  await expect(barrier.wait()).rejects.toMatchObject({ code: 'overloaded' })
})
