/** The ways in which a release fails, with what its caller needs to explain them. */
import { CairnError } from '../../kernel/errors.ts'
import type { ServiceRef } from '../registry/state.ts'
import { RefusalError } from '../risks/refusal.ts'
import type { RiskReport } from '../risks/risk.ts'
import type { RolloutCandidate, RolloutVerdict } from './rollout.ts'
import type { TrialState } from './trial.ts'

/** An error that concerns one service of a request, which is identified by its position. */
export interface ServiceError {
  readonly position: number
  readonly error: CairnError
}

/** Some services of a request are invalid, conflict with other owners or exceed a limit. */
export class DefinitionsError extends CairnError {
  readonly errors: readonly ServiceError[]

  /** The code and the message are those of the first error. */
  constructor(errors: readonly ServiceError[]) {
    const first = errors[0]?.error
    super(first?.code ?? 'invalid_argument', first?.message ?? '', {
      cause: first,
      reason: first?.reason,
    })
    this.errors = errors
  }
}

interface TriedCandidate extends RolloutCandidate {
  readonly trial: TrialState
}

/** The state of one service's trials. */
export interface ServiceTrials extends RolloutVerdict {
  readonly ref: ServiceRef
  readonly candidates: readonly TriedCandidate[]
}

/** The time is up, and nothing was changed. */
export class NotReadyError extends RefusalError {
  readonly trials: readonly ServiceTrials[]

  constructor(report: RiskReport, trials: readonly ServiceTrials[]) {
    super(report, 'the instances are not ready, so nothing was changed', 'not_ready')
    this.trials = trials
  }
}
