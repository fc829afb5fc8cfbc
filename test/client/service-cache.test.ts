import { expect, test } from 'vitest'
import { isSameList, ServiceCache } from '../../src/client/service-cache.ts'
import { LatestValueIterator } from '../../src/client/latest-value-iterator.ts'
import type { Instance } from '../../src/client/transport.ts'

function at(port: number, metadata: Readonly<Record<string, string>> = {}): Instance {
  const rest = { weight: 1, healthy: true, enabled: true, cluster: 'DEFAULT', metadata }
  return { ip: '10.0.0.1', port, ...rest }
}

test('lists are equal whatever the order of instances and metadata', () => {
  expect(isSameList([at(1), at(2)], [at(2), at(1)])).toBe(true)
  expect(isSameList([at(1, { a: '1', b: '2' })], [at(1, { b: '2', a: '1' })])).toBe(true)
  expect(isSameList([at(1, { a: '1' })], [at(1, { a: '2' })])).toBe(false)
  expect(isSameList([at(1)], [at(1), at(1)])).toBe(false)
})

test('an older list is ignored, except after a reconnect, when clocks may differ', () => {
  const cache = new ServiceCache()
  cache.update([at(1)], 10)
  cache.update([at(2)], 9)
  expect(cache.list(0)).toEqual([at(1)])
  cache.update([at(2)], 10)
  expect(cache.list(0)).toEqual([at(2)])
  cache.onReconnect(0)
  cache.update([at(2), at(3)], 1)
  expect(cache.list(0)).toEqual([at(2), at(3)])
})

test('after a reconnect, missing instances are removed only after a grace period', () => {
  const cache = new ServiceCache()
  cache.update([at(1), at(2)], 1)
  cache.onReconnect(1_000)
  cache.update([], 2)
  expect(cache.list(1_000)).toEqual([at(1), at(2)])
  cache.update([at(2)], 3)
  // This instance was listed on the new connection, so its removal takes effect at once.
  cache.update([], 4)
  expect(cache.list(1_000)).toEqual([at(1)])
  expect(cache.graceEndsAt(1_000)).toBe(16_000)
  expect(cache.list(16_000)).toEqual([])
  cache.onDisconnect(17_000)
  cache.onReconnect(18_000)
  expect(cache.list(18_000)).toEqual([])
})

test('a slow reader gets the newest value, and the end when the signal aborts', async () => {
  const over = new AbortController()
  let stopped = 0
  const values = new LatestValueIterator<number>(over.signal, () => () => void (stopped += 1))
  const first = values.next()
  for (const value of [1, 2, 3]) values.push(value)
  expect(await first).toEqual({ done: false, value: 1 })
  expect(await values.next()).toEqual({ done: false, value: 3 })
  const last = values.next()
  over.abort()
  expect(await last).toEqual({ done: true, value: undefined })
  expect(stopped).toBe(1)
  values.push(4)
  expect((await values.next()).done).toBe(true)
})

test('an error is delivered once, and then iteration ends', async () => {
  const values = new LatestValueIterator<number>(undefined, (latest) => {
    latest.fail(new Error('no'))
    return () => undefined
  })
  await expect(values.next()).rejects.toThrow('no')
  expect((await values.next()).done).toBe(true)
})

test('a primary that was replaced during a disconnect gets no grace period', () => {
  const fields = { ip: '10.0.0.1', cluster: 'DEFAULT', weight: 1, healthy: true, enabled: true }
  const primary = { ...fields, port: 1, metadata: { 'cairn.role': 'primary' } }
  const replica = { ...fields, port: 2, metadata: { 'cairn.role': 'replica' } }
  const successor = { ...primary, port: 3 }
  const cache = new ServiceCache()
  cache.update([primary, replica], 1)
  cache.onDisconnect(0)
  cache.onReconnect(0)
  cache.update([], 1)
  expect(cache.list(1)).toEqual([primary, replica])
  cache.update([successor], 2)
  expect(cache.list(1)).toEqual([successor, replica])
})
