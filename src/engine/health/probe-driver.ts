/**
 * The entrance to active health checks, which connects their parts. `CheckTargets` knows which
 * instances are checked, `CheckRunner` starts and ends their checks, and `CheckResults` turns the
 * results into health.
 */
import type { MemberName } from '../../core/cluster/ids.ts'
import type { CheckResult } from '../../core/health/check-log.ts'
import type { CheckRequest } from '../../core/health/check-request.ts'
import { withoutFailures, withoutSuccesses } from '../../core/health/check-verdict.ts'
import { thresholdsOf, type HealthCheck } from '../../core/health/check.ts'
import { readFailure } from '../../core/registry/check-failures.ts'
import { hasDeclaredCheck } from '../../core/registry/clusters.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { RegistryService, ServiceRef } from '../../core/registry/state.ts'
import type { EnginePorts } from '../ports.ts'
import { CheckGaps } from './check-gaps.ts'
import type { CheckLateness } from './check-lateness.ts'
import { CheckCounts, type CheckDelayHistogram } from './check-metrics.ts'
import { CheckResults, type CheckEvent, type ResultPorts } from './check-results.ts'
import { CheckRunner, type ProbeOptions } from './check-runner.ts'
import {
  CheckTargets,
  followsOwner,
  type UnverifiedPredicate,
  type ProbeTarget,
} from './check-targets.ts'
import { CutOffDetector } from './cut-off-detector.ts'
import { HurriedChecks } from './hurried-checks.ts'
import { NO_OPINION, SecondOpinions, type OpinionQueries } from './second-opinions.ts'
import type { SwitchStore } from './switches.ts'
import { isInService } from '../../core/routing/instance-status.ts'

/** An instance that fails as it returns is probably starting, and gets this many quick checks. */
const STARTING_CHECKS = 30

interface ClusterMembership {
  /** The members that are neither dead nor stopping. */
  readonly staying: readonly MemberName[]
  readonly majoritySilentMs: number
}

interface ProbeDriverDeps
  extends ResultPorts, Pick<EnginePorts, 'rng' | 'prober' | 'telemetry' | 'peers'> {
  readonly switches: SwitchStore
  /** Returns true if another member checks the service's instances. */
  readonly isOwnedByPeer: (ref: ServiceRef) => boolean
  /** Selects the imported instances that are checked locally, instead of by their registry. */
  readonly isUnverified: UnverifiedPredicate
}

/** An instance's health check settings and recent results. */
export interface InstanceCheckStatus {
  readonly check: HealthCheck
  /** Recent check results, newest first. */
  readonly results: readonly CheckResult[]
  readonly nextInMs: number
}

/** Health check statistics for metrics. */
export interface ProbeStats {
  readonly targets: number
  readonly running: number
  readonly held: number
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
  readonly #counts = new CheckCounts()
  readonly #targets: CheckTargets
  readonly #runner: CheckRunner
  readonly #results: CheckResults
  readonly #hurried: HurriedChecks
  #opinions: SecondOpinions | undefined

  /** With `keepWhenIsolated`, a cluster keeps its results while no checked host responds. */
  constructor(
    deps: ProbeDriverDeps,
    health: { readonly checks: ProbeOptions; keepWhenIsolated: boolean },
  ) {
    const { checks: options, keepWhenIsolated } = health
    this.#deps = deps
    const { registry, clock, isUnverified } = deps
    const targetOptions = { isEnabled: options.isEnabled, isUnverified }
    this.#targets = new CheckTargets(registry, targetOptions, (target, isChanged) =>
      this.#runner.add(target, isChanged),
    )
    const shared = { ...deps, targets: this.#targets, counts: this.#counts }
    this.#runner = new CheckRunner(
      {
        ...shared,
        isOwned: (target) => this.#isOwned(target),
        onTick: () => this.#restoreReleased(),
        onResult: (run, result) => this.#results.take(run, result),
        onNoOpinion: (target) => this.#opinions?.reply(target, NO_OPINION),
      },
      options,
    )
    this.lateness = this.#runner.lateness
    this.#hurried = new HurriedChecks(clock, this.#runner)
    this.cutOff = new CutOffDetector({
      ...shared,
      mayKeep: keepWhenIsolated && deps.peers !== undefined,
      checkEverywhere: (targets) => {
        for (const target of targets) this.#runner.request(target, { reason: 'opinion' })
        this.#opinions?.request(targets)
      },
    })
    this.gaps = new CheckGaps({
      ...deps,
      lateness: this.lateness,
      isChecking: (target) => deps.switches.current.healthCheckEnabled && this.#isOwned(target),
      share: (gaps) => this.#opinions?.share(gaps),
    })
    const { cutOff, gaps } = this
    this.#results = new CheckResults({ ...shared, runner: this.#runner, cutOff, gaps })
    registry.onCommit(() => this.#runner.arm())
  }

