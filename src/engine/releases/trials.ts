/** Runs the trials of one release, and remembers their results for as long as the release lasts. */
import { hasToPass, type RolloutCandidate } from '../../core/releases/rollout.ts'
import {
  addTrialResult,
  uncheckedTrial,
  UNTRIED,
  type TrialState,
} from '../../core/releases/trial.ts'
import {
  checkTimeoutMs,
  isSameCheck,
  thresholdsOf,
  type HealthCheck,
} from '../../core/health/check.ts'
import { isNotAllowed, type Finding } from '../../core/health/opinions.ts'
import { secretOf } from '../../core/registry/checkers/checker.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { formatAddress } from '../../kernel/address.ts'
import type { Action } from '../auth/actions.ts'
import type { Audit } from '../auth/audit.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { CheckTrials } from '../health/check-trials.ts'
import type { Forecast, ServicePlan } from './service-plan.ts'

export interface TrialDeps {
  readonly trials: Pick<CheckTrials, 'run' | 'hurry' | 'vouch'>
  readonly audit: Pick<Audit, 'log'>
}

interface Trial {
  /** The results count only for this check. Another check begins a new trial. */
  readonly check: HealthCheck
  state: TrialState
  isRunning: boolean
  /** The number of the round of the latest result, or 0. */
  round: number
}

interface DueTrial {
  readonly ref: ServiceRef
  readonly candidate: RolloutCandidate
  readonly trial: Trial
}

export class Trials {
  readonly #deps: TrialDeps
  /** By service ID and instance key. */
  readonly #trials = new Map<string, Trial>()
  readonly #logged = new Set<string>()
  #round = 0

  constructor(deps: TrialDeps) {
    this.#deps = deps
  }

  stateOf(forecast: Forecast, candidate: RolloutCandidate): TrialState {
    const { check } = candidate
    if (check === undefined) return uncheckedTrial('')
    if (redirectsPassword(candidate, forecast)) return uncheckedTrial('needs_password')
    const trial = this.#trials.get(idOf(forecast.ref, candidate))
    return trial !== undefined && isSameCheck(trial.check, check) ? trial.state : UNTRIED
  }

  /** The longest timeout among the checks that are running, or 0 if none is. */
  get runningTimeoutMs(): number {
    const running = this.#trials.values().filter(({ isRunning }) => isRunning)
    return running.reduce((longest, { check }) => Math.max(longest, checkTimeoutMs(check)), 0)
  }

  /**
   * Tries each candidate once more, except those whose previous trial still hangs. Resolves when
   * these trials have ended, but each result counts as soon as it is there.
   */
  async runRound(grant: Grant<Action>, plans: readonly ServicePlan[]): Promise<void> {
    const round = ++this.#round
    const due = this.#listDue(plans)
    for (const each of due) {
      each.trial.isRunning = true
      this.#logOnce(grant, each)
    }
    const unfinished = new Set(due)
    const onFinding = (index: number, finding: Finding): void => {
      const each = due[index]
      if (each === undefined) return
      unfinished.delete(each)
      Object.assign(each.trial, { isRunning: false, round })
      this.#record(each, finding)
    }
    try {
      const checks = due.map(({ trial }) => trial.check)
      await this.#deps.trials.run(checks, onFinding)
    } finally {
      for (const { trial } of unfinished) trial.isRunning = false
    }
  }

  /**
   * A round may be too short for all instances of a large release, so the order matters:
   *
   * 1. Those that hold up the switch, beginning with the ones that have waited longest.
   * 2. Those that have passed, because they can lose that again.
   * 3. The others, such as a stopped idle colour. Each may take a whole timeout, in every round.
   */
  #listDue(plans: readonly ServicePlan[]): readonly DueTrial[] {
    const due = plans.flatMap(({ forecast, rollout }) =>
      rollout.candidates.flatMap((candidate): DueTrial[] => {
        const { check } = candidate
        if (check === undefined || redirectsPassword(candidate, forecast)) return []
        const trial = this.#findOrBegin(idOf(forecast.ref, candidate), check)
        return trial.isRunning ? [] : [{ ref: forecast.ref, candidate, trial }]
      }),
    )
    const rankOf = ({ candidate, trial }: DueTrial): number => {
      if (trial.state.outcome === 'passed') return 2
      return hasToPass(candidate) ? 1 : 3
    }
    return due.toSorted((a, b) => rankOf(a) - rankOf(b) || a.trial.round - b.trial.round)
  }

  #findOrBegin(id: string, check: HealthCheck): Trial {
    const known = this.#trials.get(id)
    if (known !== undefined && isSameCheck(known.check, check)) return known
    const trial = { check, state: UNTRIED, isRunning: false, round: 0 }
    this.#trials.set(id, trial)
    return trial
  }

  #record({ ref, candidate, trial }: DueTrial, finding: Finding): void {
    const { trials } = this.#deps
    const { key, healthy } = candidate.instance
    if (isNotAllowed(finding)) {
      trial.state = uncheckedTrial(finding.error)
      return
    }
    trial.state = addTrialResult(trial.state, finding, thresholdsOf(trial.check))
    // The release makes such an instance healthy itself, which the saved check would only undo.
    const hasPassed = finding.outcome === 'passed' && trial.state.outcome === 'passed'
    if (hasPassed && candidate.hasUnsavedCheck) return
    // If an instance's health lags behind its trial, its saved check runs at once too. It then
    // meets `rise` or `fall` within seconds, whatever the interval is.
    if (!candidate.isNew && healthy !== (finding.outcome === 'passed')) trials.hurry(ref, [key])
  }

  /**
   * A trial leaves nothing in the history, but it can send a stored password to a new address, or
   * run any query with it. So the audit log gets each such address, and each check that is not
   * saved.
   */
  #logOnce(grant: Grant<Action>, { ref, candidate, trial: { check } }: DueTrial): void {
    if (!candidate.isNew && !candidate.hasUnsavedCheck) return
    const { checker, ip, port } = check
    const address = secretOf(checker) === '' ? '' : ` ${formatAddress(ip, port)}`
    const subject = `${ref.namespace}/${ref.group}/${ref.name}${address}`
    if (this.#logged.has(subject)) return
    this.#logged.add(subject)
    const details = checker.type === 'MYSQL' ? { query: checker.command } : {}
    void this.#deps.audit.log(grant, 'check_tested', subject, 'done', details)
  }
}

function idOf(ref: ServiceRef, { instance }: RolloutCandidate): string {
  return `${serviceId(ref)}\n${instance.key}`
}

/**
 * Returns true if a trial would send a stored password where the saved check does not send it, as
 * when the files change the check's port and omit its password. `CheckTests` has the same rule.
 */
function redirectsPassword({ check, savedCheck }: RolloutCandidate, forecast: Forecast): boolean {
  const password = secretOf(check?.checker)
  if (password === '' || forecast.givenPasswords.includes(password)) return false
  return savedCheck?.port !== check?.port || secretOf(savedCheck?.checker) !== password
}
