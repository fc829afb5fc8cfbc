/**
 * The one path by which an operator's change of services reaches the registry.
 *
 * A change says what it would make of each service, and how to write that. From there on, a drain
 * and a whole directory of service files are treated alike:
 *
 * 1. If the change takes traffic away and will not go through step 3, it checks an instance that
 *    takes over (`core/releases/receivers.ts`). One that fails counts as unhealthy from there on.
 * 2. If the change has a risk that refuses it, and that no wait can end, it is refused at once.
 * 3. If it is an `apply` that moves traffic, or if it changes a check, instances are tried until
 *    `core/releases/rollout.ts` is satisfied. Most changes need no trial, and skip this step.
 * 4. The guard judges the change once more, and writes it in the same step.
 *
 * Nothing is stored before step 4, and the wait lasts only as long as its request. A release that
 * fails, is cancelled or loses its server therefore leaves nothing behind.
 */
import { WaitingRoom } from './waiting-room.ts'
import { judgeRollout, needsTrial, type RolloutCandidate } from '../../core/releases/rollout.ts'
import type { NameLabel } from '../../core/releases/traffic-shift.ts'
import type { TrialState } from '../../core/releases/trial.ts'
import { thresholdsOf } from '../../core/health/check.ts'
import { splitInstanceKey, type InstanceKey } from '../../core/registry/ids.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { mayBeRefused, type GuardRequest } from '../../core/risks/exceptions.ts'
import type { RiskReport } from '../../core/risks/risk.ts'
import type { ServiceChange } from '../../core/risks/service-view.ts'
import { CairnError, hasCode } from '../../kernel/errors.ts'
import { TokenBucket } from '../../kernel/token-bucket.ts'
import type { Action } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import { tryAssessing, type Guard, type Judgement } from '../guard/guard.ts'
import { throwIfRefused } from '../../core/risks/refusal.ts'
import type { EngineClock, EphemeralStore } from '../ports.ts'
import { type ChangeRisks, type RiskQuery } from '../risks/change-risks.ts'
import type { LocalNames } from '../risks/local-names.ts'
import { withoutDot } from '../risks/risk-reporter.ts'
import { createPacer } from '../time/time-slicer.ts'
import {
  afterBestWait,
  afterSwitch,
  planService,
  type Forecast,
  type ServicePlan,
} from './service-plan.ts'
import { ReceiverChecks } from './receiver-checks.ts'
import { Rounds } from './rounds.ts'
import { Trials, type TrialDeps } from './trials.ts'
import { NotReadyError, type ServiceTrials } from '../../core/releases/release-errors.ts'

const ROUND_MS = 1_000
/** The time for another member to hear of a passed trial, and to report the instance healthy. */
const VOUCH_PAUSE_MS = 100
/**
 * A client that begins and cancels releases in a loop gets its first round only after a second, so
 * that it cannot flood instances with checks.
 */
const STARTS = { burst: 20, refillMs: 500, clientsMax: 10_000 } as const

export interface Change<W extends Action, Outcome> {
  /** Waits until this member has the stored entries on which the change depends. */
  sync(grant: Grant<W>): Promise<unknown>
  /**
   * Returns what the change would make of each service now. The same object stands for the same
   * forecast. Throws if the change has become impossible, or `hasWaited` and is out of date.
   */
  forecast(grant: Grant<W>, hasWaited: boolean): Promise<readonly Forecast[]>
  /** Called if the change has to wait. The result is disposed when the change has ended. */
  beginWait?(): Disposable
  /**
   * Writes the latest forecast. `provenKeysOf` returns the instances that have passed a trial in
   * place of their checks. If the change `isJudged`, it must not write anything but that forecast.
   */
  write(
    grant: Grant<W>,
    provenKeysOf: (ref: ServiceRef) => ReadonlySet<InstanceKey>,
    isJudged: boolean,
  ): Promise<Outcome>
}

export interface ReleaseRequest extends GuardRequest {
  readonly timeoutMs: number
  /** The length of the request's definitions, in characters. */
  readonly size?: number | undefined
  /** Returns true once the client has closed its connection. */
  readonly hasLeft: () => boolean
  /** Called once per second while the release waits. */
  readonly onProgress?: ((trials: readonly ServiceTrials[], leftMs: number) => void) | undefined
}

export interface Released<Outcome> {
  readonly outcome: Outcome
  /** Undefined if the change cannot be refused, and Cairn was too busy to find its risks. */
  readonly report: RiskReport | undefined
  /** Has only the services that needed a trial. */
  readonly trials: readonly ServiceTrials[]
}

