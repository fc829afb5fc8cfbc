/**
 * Decides when each health check starts and ends. A check is scheduled, then waits in the queue for
 * the limits on the rate and the number of checks, and then runs until its result or its timeout.
 * One timer drives all three stages. `request` is the only way to run a check out of turn.
 *
 * The runner does not interpret results. It passes each one to `onResult`.
 */
import { millis, type Millis } from '../../kernel/brand.ts'
import { CheckAllowance } from '../../core/health/check-allowance.ts'
import type { CheckResult } from '../../core/health/check-log.ts'
import { CheckQueue, type CheckPath } from '../../core/health/check-queue.ts'
import { planRequest, type CheckRequest } from '../../core/health/check-request.ts'
import { checkTimeoutMs, type HealthCheck, type ProbeResult } from '../../core/health/check.ts'
import {
  firstCheckDelay,
  nextCheckDelay,
  recheckDelay,
  takeoverPollMs,
  ProbeSchedule,
} from '../../core/health/probe-schedule.ts'
import { serviceId } from '../../core/registry/state.ts'
import type { EnginePorts, ProbeAttempt } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { CheckLateness } from './check-lateness.ts'
import type { CheckCounts } from './check-metrics.ts'
import { hasUntriedName, type CheckTargets, type ProbeTarget } from './check-targets.ts'
import { HeldConnections } from './held-connections.ts'
import { ProberStartup } from './prober-startup.ts'
import { SingleCheck, untriedResult } from './single-check.ts'
import type { SwitchStore } from './switches.ts'

/** How often running health checks are examined for timeouts. */
const SWEEP_MS = 50
/** Minimum interval between two runs of the check scheduler. */
const MIN_INTERVAL_MS = 10
/** Maximum delay before a check that could not start is tried again. */
const RETRY_MS = 1_000
/** How often a due check asks whether the prober has started. */
const STARTUP_POLL_MS = 100
/** The share of the concurrency limit that tests of unsaved checks may occupy. */
const TEST_SHARE = 0.1

export interface ProbeOptions {
  /** Whether active health checks run. If false, health is left unchanged. */
  readonly isEnabled: boolean
  /** Maximum number of concurrent health checks. Further checks wait. */
  readonly concurrentMax: number
  readonly perSecondMax: number
  /** Maximum number of connections that stay open between checks. */
  readonly heldMax: number
}

/** One run of an instance's check. */
export interface CheckRun {
  readonly target: ProbeTarget
  /** Monotonic time at which the check started. */
  readonly startedAt: Millis
  /** Wall-clock time at which the check started. */
  readonly at: Millis
  /** True if the check runs only to give a member an opinion, so its result does not count here. */
  readonly isOpinion: boolean
}

interface RunningCheck extends CheckRun {
  readonly attempt: ProbeAttempt
  readonly freeSlot: () => void
  isOpinion: boolean
  endsAt: number
}

interface WaitingCheck {
  readonly target: ProbeTarget
  readonly path: CheckPath
  readonly since: Millis
  /** True if the check was requested for an opinion, and false if it is due. */
  readonly isOpinion: boolean
}

interface Deps extends Pick<EnginePorts, 'clock' | 'rng' | 'prober' | 'telemetry' | 'peers'> {
  readonly registry: Registry
  readonly load?: { readonly isShortOfCpu: boolean }
  readonly switches: SwitchStore
  readonly targets: Pick<CheckTargets, 'hasReleased' | 'leaveToPeer'>
  readonly counts: Pick<CheckCounts, 'recordDelay'>
  /** Returns true if this member runs the target's scheduled checks. */
  readonly isOwned: (target: ProbeTarget) => boolean
  /** Called whenever the timer fires, which it does at once while `targets.hasReleased`. */
  readonly onTick: () => void
  readonly onResult: (run: CheckRun, result: ProbeResult) => void
  /** Called if a check that was requested for an opinion cannot run in time. */
  readonly onNoOpinion: (target: ProbeTarget) => void
}

