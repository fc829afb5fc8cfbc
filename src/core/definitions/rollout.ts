/**
 * The rule of `cairn apply --safe --wait`, which promises:
 *
 *   If the command succeeds, every instance that has gained traffic passed the check in the files
 *   while the command ran. If it fails before the switch, all answers are as they were.
 *
 * An instance's stored health cannot keep that promise, because it may be minutes old. So the
 * command has the instances *tried* once per second: the check in the files runs on them at once,
 * outside the schedule. Only the latest trial of an instance counts.
 *
 * A change *moves traffic* if it takes a healthy instance out of a name's answers, or lowers a
 * share of a split. While a name fails open, the same goes for the unhealthy instances that it
 * returns. Such a change is made as soon as all of these hold for the name:
 *
 * 1. Every new instance that would get traffic has passed, and is healthy. An instance that an
 *    earlier run has staged is still new.
 * 2. Every other instance that would gain traffic has passed, or is unhealthy and so gets none. One
 *    dead instance must not block the way back to the old colour. But if none of them is healthy
 *    when the command begins, the colour is taken to be starting, and they count as in rule 1.
 *    That only gives the colour time, and ends with the command's last round. Refusing it then
 *    would guard nothing, because a repeated command would find one of them healthy, and switch.
 * 3. Each selector or share that would gain traffic has an instance that has passed, and is
 *    healthy. A standby or a later selector does not count in its place.
 * 4. No risk is left. Risks span services, so the command asks for them separately.
 *
 * Two kinds of instance fall under the first sentence of rule 2 even if no traffic moves. One is a
 * healthy instance that gains traffic, as by a higher weight. The other is a healthy instance that
 * keeps serving under a changed check. If it fails the new check but passes the saved one, it never
 * becomes unhealthy, and so the mistyped check is never saved.
 *
 * An instance on which no check runs or may run counts by its health alone.
 *
 * `planRollout` finds what each instance has to show, and `judgeRollout` compares that with the
 * results of the trials. `staging.ts` has the writes.
 */
import { healthCheckOf, isSameCheck, type HealthCheck } from '../health/check.ts'
import type { InstanceKey } from '../registry/ids.ts'
import { isSameMetadata, type Instance } from '../registry/instance.ts'
import { isStaged } from '../registry/owners.ts'
import type { RegistryService } from '../registry/state.ts'
import { withFinishedDrains } from '../routing/impact.ts'
import { serviceRoutingOf } from '../routing/imported-routes.ts'
import { changesRouting } from './staging.ts'
import {
  findTrafficShift,
  type GainingGroup,
  type NameLabel,
  type ServiceVersions,
  type TrafficShift,
} from './traffic-shift.ts'

export interface RolloutInput {
  /** A service that does not exist yet is passed without settings and instances. */
  readonly before: RegistryService
  /** The service after the change, with each instance's present health. */
  readonly after: RegistryService
  /** False if the change has a `StagingObstacle`. Only a changed check is then tried. */
  readonly canStage: boolean
  /** The names that the service takes over from another service, which loses their traffic. */
  readonly takenNames: readonly NameLabel[]
  /** Returns true for a name of `--accept`, for which no rule applies. */
  readonly isAccepted: (label: NameLabel) => boolean
  /** The `startingKeys` of the first plan. Undefined for that plan, and empty for the last. */
  readonly startingKeys: ReadonlySet<InstanceKey> | undefined
}

/**
 * What an instance has to show before the switch.
 *
 * - `pass`: it passes its trial, and is healthy (rule 1).
 * - `pass_or_be_unhealthy`: it passes its trial, or is unhealthy (rule 2).
 * - `none`: it gets no traffic. It is new or has a new check, so a failure is worth a warning.
 */
type Duty = 'pass' | 'pass_or_be_unhealthy' | 'none'

