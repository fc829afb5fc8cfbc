/**
 * The rule of a release, which promises:
 *
 *   If the command succeeds, every instance that has gained traffic passed the check in the files
 *   while the command ran. If it fails or is interrupted before the switch, nothing has changed.
 *
 * An instance's stored health cannot keep that promise, because it may be minutes old. So the
 * release has the instances *tried* once per second: the check in the files runs on them at once,
 * outside the schedule, and new addresses are not stored for that. `trial.ts` says when an instance
 * has passed.
 *
 * A change *moves traffic* if it takes a healthy instance out of a name's answers, or takes from a
 * share of a split. In the strict mode, the same goes for the unhealthy instances that a name
 * returns by failing open. Such a change is made as soon as all of these hold for the name:
 *
 * 1. Every new instance that would get traffic has passed. An instance in the files that has never
 *    passed its check is still new, so that it makes no difference which commit has added it. So is
 *    one that 0.11.0 has left staged.
 * 2. Every other instance that would gain traffic has passed, or is unhealthy and so gets none. One
 *    dead instance must not block the way back to the old colour. But if none of them is healthy
 *    when the release begins, the colour is taken to be starting, and they count as in rule 1.
 *    That only gives the colour time, and ends at the timeout. Refusing the release then would
 *    guard nothing, because a repeated one would find one of them healthy, and switch.
 * 3. Each selector or share that would gain traffic has an instance that has passed, and will be
 *    healthy. A standby or a later selector does not count in its place. A selector without any
 *    instance is waited for too, because applications register themselves only once they are up.
 * 4. No risk refuses the change. Risks span services, so the engine asks for them separately.
 *
 * Two kinds of instance fall under the first sentence of rule 2 even if no traffic moves. One is a
 * healthy instance that gains traffic, as by a higher weight. The other is a healthy instance that
 * keeps serving under a changed check. If it fails the new check but passes the saved one, it never
 * becomes unhealthy, and so the mistyped check is never saved.
 *
 * An instance on which no check runs or may run counts as passed, but stays unhealthy if it is.
 *
 * `planRollout` finds what each instance has to show, and `judgeRollout` compares that with the
 * results of the trials. `switch-order.ts` has the writes.
 */
import { healthCheckOf, isSameCheck, type HealthCheck } from '../health/check.ts'
import type { InstanceKey } from '../registry/ids.ts'
import { isSameMetadata, type Instance } from '../registry/instance.ts'
import { isStaged } from '../registry/owners.ts'
import type { RegistryService } from '../registry/state.ts'
import { withFinishedDrains } from '../routing/impact.ts'
import { serviceRoutingOf } from '../routing/imported-routes.ts'
import { changesRouting } from './policy-changes.ts'
import type { TrialOutcome } from './trial.ts'
import {
  findTrafficShift,
  type GainingGroup,
  type NameLabel,
  type ServiceVersions,
  type TrafficShift,
} from './traffic-shift.ts'
import { isDisabled } from '../routing/instance-status.ts'

export interface RolloutInput {
  /** A service that does not exist yet is passed without settings and instances. */
  readonly before: RegistryService
  /** The service after the change, with each instance's present health. */
  readonly after: RegistryService
  /** False if only a changed check is tried. A trial establishes no database role, for example. */
  readonly triesGainers: boolean
  readonly isStrict: boolean
  /** The names that the service takes over from another service, which loses their traffic. */
  readonly takenNames: readonly NameLabel[]
  /** The instances that the files list. Their author cannot repair or remove the others. */
  readonly listedKeys: ReadonlySet<InstanceKey>
  /** Returns true for a name of `--accept`, for which no rule applies. */
  readonly isAccepted: (label: NameLabel) => boolean
  /** The `startingKeys` of the first plan. Undefined for that plan, and empty for the last. */
  readonly startingKeys: ReadonlySet<InstanceKey> | undefined
}

/**
 * What an instance has to show before the switch.
 *
 * - `pass`: it passes its trial, and is healthy after the switch (rule 1).
 * - `pass_or_be_unhealthy`: it passes its trial, or is unhealthy (rule 2).
 * - `none`: it gets no traffic. It is new or has a new check, so a failure is worth a warning.
 */
type Duty = 'pass' | 'pass_or_be_unhealthy' | 'none'

export interface RolloutCandidate {
  readonly instance: Instance
  readonly duty: Duty
  /** The names that give the instance its duty. */
  readonly labels: readonly NameLabel[]
  readonly isNew: boolean
  /** The check in the files. Undefined if it does not run on this instance. */
  readonly check: HealthCheck | undefined
  /** The check that the instance's health follows now, or would follow if it were registered. */
  readonly savedCheck: HealthCheck | undefined
  /** True if the instance is registered, and that is another check than the one in the files. */
  readonly hasUnsavedCheck: boolean
}

interface NamedGroup extends GainingGroup {
  readonly label: NameLabel
}

