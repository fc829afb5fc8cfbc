import { test } from 'vitest'
import { tryRing } from './bridge-ring.ts'

test.each(['near', 'far'] as const)(
  'a ring of three registries (%s) lists each instance once, and none after removal',
  (place) => tryRing(place, { services: 20, changes: 200, pauseSeconds: 5 }),
)