export interface Candidate {
  readonly instance: Instance
  readonly duty: Duty
  /** The names that give the instance its duty. */
  readonly labels: readonly NameLabel[]
  readonly isNew: boolean
  /** False for a new instance that is not staged yet, and so cannot be tried. */
  readonly isRegistered: boolean
  /** The check in the files. Undefined if it does not run on this instance. */
  readonly check: HealthCheck | undefined
  /** The check that the instance's health follows now. */
  readonly savedCheck: HealthCheck | undefined
  /** True if that is another check than the one in the files. */
  readonly hasUnsavedCheck: boolean
}

interface NamedGroup extends GainingGroup {
  readonly label: NameLabel
}

export interface Rollout {
  readonly movesTraffic: boolean
  readonly candidates: readonly Candidate[]
  /** The selectors and shares of rule 3. */
  readonly groups: readonly NamedGroup[]
  /** The instances of the colours that are taken to be starting. */
  readonly startingKeys: ReadonlySet<InstanceKey>
}

export function planRollout(input: RolloutInput): Rollout {
  const [before, after] = [withFinishedDrains(input.before), withFinishedDrains(input.after)]
  const added = after.instances.list.filter((instance) => isNew(instance, before))
  const versions = { before, after, newKeys: new Set(added.map(({ key }) => key)) }
  const isAddition = onlyAddsInstances(versions)
  const duties = new Duties(versions)
  const groups: NamedGroup[] = []
  const startingKeys = new Set(input.startingKeys)
  let movesTraffic = false

  for (const label of [undefined, ...serviceRoutingOf(after).names.keys()]) {
    if (input.isAccepted(label)) continue
    const shift = findTrafficShift(versions, label)
    const moves = input.takenNames.includes(label) || (shift.takesTraffic && !isAddition)
    movesTraffic ||= moves
    duties.addForChangedCheck(label, shift)
    if (!input.canStage) continue
    if (!moves) {
      duties.addForHealthyGainers(label, shift)
      continue
    }
    if (input.startingKeys === undefined)
      for (const { key } of listStarting(shift, versions)) startingKeys.add(key)
    duties.addForMove(label, shift, startingKeys)
    groups.push(...shift.groups.map(({ selector, gainers }) => ({ label, selector, gainers })))
  }
  return { movesTraffic, candidates: duties.listCandidates(), groups, startingKeys }
}

/** Returns true if the command has to try instances before it makes the change. */
export function needsTrial({ candidates, groups }: Rollout): boolean {
  return groups.length > 0 || candidates.some(({ duty }) => duty !== 'none')
}

/** Returns true if the instance holds up the switch for as long as it has not passed its trial. */
export function hasToPass({ duty, instance }: Candidate): boolean {
  return duty === 'pass' || (duty === 'pass_or_be_unhealthy' && instance.healthy)
}

/** Returns true for an instance that the change adds, or that is staged and gets its weight. */
function isNew({ key, weight }: Instance, before: RegistryService): boolean {
  const stored = before.instances.get(key)
  if (stored === undefined) return true
  return weight > 0 && isStaged(stored)
}

/**
 * A mere addition moves no traffic, although a new instance may replace a standby in the answer.
 * That happens only once the new instance has passed its check.
 */
function onlyAddsInstances({ before, after, newKeys }: ServiceVersions): boolean {
  if (changesRouting(before.settings, after.settings)) return false
  return before.instances.list.every(({ key, weight, enabled, metadata }) => {
    const kept = after.instances.get(key)
    if (kept === undefined || newKeys.has(key)) return kept !== undefined
    const isSame = kept.weight === weight && kept.enabled === enabled
    return isSame && isSameMetadata(kept.metadata, metadata)
  })
}

