import {
  finalSettingsOf,
  planDefinition,
  type DefinitionRequest,
  type Plan,
} from '../../core/definitions/plan.ts'
import { applyChanges } from '../../core/registry/apply-changes.ts'
import { type RegistryChange, removal } from '../../core/registry/changes.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { Instances, metadataCharCount } from '../../core/registry/instances.ts'
import { parseLeaseTimes } from '../../core/registry/lease-times.ts'
import { overriddenValues, remainingOverride } from '../../core/registry/override.ts'
import {
  findService,
  type RegistryService,
  type ServiceSettings,
  areDefaultSettings,
  DEFAULT_SETTINGS,
  type ServiceRef,
} from '../../core/registry/state.ts'
import { addressOf } from '../../core/roles/primary-record.ts'
import { CHANGES_PER_WRITE_MAX, type EntryChange } from '../../core/store/write.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { WriteService, Action, ListNamespaces, ReadService } from '../auth/actions.ts'
import { type Grant, verifiedGrant } from '../auth/authorizer.ts'
import { writeAudited, type AuditedWriteDeps } from '../naming/audited-write.ts'
import type { NamingDeps } from '../naming/naming.ts'
import { withoutDrains } from '../../core/registry/drain-marks.ts'
import type { ServiceChange } from '../../core/risks/service-view.ts'
import { applyIntent, withoutUncheckedRoles } from '../../core/routing/impact.ts'
import { operatorHealth } from '../../core/health/health-precedence.ts'
import { healthCheckOf, isLeftUnhealthy } from '../../core/health/check.ts'
import { planRollout, type Rollout, type RolloutInput } from '../../core/definitions/rollout.ts'
import {
  changesChecks,
  changesRouting,
  findStagingObstacle,
  toPreparation,
  withInterimChecks,
  type StagingObstacle,
} from '../../core/definitions/staging.ts'
import { withHealthy } from '../../core/definitions/traffic-shift.ts'
import { usesRoles } from '../../core/registry/routing.ts'

/** Each added or removed entry also needs a marker in the write (see `guardWrite`). */
const BATCH_MAX = CHANGES_PER_WRITE_MAX / 2
/** Maximum characters of metadata in a batch of several instances. */
const BATCH_LENGTH_MAX = 200_000

interface Deps extends AuditedWriteDeps, Pick<NamingDeps, 'builder' | 'collisions'> {
  readonly primaries: NamingDeps['primaries'] & {
    /** Returns the store writes with which new instances replace or inherit a primary. */
    entriesForAddition(
      grant: Grant<WriteService>,
      instances: readonly Instance[],
      removed: readonly InstanceKey[],
    ): readonly EntryChange[]
  }
}

interface CheckedPlan extends Plan {
  /** The names that the service gets, and that its owner has also applied to another service. */
  readonly movedNames: readonly string[]
  /** The instances that stay unhealthy, because the plan turns off the check that they fail. */
  readonly leftUnhealthy: readonly Instance[]
}

export type RolloutOptions = Pick<RolloutInput, 'isAccepted' | 'startingKeys'>

/** A service as a request would leave it. */
export interface Projection extends ServiceChange {
  /** The service after the instances that the command waits for have passed their checks. */
  readonly settled: RegistryService | undefined
  /** True if the command can stage the service's new instances. */
  readonly isPreparable: boolean
  /** Present only in a rollout. */
  readonly rollout?: Rollout | undefined
  readonly obstacle?: StagingObstacle | undefined
}

/** The result of carrying out a plan on a copy of the registry. */
interface Forecast {
  readonly plan: Plan
  /** A service that does not exist is empty here. */
  readonly before: RegistryService
  /** Each instance has its present health. Undefined if the plan deletes the service. */
  readonly after: RegistryService | undefined
  /** The labels of the extra names that the service takes over from other services. */
  readonly takenNames: readonly string[]
  readonly obstacle: StagingObstacle | undefined
}

/**
 * Brings services to their definitions. A plan may need several store writes. Each write is planned
 * from the current state, so it cannot undo a concurrent drain or another owner's change, and
 * repeating an interrupted request completes it.
 */
