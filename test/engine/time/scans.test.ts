import { expect, test } from 'vitest'
import { ScanQueue } from '../../../src/engine/time/scan-queue.ts'
import { SimClock } from '../../sim/clock.ts'

test('each client may queue at most ten searches', async () => {
  const scans = new ScanQueue(new SimClock())
  const begin = Promise.withResolvers<void>()
  const look = (client: string): Promise<string> =>
    scans.enqueue(client, async () => {
      await begin.promise
      return client
    })
  const waiting = Array.from({ length: 10 }, () => look('a'))
  await expect(look('a')).rejects.toThrow(/10 searches from this client are already queued/)
  const other = look('b')
  begin.resolve()
  expect(await other).toBe('b')
  await Promise.all(waiting)
  expect(await look('a')).toBe('a')
})

test('all clients together may queue 100 searches', async () => {
  const scans = new ScanQueue(new SimClock())
  for (let n = 0; n < 100; n++) void scans.enqueue(`${n % 10}`, () => new Promise(() => undefined))
  await expect(scans.enqueue('x', async () => 1)).rejects.toThrow(/100 searches are already queued/)
})
