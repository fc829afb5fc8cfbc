import { describe, expect, test } from 'vitest'
import { millis } from '../../../src/kernel/brand.ts'
import { leaseState, nextDeadline } from '../../../src/core/health/lease.ts'
import { DEFAULT_LEASE_TIMES } from '../../../src/core/registry/lease-times.ts'
import { instance, ref } from '../registry/build.ts'
import { times } from './build.ts'

const REMOVED_FIRST = times(5_000, 15_000, 10_000)

describe('the state of a lease', () => {
  test.each([
    [0, true, 'alive'],
    [14_999, true, 'alive'],
    [15_000, true, 'alive'],
    [15_001, true, 'silent'],
    [30_000, true, 'silent'],
    [30_001, true, 'expired'],
    [1e12, true, 'expired'],
    // The lease has already timed out, so its next transition is removal.
    [15_001, false, 'alive'],
    [30_000, false, 'alive'],
    [30_001, false, 'expired'],
  ])('%d ms after the last heartbeat, previously alive: %s: %s', (silentMs, isBeating, state) => {
    const lease = { renewedAt: millis(1_000), times: DEFAULT_LEASE_TIMES, isActive: isBeating }
    expect(leaseState(lease, millis(1_000 + silentMs))).toBe(state)
  })

  test.each([
    [10_000, 'alive'],
    [10_001, 'expired'],
    [15_001, 'expired'],
  ])('with a removal before the unhealthy time, after %d ms: %s', (silentMs, state) => {
    const lease = { renewedAt: millis(0), times: REMOVED_FIRST, isActive: true }
    expect(leaseState(lease, millis(silentMs))).toBe(state)
  })

  test.each([
    [DEFAULT_LEASE_TIMES, true, 16_000],
    [DEFAULT_LEASE_TIMES, false, 31_000],
    [REMOVED_FIRST, true, 11_000],
    [REMOVED_FIRST, false, 11_000],
  ])('changes no sooner than its next deadline: %j, beating: %s', (leaseTimes, isBeating, at) => {
    const lease = {
      ref: ref('orders'),
      key: instance(1).key,
      times: leaseTimes,
      renewedAt: millis(1_000),
      isActive: isBeating,
      lastHeartbeatAt: undefined,
      from: undefined,
      reader: undefined,
      readAt: millis(0),
      roamingCount: 0,
      isReleased: false,
    }
    expect(nextDeadline(lease)).toBe(at)
    expect(leaseState(lease, millis(at))).toBe('alive')
    expect(leaseState(lease, millis(at + 1))).not.toBe('alive')
  })
})
