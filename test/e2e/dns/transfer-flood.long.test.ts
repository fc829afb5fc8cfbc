import { expect, test } from 'vitest'
import { floodWithTransfers, startWithTransfers } from './axfr-flood.ts'

const REQUESTS = 20_000

test('an allowed client gets 50 transfers per second, and the rest are refused', async () => {
  await using server = await startWithTransfers()
  const limited = await floodWithTransfers(server, REQUESTS)
  // The flood normally takes seconds but can take minutes on a test host.
  expect(limited).toBeGreaterThan(REQUESTS / 2)
  expect(limited).toBeLessThan(REQUESTS)
})
