import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { floodWithTransfers, startWithTransfers } from '../../test/e2e/dns/axfr-flood.ts'
import type { TestServer } from '../../test/support/server.ts'

const REQUESTS = 144_000

/** Processor time of the main thread so far, in ms. */
function mainThreadMs({ pid }: TestServer): number {
  const [ran] = readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8').split(' ')
  return Number(ran) / 1e6
}

test('144,000 AXFR requests of an allowed client use little main-thread time', async () => {
  await using server = await startWithTransfers()
  const before = mainThreadMs(server)
  const started = performance.now()
  const limited = await floodWithTransfers(server, REQUESTS)
  const seconds = (performance.now() - started) / 1000
  expect(limited).toBeGreaterThan(REQUESTS - 100 * (seconds + 1))
  // Allows for relaying 50 transfers per second in both directions, plus background work.
  expect(mainThreadMs(server) - before).toBeLessThan(100 + 50 * seconds)
})
