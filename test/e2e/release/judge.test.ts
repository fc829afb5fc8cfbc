import { expect, test } from 'vitest'
import { seedCount } from '../../support/long.ts'
import { SEED } from '../../support/seed.ts'
import { Site } from '../risks/site.ts'
import { CHANGES, drawRelease } from './draw-release.ts'
import { judgeReleases } from './judge.ts'

test('a bad release moves no request, and a good one succeeds', { timeout: 600_000 }, async () => {
  await using site = await Site.start()
  const length = seedCount(6, 2) * CHANGES.length
  const releases = Array.from({ length }, (_, i) => drawRelease(SEED + i))
  expect(await judgeReleases(site, releases)).toEqual([])
})