export class CheckRunner implements Disposable {
  readonly lateness: CheckLateness
  readonly #deps: Deps
  readonly #options: ProbeOptions
  readonly #schedule: ProbeSchedule<ProbeTarget>
  readonly #queue = new CheckQueue<WaitingCheck>()
  /** The targets that have a check for an opinion in the queue. */
  readonly #queuedOpinions = new Set<ProbeTarget>()
  readonly #allowance: CheckAllowance
  readonly #startup: ProberStartup
  readonly #held: HeldConnections
  #running = new Map<ProbeTarget, RunningCheck>()
  /** The running tests of unsaved checks. */
  readonly #tests = new Set<SingleCheck>()
  #wakeAt = Number.POSITIVE_INFINITY
  #timer: Disposable | undefined

  constructor(deps: Deps, options: ProbeOptions) {
    this.#deps = deps
    this.#options = options
    this.#schedule = new ProbeSchedule(deps.clock.now())
    this.#allowance = new CheckAllowance(options.perSecondMax)
    this.#startup = new ProberStartup(deps)
    this.#held = new HeldConnections({
      clock: deps.clock,
      prober: deps.prober,
      heldMax: options.heldMax,
      isEnabled: () => deps.switches.current.healthCheckEnabled,
      takeSpareRequests: (count) => this.#takeSpareRequests(count),
      onHangUp: (target) => this.#onHangUp(target),
    })
    this.lateness = new CheckLateness(deps, () =>
      Array.from(this.#queue.oldest(), ({ target, since }) => ({ ref: target.ref, since })),
    )
  }

  get runningCount(): number {
    return this.#running.size
  }

  get heldCount(): number {
    return this.#held.size
  }

  /** Schedules a target's first check. The caller must then call `arm`. */
  add(target: ProbeTarget, isChanged: boolean): void {
    const { registry, clock, rng } = this.#deps
    const isPending = registry.find(target.ref, target.key)?.pending === true
    const isUrgent = isChanged || target.state.phase === 'failure_in_doubt'
    const delayMs = isPending ? 0 : firstCheckDelay(target.check, isUrgent, rng)
    this.#schedule.addAt(target, clock.now() + delayMs, isPending)
  }

  /** Returns true if this member decides the target's health, and is ready to check it. */
  canDecide(target: ProbeTarget): boolean {
    const { registry, isOwned } = this.#deps
    if (target.isCancelled || !isOwned(target)) return false
    return !registry.load.isLoading && this.#startup.isReadyFor(target.check)
  }

  /** Checks a target out of turn, as far as `planRequest` and the limits allow it. */
  request(target: ProbeTarget, request: CheckRequest): void {
    const now = this.#deps.clock.now()
    const plan = planRequest(request, {
      now,
      startedAt: target.startedAt,
      dueAt: target.dueAt,
      isRunning: this.#running.has(target),
      isOpinionQueued: this.#queuedOpinions.has(target),
    })
    switch (plan.action) {
      case 'none':
        return
      case 'start':
        return this.#startNow(target, now)
      case 'queue':
        return this.#queueOpinion(target, now)
      case 'move':
        return this.#moveForward(target, plan.dueAt)
    }
  }

  /**
   * Runs a check once, within the limits of scheduled checks, and returns its result without
   * recording it. The result is `untried` if checks are disabled or a limit is reached.
   */
  async test(check: HealthCheck): Promise<CheckResult> {
    const { clock, prober, switches } = this.#deps
    const { isEnabled, concurrentMax } = this.#options
    if (!isEnabled || !switches.current.healthCheckEnabled) {
      return untriedResult('checks_disabled', clock.wall())
    }
    this.#allowance.beginBatch(clock.now())
    const isFull = this.#freeSlots <= 0 || this.#tests.size >= concurrentMax * TEST_SHARE
    if (isFull || this.#allowance.isSpent) return untriedResult('busy', clock.wall())
    this.#allowance.spend()
    const run = new SingleCheck({ clock, prober }, check)
    this.#tests.add(run)
    return run.result.finally(() => this.#tests.delete(run))
  }

  /** Sets the single timer for the next due check or timeout sweep. */
  arm(): void {
    const now = this.#deps.clock.now()
    const hasWork = this.#deps.targets.hasReleased || !this.#queue.isEmpty
    const next = hasWork ? now : (this.#schedule.nextDueAt(now) ?? Number.POSITIVE_INFINITY)
    const sweep = this.#running.size > 0 ? now + SWEEP_MS : Number.POSITIVE_INFINITY
    const wakeAt = Math.max(Math.min(next, sweep), now + MIN_INTERVAL_MS)
    if (wakeAt >= this.#wakeAt) return
    this.#timer?.[Symbol.dispose]()
    this.#wakeAt = wakeAt
    this.#timer = this.#deps.clock.after(millis(wakeAt - now), () => this.#tick())
  }

  [Symbol.dispose](): void {
    for (const run of this.#tests) run.abort()
    this.lateness[Symbol.dispose]()
    this.#timer?.[Symbol.dispose]()
    for (const { attempt } of this.#running.values()) attempt.abort()
    this.#running.clear()
    this.#held[Symbol.dispose]()
  }

  get #freeSlots(): number {
    return this.#options.concurrentMax - this.#running.size - this.#tests.size
  }

  /** Lets a proof use the rate limit, unless checks are waiting or CPU time is short. */
  #takeSpareRequests(count: number): boolean {
    if (!this.#queue.isEmpty || this.#deps.load?.isShortOfCpu === true) return false
    this.#allowance.beginBatch(this.#deps.clock.now())
    return this.#allowance.spendExtra(count)
  }

  /** The process may have ended, or it has only closed an idle connection. A check tells which. */
  #onHangUp(target: ProbeTarget): void {
    target.hangUp = { at: this.#deps.clock.now(), refusals: 0 }
    this.request(target, { reason: 'hang_up' })
  }

  #startNow(target: ProbeTarget, now: Millis): void {
    if (!this.#deps.switches.current.healthCheckEnabled) return
    const running = this.#running.get(target)
    this.#allowance.beginBatch(now)
    // A decision waits for the result, so the check does not count as hanging.
    const path = { ...pathOf(target), isHanging: false }
    const hasSlot = running !== undefined || this.#queue.hasRoom(path, this.#freeSlots)
    if (this.#allowance.isSpent || !hasSlot) return
    this.#allowance.spend()
    running?.attempt.abort()
    this.#release(target)
    this.#probe(target, now, path)
    this.arm()
  }

  #queueOpinion(target: ProbeTarget, now: Millis): void {
    this.#queuedOpinions.add(target)
    const path = { ...pathOf(target), isHanging: !target.isHealthy }
    this.#queue.add(path, { target, path, since: now, isOpinion: true })
    this.arm()
  }

  #moveForward(target: ProbeTarget, dueAt: number): void {
    target.isConfirming = true
    this.#schedule.addAt(target, dueAt, true)
    this.arm()
  }

  #tick(): void {
    const now = this.#deps.clock.now()
    const lateMs = now - this.#wakeAt
    this.#wakeAt = Number.POSITIVE_INFINITY
    // V8 rehashes an old Map into the old generation. Its discarded tables would keep every
    // finished check and socket alive until a full collection.
    this.#running = new Map(this.#running)
    this.#deps.onTick()
    this.#sweep(now, lateMs)
    this.#queueDue(now)
    this.#startWaiting(now)
    this.arm()
  }

  #queueDue(now: Millis): void {
    for (const target of this.#schedule.takeDue(now)) {
      if (!this.#isStartable(target, now)) continue
      const path = pathOf(target)
      this.#queue.add(path, { target, path, since: now, isOpinion: false })
    }
  }

  /** Starts waiting checks, up to the rate and concurrency limits. */
  #startWaiting(now: Millis): void {
    this.#allowance.beginBatch(now, this.#deps.load?.isShortOfCpu)
    const freeSlots = (): number => (this.#allowance.isSpent ? 0 : this.#freeSlots)
    for (const waiting of this.#queue.admit(freeSlots)) {
      if (waiting.isOpinion) this.#startOpinion(waiting, now)
      else this.#startDue(waiting, now)
    }
    if (!this.#queue.isEmpty) this.lateness.watch()
  }

  #startDue({ target, path, since }: WaitingCheck, now: Millis): void {
    // The target or its owner may have changed while the check waited.
    const mayHaveChanged = since < now || this.#running.has(target)
    if (mayHaveChanged && !this.#isStartable(target, now)) return
    this.#allowance.spend()
    this.#deps.counts.recordDelay(now - target.dueAt)
    this.#scheduleNext(target, now)
    this.#probe(target, now, path)
  }

  #startOpinion({ target, path, since }: WaitingCheck, now: Millis): void {
    this.#queuedOpinions.delete(target)
    if (this.#running.has(target) || target.isCancelled) return
    const { healthCheckEnabled } = this.#deps.switches.current
    const isAwaited = now - since < checkTimeoutMs(target.check)
    if (isAwaited && healthCheckEnabled && this.#startup.isReadyFor(target.check)) {
      this.#allowance.spend()
      // Every member checks a database, so each of its results counts.
      this.#probe(target, now, path, !path.reportsRole)
    } else this.#deps.onNoOpinion(target)
  }

  /**
   * Returns true if only the limits can keep a due check from starting. Otherwise reschedules the
   * target, which then does not count against the limits.
   */
  #isStartable(target: ProbeTarget, now: Millis): boolean {
    if (target.isCancelled || !this.#claim(target, now)) return false
    const { registry, switches, rng } = this.#deps
    const running = this.#running.get(target)
    // The saved health would overwrite a result, and history and webhooks start after the load.
    if (registry.load.isLoading) this.#schedule.addAt(target, now + rng.f64() * RETRY_MS)
    else if (!switches.current.healthCheckEnabled || running !== undefined) {
      // A check for an opinion that takes the place of a due check must count like that check.
      if (running !== undefined) running.isOpinion = false
      this.#scheduleNext(target, now)
    } else if (this.#startup.isReadyFor(target.check)) return true
    else this.#schedule.addAt(target, now + STARTUP_POLL_MS)
    return false
  }

  /**
   * Returns true if this member is responsible for checking the target. Otherwise reschedules the
   * target soon, so that this member can take over if the responsible peer dies.
   */
  #claim(target: ProbeTarget, now: Millis): boolean {
    if (this.#deps.isOwned(target)) return true
    this.#deps.targets.leaveToPeer(target, now)
    // Only a member that knows a name's addresses can tell, after a takeover, that it is gone.
    if (hasUntriedName(target)) this.request(target, { reason: 'opinion' })
    this.#schedule.addAt(target, now + takeoverPollMs(target.check))
    return false
  }

  #scheduleNext(target: ProbeTarget, startedAt: Millis): void {
    const { rng } = this.#deps
    const lateMs = startedAt - target.dueAt
    const delayAfter = target.state.phase === 'failure_in_doubt' ? recheckDelay : nextCheckDelay
    const delayMs = delayAfter(target.check, ++target.started, rng)
    // A fixed interval counts from the due time, so that small delays do not add up.
    const isOnTime = target.check.intervalMs !== undefined && lateMs < delayMs / 2
    this.#schedule.addAt(target, (isOnTime ? target.dueAt : startedAt) + delayMs)
  }

  #probe(target: ProbeTarget, startedAt: Millis, path: CheckPath, isOpinion = false): void {
    const { clock, prober } = this.#deps
    const onResult = (result: ProbeResult): void => this.#finish(run, result)
    // Only the member that checks an instance regularly holds a connection to it.
    const attempt = isOpinion
      ? prober.probe(target.check, onResult)
      : this.#held.probe(target, onResult)
    const endsAt = startedAt + checkTimeoutMs(target.check)
    const freeSlot = this.#queue.occupy(path)
    const at = clock.wall()
    const run: RunningCheck = { target, attempt, startedAt, at, freeSlot, isOpinion, endsAt }
    target.startedAt = startedAt
    this.#running.set(target, run)
  }

  /**
   * Aborts running checks that have passed their deadline. Deadlines are first extended by
   * `lateMs`, the time by which the timer fired late, because responses received during a stall are
   * still unread.
   */
  #sweep(now: Millis, lateMs: number): void {
    for (const run of this.#running.values()) {
      run.endsAt += lateMs
      if (run.endsAt <= now) this.#finish(run, run.attempt.abort())
    }
  }

  #finish(run: RunningCheck, result: ProbeResult): void {
    this.#release(run.target)
    this.#deps.onResult(run, result)
  }

  #release(target: ProbeTarget): void {
    this.#running.get(target)?.freeSlot()
    this.#running.delete(target)
  }
}

function pathOf({ ref, check, isHealthy, wasSlow }: ProbeTarget): CheckPath {
  return {
    namespace: ref.namespace,
    service: serviceId(ref),
    reportsRole: check.reportsRole === true,
    isHanging: wasSlow && !isHealthy,
  }
}
