import { expect, test } from 'vitest'
import { ANONYMOUS } from '../../../src/core/auth/ids.ts'
import { Authorizer } from '../../../src/engine/auth/authorizer.ts'
import type { Action } from '../../../src/engine/auth/actions.ts'
import { RegistryLoad } from '../../../src/engine/registry/registry-load.ts'
import { Accounts } from '../../../src/engine/auth/accounts.ts'
import { DeniedHeartbeats } from '../../../src/engine/auth/denied-heartbeats.ts'
import { AccessLog } from '../../../src/engine/auth/access-log.ts'
import { NO_CREDENTIALS } from '../../../src/engine/auth/authenticator.ts'
import { StallDetector } from '../../../src/engine/time/stall-detector.ts'
import { ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'

/** A simulated process that has been running for a while. */
class Process {
  readonly clock: SimClock = new SimClock()
  readonly pauses: StallDetector = new StallDetector(this.clock)
  /** Duration of each detected stall, in seconds. */
  readonly stalls: number[] = []

  constructor() {
    this.pauses.start()
    this.pauses.onStall((stillMs) => this.stalls.push(Math.round(stillMs / 1_000)))
    this.clock.pass(10_000)
  }

  isLate(sentAfter: number): boolean {
    return sentAfter < this.pauses.lastStall()
  }
}

test('a request sent before or during a pause is stale, whenever it is executed', () => {
  const proc = new Process()
  const { clock, pauses } = proc
  const before = pauses.lastStall()
  expect(proc.isLate(before)).toBe(false)
  clock.stall(4_000)
  expect([proc.isLate(before), proc.stalls]).toEqual([true, [4]])
  clock.pass(600_000)
  expect([proc.isLate(before), proc.isLate(pauses.lastStall())]).toEqual([true, false])
})

test('repeated short delays do not count as a pause', () => {
  const proc = new Process()
  const sentAfter = proc.pauses.lastStall()
  for (let i = 0; i < 20; i++) {
    proc.clock.stall(1_900)
    proc.clock.pass(600)
  }
  expect([proc.isLate(sentAfter), proc.stalls]).toEqual([false, []])
})

test('two short pauses count as one if no I/O happened between them', () => {
  const proc = new Process()
  const sentAfter = proc.pauses.lastStall()
  proc.clock.stall(1_500)
  // Timers run before I/O.
  proc.clock.step(proc.clock.now())
  proc.clock.stall(1_500)
  expect(proc.isLate(sentAfter)).toBe(true)
})

test('detects a frozen machine when its wall clock jumps forward', () => {
  const proc = new Process()
  const sentAfter = proc.pauses.lastStall()
  proc.clock.stepWall(20_000)
  expect(proc.isLate(sentAfter)).toBe(true)
  // The monotonic clock shows no gap.
  expect(proc.stalls).toEqual([0])
  proc.clock.stepWall(-20_000)
  proc.clock.pass(1_000)
  expect(proc.pauses.lastStall()).toBe(1)
})

const NOBODY = {
  identify: () => ({ account: ANONYMOUS, fault: undefined }),
  judge: () => 'valid' as const,
}

test('a stale request may read but not write', () => {
  const { clock, pauses: stalls } = new Process()
  const uses = new AccessLog()
  const deps = { accounts: new Accounts(), logins: NOBODY, clock, stalls }
  const refusedSigns = new DeniedHeartbeats(clock)
  const access = new Authorizer({
    ...deps,
    credentialClients: { record: () => undefined },
    deliveries: { retryRefused: () => undefined },
    anonymousLog: uses,
    denialAudit: { logRequest: () => undefined },
    deniedLog: uses,
    deniedHeartbeats: refusedSigns,
    load: new RegistryLoad({ publish: () => undefined }),
  })
  const sentAfter = stalls.lastStall()
  clock.stall(10_000)
  const authorize = <W extends Action>(action: W) =>
    access.authorize(action, '', NO_CREDENTIALS, sentAfter)
  const read = authorize({ action: 'read', service: ref('a') })
  expect(read).toMatchObject({ action: { service: { name: 'a' } } })
  const late = expect.objectContaining({ code: 'late' })
  const write = { action: 'write', service: ref('a') } as const
  for (const action of [write, { action: 'admin' } as const]) {
    expect(() => authorize(action)).toThrow(late)
  }
})

test('just after a stall, a client that leaves has given up, however new its request looks', () => {
  const clock = new SimClock()
  const stalls = new StallDetector(clock)
  using _ = stalls.start()
  stalls.reportStall()
  clock.pass(1_000)
  expect([true, false].map((hasLeft) => stalls.watchRequest(() => hasLeft)())).toEqual([
    true,
    false,
  ])
  clock.pass(3_000)
  expect(stalls.watchRequest(() => true)()).toBe(false)
})