export interface Rollout {
  readonly candidates: readonly RolloutCandidate[]
  /** The selectors and shares of rule 3. */
  readonly groups: readonly NamedGroup[]
  /** The instances of the colours that are taken to be starting. */
  readonly startingKeys: ReadonlySet<InstanceKey>
  /** The accepted names that would otherwise have needed a trial. */
  readonly waivedLabels: readonly NameLabel[]
}

export function planRollout(input: RolloutInput): Rollout {
  const [before, after] = [withFinishedDrains(input.before), withFinishedDrains(input.after)]
  const added = after.instances.list.filter((instance) => isNew(instance, input))
  const versions = { before, after, newKeys: new Set(added.map(({ key }) => key)) }
  const isAddition = onlyAddsInstances(versions)
  const duties = new Duties(versions)
  const groups: NamedGroup[] = []
  const startingKeys = new Set(input.startingKeys)
  const waivedLabels: NameLabel[] = []

  for (const label of [undefined, ...serviceRoutingOf(after).names.keys()]) {
    const shift = findTrafficShift(versions, label)
    const takes = shift.takesTraffic || (input.isStrict && shift.takesLastResort)
    const moves = input.triesGainers && (input.takenNames.includes(label) || (takes && !isAddition))
    const required = input.isAccepted(label) ? new Duties(versions) : duties
    required.addForChangedCheck(label, shift)
    if (moves && required === duties && input.startingKeys === undefined)
      for (const { key } of listStarting(shift, versions)) startingKeys.add(key)
    if (moves) required.addForMove(label, shift, startingKeys)
    else if (input.triesGainers) required.addForHealthyGainers(label, shift)

    if (required !== duties && (moves || !required.isEmpty)) waivedLabels.push(label)
    if (required === duties && moves)
      groups.push(...shift.groups.map(({ selector, gainers }) => ({ label, selector, gainers })))
  }
  return { candidates: duties.listCandidates(), groups, startingKeys, waivedLabels }
}

/** Returns true if the release has to try instances before it makes the change. */
export function needsTrial({ candidates, groups }: Rollout): boolean {
  return groups.length > 0 || candidates.some(({ duty }) => duty !== 'none')
}

/** Returns true if the instance holds up the switch for as long as it has not passed its trial. */
export function hasToPass({ duty, instance }: RolloutCandidate): boolean {
  return duty === 'pass' || (duty === 'pass_or_be_unhealthy' && instance.healthy)
}

/**
 * Returns true for an instance that the change adds, that is pending, or that gets out of staging.
 */
function isNew({ key, weight }: Instance, { before, listedKeys }: RolloutInput): boolean {
  const stored = before.instances.get(key)
  if (stored === undefined || (stored.pending === true && listedKeys.has(key))) return true
  return weight > 0 && isStaged(stored)
}

/**
 * A mere addition moves no traffic, although a new instance may replace a standby in the answer.
 * That happens only once the new instance has passed its check.
 */
function onlyAddsInstances({ before, after, newKeys }: ServiceVersions): boolean {
  if (changesRouting(before.settings, after.settings)) return false
  return before.instances.list.every((instance) => {
    const { key, weight, metadata } = instance
    const kept = after.instances.get(key)
    if (kept === undefined || newKeys.has(key)) return kept !== undefined
    const isSame = kept.weight === weight && isDisabled(kept) === isDisabled(instance)
    return isSame && isSameMetadata(kept.metadata, metadata)
  })
}

/**
 * Returns the existing instances of each selector or share that has no healthy one among them. If
 * new instances take over, one that is down in the serving colour is merely their dead neighbour.
 */
function listStarting(
  { groups, selectedKeys }: TrafficShift,
  { newKeys }: ServiceVersions,
): readonly Instance[] {
  return groups.flatMap(({ gainers }) => {
    const existing = gainers.filter(({ key }) => !newKeys.has(key))
    if (existing.some(({ healthy }) => healthy)) return []
    const hasNew = existing.length < gainers.length
    return hasNew ? existing.filter(({ key }) => !selectedKeys.has(key)) : existing
  })
}

/** Collects the duties that the names of a service give to its instances. The strictest counts. */
class Duties {
  readonly #versions: ServiceVersions
  readonly #byKey = new Map<InstanceKey, { duty: Duty; readonly labels: Set<NameLabel> }>()
  readonly #keysWithUnsavedCheck: ReadonlySet<InstanceKey>

  constructor(versions: ServiceVersions) {
    this.#versions = versions
    const { before, after } = versions
    const changed = after.instances.list.filter((instance) => {
      const stored = before.instances.get(instance.key)
      if (stored === undefined) return false
      const saved = healthCheckOf(stored, before.settings)
      const check = healthCheckOf(instance, after.settings)
      return saved && check ? !isSameCheck(saved, check) : saved !== check
    })
    this.#keysWithUnsavedCheck = new Set(changed.map(({ key }) => key))
  }

  get isEmpty(): boolean {
    return this.#byKey.size === 0
  }

