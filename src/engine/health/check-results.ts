/**
 * Turns the results of health checks into the health of instances. A result takes four steps, and
 * a function of `src/core/health` decides each of them:
 *
 * 1. `take` records it, and asks the peers if `routeResult` says so.
 * 2. `#count` drops the members' result or holds it back, if `admitResult` says so.
 * 3. `#judge` commits the change that `judgeCheck` finds, unless `isExcusedByLoad` applies.
 * 4. `#confirm` requests the next check early, if `confirmationDelay` expects a change.
 */
import type { Millis } from '../../kernel/brand.ts'
import type { CheckResult } from '../../core/health/check-log.ts'
import { judgeCheck, judgeName, withoutFailures } from '../../core/health/check-verdict.ts'
import { checkTimeoutMs, thresholdsOf, type ProbeResult } from '../../core/health/check.ts'
import { confirmationDelay } from '../../core/health/confirmation.ts'
import { fallsAfter } from '../../core/health/falls.ts'
import {
  hasResponded,
  needsOpinions,
  weighOpinions,
  type Finding,
  type Opinion,
} from '../../core/health/opinions.ts'
import { hangUpAfter, restartOf } from '../../core/health/restart.ts'
import { isExcusedByLoad, loadSignsAfter } from '../../core/health/overload.ts'
import { admitResult, isUnwitnessed, routeResult } from '../../core/health/result-path.ts'
import type { InstancePut } from '../../core/registry/changes.ts'
import { readFailure } from '../../core/registry/check-failures.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { EnginePorts } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { ChannelSelector } from './channel-selector.ts'
import type { CheckGaps } from './check-gaps.ts'
import type { CheckCounts } from './check-metrics.ts'
import type { CheckRun, CheckRunner } from './check-runner.ts'
import type { CheckTargets, ProbeTarget } from './check-targets.ts'
import type { CutOffDetector } from './cut-off-detector.ts'
import { LagTracker } from './lag-tracker.ts'
import type { SecondOpinions } from './second-opinions.ts'

/** The result of a check that this member ran. */
export interface CheckEvent extends Pick<ProbeTarget, 'ref' | 'key' | 'check'> {
  readonly result: ProbeResult
  /** Monotonic time at which the check started. */
  readonly startedAt: Millis
  /** Wall-clock time at which the check started. */
  readonly at: Millis
}

/** What `CheckResults` needs from the rest of the engine. */
export interface ResultPorts extends Pick<EnginePorts, 'clock'> {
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
  /** Returns the peers' outcome for a database whose health `RoleDriver` decides. */
  readonly outcomeOnPeers: (ref: ServiceRef, key: InstanceKey) => ProbeResult['outcome']
}

interface Deps extends ResultPorts {
  readonly targets: CheckTargets
  readonly runner: Pick<CheckRunner, 'request'>
  readonly counts: Pick<CheckCounts, 'add'>
  readonly cutOff: Pick<CutOffDetector, 'recordResponse' | 'excuses' | 'confirmSilence'>
  readonly gaps: Pick<CheckGaps, 'record' | 'recordBusy'>
}

interface Peers {
  readonly opinions: Pick<SecondOpinions, 'ask' | 'reply'>
  readonly membership: { readonly majoritySilentMs: number }
}

/** A result of this member that counts for its instance. */
interface OwnResult {
  readonly target: ProbeTarget
  readonly startedAt: Millis
  /** The result as the prober has found it. */
  readonly found: ProbeResult
  /** The same result, in which a lost host name is a failure. */
  readonly judged: ProbeResult
  readonly logged: CheckResult
  /** True if the check was moved forward. */
  readonly isConfirming: boolean
}

