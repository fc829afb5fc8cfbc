import { test } from 'vitest'
import { runCount } from '../../support/long.ts'
import { expectFairRaces, RACES_TIMEOUT_MS } from './expect-races.ts'

test('commands that run at once end as if they took turns', { timeout: RACES_TIMEOUT_MS }, () =>
  expectFairRaces(runCount(48, 16)),
)
