import { expect, test } from 'vitest'
import { SeededRng } from '../../src/kernel/rng.ts'
import { costOf } from './cost.ts'
import { DnsBursts } from './dns-bursts.ts'
import { HttpRequests } from './http-requests.ts'
import { FIXED_REQUESTS } from './fixed-requests.ts'
import { startLarge, targetOf } from './large-registry.ts'
import type { HostileRequest } from './send.ts'
import { measureUnderAbuse } from './abuse.ts'

/** `run.ts` tries more. */
const COUNT = 200
const SIZE = 500
/** The memory limit stated in the project's README. */
const MEMORY_MAX_MB = 1_536

test('no request costs more than 5 ms of CPU time per 10 KB', async () => {
  await using server = await startLarge(SIZE)
  const target = targetOf(server)
  const rng = new SeededRng(9)
  const requests = new HttpRequests(rng)
  const questions = new DnsBursts(rng)
  const tooExpensive: string[] = []
  const check = async (request: HostileRequest): Promise<void> => {
    const { name, bytes, ms, share } = await costOf(target, request)
    if (share > 1) tooExpensive.push(`${ms.toFixed(1)} ms for ${bytes} bytes: ${name}`)
  }
  for (const request of FIXED_REQUESTS) await check(request)
  for (let i = 0; i < COUNT; i++) await check(i % 2 === 0 ? requests.next() : questions.next())
  expect(tooExpensive).toEqual([])
})

test('abusive connections cause no lost heartbeats and stay within the memory limit', async () => {
  await using server = await startLarge(SIZE)
  // Too short for a DNS p99; see `load.ts` and `test/e2e/limits/overload.long.test.ts` for that.
  const outcome = await measureUnderAbuse(server, { connections: 2_000, beating: 50, seconds: 5 })
  console.info(outcome)
  expect(outcome.peakMb).toBeLessThan(MEMORY_MAX_MB)
  expect([outcome.lost, outcome.unanswered]).toEqual([0, 0])
})