interface Deps extends TrialDeps {
  readonly guard: Guard
  readonly copy: Pick<EphemeralStore, 'flush'>
  readonly changeRisks: Pick<ChangeRisks, 'createQuery' | 'ofServices'>
  readonly localNames: Pick<LocalNames, 'nameOf'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
}

export class Releases {
  readonly #deps: Deps
  readonly #waiting: WaitingRoom
  readonly #starts = new TokenBucket(STARTS.burst, STARTS.refillMs, STARTS.clientsMax)

  constructor(deps: Deps, waitingMax: number) {
    this.#deps = deps
    this.#waiting = new WaitingRoom(waitingMax)
  }

  /** The number of releases that are waiting for their instances. */
  get waiting(): number {
    return this.#waiting.count
  }

  /** Returns the risks that a change would have after its instances have passed. Runs no check. */
  async preview<W extends Action>(
    grant: Grant<W>,
    change: Change<W, unknown>,
    request: ReleaseRequest,
  ): Promise<RiskReport> {
    await change.sync(grant)
    return new Release(this.#deps, grant, change, request).preview()
  }

  /** Makes a change. Throws `RefusalError` if the guard refuses it, or if the time is up. */
  async run<W extends Action, Outcome>(
    grant: Grant<W>,
    change: Change<W, Outcome>,
    request: ReleaseRequest,
  ): Promise<Released<Outcome>> {
    const release = new Release(this.#deps, grant, change, request)
    await change.sync(grant)
    if (!mayBeRefused(request)) return release.switchUnguarded()
    const released = await release.trySwitch()
    if (released !== undefined) return released
    using _place = this.#waiting.enter(grant.client, request.size ?? 0)
    using _wait = change.beginWait?.()
    return await release.waitAndSwitch(this.#starts.take(grant.client, this.#deps.clock.now()))
  }
}

/** One change, from its request to its switch. */
class Release<W extends Action, Outcome> {
  readonly #deps: Deps
  readonly #change: Change<W, Outcome>
  readonly #request: ReleaseRequest
  readonly #query: RiskQuery
  readonly #trials: Trials
  readonly #receivers: ReceiverChecks
  readonly #deadline: number
  #grant: Grant<W>
  /** The latest plan of each service, by its ID. */
  #plans = new Map<string, ServicePlan>()
  /**
   * - `first`: the release has not waited yet. A lasting risk refuses it at once.
   * - `waiting`: health changes all the time, so every risk may still end.
   * - `last`: the time is up, and no colour is taken to be starting any more.
   */
  #phase: 'first' | 'waiting' | 'last' = 'first'
  #hasVouched = false

  constructor(deps: Deps, grant: Grant<W>, change: Change<W, Outcome>, request: ReleaseRequest) {
    this.#deps = deps
    this.#grant = grant
    this.#change = change
    this.#request = request
    this.#query = deps.changeRisks.createQuery(request)
    this.#trials = new Trials(deps)
    this.#receivers = new ReceiverChecks(deps, (ref, label) => this.#isAccepted(ref, label))
    this.#deadline = deps.clock.now() + request.timeoutMs
  }

  async preview(): Promise<RiskReport> {
    await this.#plan({ checksReceivers: false })
    return this.#assessBest(false)
  }

  /** Makes a change that nothing can refuse. It waits neither for trials nor for other changes. */
  async switchUnguarded(): Promise<Released<Outcome>> {
    await this.#plan({ checksReceivers: false })
    const trials = this.#judgeTrials()
    const report = await tryAssessing(() => this.#assess(trials))
    const outcome = await this.#change.write(this.#grant, provenKeysIn(trials), false)
    return { outcome, report, trials: [] }
  }

  /** Switches if everything is ready. Otherwise returns undefined, or throws a lasting refusal. */
  trySwitch(): Promise<Released<Outcome> | undefined> {
    return this.#deps.guard.run(this.#grant, () => this.#judge())
  }

  async waitAndSwitch(mayTryAtOnce: boolean): Promise<Released<Outcome>> {
    const { clock } = this.#deps
    const rounds = new Rounds(clock)
    this.#phase = 'waiting'
    let roundAt = clock.now() + (mayTryAtOnce ? 0 : ROUND_MS)
    do {
      if (clock.now() >= roundAt) {
        roundAt = clock.now() + ROUND_MS
        rounds.add(this.#trials.runRound(this.#grant, [...this.#plans.values()]))
        this.#request.onProgress?.(this.#listTried(), this.#deadline - clock.now())
      }
      const wakeAt = this.#hasVouched ? clock.now() + VOUCH_PAUSE_MS : roundAt
      await rounds.whenOneEnds(Math.min(wakeAt, roundAt, this.#deadline))
      const released = await this.#switchIfReady()
      if (released !== undefined) return released
    } while (clock.now() < this.#deadline && !this.#isHopeless())

    await rounds.whenAllEnd(clock.now() + this.#trials.runningTimeoutMs)
    this.#phase = 'last'
    this.#plans = new Map()
    let released = await this.#switchIfReady()
    if (released === undefined && this.#hasVouched) {
      // Giving up now would leave an instance healthy that fails the saved check.
      await rounds.whenOneEnds(clock.now() + VOUCH_PAUSE_MS)
      released = await this.#switchIfReady()
    }
    if (released !== undefined) return released
    throw new NotReadyError(await this.#assess(this.#judgeTrials()), this.#listTried())
  }

  async #switchIfReady(): Promise<Released<Outcome> | undefined> {
    const { hasLeft } = this.#request
    if (hasLeft()) throw new CairnError('unavailable', 'the client has left; nothing was changed')
    this.#grant = this.#grant.renew(hasLeft)
    if (!this.#grant.isValid)
      throw new CairnError('permission_denied', 'your access has ended; nothing was changed')
    this.#hasVouched = false
    await this.#plan()
    if (!this.#judgeTrials().every(({ isReady }) => isReady)) return undefined
    // The switch may rely on an instance being unhealthy, so a crash must not keep only the switch.
    await this.#deps.copy.flush()
    try {
      await this.#change.sync(this.#grant)
    } catch (error) {
      // An election or a stall does not end a wait that has time left.
      if (this.#phase === 'waiting' && hasCode(error, 'unavailable', 'overloaded', 'late'))
        return undefined
      throw error
    }
    return this.trySwitch()
  }

  async #judge(): Promise<Judgement<W, Released<Outcome> | undefined>> {
    await this.#plan()
    const trials = this.#judgeTrials()
    const best = this.#phase === 'first' ? throwIfRefused(await this.#assessBest(true)) : undefined
    if (!trials.every(({ isReady }) => isReady)) return { outcome: undefined }
    const report =
      best && this.#isAtBest(trials) ? best : withLaterRisks(await this.#assess(trials), best)
    if (report.isRefused || this.#vouchForEphemeral(trials)) return { outcome: undefined }
    const write = async (grant: Grant<W>): Promise<Released<Outcome>> => {
      const tried = this.#listTried()
      const outcome = await this.#change.write(grant, provenKeysIn(trials), true)
      return { outcome, report, trials: tried }
    }
    return { write }
  }

  /** Plans again the services that have changed since their latest plan. */
  async #plan({ checksReceivers } = { checksReceivers: true }): Promise<void> {
    const forecasts = await this.#forecast(checksReceivers)
    const pace = createPacer(this.#deps.clock)
    const plans = new Map<string, ServicePlan>()
    for (const forecast of forecasts) {
      const id = serviceId(forecast.ref)
      const known = this.#plans.get(id)
      await pace()
      plans.set(id, known?.forecast === forecast ? known : this.#planService(forecast, known))
    }
    this.#plans = plans
    await pace()
  }

  async #forecast(checksReceivers: boolean): Promise<readonly Forecast[]> {
    const forecasts = await this.#change.forecast(this.#grant, this.#phase !== 'first')
    return checksReceivers ? this.#receivers.verify(forecasts) : forecasts
  }

  #isAccepted(ref: ServiceRef, label: NameLabel): boolean {
    const { accepted } = this.#request
    if (!mayBeRefused(this.#request)) return true
    return accepted.size > 0 && accepted.has(this.#nameOf(ref, label))
  }

  #planService(forecast: Forecast, known: ServicePlan | undefined): ServicePlan {
    const { isStrict } = this.#request
    const isAccepted = (label: NameLabel): boolean => this.#isAccepted(forecast.ref, label)
    const startingKeys = this.#phase === 'last' ? new Set<never>() : known?.rollout.startingKeys
    return planService(forecast, { isAccepted, isStrict, startingKeys })
  }

  /** Returns one entry for each plan, in the same order. */
  #judgeTrials(): readonly ServiceTrials[] {
    return Array.from(this.#plans.values(), ({ forecast, rollout }) => {
      const stateOf = (it: RolloutCandidate): TrialState => this.#trials.stateOf(forecast, it)
      const verdict = judgeRollout(rollout, (candidate) => stateOf(candidate).outcome)
      const candidates = rollout.candidates.map((it) => ({ ...it, trial: stateOf(it) }))
      // A trial establishes no role, and so says nothing about the health of a database.
      const provenKeys = forecast.triesGainers ? verdict.provenKeys : new Set<never>()
      return { ref: forecast.ref, candidates, ...verdict, provenKeys }
    })
  }

  /** Returns the trials that are worth showing. */
  #listTried(): readonly ServiceTrials[] {
    const plans = [...this.#plans.values()]
    return this.#judgeTrials().filter(({ candidates }, i) => {
      const isNeeded = plans[i] !== undefined && needsTrial(plans[i].rollout)
      return isNeeded || candidates.some(({ trial }) => trial.outcome === 'failed')
    })
  }

  /** Returns the risks of switching now. */
  #assess(trials: readonly ServiceTrials[]): Promise<RiskReport> {
    return this.#findRisks(this.#listAfterSwitch(trials))
  }

  /** Returns the risks that no wait can end. */
  #assessBest(awaitsSelectors: boolean): Promise<RiskReport> {
    const plans = this.#plans.values()
    return this.#findRisks(Array.from(plans, (plan) => afterBestWait(plan, awaitsSelectors)))
  }

  /** Returns true if switching now is the best case, so that it has the same risks. */
  #isAtBest(trials: readonly ServiceTrials[]): boolean {
    const now = this.#listAfterSwitch(trials)
    return this.#plans
      .values()
      .every((plan, i) => afterBestWait(plan, true).after === now[i]?.after)
  }

  #listAfterSwitch(trials: readonly ServiceTrials[]): readonly ServiceChange[] {
    const provenKeysOf = provenKeysIn(trials)
    const plans = this.#plans.values()
    return Array.from(plans, (plan) => afterSwitch(plan, provenKeysOf(plan.forecast.ref)))
  }

  async #findRisks(services: readonly ServiceChange[]): Promise<RiskReport> {
    return this.#withWaivers(
      await this.#deps.changeRisks.ofServices(this.#grant, this.#query, services),
    )
  }

  /** An accepted name that has no risk is of use all the same if it skips a trial. */
  #withWaivers(report: RiskReport): RiskReport {
    if (report.unusedAccepts === undefined) return report
    const waived = this.#plans
      .values()
      .flatMap(({ forecast, rollout }) =>
        rollout.waivedLabels.map((it) => this.#nameOf(forecast.ref, it)),
      )
    const unused = new Set(report.unusedAccepts).difference(new Set(waived))
    return { ...report, unusedAccepts: unused.size > 0 ? [...unused] : undefined }
  }

  /**
   * The switch stores the health of a persistent instance. An ephemeral one has no stored health,
   * so the member that checks it must make it healthy first. Returns true if the switch waits for
   * that.
   */
  #vouchForEphemeral(trials: readonly ServiceTrials[]): boolean {
    for (const { ref, provenKeys } of trials) {
      const keys = [...provenKeys].filter((key) => splitInstanceKey(key).kind === 'ephemeral')
      this.#deps.trials.vouch(ref, keys)
      this.#hasVouched ||= keys.length > 0
    }
    return this.#hasVouched
  }

  /**
   * Returns true if a change only replaces checks, and an instance keeps failing the new one
   * although the saved one has had enough runs to take it down. Nothing is starting, so waiting
   * cannot help.
   */
  #isHopeless(): boolean {
    if (this.#plans.values().some(({ forecast }) => forecast.triesGainers)) return false
    return this.#judgeTrials().some(({ candidates, awaitedKeys }) =>
      candidates.some(
        ({ instance, trial, check, savedCheck }) =>
          awaitedKeys.has(instance.key) && trial.failures > fallOf(check) + fallOf(savedCheck),
      ),
    )
  }

  /** Returns a name as the caller accepts it. */
  #nameOf(ref: ServiceRef, label: NameLabel): string {
    return withoutDot(this.#deps.localNames.nameOf(ref, label)).toLowerCase()
  }
}

function fallOf(check: RolloutCandidate['check']): number {
  return check === undefined ? 0 : thresholdsOf(check).fall
}

function provenKeysIn(
  trials: readonly ServiceTrials[],
): (ref: ServiceRef) => ReadonlySet<InstanceKey> {
  const byService = new Map(trials.map(({ ref, provenKeys }) => [serviceId(ref), provenKeys]))
  return (ref) => byService.get(serviceId(ref)) ?? new Set()
}

/**
 * Adds to the risks of a switch those that arise only once its pending instances answer, such as a
 * host name that leads nowhere. `best` has not refused the change, so these are warnings.
 */
function withLaterRisks(now: RiskReport, best: RiskReport | undefined): RiskReport {
  if (best === undefined) return now
  const known = new Set(now.risks.map(({ kind, name }) => `${kind} ${name}`))
  const later = best.risks.filter(({ kind, name }) => !known.has(`${kind} ${name}`))
  const unused = now.unusedAccepts?.filter((name) => best.unusedAccepts?.includes(name))
  return {
    ...now,
    risks: [...now.risks, ...later],
    unusedAccepts: unused?.length ? unused : undefined,
  }
}
