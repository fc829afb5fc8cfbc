import { expect, test } from 'vitest'
import { expiryOf } from '../../../src/core/distro/expiry.ts'
import { CLOSED_TIMES, DISCONNECTED_TIMES as GRPC } from '../../../src/core/health/lease.ts'
import { millis } from '../../../src/kernel/brand.ts'

const HTTP = { intervalMs: millis(5_000), unhealthyMs: millis(15_000), removeMs: millis(30_000) }
const RUNNING = { countsFrom: -Infinity }
const RESTARTED = { countsFrom: 10_000 }

function silent(silentMs: number, countedMs = silentMs) {
  return { connection: { silentMs, countedMs } }
}

// The lease was renewed at 0 s, and it is now 25 s.
test.each([
  ['no_heartbeat', 30, HTTP, undefined],
  ['no_heartbeat', 30, HTTP, RUNNING],
  ['waits_for_owner', 45, HTTP, { ...RUNNING, waitsForOwner: true }],
  ['report_delay', 33, { ...HTTP, unhealthyMs: millis(10_000) }, RUNNING],
  ['count_restarted', 40, HTTP, RESTARTED],
  ['count_restarted', 50, HTTP, { ...RUNNING, splitAt: 20_000 }],
  ['count_restarted', 50, HTTP, { ...RUNNING, splitAt: 20_000, waitsForOwner: true }],
  ['waits_for_owner', 45, HTTP, { ...RUNNING, splitAt: 10_000, waitsForOwner: true }],
  ['connection_ended', 30, CLOSED_TIMES, undefined],
  ['connection_ended', 60, GRPC, RUNNING],
  ['count_restarted', 70, GRPC, RESTARTED],
  ['count_restarted', 70, GRPC, { ...RESTARTED, ...silent(15_000) }],
  ['client_moving', 65, GRPC, { ...RUNNING, ...silent(20_000) }],
  ['reconnect_wave', 70, GRPC, { ...RUNNING, ...silent(20_000, 15_000) }],
])('the rule %s sets a deadline at %i s (case %#)', (rule, seconds, times, facts) => {
  const expiry = expiryOf({ times, renewedAt: millis(0) }, 25_000, facts)
  expect(expiry).toMatchObject({ rule, deadline: seconds * 1_000 })
})