export class CheckResults {
  readonly #deps: Deps
  readonly #listeners: ((event: CheckEvent) => void)[] = []
  readonly #channels: ChannelSelector
  readonly #lag: LagTracker
  /** Undefined on a standalone server. */
  #peers: Peers | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    this.#channels = new ChannelSelector(deps.registry, deps.targets)
    this.#lag = new LagTracker(deps.registry, deps.targets)
  }

  joinCluster(peers: Peers): void {
    this.#peers = peers
  }

  onResult(listener: (event: CheckEvent) => void): void {
    this.#listeners.push(listener)
  }

  take(run: CheckRun, probed: ProbeResult): void {
    const { target, startedAt, isOpinion } = run
    const now = this.#deps.clock.now()
    const found = this.#lag.judge(target, this.#channels.select(target, probed), startedAt, now)
    this.#recordReach(target, found, now)
    this.#peers?.opinions.reply(target, found)
    const { check, isCancelled } = target
    const isInCluster = this.#peers !== undefined
    const route = routeResult(found, { check, isCancelled, isOpinion, isInCluster })
    if (route === 'drop') return
    const own = this.#recordOwn(run, found, now)
    // A result that waits for the peers is logged together with their opinions.
    if (route !== 'ask_peers') target.log.add(own.logged)
    this.#notify(run, own.judged)
    if (route === 'roles') this.#recordRoleGap(target, own.judged)
    else if (route === 'ask_peers') this.#askPeers(own)
    else this.#count(target, own.judged, own.judged, startedAt)
  }

  commit(ref: ServiceRef, before: Instance, hasPassed: boolean, failure?: string): void {
    this.#deps.registry.commit([this.#deps.health.changeForCheck(ref, before, hasPassed, failure)])
  }

  /** Records what any check shows about this member's path to the instance. */
  #recordReach(target: ProbeTarget, found: ProbeResult, now: Millis): void {
    this.#deps.counts.add(target.check.checker.type, found)
    if (hasResponded(found)) {
      target.wasReached = true
      this.#deps.cutOff.recordResponse(now)
    }
    target.isUnreached = needsOpinions(found)
    target.hasResolved ||= found.outcome !== 'untried'
  }

  #recordOwn({ target, startedAt, at }: CheckRun, found: ProbeResult, now: Millis): OwnResult {
    const { check, isConfirming } = target
    const tookMs = now - startedAt
    target.isConfirming = false
    target.hangUp = hangUpAfter(target.hangUp, found, now)
    target.isUnwitnessed &&= target.isUnreached
    if (found.outcome !== 'untried') target.wasSlow = tookMs >= checkTimeoutMs(check) / 2
    this.#deps.targets.recordCertificate(target, found)
    const judged = this.#judgeName(target, found)
    const logged = { ...judged, at, tookMs: Math.round(tookMs) }
    return { target, startedAt, found, judged, logged, isConfirming }
  }

  #notify({ target: { ref, key, check }, startedAt, at }: CheckRun, result: ProbeResult): void {
    for (const listener of this.#listeners) listener({ ref, key, check, result, startedAt, at })
  }

  /** `RoleDriver` decides a database's health, so this records only the gaps in its checks. */
  #recordRoleGap(target: ProbeTarget, own: ProbeResult): void {
    const { gaps, outcomeOnPeers } = this.#deps
    // A failure that comes with a role outweighs the passed checks of peers.
    const ofPeers = own.role ? [] : [{ outcome: outcomeOnPeers(target.ref, target.key), error: '' }]
    gaps.record(target, own, weighOpinions(own, ofPeers).outcome)
  }

  #askPeers(own: OwnResult): void {
    const { target, found, startedAt } = own
    // The next check does not wait for the peers, unless they have overruled the previous one.
    if (target.overruled === 0) this.#confirm(target, found, startedAt)
    this.#peers?.opinions.ask(target, found, startedAt, (all) => this.#onOpinions(own, all))
  }

  /** `opinions` begins with this member's own. */
  #onOpinions(own: OwnResult, opinions: readonly Opinion[]): void {
    const { target, found, startedAt } = own
    const agreed = this.#judgeName(target, weighOpinions(found, opinions))
    const tried = opinions.filter(({ outcome }) => outcome !== 'untried')
    const entry = { ...own.logged, ...agreed, ...(tried.length > 0 && { opinions: tried }) }
    if (startedAt >= target.countedAt) target.log.add(entry)
    target.isUnwitnessed = isUnwitnessed({
      peerOpinions: opinions.length - 1,
      majoritySilentMs: this.#peers?.membership.majoritySilentMs ?? 0,
      elapsedMs: this.#deps.clock.now() - startedAt,
    })
    if (own.isConfirming && target.isUnwitnessed) return
    this.#count(target, found, agreed, startedAt)
  }

  #judgeName({ ref, key, hasResolved }: ProbeTarget, result: ProbeResult): ProbeResult {
    const { registry } = this.#deps
    return judgeName(result, () => hasResolved || registry.find(ref, key)?.failure !== undefined)
  }

  /** Counts the members' result of a check. `own` is what this member has found. */
  #count(target: ProbeTarget, own: Finding, agreed: ProbeResult, startedAt: Millis): void {
    const { gaps, cutOff } = this.#deps
    const admission = admitResult(agreed, {
      check: target.check,
      state: target.state,
      isHealthy: target.isHealthy,
      isOutdated: target.isCancelled || startedAt < target.countedAt,
      wasCutOff: cutOff.excuses(startedAt),
    })
    if (admission === 'outdated') return
    gaps.record(target, own, agreed.outcome)
    if (admission === 'untried') return this.#judge(target, agreed)
    this.#recordCounted(target, agreed, startedAt)
    if (admission === 'judge') this.#judge(target, agreed)
    else if (admission === 'test_network') {
      cutOff.confirmSilence(target, () => {
        // A later result may have been counted while the network was tested.
        if (!target.isCancelled && target.countedAt === startedAt) this.#judge(target, agreed)
      })
    }
  }

  #recordCounted(target: ProbeTarget, agreed: Finding, startedAt: Millis): void {
    target.countedAt = startedAt
    target.hasResolved = true
    if (hasResponded(agreed)) {
      target.wasReached = true
      target.unresponsiveSince = undefined
    } else target.unresponsiveSince ??= this.#deps.clock.now()
  }

  #judge(target: ProbeTarget, result: ProbeResult): void {
    const { registry, clock } = this.#deps
    const { ref, key, check } = target
    const instance = registry.find(ref, key)
    if (instance === undefined) return
    target.loadSigns = loadSignsAfter(target.loadSigns, result, clock.now())
    if (instance.down === undefined && this.#isExcusedByLoad(target, result)) {
      // Otherwise one error of a full queue would complete a streak that timeouts have begun.
      target.state = withoutFailures(target.state)
      this.#deps.gaps.recordBusy(target, result)
      return
    }
    const { state, change } = judgeCheck(target.state, result, instance, thresholdsOf(check))
    target.state = state
    const now = clock.now()
    const restart = restartOf(target.hangUp, now)
    target.falls = fallsAfter(target.falls, { result, change, instance, restart, now })
    if (change === 'up') this.commit(ref, instance, true)
    else if (change === 'down') this.commit(ref, instance, false, readFailure(result.error))
    this.#confirm(target, result, target.countedAt)
  }

  #isExcusedByLoad(target: ProbeTarget, result: Finding): boolean {
    const { targets, clock } = this.#deps
    const listOthers = (): readonly ProbeTarget[] => targets.besides(target)
    return isExcusedByLoad(result, { own: target.loadSigns, listOthers, now: clock.now() })
  }

  /** Moves the next check forward if it has to confirm a result. It still waits for the limits. */
  #confirm(target: ProbeTarget, result: ProbeResult, startedAt: number): void {
    const { ref, key, check, falls, isHealthy } = target
    // Nearly every result is this one, and a later check may have begun while peers were asked.
    if ((isHealthy && result.outcome === 'passed') || target.startedAt > startedAt) return
    const { registry, clock, load, cutOff, runner } = this.#deps
    const instance = registry.find(ref, key)
    if (instance === undefined || target.isUnwitnessed || cutOff.excuses(startedAt)) return
    const now = clock.now()
    const isShortOfCpu = load?.isShortOfCpu === true
    const restart = restartOf(target.hangUp, now)
    const facts = { check, instance, falls, restart, isShortOfCpu, now }
    const delayMs = confirmationDelay(result, facts)
    if (delayMs === undefined) return
    runner.request(target, { reason: 'confirmation', dueAt: startedAt + delayMs })
  }
}
