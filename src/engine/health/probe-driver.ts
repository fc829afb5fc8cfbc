/**
 * The life of a health check: `#tick` queues the checks that are due, `#probe` hands one to the
 * prober, and `#onResult` takes its result. `judgeCheck` decides what the result means for the
 * instance's health. `#commitResult` commits a change, and `#confirm` moves the next check forward
 * if a change may be coming.
 */
import { confirmationDelay, withFall } from '../../core/health/confirmation.ts'
import { isInService } from '../../core/routing/impact.ts'
import type { UpgradeState } from '../upgrade-state.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import { CheckAllowance } from '../../core/health/check-allowance.ts'
import type { CheckResult } from '../../core/health/check-log.ts'
import { CheckQueue, type CheckPath } from '../../core/health/check-queue.ts'
import {
  checkTimeoutMs,
  thresholdsOf,
  type HealthCheck,
  type ProbeResult,
} from '../../core/health/check.ts'
import {
  firstCheckDelay,
  nextCheckDelay,
  recheckDelay,
  takeoverPollMs,
  ProbeSchedule,
} from '../../core/health/probe-schedule.ts'
import { hasResponded, needsOpinions, weighOpinions } from '../../core/health/opinions.ts'
import {
  isAboutToFall,
  judgeCheck,
  judgeName,
  withoutFailures,
  withoutSuccesses,
} from '../../core/health/check-verdict.ts'
import type { InstancePut } from '../../core/registry/changes.ts'
import { readFailure } from '../../core/registry/check-failures.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { serviceId, type RegistryService, type ServiceRef } from '../../core/registry/state.ts'
import { CheckGaps } from './check-gaps.ts'
import { CheckLateness } from './check-lateness.ts'
import { CheckCounts, type CheckDelayHistogram } from './check-metrics.ts'
import {
  CheckTargets,
  followsOwner,
  hasUntriedName,
  type UnverifiedPredicate,
  type ProbeTarget,
} from './check-targets.ts'
import { CutOffDetector } from './cut-off-detector.ts'
import { ChannelSelector } from './channel-selector.ts'
import { LagTracker } from './lag-tracker.ts'
import type { Registry } from '../registry/registry.ts'
import type { ProbeAttempt, EnginePorts } from '../ports.ts'
import { ProberStartup } from './prober-startup.ts'
import { NO_OPINION, SecondOpinions, type OpinionQueries } from './second-opinions.ts'
import { SingleCheck, untriedResult } from './single-check.ts'
import type { SwitchStore } from './switches.ts'
import { hasDeclaredCheck } from '../../core/registry/clusters.ts'

/** How often running health checks are examined for timeouts. */
const SWEEP_MS = 50
/** Minimum interval between two runs of the check scheduler. */
const MIN_INTERVAL_MS = 10
/** Maximum delay before a check that could not start is tried again. */
const RETRY_MS = 1_000
/** How often a due check asks whether the prober has started. */
const STARTUP_POLL_MS = 100
/**
 * A check is not hurried this soon after the previous one. Otherwise several commands together
 * would meet `fall` within one short hiccup of the instance.
 */
const HURRIED_GAP_MS = 800
const HURRIED_INTERVAL_MS = millis(1_000)
/** An instance that fails as it returns is probably starting, and gets this many quick checks. */
const STARTING_CHECKS = 30
/** The share of the concurrency limit that tests of unsaved checks may occupy. */
const TEST_SHARE = 0.1

export interface ProbeOptions {
  /** Whether active health checks run. If false, health is left unchanged. */
  readonly isEnabled: boolean
  /** Maximum number of concurrent health checks. Further checks wait. */
  readonly concurrentMax: number
  readonly perSecondMax: number
}

interface ClusterMembership {
  /** The members that are neither dead nor stopping. */
  readonly staying: readonly MemberName[]
  readonly majoritySilentMs: number
}

interface RunningCheck {
  readonly target: ProbeTarget
  readonly attempt: ProbeAttempt
  readonly startedAt: Millis
  readonly at: Millis
  readonly freeSlot: () => void
  isRepeat: boolean
  endsAt: number
}

