import { expect, test } from 'vitest'
import type { Departure } from '../../../src/core/routing/departure.ts'
import { findFreeTime } from '../../../src/core/routing/free-time.ts'

const DEPARTURE: Departure = {
  ip: '10.0.0.1',
  port: 80,
  list: '',
  isPersistent: true,
  isLast: false,
  hadSuccessor: true,
  leftAt: 0,
  clearAt: 1_000,
  hasProxy: false,
}
const CALLED = { handedOutAt: -1_000 }
const PROXIED = { hasProxy: true }
const LAST = { isLast: true }

test.each([
  ['nobody has asked', {}, 35, 1, 'caches'],
  ['a proxy reads the name', PROXIED, 35, 6, 'proxies'],
  ['a caller has the address', CALLED, 35, 36, 'callers'],
  ['both have it', { ...CALLED, ...PROXIED }, 35, 36, 'callers'],
  ['the lookup is older than the grace', { handedOutAt: -35_000 }, 35, 1, 'caches'],
  ['a proxy has the last address', { ...LAST, ...PROXIED }, 35, 36, 'last_instance'],
  ['a caller has the last address', { ...LAST, ...CALLED }, 35, 1, 'caches'],
  ['a caller needs no grace', CALLED, 0, 1, 'caches'],
  ['a last address needs no grace', { ...LAST, ...PROXIED }, 0, 6, 'proxies'],
  ['the grace is shorter than a proxy needs', { ...CALLED, ...PROXIED }, 2, 6, 'proxies'],
])('the free time if %s', (_, facts, graceSeconds, seconds, waitsFor) => {
  const departure = { ...DEPARTURE, ...facts }
  const time = findFreeTime(departure, graceSeconds * 1_000, departure.isLast)
  expect(time).toEqual({ freeAt: seconds * 1_000, waitsFor })
})
