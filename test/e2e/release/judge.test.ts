import { expect, test } from 'vitest'
import { runCount } from '../../support/long.ts'
import { SEED } from '../../support/seed.ts'
import { TestServer } from '../../support/server.ts'
import { CHANGES, drawRelease } from './draw-release.ts'
import { judgeReleases } from './judge.ts'

test('a bad release moves no request, and a good one succeeds', { timeout: 600_000 }, async () => {
  await using server = await TestServer.start({ flags: ['--health.checks=true'] })
  const length = runCount(8 * CHANGES.length, CHANGES.length)
  const releases = Array.from({ length }, (_, i) => drawRelease(SEED + i))
  expect(await judgeReleases({ servers: [server] }, releases)).toEqual([])
})