interface WaitingCheck {
  readonly target: ProbeTarget
  readonly path: CheckPath
  readonly since: Millis
  /** True if the check runs out of turn, and its result does not count on this member. */
  readonly isRepeat: boolean
}

interface ProbeDriverDeps extends Pick<
  EnginePorts,
  'clock' | 'rng' | 'prober' | 'telemetry' | 'peers'
> {
  readonly registry: Registry
  readonly health: {
    changeForCheck(
      ref: ServiceRef,
      before: Instance,
      hasPassed: boolean,
      failure?: string,
    ): InstancePut
  }
  readonly load?: { readonly isShortOfCpu: boolean }
  readonly switches: SwitchStore
  readonly upgrade: UpgradeState
  /** Returns true if another member checks the service's instances. */
  readonly isOwnedByPeer: (ref: ServiceRef) => boolean
  /** Selects the imported instances that are checked locally, instead of by their registry. */
  readonly isUnverified: UnverifiedPredicate
  /** Returns the peers' outcome for a database whose health `RoleDriver` decides. */
  readonly outcomeOnPeers: (ref: ServiceRef, key: InstanceKey) => ProbeResult['outcome']
}

/** An instance's health check settings and recent results. */
export interface InstanceCheckStatus {
  readonly check: HealthCheck
  /** Recent check results, newest first. */
  readonly results: readonly CheckResult[]
  readonly nextInMs: number
}

/** The result of a check that this member ran. */
export interface CheckEvent extends Pick<ProbeTarget, 'ref' | 'key' | 'check'> {
  readonly result: ProbeResult
  /** Monotonic time at which the check started. */
  readonly startedAt: Millis
  /** Wall-clock time at which the check started. */
  readonly at: Millis
}

/** Health check statistics for metrics. */
export interface ProbeStats {
  readonly targets: number
  readonly running: number
  readonly isIsolated: boolean
  readonly results: Iterable<readonly [type: string, outcome: string, count: number]>
  readonly delays: CheckDelayHistogram
  readonly lateServices: CheckLateness['counts']
  readonly certificates: CheckTargets['certificates']
}

/** Schedules active health checks of instances and commits the resulting health changes. */
export class ProbeDriver implements Disposable {
  readonly lateness: CheckLateness
  readonly cutOff: CutOffDetector
  readonly gaps: CheckGaps
  readonly #deps: ProbeDriverDeps
  readonly #options: ProbeOptions
  readonly #schedule: ProbeSchedule<ProbeTarget>
  readonly #queue = new CheckQueue<WaitingCheck>()
  #membership: ClusterMembership | undefined
  readonly #listeners: ((event: CheckEvent) => void)[] = []
  /** The targets with a repeated check in the queue. */
  readonly #repeats = new Set<ProbeTarget>()
  readonly #counts = new CheckCounts()
  readonly #targets: CheckTargets
  readonly #lag: LagTracker
  readonly #channels: ChannelSelector
  readonly #startup: ProberStartup
  #running = new Map<ProbeTarget, RunningCheck>()
  /** The running tests of unsaved checks. */
  readonly #tests = new Set<SingleCheck>()
  /** The next hurried check of each instance that is recovering. */
  readonly #hurryTimers = new Map<ProbeTarget, Disposable>()
  readonly #allowance: CheckAllowance
  #wakeAt = Number.POSITIVE_INFINITY
  #timer: Disposable | undefined
  #opinions: SecondOpinions | undefined

