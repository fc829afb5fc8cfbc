import { test } from 'vitest'
import { expectFairRaces, RACES_TIMEOUT_MS } from './expect-races.ts'

test('commands that run at once end as if they took turns', { timeout: RACES_TIMEOUT_MS }, () =>
  expectFairRaces(48),
)