/** Returns the existing instances of each selector or share that has no healthy one among them. */
function listStarting({ groups }: TrafficShift, { newKeys }: ServiceVersions): readonly Instance[] {
  return groups.flatMap(({ gainers }) => {
    const existing = gainers.filter(({ key }) => !newKeys.has(key))
    return existing.some(({ healthy }) => healthy) ? [] : existing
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

  listCandidates(): readonly Candidate[] {
    const { before, after, newKeys } = this.#versions
    return after.instances.list.flatMap((instance): Candidate[] => {
      const { key, enabled, healthy } = instance
      const { duty = 'none', labels = [] } = this.#byKey.get(key) ?? {}
      const stored = before.instances.get(key)
      const isRegistered = stored !== undefined
      const hasUnsavedCheck = this.#keysWithUnsavedCheck.has(key)
      const isWorthTrying = newKeys.has(key) ? isRegistered : hasUnsavedCheck && healthy
      if (duty === 'none' && !(enabled && isWorthTrying)) return []
      const check = healthCheckOf(instance, after.settings)
      const savedCheck = stored && healthCheckOf(stored, before.settings)
      const facts = { isNew: newKeys.has(key), isRegistered, check, savedCheck, hasUnsavedCheck }
      return [{ instance, duty, labels: [...labels], ...facts }]
    })
  }

  #add(key: InstanceKey, label: NameLabel, duty: Duty): void {
    const entry = this.#byKey.getOrInsertComputed(key, () => ({ duty, labels: new Set() }))
    entry.labels.add(label)
    if (duty === 'pass') entry.duty = duty
  }
}

/**
 * The outcome of an instance's latest trial. `unchecked` means that no check runs or may run on the
 * instance, and `untried` that there is no result yet.
 */
export type TrialOutcome = 'passed' | 'failed' | 'unchecked' | 'untried'

export interface RolloutVerdict {
  /**
   * - `ready`: rules 1 to 3 hold.
   * - `needs_check`: they would hold if the instances that passed were healthy, which the saved
   *   check prevents. The new check has to be saved before the switch.
   * - `waiting`: an instance or a group is not ready.
   */
  readonly state: 'ready' | 'needs_check' | 'waiting'
  /** The instances that hold up the switch, including those of `emptyGroups`. */
  readonly awaitedKeys: ReadonlySet<InstanceKey>
  /** The groups that break rule 3. */
  readonly emptyGroups: readonly NamedGroup[]
}

export function judgeRollout(
  rollout: Rollout,
  outcomeOf: (candidate: Candidate) => TrialOutcome,
): RolloutVerdict {
  const passes = (candidate: Candidate): boolean =>
    ['passed', 'unchecked'].includes(outcomeOf(candidate))
  const works = (candidate: Candidate): boolean => passes(candidate) && candidate.instance.healthy
  // Without a check, a pending instance becomes healthy, but one that has failed does not.
  const worksOnceSaved = (candidate: Candidate): boolean => {
    const { hasUnsavedCheck, check, instance } = candidate
    const recovers = check ? outcomeOf(candidate) === 'passed' : instance.pending === true
    return works(candidate) || (hasUnsavedCheck && recovers)
  }
  const now = findObstacles(rollout, passes, works)
  if (isClear(now)) return { state: 'ready', ...now }
  const onceSaved = findObstacles(rollout, passes, worksOnceSaved)
  // While it waits, the command names only what saving the check would not cure.
  return isClear(onceSaved) ? { state: 'needs_check', ...now } : { state: 'waiting', ...onceSaved }
}

type Obstacles = Omit<RolloutVerdict, 'state'>

function findObstacles(
  { candidates, groups }: Rollout,
  passes: (candidate: Candidate) => boolean,
  works: (candidate: Candidate) => boolean,
): Obstacles {
  const awaited = candidates
    .filter(hasToPass)
    .filter((candidate) => !(candidate.duty === 'pass' ? works(candidate) : passes(candidate)))
  const workingKeys = new Set(candidates.filter(works).map(({ instance }) => instance.key))
  const emptyGroups = groups.filter(
    ({ gainers }) => !gainers.some(({ key }) => workingKeys.has(key)),
  )
  const instances = [
    ...awaited.map(({ instance }) => instance),
    ...emptyGroups.flatMap(({ gainers }) => gainers),
  ]
  return { awaitedKeys: new Set(instances.map(({ key }) => key)), emptyGroups }
}

function isClear({ awaitedKeys, emptyGroups }: Obstacles): boolean {
  return awaitedKeys.size === 0 && emptyGroups.length === 0
}
