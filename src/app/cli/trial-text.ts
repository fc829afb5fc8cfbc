/** Words the trials that the server runs before it moves traffic or saves a check. */
import type { ReleaseProgressJson } from '../../api/definitions.ts'
import type { GuardJson, ServiceTrialsJson, TriedInstanceJson } from '../../api/risks.ts'
import { listNames } from '../../core/problems/list-names.ts'
import { describeFailure } from '../../core/registry/check-failures.ts'
import { DEFAULT_CLUSTER } from '../../core/registry/ids.ts'
import { countOf } from './changes.ts'
import { formatAcceptFlags, listRefusedNames } from './risks.ts'

/** Returns the line that a terminal shows during the wait. */
export function describeProgress(progress: ReleaseProgressJson): string {
  const { leftMs, needed, awaited, instance, emptyGroup } = progress
  const left = `${Math.max(0, Math.ceil(leftMs / 1_000))} s left`
  if (instance !== undefined) {
    const count = `${needed - awaited} of ${countOf(needed, 'instance')} ready`
    return `${left}, ${count}; ${addressOf(instance)} ${describeResult(instance)}`
  }
  if (emptyGroup === undefined) return `${left}, waiting until no risk is left`
  return `${left}, waiting for an instance of ${emptyGroup.name} with ${emptyGroup.selector}`
}

/** Returns a line for each instance and each selector that holds up the switch. */
export function describeAwaited(trials: readonly ServiceTrialsJson[]): readonly string[] {
  return trials.flatMap(({ dns, instances, emptyGroups }) => [
    ...instances
      .filter(({ isAwaited }) => isAwaited)
      .map((instance) => `${dns}: ${addressOf(instance)} ${describeResult(instance)}`),
    ...emptyGroups
      .filter(({ selector }) => selector !== '*')
      .map(({ name, selector }) => `${name}: no instance with ${selector} is ready`),
  ])
}

/** Returns a warning for each instance that fails, but does not hold up the switch. */
export function describeBystanders(trials: readonly ServiceTrialsJson[]): readonly string[] {
  return trials.flatMap(({ dns, instances }) =>
    instances
      .filter(({ outcome }) => outcome === 'failed')
      .map((it) => `${addressOf(it)} of ${dns} gets no traffic, and ${describeResult(it)}`),
  )
}

/** Returns a note for each service that gives traffic to instances without a check. */
export function describeUnchecked(trials: readonly ServiceTrialsJson[]): readonly string[] {
  return trials.flatMap(({ dns, instances }) => {
    const unchecked = instances.filter(
      ({ outcome, healthy, names }) => outcome === 'unchecked' && healthy && names.length > 0,
    )
    return Array.from(Map.groupBy(unchecked, explainUnchecked), ([reason, group]) => {
      return `${dns}: not checked, because ${reason}: ${listNames(group.map(addressOf))}`
    })
  })
}

/**
 * Returns the last line of a command that has not switched. To switch anyway, the caller must also
 * accept the risks that the switch has now, such as those of aliases.
 */
export function describeTimeout(report: GuardJson): string {
  const { trials = [] } = report
  const names = new Set([
    ...trials.flatMap(({ instances }) => instances.flatMap((it) => (it.isAwaited ? it.names : []))),
    ...trials.flatMap(({ emptyGroups }) => emptyGroups.map(({ name }) => name)),
    ...listRefusedNames(report),
  ])
  const flags = formatAcceptFlags(report, [...names])
  return `the instances are not ready, so nothing was changed. To switch anyway, add ${flags}`
}

function addressOf({ address, cluster }: TriedInstanceJson): string {
  return cluster === DEFAULT_CLUSTER ? address : `${address} in cluster ${cluster}`
}

function explainUnchecked({ error }: TriedInstanceJson): string {
  if (error === 'needs_password')
    return "the file must have the check's password or token to try another address or port"
  const failure = describeFailure(error)
  return failure === undefined ? 'no check runs there' : `the check cannot run (${failure})`
}

function describeResult(instance: TriedInstanceJson): string {
  const { outcome, error, waitedMs, hasUnsavedCheck } = instance
  if (outcome === 'passed') return 'has passed its check, but is not healthy yet'
  if (outcome === 'passing') return 'has not passed its check often enough yet'
  if (outcome === 'unchecked') return `is unhealthy, and ${explainUnchecked(instance)}`
  if (outcome === 'untried') return 'has no result yet'
  const cause = describeFailure(error, waitedMs) ?? error
  return `fails ${hasUnsavedCheck ? 'the new' : 'its'} check: ${cause}`
}