export class Definitions {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Returns the plan that a request would carry out. Fails like the real request. */
  async preview(
    caller: Grant<ReadService | WriteService>,
    given: DefinitionRequest,
  ): Promise<CheckedPlan> {
    const [grant, request] = toPreview(caller, caller.action.service, given)
    return this.#deps.durable.afterSync(grant, () => {
      const plan = this.#plan(grant, request)
      const { collisions } = this.#deps
      if (plan.differences.length > 0) collisions.checkNewService(grant, request.owner)
      this.#check(grant, [...this.#batches(grant, plan, request)].flat())
      const settings = plan.settingsWithPolicy
      const movedNames = settings ? collisions.findMovedNames(grant, settings) : []
      const shared = (request.isPrune ? [] : movedNames).map(
        (name) => `another service also has the name ${name}; --prune removes it there`,
      )
      const notes = [...plan.notes, ...shared, ...collisions.describeRivals(grant)]
      const service = findService(this.#deps.registry.snapshot, grant.action.service)
      notes.push(...describeOmittedPrimary(service, request, plan))
      const leftUnhealthy = request.isWriteOnly === true ? [] : listLeftUnhealthy(service, plan)
      return { ...plan, notes, movedNames, leftUnhealthy }
    })
  }

  /**
   * Returns a service as a request would leave it, at once and after the wait:
   *
   * - Without `request.step`, it is no rollout. An instance without a check settles at once, and
   *   the other pending ones later.
   * - In a rollout, the command tries instances. If the change can be staged, the pending instances
   *   settle, and so do all that gain traffic.
   */
  project(
    caller: Grant<ListNamespaces>,
    ref: ServiceRef,
    given: DefinitionRequest,
    options: RolloutOptions,
  ): Projection {
    const [grant, request] = toPreview(caller, ref, given)
    const forecast = this.#forecast(grant, request)
    const { plan, before, after: service, obstacle } = forecast
    if (service === undefined)
      return { ref, after: undefined, settled: undefined, isPreparable: false }
    const { settings } = service
    const isRollout = request.step !== undefined
    // The routing of a large plan is written first, so it cannot count on the edited instances.
    const isRoutingFirst =
      isRollout && !fitsOneWrite(plan) && changesRouting(before.settings, settings)
    const late = new Set(isRoutingFirst ? plan.puts.map((put) => put.before?.key) : [])
    const settle = (passes: (instance: Instance) => boolean): RegistryService => {
      const edit = (one: Instance): Instance => {
        if (late.has(one.key)) return { ...one, ...operatorHealth(one, false) }
        return one.pending && passes(one) ? { ...one, ...operatorHealth(one, true) } : one
      }
      return applyIntent(service, { edit })
    }
    const after = settle((one) => !isRollout && !healthCheckOf(one, settings))
    const isPreparable = request.definition !== undefined && obstacle === undefined
    const rollout = isRollout ? toRollout(forecast, options) : undefined
    if (isRollout && !isPreparable)
      return { ref, after, settled: after, isPreparable, rollout, obstacle }
    const gainers = rollout?.groups.flatMap((group) => group.gainers) ?? []
    const settled = withHealthy(
      settle(() => true),
      new Set(gainers.map(({ key }) => key)),
    )
    return { ref, after, settled, isPreparable, rollout }
  }

  /** Returns what the instances have to show before a request may be carried out. */
  async findRollout(
    grant: Grant<WriteService>,
    request: DefinitionRequest,
    options: RolloutOptions,
  ): Promise<Rollout> {
    return this.#deps.durable.afterSync(grant, () =>
      toRollout(this.#forecast(grant, request), options),
    )
  }

  #forecast(grant: Grant<WriteService>, request: DefinitionRequest): Forecast {
    const { registry, collisions } = this.#deps
    const ref = grant.action.service
    const stored = findService(registry.snapshot, ref)
    const before = stored ?? emptyService(ref)
    const plan = this.#plan(grant, request)
    const changes = [...this.#batches(grant, plan, request)].flat()
    // Deleting the service's record keeps any remaining instances, with the default settings.
    const kept = changes.filter(({ kind }) => kind !== 'service_removed')
    const losesRecord = kept.length < changes.length
    const changed = findService(applyChanges(registry.snapshot, kept).snapshot, ref)
    const settings = losesRecord ? DEFAULT_SETTINGS : (changed?.settings ?? DEFAULT_SETTINGS)
    const isGone = changed === undefined || (losesRecord && changed.instances.size === 0)
    const after = isGone ? undefined : withoutUncheckedRoles({ ...changed, settings }, before)
    const takenNames = collisions.findMovedNames(grant, settings)
    const isNewService = stored === undefined
    const obstacle = findStagingObstacle({
      before: before.settings,
      after: settings,
      fitsOneWrite: fitsOneWrite(plan),
      takesName: isNewService && takenNames.includes(ref.name),
    })
    return { plan, before, after, takenNames, obstacle }
  }

  /** Carries out a request and returns its initial plan. Writes only the differences. */
  async apply(grant: Grant<WriteService>, request: DefinitionRequest): Promise<CheckedPlan> {
    const plan = await this.preview(grant, request)
    if (plan.differences.length === 0) return plan
    if (request.step === 'prepare') {
      const service = findService(this.#deps.registry.snapshot, grant.action.service)
      const prepared = await this.apply(grant, toPreparation(service, request, plan))
      // Its notes would call everything but the new instances unlisted.
      return { ...prepared, notes: [] }
    }
    const parts = request.step === 'check' ? [] : partsOf(request, plan)
    for (const part of parts) await this.#carryOut(grant, part, BATCH_MAX + 10)
    await this.#carryOut(grant, request, plan.puts.length + plan.removals.length + 10)
    return plan
  }

  /** `writesMax` ends the request if another client keeps reverting the changes. */
  async #carryOut(
    grant: Grant<WriteService>,
    request: DefinitionRequest,
    writesMax: number,
  ): Promise<void> {
    const { primaries } = this.#deps
    for (let writes = 0; writes < writesMax; writes++) {
      const isDone = await writeAudited(this.#deps, grant, () => {
        const [changes = [], next] = this.#batches(grant, this.#plan(grant, request), request)
        this.#check(grant, changes)
        const removed = changes.flatMap((each) =>
          each.kind === 'instance_removed' ? each.key : [],
        )
        const added = changes.flatMap((each) => (each.kind === 'instance_put' ? each.after : []))
        const entries: EntryChange[] = []
        if (request.isByOwnUnit !== true) {
          entries.push(...primaries.entriesForRemoval(grant, removed))
          entries.push(...primaries.entriesForAddition(grant, added, removed))
        }
        return { changes, entries, outcome: next === undefined }
      })
      if (isDone) return
    }
    throw new CairnError('conflict', 'another client keeps changing the service: try again')
  }

  #plan({ action }: Grant<WriteService>, request: DefinitionRequest): Plan {
    return planDefinition(findService(this.#deps.registry.snapshot, action.service), request)
  }

  #check({ action }: Grant<WriteService>, changes: readonly RegistryChange[]): void {
    const { builder, registry } = this.#deps
    if (changes.length > 0) builder.check(action.service, applyChanges(registry.snapshot, changes))
  }

  /**
   * Yields the store writes of a plan in order. Settings share a write with instances only in the
   * step `switch`. DNS compiles a service at the end of a tick, so it gets that write as a whole.
   */
  *#batches(
    grant: Grant<WriteService>,
    plan: Plan,
    { owner, step }: DefinitionRequest,
  ): Generator<readonly RegistryChange[], void> {
    const ref = grant.action.service
    const settings = finalSettingsOf(plan)
    if (step === 'check') {
      const saved = findService(this.#deps.registry.snapshot, ref)?.settings
      if (saved === undefined || settings === undefined) return
      const interim = withInterimChecks(saved, settings)
      if (changesChecks(saved, interim)) yield [this.#putSettings(grant, interim, owner)]
      return
    }
    if (step === 'switch' && settings && !usesRoles(settings) && fitsOneWrite(plan)) {
      const puts = plan.puts.map((put) => this.#putInstance(grant, put))
      const removals = plan.removals.map((key) => removal(ref, key))
      yield [this.#putSettings(grant, settings, owner), ...puts, ...removals]
      return
    }
    if (plan.settingsWithPolicy !== undefined)
      yield [this.#putSettings(grant, plan.settingsWithPolicy, owner)]
    let [batch, length]: [RegistryChange[], number] = [[], 0]
    for (const put of plan.puts) {
      const size = metadataCharCount(put.to.metadata)
      if (batch.length === BATCH_MAX || (batch.length > 0 && length + size > BATCH_LENGTH_MAX)) {
        yield batch
        ;[batch, length] = [[], 0]
      }
      batch.push(this.#putInstance(grant, put))
      length += size
    }
    // Removals share a write with additions, so that a server never has its old and new address.
    for (const key of plan.removals) {
      if (batch.length === BATCH_MAX) yield batch.splice(0)
      batch.push({ kind: 'instance_removed', ref, key, reason: 'deregistered' })
    }
    if (batch.length > 0) yield batch
    if (plan.settingsAfterPruning === undefined) return
    // Deleting the record keeps any remaining instances.
    if (areDefaultSettings(plan.settingsAfterPruning)) yield [{ kind: 'service_removed', ref }]
    else yield [this.#putSettings(grant, plan.settingsAfterPruning, owner)]
  }

  #putSettings(
    grant: Grant<WriteService>,
    fields: ServiceSettings,
    owner?: string,
  ): RegistryChange {
    const { collisions } = this.#deps
    collisions.checkExtraNames(grant, fields, owner)
    const settings = {
      ...fields,
      isImplicit: undefined,
      yields: collisions.mustYield(grant, owner),
    }
    return { kind: 'service_put', ref: grant.action.service, settings, declared: true }
  }

  #putInstance(grant: Grant<WriteService>, put: Plan['puts'][number]): RegistryChange {
    const { before, to, previous } = put
    const { builder, registry } = this.#deps
    const ref = grant.action.service
    const fields = { ...to, times: parseLeaseTimes(to.metadata) }
    if (before !== undefined) {
      const own = withoutDrains(before)
      const override = remainingOverride(own.override, overriddenValues(own), to)
      const after = builder.build(ref, before, { ...own, ...fields, override })
      return { kind: 'instance_put', ref, after, reason: 'updated' }
    }
    const spec = { ...fields, kind: 'persistent', healthy: true, pending: true } as const
    const service = findService(registry.snapshot, ref)
    const added = builder.register(grant, { service, before }, spec)
    const after =
      previous === undefined ? added : builder.inheritDrains(ref, withoutDrains(added), previous)
    return { kind: 'instance_put', ref, after, reason: 'registered' }
  }
}

/** Returns the grant and the request with which to plan for a caller. Never write with them. */
function toPreview(
  caller: Grant<Action>,
  service: ServiceRef,
  request: DefinitionRequest,
): readonly [Grant<WriteService>, DefinitionRequest] {
  const grant = caller.toWrite(service)
  if (grant !== undefined) return [grant, request]
  if (!caller.may({ verb: 'read', subject: 'naming', ...service }))
    throw new CairnError('permission_denied', `you may not read the service ${service.name}`)
  const { address, account, permissionsAsWriter } = caller
  const action = { action: 'write', service } as const
  const source = { address, stalls: undefined }
  return [
    verifiedGrant(action, source, account, permissionsAsWriter),
    { ...request, isReadOnly: true },
  ]
}

function emptyService(ref: ServiceRef): RegistryService {
  return { ref, settings: DEFAULT_SETTINGS, declared: false, instances: Instances.EMPTY }
}

function toRollout(forecast: Forecast, options: RolloutOptions): Rollout {
  const { before, after = emptyService(before.ref), obstacle } = forecast
  const takenNames = forecast.takenNames.map((it) => (it === before.ref.name ? undefined : it))
  return planRollout({ before, after, canStage: obstacle === undefined, takenNames, ...options })
}

function listLeftUnhealthy(service: RegistryService | undefined, plan: Plan): readonly Instance[] {
  const settings = finalSettingsOf(plan)
  if (service === undefined || settings === undefined) return []
  const removed = new Set(plan.removals)
  return service.instances.list
    .filter((one) => isLeftUnhealthy(one, settings) && !isLeftUnhealthy(one, service.settings))
    .filter(({ key }) => !removed.has(key))
}

function fitsOneWrite({ puts, removals }: Plan): boolean {
  const length = puts.reduce((sum, { to }) => sum + metadataCharCount(to.metadata), 0)
  return puts.length + removals.length < BATCH_MAX && length <= BATCH_LENGTH_MAX
}

/**
 * Splits a large plan into requests of one batch each. Planning the whole service again for each
 * write would cost time quadratic in its size.
 */
function* partsOf(request: DefinitionRequest, plan: Plan): Generator<DefinitionRequest, void> {
  const { definition } = request
  const { puts, removals } = plan
  if (puts.length + removals.length <= BATCH_MAX) return
  for (let at = 0; at < puts.length; at += BATCH_MAX) {
    const instances = puts.slice(at, at + BATCH_MAX).map(({ declared }) => declared)
    yield { ...request, definition: definition && { ...definition, instances }, prunable: [] }
  }
  for (let at = 0; at < removals.length; at += BATCH_MAX) {
    const prunable = removals.slice(at, at + BATCH_MAX)
    yield { ...request, definition: definition && { ...definition, instances: [] }, prunable }
  }
}

/** Warns if a request may add a second address of the primary, which would contest the first. */
function describeOmittedPrimary(
  service: RegistryService | undefined,
  { definition, isByOwnUnit, isWriteOnly }: DefinitionRequest,
  { puts, removals }: Plan,
): readonly string[] {
  if (isByOwnUnit === true || isWriteOnly === true) return []
  const primary = service?.instances.list.find(({ key }) => service.roles?.get(key) === 'primary')
  if (primary === undefined || removals.includes(primary.key)) return []
  const address = addressOf(primary)
  const isListed = definition?.instances?.some((each) => addressOf(each) === address) === true
  if (isListed || puts.every(({ before }) => before !== undefined)) return []
  return [
    `the primary ${address} stays; if its address has changed, use --prune to avoid a contest`,
  ]
}