  /** With `keepWhenIsolated`, a cluster keeps its results while no checked host responds. */
  constructor(
    deps: ProbeDriverDeps,
    health: { readonly checks: ProbeOptions; keepWhenIsolated: boolean },
  ) {
    const { checks: options, keepWhenIsolated } = health
    this.#deps = deps
    this.#options = options
    this.#allowance = new CheckAllowance(options.perSecondMax)
    const { registry, clock, rng, isUnverified, upgrade } = deps
    this.#schedule = new ProbeSchedule(clock.now())
    this.lateness = new CheckLateness(deps, () =>
      Array.from(this.#queue.oldest(), ({ target, since }) => ({ ref: target.ref, since })),
    )
    const targetOptions = { isEnabled: options.isEnabled, isUnverified, upgrade }
    this.#targets = new CheckTargets(registry, targetOptions, (target, isChanged) => {
      const isPending = registry.find(target.ref, target.key)?.pending === true
      const isUrgent = isChanged || target.state.phase === 'failure_in_doubt'
      const delayMs = isPending ? 0 : firstCheckDelay(target.check, isUrgent, rng)
      this.#schedule.addAt(target, clock.now() + delayMs, isPending)
    })
    this.#channels = new ChannelSelector(registry, this.#targets)
    this.#lag = new LagTracker(registry, this.#targets)
    this.#startup = new ProberStartup(deps)
    this.cutOff = new CutOffDetector({
      ...deps,
      targets: this.#targets,
      mayKeep: keepWhenIsolated && deps.peers !== undefined,
      checkEverywhere: (targets) => {
        for (const target of targets) this.#repeat(target)
        this.#opinions?.request(targets)
      },
    })
    this.gaps = new CheckGaps({
      ...deps,
      lateness: this.lateness,
      isChecking: (target) => deps.switches.current.healthCheckEnabled && this.#isOwned(target),
      share: (gaps) => this.#opinions?.share(gaps),
    })
    registry.onCommit(() => this.#arm())
    upgrade.onChange(() => this.#arm())
  }

  /** Starts to exchange second opinions with the other members. */
  joinCluster(queries: OpinionQueries, membership: ClusterMembership): void {
    const { cutOff, gaps } = this
    const awaited = (): readonly MemberName[] => membership.staying
    this.#membership = membership
    const deps = { ...this.#deps, queries, awaited, targets: this.#targets, cutOff, gaps }
    this.#opinions = new SecondOpinions({ ...deps, repeat: (target) => this.#repeat(target) })
  }

  /**
   * Registers a listener for every result of this member's checks. It is called before the result
   * changes the instance's health, and not for a check whose settings changed while it ran.
   */
  onResult(listener: (event: CheckEvent) => void): void {
    this.#listeners.push(listener)
  }

  read(): ProbeStats {
    return {
      targets: this.#targets.size,
      running: this.#running.size,
      isIsolated: this.cutOff.isCutOff,
      results: this.#counts.results(),
      delays: this.#counts.delays,
      lateServices: this.lateness.counts,
      certificates: this.#targets.certificates,
    }
  }

  /** Returns an instance's check settings and recent results, or undefined if it is not checked. */
  find(ref: ServiceRef, key: InstanceKey): InstanceCheckStatus | undefined {
    const target = this.#targets.find(ref, key)
    if (target === undefined) return undefined
    const nextInMs = Math.max(0, target.dueAt - this.#deps.clock.now())
    return { check: target.check, results: target.log.results, nextInMs }
  }

  /** Returns true if a check is declared for an instance's cluster, but does not run on it. */
  isSkipped({ ref, settings }: RegistryService, { key, cluster }: Instance): boolean {
    const isRun = this.#deps.switches.current.healthCheckEnabled && this.#targets.find(ref, key)
    return !isRun && hasDeclaredCheck(settings, cluster)
  }

  /**
   * Recomputes which of a service's instances are checked. Needed for imported instances, which are
   * checked only while their remote registry does not confirm them.
   */
  refresh(ref: ServiceRef): void {
    this.#targets.refresh(ref)
    this.#arm()
  }

  /**
   * Yields the instances with one checking member whose health this member's checks have not
   * decided.
   */
  undecided(): Iterable<Pick<ProbeTarget, 'ref' | 'key'>> {
    return this.#targets.all().filter((target) => isUndecided(target) && followsOwner(target))
  }

  isUndecided(ref: ServiceRef, key: InstanceKey): boolean {
    const target = this.#targets.find(ref, key)
    return target !== undefined && isUndecided(target)
  }

  /** Discards what the checks have decided of an instance, and repeats the first checks. */
  restart({ ref, key }: Pick<ProbeTarget, 'ref' | 'key'>): void {
    const target = this.#targets.find(ref, key)
    if (target && followsOwner(target)) this.#targets.restart(target)
    this.#arm()
  }

  /** Works like `restart` for all instances, but can keep the latest failures of healthy ones. */
  restartAll({ keepsFailures }: { readonly keepsFailures: boolean }): void {
    for (const target of this.#targets.all().filter(followsOwner).toArray())
      this.#targets.restart(target, keepsFailures)
    this.#arm()
  }

  /** Discards what the checks have decided in the services that this member has ceased to own. */
  releaseForeign(): void {
    const lost = this.#targets
      .all()
      .filter((target) => target.started > 0 && !this.#isOwned(target))
    for (const target of lost.toArray()) this.#targets.restart(target)
    this.#arm()
  }

  /**
   * Checks an instance outside its schedule, unless a check has started at or after `since` or
   * a limit is reached. An older running check is abandoned without a result.
   */
  checkNow(ref: ServiceRef, key: InstanceKey, since: number): void {
    const target = this.#targets.find(ref, key)
    const running = target && this.#running.get(target)
    if (target === undefined || target.startedAt >= since) return
    if (!this.#deps.switches.current.healthCheckEnabled) return
    const now = this.#deps.clock.now()
    this.#allowance.beginBatch(now)
    // A decision waits for the result, so the check does not count as hanging.
    const path = { ...pathOf(target), isHanging: false }
    const hasSlot = running !== undefined || this.#queue.hasRoom(path, this.#freeSlots)
    if (this.#allowance.isSpent || !hasSlot) return
    this.#allowance.spend()
    running?.attempt.abort()
    this.#release(target)
    this.#probe(target, now, path)
    this.#arm()
  }

  /** Works like `checkNow`, but lets a running check finish instead. */
  recheck(ref: ServiceRef, key: InstanceKey, since: number): void {
    const target = this.#targets.find(ref, key)
    if (target !== undefined && !this.#running.has(target)) this.checkNow(ref, key, since)
  }

  /**
   * Runs an instance's saved check now, if this member decides its health. The result counts like
   * that of a scheduled check.
   *
   * An unhealthy instance gets further checks, one per second, until it could have met `rise`. A
   * rollout may switch without it, and should not leave it out of DNS for several long intervals.
   */
  hurry(ref: ServiceRef, key: InstanceKey): void {
    const target = this.#targets.find(ref, key)
    if (target !== undefined && !this.#hurryTimers.has(target))
      this.#hurry(target, target.isHealthy ? 0 : thresholdsOf(target.check).rise)
  }

  /**
   * Makes an instance healthy that has failed its saved check, but has passed the one that a
   * release is about to save. Does nothing unless this member decides its health. If the release
   * then does not switch, the saved check takes the instance down again.
   */
  vouch(ref: ServiceRef, key: InstanceKey): void {
    const target = this.#targets.find(ref, key)
    const instance = this.#deps.registry.find(ref, key)
    if (target === undefined || !this.#isOwned(target) || instance?.down !== 'checks') return
    target.state = withoutFailures(target.state)
    this.#commitResult(ref, instance, true)
  }

  /**
   * Makes an instance unhealthy that has failed a check just before its return to traffic. Every
   * member does that, so that none gets the end of the drain before the owner's result.
   */
  distrust(ref: ServiceRef, key: InstanceKey, error: string): void {
    const { registry, health, clock } = this.#deps
    const target = this.#targets.find(ref, key)
    const instance = registry.find(ref, key)
    if (target === undefined || instance === undefined || isInService(instance)) return
    target.state = withoutSuccesses(target.state)
    target.countedAt = clock.now()
    if (instance.down === undefined) {
      const change = health.changeForCheck(ref, instance, false, readFailure(error))
      registry.commit([this.#isOwned(target) ? change : { ...change, origin: 'member' }])
    }
    this.#hurry(target, STARTING_CHECKS)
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

  [Symbol.dispose](): void {
    for (const run of this.#tests) run.abort()
    for (const timer of this.#hurryTimers.values()) timer[Symbol.dispose]()
    this.lateness[Symbol.dispose]()
    this.cutOff[Symbol.dispose]()
    this.gaps[Symbol.dispose]()
    this.#opinions?.[Symbol.dispose]()
    this.#timer?.[Symbol.dispose]()
    for (const { attempt } of this.#running.values()) attempt.abort()
    this.#running.clear()
  }

  #hurry(target: ProbeTarget, repeats: number): void {
    const { registry, clock } = this.#deps
    this.#hurryTimers.get(target)?.[Symbol.dispose]()
    this.#hurryTimers.delete(target)
    if (target.isCancelled || !this.#isOwned(target)) return
    if (registry.load.isLoading || !this.#startup.isReadyFor(target.check)) return
    this.recheck(target.ref, target.key, clock.now() - HURRIED_GAP_MS)
    if (repeats === 0) return
    const timer = clock.after(HURRIED_INTERVAL_MS, () => {
      if (target.isHealthy) this.#hurryTimers.delete(target)
      else this.#hurry(target, repeats - 1)
    })
    this.#hurryTimers.set(target, timer)
  }

  get #freeSlots(): number {
    return this.#options.concurrentMax - this.#running.size - this.#tests.size
  }

  /** Sets the single timer for the next due check or timeout sweep. */
  #arm(): void {
    const now = this.#deps.clock.now()
    const hasWork = this.#targets.hasReleased || !this.#queue.isEmpty
    const next = hasWork ? now : (this.#schedule.nextDueAt(now) ?? Number.POSITIVE_INFINITY)
    const sweep = this.#running.size > 0 ? now + SWEEP_MS : Number.POSITIVE_INFINITY
    const wakeAt = Math.max(Math.min(next, sweep), now + MIN_INTERVAL_MS)
    if (wakeAt >= this.#wakeAt) return
    this.#timer?.[Symbol.dispose]()
    this.#wakeAt = wakeAt
    this.#timer = this.#deps.clock.after(millis(wakeAt - now), () => this.#tick())
  }

  #tick(): void {
    const now = this.#deps.clock.now()
    const lateMs = now - this.#wakeAt
    this.#wakeAt = Number.POSITIVE_INFINITY
    // V8 rehashes an old Map into the old generation. Its discarded tables would keep every
    // finished check and socket alive until a full collection.
    this.#running = new Map(this.#running)
    this.#restoreReleased()
    this.#sweep(now, lateMs)
    this.#queueDue(now)
    this.#startWaiting(now)
    this.#arm()
  }

  #queueDue(now: Millis): void {
    for (const target of this.#schedule.takeDue(now)) {
      if (!this.#isStartable(target, now)) continue
      const path = pathOf(target)
      this.#queue.add(path, { target, path, since: now, isRepeat: false })
    }
  }

  #repeat(target: ProbeTarget): void {
    if (this.#repeats.has(target)) return
    this.#repeats.add(target)
    const path = { ...pathOf(target), isHanging: !target.isHealthy }
    this.#queue.add(path, { target, path, since: this.#deps.clock.now(), isRepeat: true })
    this.#arm()
  }

  #startRepeat({ target, path, since }: WaitingCheck, now: Millis): void {
    this.#repeats.delete(target)
    if (this.#running.has(target) || target.isCancelled) return
    const { healthCheckEnabled } = this.#deps.switches.current
    const isAwaited = now - since < checkTimeoutMs(target.check)
    if (isAwaited && healthCheckEnabled && this.#startup.isReadyFor(target.check)) {
      this.#allowance.spend()
      // Every member checks a database, so each of its results counts.
      this.#probe(target, now, path, !path.reportsRole)
    } else this.#opinions?.reply(target, NO_OPINION)
  }

  /** Starts waiting checks, up to the rate and concurrency limits. */
  #startWaiting(now: Millis): void {
    this.#allowance.beginBatch(now, this.#deps.load?.isShortOfCpu)
    const freeSlots = (): number => (this.#allowance.isSpent ? 0 : this.#freeSlots)
    for (const waiting of this.#queue.admit(freeSlots)) {
      const { target, path, since, isRepeat } = waiting
      if (isRepeat) this.#startRepeat(waiting, now)
      // The target or its owner may have changed while the check waited.
      const mayHaveChanged = since < now || this.#running.has(target)
      if (isRepeat || (mayHaveChanged && !this.#isStartable(target, now))) continue
      this.#allowance.spend()
      this.#counts.recordDelay(now - target.dueAt)
      this.#scheduleNext(target, now)
      this.#probe(target, now, path)
    }
    if (!this.#queue.isEmpty) this.lateness.watch()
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
      // A repeated check that takes the place of a due check must count like that check.
      if (running !== undefined) running.isRepeat = false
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
    if (this.#isOwned(target)) return true
    this.#targets.leaveToPeer(target, now)
    // Only a member that knows a name's addresses can tell, after a takeover, that it is gone.
    if (hasUntriedName(target)) this.#repeat(target)
    this.#schedule.addAt(target, now + takeoverPollMs(target.check))
    return false
  }

  #isOwned(target: ProbeTarget): boolean {
    return !followsOwner(target) || !this.#deps.isOwnedByPeer(target.ref)
  }

  #release(target: ProbeTarget): void {
    this.#running.get(target)?.freeSlot()
    this.#running.delete(target)
  }

  #restoreReleased(): void {
    for (const { ref, key } of this.#targets.drainReleased()) {
      const instance = this.#deps.registry.find(ref, key)
      if (instance?.down === 'checks') this.#commitResult(ref, instance, true)
    }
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

  #probe(target: ProbeTarget, startedAt: Millis, path: CheckPath, isRepeat = false): void {
    const { clock, prober } = this.#deps
    const attempt = prober.probe(target.check, (result) => this.#onResult(run, result))
    const endsAt = startedAt + checkTimeoutMs(target.check)
    const freeSlot = this.#queue.occupy(path)
    const at = clock.wall()
    const run: RunningCheck = { target, attempt, startedAt, at, freeSlot, isRepeat, endsAt }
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
      if (run.endsAt <= now) this.#onResult(run, run.attempt.abort())
    }
  }

  #onResult({ target, startedAt, at, isRepeat }: RunningCheck, found: ProbeResult): void {
    this.#release(target)
    const now = this.#deps.clock.now()
    const result = this.#lag.judge(target, this.#channels.select(target, found), startedAt, now)
    this.#counts.add(target.check.checker.type, result)
    if (hasResponded(result)) {
      target.wasReached = true
      this.cutOff.recordResponse(now)
    }
    target.isUnreached = needsOpinions(result)
    target.hasResolved ||= result.outcome !== 'untried'
    this.#opinions?.reply(target, result)
    if (target.isCancelled || isRepeat) return
    const { ref, key, check, isConfirming } = target
    target.isConfirming = false
    target.isUnwitnessed &&= target.isUnreached
    const own = this.#judgeName(target, result)
    const logged = { ...own, at, tookMs: Math.round(now - startedAt) }
    const peers = target.isUnreached && check.reportsRole !== true ? this.#opinions : undefined
    if (peers === undefined) target.log.add(logged)
    this.#targets.recordCertificate(target, result)
    if (result.outcome !== 'untried') target.wasSlow = now - startedAt >= checkTimeoutMs(check) / 2
    for (const listener of this.#listeners)
      listener({ ref, key, check, result: own, startedAt, at })
    if (check.reportsRole === true) {
      // A failure that comes with a role outweighs the passed checks of peers.
      const ofPeers = own.role ? [] : [{ outcome: this.#deps.outcomeOnPeers(ref, key), error: '' }]
      this.gaps.record(target, own, weighOpinions(own, ofPeers).outcome)
    } else if (peers) {
      // The next check does not wait for the peers, unless they have overruled the previous one.
      if (target.overruled === 0) this.#confirm(target, result, startedAt)
      peers.ask(target, result, startedAt, (all) => {
        const agreed = this.#judgeName(target, weighOpinions(result, all))
        const tried = all.filter(({ outcome }) => outcome !== 'untried')
        const entry = { ...logged, ...agreed, ...(tried.length > 0 && { opinions: tried }) }
        if (startedAt >= target.countedAt) target.log.add(entry)
        // A member that may be cut off counts failures only at the steady pace.
        const silentMs = this.#membership?.majoritySilentMs ?? 0
        target.isUnwitnessed = all.length === 1 && silentMs >= this.#deps.clock.now() - startedAt
        if (!(isConfirming && target.isUnwitnessed)) this.#count(target, result, agreed, startedAt)
      })
    } else this.#count(target, own, own, startedAt)
  }

  #judgeName({ ref, key, hasResolved }: ProbeTarget, result: ProbeResult): ProbeResult {
    const { registry } = this.#deps
    return judgeName(result, () => hasResolved || registry.find(ref, key)?.failure !== undefined)
  }

  /** Counts the members' result of a check, unless that of a later check came first. */
  #count(target: ProbeTarget, own: ProbeResult, agreed: ProbeResult, startedAt: Millis): void {
    if (target.isCancelled || startedAt < target.countedAt) return
    this.gaps.record(target, own, agreed.outcome)
    if (agreed.outcome === 'untried') return this.#judge(target, agreed)
    target.countedAt = startedAt
    target.hasResolved = true
    const isSilent = !hasResponded(agreed)
    if (isSilent) target.unresponsiveSince ??= this.#deps.clock.now()
    else target.unresponsiveSince = undefined
    target.wasReached ||= !isSilent
    if (isSilent && this.cutOff.excuses(startedAt)) return
    const judge = (): void => {
      if (!target.isCancelled && target.countedAt === startedAt) this.#judge(target, agreed)
    }
    const isLast = target.isHealthy && isAboutToFall(target.state, thresholdsOf(target.check))
    if (isSilent && isLast) this.cutOff.confirmSilence(target, judge)
    else judge()
  }

  #judge(target: ProbeTarget, result: ProbeResult): void {
    const { ref, key, check } = target
    const instance = this.#deps.registry.find(ref, key)
    if (instance === undefined) return
    const { state, change } = judgeCheck(target.state, result, instance, thresholdsOf(check))
    target.state = state
    if (change === 'down' && instance.down === undefined)
      target.falls = withFall(target.falls, this.#deps.clock.now())
    if (change === 'up') this.#commitResult(ref, instance, true)
    else if (change === 'down') this.#commitResult(ref, instance, false, readFailure(result.error))
    else this.#confirm(target, result, target.countedAt)
  }

  /** Moves the next check forward if it has to confirm a result. It still waits for the limits. */
  #confirm(target: ProbeTarget, result: ProbeResult, startedAt: number): void {
    const { ref, key, check, falls, isHealthy } = target
    // Nearly every result is this one, and a later check may have begun while peers were asked.
    if ((isHealthy && result.outcome === 'passed') || target.startedAt > startedAt) return
    const { registry, clock, load } = this.#deps
    const instance = registry.find(ref, key)
    if (instance === undefined || target.isUnwitnessed || this.cutOff.excuses(startedAt)) return
    const now = clock.now()
    const isShortOfCpu = load?.isShortOfCpu === true
    const delayMs = confirmationDelay(result, { check, instance, falls, isShortOfCpu, now })
    if (delayMs === undefined || startedAt + delayMs >= target.dueAt) return
    target.isConfirming = true
    this.#schedule.addAt(target, Math.max(startedAt + delayMs, now), true)
    this.#arm()
  }

  #commitResult(ref: ServiceRef, before: Instance, hasPassed: boolean, failure?: string): void {
    this.#deps.registry.commit([this.#deps.health.changeForCheck(ref, before, hasPassed, failure)])
  }
}

function isUndecided({ state }: ProbeTarget): boolean {
  return state.phase !== 'decided'
}

function pathOf({ ref, check, isHealthy, wasSlow }: ProbeTarget): CheckPath {
  return {
    namespace: ref.namespace,
    service: serviceId(ref),
    reportsRole: check.reportsRole === true,
    isHanging: wasSlow && !isHealthy,
  }
}
