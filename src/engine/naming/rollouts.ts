import type { DefinitionRequest } from '../../core/definitions/plan.ts'
import {
  judgeRollout,
  type Candidate,
  type Rollout,
  type RolloutVerdict,
  type TrialOutcome,
} from '../../core/definitions/rollout.ts'
import type { HealthCheck } from '../../core/health/check.ts'
import { FORBIDDEN, type Finding } from '../../core/health/opinions.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import { TokenBucket } from '../auth/token-bucket.ts'
import type { CheckGaps } from '../health/check-gaps.ts'
import { isPostponed, type CheckTrials } from '../health/check-trials.ts'
import type { EngineClock } from '../ports.ts'
import type { Definitions, RolloutOptions } from './definitions.ts'

/**
 * A command asks for one round per second. A client that asks much faster gets rounds without
 * trials, so that it cannot flood the instances of a service with checks.
 */
const BURST = 20
const REFILL_MS = 500
const BUCKETS_MAX = 10_000

/** What a command carries from one round to the next. The server keeps nothing. */
export interface RolloutMemory {
  readonly startingKeys: ReadonlySet<InstanceKey>
  /** The instances that passed their latest trial. */
  readonly passedKeys: ReadonlySet<InstanceKey>
}

interface TriedCandidate extends Candidate {
  readonly outcome: TrialOutcome
  /** The error code of the latest trial, or ''. */
  readonly error: string
}

export interface TrialRound extends RolloutVerdict {
  readonly candidates: readonly TriedCandidate[]
  readonly memory: RolloutMemory
}

interface Deps {
  readonly definitions: Pick<Definitions, 'findRollout'>
  readonly trials: Pick<CheckTrials, 'run' | 'hurry'>
  readonly gaps: Pick<CheckGaps, 'isUnchecked'>
  readonly clock: Pick<EngineClock, 'now'>
}

/** Runs the rounds of trials by which a rollout is judged. See `core/definitions/rollout.ts`. */
export class Rollouts {
  readonly #deps: Deps
  readonly #rounds = new TokenBucket(BURST, REFILL_MS, BUCKETS_MAX)

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /**
   * Tries the instances that a request depends on, and says whether it may be carried out. Every
   * trial begins after this call, so no result is older than the command. `memory` is undefined in
   * the command's first round.
   */
  async tryRound(
    grant: Grant<WriteService>,
    request: DefinitionRequest,
    isAccepted: RolloutOptions['isAccepted'],
    memory: RolloutMemory | undefined,
  ): Promise<TrialRound> {
    const { definitions, trials, clock } = this.#deps
    const ref = grant.action.service
    const passedBefore = memory?.passedKeys ?? new Set()
    const options = { isAccepted, startingKeys: memory?.startingKeys }
    const planned = await definitions.findRollout(grant, request, options)
    const mayTry = this.#rounds.take(`${grant.client} ${serviceId(ref)}`, clock.now())
    const findings = await this.#try(mayTry ? listTrials(planned, passedBefore) : [])

    // Health may have changed during the trials.
    const { startingKeys } = planned
    const rollout = await definitions.findRollout(grant, request, { isAccepted, startingKeys })
    const outcomeOf = (candidate: Candidate): TrialOutcome => {
      const { key } = candidate.instance
      return this.#outcomeOf(ref, candidate, findings.get(key), passedBefore.has(key))
    }
    const candidates = rollout.candidates.map((candidate) => {
      const error = findings.get(candidate.instance.key)?.error ?? ''
      return { ...candidate, outcome: outcomeOf(candidate), error }
    })
    if (mayTry) trials.hurry(ref, listKeys(candidates.filter(contradictsHealth)))
    const passedKeys = new Set(listKeys(candidates.filter(({ outcome }) => outcome === 'passed')))
    return { ...judgeRollout(rollout, outcomeOf), candidates, memory: { startingKeys, passedKeys } }
  }

  async #try(trials: readonly Trial[]): Promise<ReadonlyMap<InstanceKey, Finding | undefined>> {
    const findings = await this.#deps.trials.run(trials.map(({ check }) => check))
    return new Map(trials.map(({ key }, i) => [key, findings[i]]))
  }

  #outcomeOf(
    ref: ServiceRef,
    { check, instance }: Candidate,
    finding: Finding | undefined,
    hasPassedBefore: boolean,
  ): TrialOutcome {
    if (check === undefined) return 'unchecked'
    // A round may be too short for all instances. The others keep their latest result.
    if (finding === undefined || isPostponed(finding)) return hasPassedBefore ? 'passed' : 'untried'
    if (finding.outcome !== 'untried') return finding.outcome === 'passed' ? 'passed' : 'failed'
    const mayNotRun = finding.error === FORBIDDEN || finding.error === 'checks_disabled'
    // A host name that does not resolve fails, unless the scheduled checks cannot try it either.
    return mayNotRun || this.#deps.gaps.isUnchecked(ref, instance.key) ? 'unchecked' : 'failed'
  }
}

interface Trial {
  readonly key: InstanceKey
  readonly check: HealthCheck
}

/**
 * Lists the checks to run. The instances that have not passed yet go first, so that each gets its
 * turn in a large service. Only registered instances are tried, because a check may carry the
 * stored password, and the history must show every address that it was sent to.
 */
function listTrials({ candidates }: Rollout, passedKeys: ReadonlySet<InstanceKey>): Trial[] {
  return candidates
    .flatMap(({ instance: { key }, check, isRegistered }) =>
      check !== undefined && isRegistered ? [{ key, check }] : [],
    )
    .toSorted((a, b) => Number(passedKeys.has(a.key)) - Number(passedKeys.has(b.key)))
}

/**
 * Returns true if an instance's health lags behind its trial. Its saved check is then hurried, so
 * that `rise` and `fall` are met within seconds, whatever the interval is.
 */
function contradictsHealth({ outcome, instance }: TriedCandidate): boolean {
  return outcome === (instance.healthy ? 'failed' : 'passed')
}

function listKeys(candidates: readonly Candidate[]): readonly InstanceKey[] {
  return candidates.map(({ instance }) => instance.key)
}