  /** Starts to exchange second opinions with the other members. */
  joinCluster(queries: OpinionQueries, membership: ClusterMembership): void {
    this.#opinions = new SecondOpinions({
      clock: this.#deps.clock,
      queries,
      targets: this.#targets,
      cutOff: this.cutOff,
      gaps: this.gaps,
      awaited: () => membership.staying,
      repeat: (target) => this.#runner.request(target, { reason: 'opinion' }),
    })
    this.#results.joinCluster({ opinions: this.#opinions, membership })
  }

  /**
   * Registers a listener for every result of this member's checks. It is called before the result
   * changes the instance's health, and not for a check whose settings changed while it ran.
   */
  onResult(listener: (event: CheckEvent) => void): void {
    this.#results.onResult(listener)
  }

  read(): ProbeStats {
    return {
      targets: this.#targets.size,
      running: this.#runner.runningCount,
      held: this.#runner.heldCount,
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
    this.#runner.arm()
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
    this.#runner.arm()
  }

  /** Works like `restart` for all instances, but can keep the latest failures of healthy ones. */
  restartAll({ keepsFailures }: { readonly keepsFailures: boolean }): void {
    for (const target of this.#targets.all().filter(followsOwner).toArray())
      this.#targets.restart(target, keepsFailures)
    this.#runner.arm()
  }

  /** Discards what the checks have decided in the services that this member has ceased to own. */
  releaseForeign(): void {
    const lost = this.#targets
      .all()
      .filter((target) => target.started > 0 && !this.#isOwned(target))
    for (const target of lost.toArray()) this.#targets.restart(target)
    this.#runner.arm()
  }

  /** Checks an instance out of turn, as far as `planRequest` and the limits allow it. */
  request(ref: ServiceRef, key: InstanceKey, request: CheckRequest): void {
    const target = this.#targets.find(ref, key)
    if (target !== undefined) this.#runner.request(target, request)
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
    if (target !== undefined && !this.#hurried.has(target))
      this.#hurried.start(target, target.isHealthy ? 0 : thresholdsOf(target.check).rise)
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
    this.#results.commit(ref, instance, true)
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
    this.#hurried.start(target, STARTING_CHECKS)
  }

  /** Runs a check once without recording its result. See `CheckRunner.test`. */
  test(check: HealthCheck): Promise<CheckResult> {
    return this.#runner.test(check)
  }

  [Symbol.dispose](): void {
    this.#runner[Symbol.dispose]()
    this.#hurried[Symbol.dispose]()
    this.cutOff[Symbol.dispose]()
    this.gaps[Symbol.dispose]()
    this.#opinions?.[Symbol.dispose]()
  }

  #isOwned(target: ProbeTarget): boolean {
    return !followsOwner(target) || !this.#deps.isOwnedByPeer(target.ref)
  }

  #restoreReleased(): void {
    for (const { ref, key } of this.#targets.drainReleased()) {
      const instance = this.#deps.registry.find(ref, key)
      if (instance?.down === 'checks') this.#results.commit(ref, instance, true)
    }
  }
}

function isUndecided({ state }: ProbeTarget): boolean {
  return state.phase !== 'decided'
}
