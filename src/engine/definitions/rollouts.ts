import type { DefinitionRequest } from '../../core/definitions/plan.ts'
import {
  hasToPass,
  judgeRollout,
  type Candidate,
  type Rollout,
  type RolloutVerdict,
  type TrialOutcome,
} from '../../core/definitions/rollout.ts'
import type { HealthCheck } from '../../core/health/check.ts'
import { FORBIDDEN, type Finding } from '../../core/health/opinions.ts'
import { passwordOf } from '../../core/registry/checkers/checker.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import { TokenBucket } from '../../kernel/token-bucket.ts'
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

/** The finding of an instance that is not tried because of `redirectsPassword`. */
const NEEDS_PASSWORD: Finding = { outcome: 'untried', error: 'needs_password' }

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
    const findings = await this.#try(mayTry ? listTrials(planned, request, passedBefore) : [])

    // Health may have changed during the trials.
    const { startingKeys } = planned
    const rollout = await definitions.findRollout(grant, request, { isAccepted, startingKeys })
    const findingOf = (candidate: Candidate): Finding | undefined =>
      redirectsPassword(candidate, request) ? NEEDS_PASSWORD : findings.get(candidate.instance.key)
    const outcomeOf = (candidate: Candidate): TrialOutcome =>
      this.#outcomeOf(
        ref,
        candidate,
        findingOf(candidate),
        passedBefore.has(candidate.instance.key),
      )
    const candidates = rollout.candidates.map((candidate) => {
      const error = findingOf(candidate)?.error ?? ''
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
    const mayNotRun = [FORBIDDEN, 'checks_disabled', NEEDS_PASSWORD.error].includes(finding.error)
    // A host name that does not resolve fails, unless the scheduled checks cannot try it either.
    return mayNotRun || this.#deps.gaps.isUnchecked(ref, instance.key) ? 'unchecked' : 'failed'
  }
}

interface Trial {
  readonly key: InstanceKey
  readonly check: HealthCheck
}

/**
 * Lists the checks to run. Only registered instances are tried, because a check may carry the
 * stored password, and the history must show every address that it was sent to.
 *
 * A round may be too short for all instances of a large service, so the order matters:
 *
 * 1. Those that hold up the switch, so that each gets its turn in some round.
 * 2. Those that have passed, because only the latest result counts.
 * 3. The others, such as a stopped idle colour. Each may take a whole timeout, in every round.
 */
function listTrials(
  { candidates }: Rollout,
  request: DefinitionRequest,
  passedKeys: ReadonlySet<InstanceKey>,
): Trial[] {
  const rankOf = (candidate: Candidate): number => {
    if (passedKeys.has(candidate.instance.key)) return 2
    return hasToPass(candidate) ? 1 : 3
  }
  return candidates
    .filter((candidate) => candidate.isRegistered && !redirectsPassword(candidate, request))
    .toSorted((a, b) => rankOf(a) - rankOf(b))
    .flatMap(({ instance: { key }, check }) => (check === undefined ? [] : [{ key, check }]))
}

/**
 * Returns true if a trial would send a stored password where the saved check does not send it, as
 * when the files change the check's port and omit its password. A trial leaves no history, so it
 * may not do that. `CheckTests` has the same rule.
 */
function redirectsPassword(
  { check, savedCheck }: Candidate,
  { definition }: DefinitionRequest,
): boolean {
  const password = passwordOf(check?.checker)
  if (password === '') return false
  if (savedCheck?.port === check?.port && passwordOf(savedCheck?.checker) === password) return false
  const isGiven = definition?.policy.some(
    (entry) => entry.kind === 'check' && passwordOf(entry.input.checker) === password,
  )
  return isGiven !== true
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
