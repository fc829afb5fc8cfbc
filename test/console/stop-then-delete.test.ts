import { expect, test, vi } from 'vitest'
import { stopThenDelete } from '../../src/console/pages/config-list/stop-then-delete.ts'

const error = new Error('no quorum')
const fail = (): Promise<never> => Promise.reject(error)
const stop = (release: string): Promise<string[]> =>
  release === 'stuck' ? fail() : Promise.resolve([release])

test('a failed deletion reports the gray releases that were stopped', async () => {
  const outcome = await stopThenDelete(['red', 'blue'], stop, fail)
  expect(outcome).toEqual({ stopped: ['red', 'blue'], failure: { error } })
  await expect(stopThenDelete([], stop, fail)).rejects.toBe(error)
})

test('a config is deleted only after all its gray releases have stopped', async () => {
  const remove = vi.fn<() => Promise<void>>().mockResolvedValue()
  const outcome = await stopThenDelete(['red', 'stuck'], stop, remove)
  expect(outcome).toEqual({ stopped: ['red'], failure: { error } })
  expect(remove).not.toHaveBeenCalled()
  expect(await stopThenDelete(['red'], stop, remove)).toEqual({ stopped: ['red'] })
  expect(remove).toHaveBeenCalledOnce()
})
