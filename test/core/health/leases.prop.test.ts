import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { millis } from '../../../src/kernel/brand.ts'
import type { Leases } from '../../../src/core/health/leases.ts'
import type { LeaseTimes } from '../../../src/core/registry/instance.ts'
import { instance, ref } from '../registry/build.ts'
import { PlainLeases, times } from './build.ts'

/** Maximum delay in detecting a deadline, in ms. */
const SLOT_MS = 100
const ORDERS = ref('orders')

interface NaiveLease {
  times: LeaseTimes
  renewedAt: number
  isActive: boolean
}

function leaseState({ times: timeouts, renewedAt, isActive }: NaiveLease, now: number): string {
  if (now - renewedAt > timeouts.removeMs) return 'expired'
  return isActive && now - renewedAt > timeouts.unhealthyMs ? 'silent' : 'alive'
}

const anyTimes = fc.oneof(
  fc.constantFrom(times(5_000, 15_000, 30_000), times(5_000, 15_000, 10_000)),
  fc.tuple(fc.nat(2_000), fc.nat(70_000)).map(([a, b]) => times(100, 100 + a, 100 + b)),
)

type Op =
  | { readonly kind: 'beat'; readonly n: number; readonly times: LeaseTimes }
  | { readonly kind: 'release'; readonly n: number }
  | { readonly kind: 'look'; readonly afterMs: number }

const ops: fc.Arbitrary<Op[]> = fc.array(
  fc.oneof(
    fc.record({ kind: fc.constant('beat' as const), n: fc.nat(5), times: anyTimes }),
    fc.record({ kind: fc.constant('release' as const), n: fc.nat(5) }),
    fc.record({
      kind: fc.constant('look' as const),
      afterMs: fc.oneof(fc.nat(300), fc.nat(20_000), fc.nat(120_000)),
    }),
  ),
  { maxLength: 80 },
)

test('the timer wheel matches a full scan: never early, at most one slot late', async () => {
  await fc.assert(
    fc.property(ops, fc.nat(10_000), (all, start) => {
      const wheel = new PlainLeases(start)
      const naive = new Map<number, NaiveLease>()
      let now = start
      for (const op of all) {
        if (op.kind === 'look') {
          now += op.afterMs
          compareWithModel(naive, wheel, now)
        } else if (op.kind === 'release') {
          wheel.release(ORDERS, instance(op.n).key)
          naive.delete(op.n)
        } else {
          wheel.renew(ORDERS, instance(op.n).key, op.times, millis(now))
          naive.set(op.n, { times: op.times, renewedAt: now, isActive: true })
        }
        expect(wheel.size).toBe(naive.size)
      }
    }),
    { numRuns: 500 },
  )
})

test('bounded scans eventually find the same leases', async () => {
  await fc.assert(
    fc.property(fc.array(anyTimes, { minLength: 1, maxLength: 40 }), fc.integer(), (all, seed) => {
      const lookMax = 1 + (Math.abs(seed) % 7)
      const wheel = new PlainLeases()
      for (const [n, leaseTimes] of all.entries())
        wheel.renew(ORDERS, instance(n).key, leaseTimes, millis(0))
      const expired = new Set<string>()
      for (let i = 0; wheel.size > 0; i++) {
        expect(i).toBeLessThan(1_000)
        const before = wheel.checkCount
        for (const { lease, state } of wheel.takeDue(millis(200_000), lookMax)) {
          if (state === 'expired') expired.add(lease.key)
        }
        expect(wheel.checkCount - before).toBeLessThanOrEqual(lookMax)
      }
      expect(expired.size).toBe(all.length)
    }),
  )
})

function compareWithModel(naive: Map<number, NaiveLease>, wheel: Leases, now: number): void {
  const found = new Map(
    wheel.takeDue(millis(now), 1_000).map(({ lease, state }) => [lease.key, state] as const),
  )
  for (const [n, lease] of naive) {
    const state = found.get(instance(n).key)
    const right = stateAt(lease, now)
    const before = stateAt(lease, now - SLOT_MS)
    if (state === undefined) expect(before).toBe('alive')
    else expect(state).toBe(right)
    if (state === 'expired') naive.delete(n)
    if (state === 'silent') lease.isActive = false
  }
}

function stateAt(lease: NaiveLease, now: number): string {
  return leaseState({ ...lease, renewedAt: millis(lease.renewedAt) }, millis(now))
}