  /** Rules 1 and 2. An instance that DNS returns even while it is unhealthy has to pass. */
  addForMove(label: NameLabel, shift: TrafficShift, startingKeys: ReadonlySet<InstanceKey>): void {
    for (const { key, healthy } of shift.groups.flatMap(({ gainers }) => gainers)) {
      const isReturnedAnyway = !healthy && shift.returnedKeys.has(key)
      const mustPass = this.#versions.newKeys.has(key) || startingKeys.has(key) || isReturnedAnyway
      this.#add(key, label, mustPass ? 'pass' : 'pass_or_be_unhealthy')
    }
  }

  /** An unhealthy instance needs no trial, because it gets no traffic until it passes a check. */
  addForHealthyGainers(label: NameLabel, { groups }: TrafficShift): void {
    for (const { key, healthy } of groups.flatMap(({ gainers }) => gainers))
      if (healthy) this.#add(key, label, 'pass_or_be_unhealthy')
  }

  addForChangedCheck(label: NameLabel, { servingKeys }: TrafficShift): void {
    for (const key of this.#keysWithUnsavedCheck.intersection(servingKeys)) {
      const isHealthy = this.#versions.after.instances.get(key)?.healthy === true
      if (isHealthy) this.#add(key, label, 'pass_or_be_unhealthy')
    }
  }

  listCandidates(): readonly RolloutCandidate[] {
    const { before, after, newKeys } = this.#versions
    return after.instances.list.flatMap((instance): RolloutCandidate[] => {
      const { key, healthy } = instance
      const { duty = 'none', labels = [] } = this.#byKey.get(key) ?? {}
      const hasUnsavedCheck = this.#keysWithUnsavedCheck.has(key)
      const isWorthTrying = newKeys.has(key) || (hasUnsavedCheck && healthy)
      if (duty === 'none' && (isDisabled(instance) || !isWorthTrying)) return []
      const check = healthCheckOf(instance, after.settings)
      const savedCheck = healthCheckOf(before.instances.get(key) ?? instance, before.settings)
      const facts = { isNew: newKeys.has(key), check, savedCheck, hasUnsavedCheck }
      return [{ instance, duty, labels: [...labels], ...facts }]
    })
  }

  #add(key: InstanceKey, label: NameLabel, duty: Duty): void {
    const entry = this.#byKey.getOrInsertComputed(key, () => ({ duty, labels: new Set() }))
    entry.labels.add(label)
    if (duty === 'pass') entry.duty = duty
  }
}

export interface RolloutVerdict {
  /** True if rules 1 to 3 hold. */
  readonly isReady: boolean
  /** The instances that hold up the switch, including those of `emptyGroups`. */
  readonly awaitedKeys: ReadonlySet<InstanceKey>
  /** The groups that break rule 3. */
  readonly emptyGroups: readonly NamedGroup[]
  /** The instances that the switch makes healthy, because their trials count as their checks. */
  readonly provenKeys: ReadonlySet<InstanceKey>
}

export function judgeRollout(
  { candidates, groups }: Rollout,
  outcomeOf: (candidate: RolloutCandidate) => TrialOutcome,
): RolloutVerdict {
  const passes = (candidate: RolloutCandidate): boolean =>
    ['passed', 'unchecked'].includes(outcomeOf(candidate))
  const provenKeys = keysOf(candidates.filter((it) => isProven(it, outcomeOf(it))))
  const works = (candidate: RolloutCandidate): boolean =>
    passes(candidate) && (candidate.instance.healthy || provenKeys.has(candidate.instance.key))
  const awaited = candidates
    .filter(hasToPass)
    .filter((candidate) => !(candidate.duty === 'pass' ? works(candidate) : passes(candidate)))
  const workingKeys = keysOf(candidates.filter(works))
  const emptyGroups = groups.filter(
    ({ gainers }) => !gainers.some(({ key }) => workingKeys.has(key)),
  )
  const idleKeys = emptyGroups.flatMap(({ gainers }) => gainers.map(({ key }) => key))
  const awaitedKeys = keysOf(awaited).union(new Set(idleKeys))
  const isReady = awaitedKeys.size === 0 && emptyGroups.length === 0
  return { isReady, awaitedKeys, emptyGroups, provenKeys }
}

/**
 * Returns true if an unhealthy instance has shown all that its checks would ask of it. That applies
 * only where the saved check cannot say the same, because the instance is new or the check changes.
 * Without a check, a pending instance becomes healthy, but one that has failed does not.
 */
function isProven(candidate: RolloutCandidate, outcome: TrialOutcome): boolean {
  const { instance, isNew, hasUnsavedCheck, check, duty } = candidate
  if (instance.down !== 'checks' || !(isNew || hasUnsavedCheck)) return false
  if (outcome !== 'unchecked') return outcome === 'passed'
  // If only the trial may not run, an instance that the switch does not need waits for its check.
  return instance.pending === true && (check === undefined || duty === 'pass')
}

function keysOf(candidates: readonly RolloutCandidate[]): ReadonlySet<InstanceKey> {
  return new Set(candidates.map(({ instance }) => instance.key))
}
