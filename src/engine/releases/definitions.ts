import {
  finalSettingsOf,
  hasFields,
  keyOfDefinition,
  planDefinition,
  type DefinitionRequest,
  type InstancePut,
  type Plan,
} from '../../core/releases/plan.ts'
import { withStandIns } from '../../core/releases/stand-ins.ts'
import { listEdits, orderSwitch, type SwitchEdit } from '../../core/releases/switch-order.ts'
import { withHealthy } from '../../core/releases/traffic-shift.ts'
import { isLeftUnhealthy } from '../../core/health/check.ts'
import { operatorHealth } from '../../core/health/health-precedence.ts'
import { applyChanges } from '../../core/registry/apply-changes.ts'
import { removal, type RegistryChange } from '../../core/registry/changes.ts'
import { secretOf } from '../../core/registry/checkers/checker.ts'
import { splitWrite, withoutDrains, withoutRules } from '../../core/registry/rules/apply-rules.ts'
import type { Rule } from '../../core/registry/rules/rule.ts'
import { splitInstanceKey, type InstanceKey } from '../../core/registry/ids.ts'
import type { Instance, OwnInstance } from '../../core/registry/instance.ts'
import { parseLeaseTimes } from '../../core/registry/lease-times.ts'
import { overriddenValues, remainingOverride } from '../../core/registry/override.ts'
import { usesRoles } from '../../core/registry/routing.ts'
import {
  areDefaultSettings,
  DEFAULT_SETTINGS,
  emptyService,
  findService,
  type RegistryService,
  type ServiceRef,
  type ServiceSettings,
} from '../../core/registry/state.ts'
import { addressOf } from '../../core/roles/primary-record.ts'
import { withoutUncheckedRoles } from '../../core/routing/impact.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import {
  writeAudited,
  type AuditedWriteDeps,
  type NamingDecision,
} from '../naming/audited-write.ts'
import type { NamingDeps } from '../naming/naming.ts'
import type { RuleBook } from '../rules/rule-book.ts'
import type { RuleEnds } from '../rules/rule-ends.ts'
import type { Forecast } from './service-plan.ts'

/** How often a service is planned again because other clients keep changing it between writes. */
const PLANS_MAX = 10

interface Deps extends AuditedWriteDeps, Pick<NamingDeps, 'builder' | 'collisions'> {
  /** The setting `dns.fail_open`. */
  readonly failOpen: boolean
  readonly ruleBook: Pick<RuleBook, 'entriesWithout'>
  readonly ruleEnds: Pick<RuleEnds, 'afterDeletion'>
  readonly primaries: NamingDeps['primaries'] & {
    /** Returns the store writes with which new instances replace or inherit a primary. */
    entriesForAddition(
      grant: Grant<WriteService>,
      instances: readonly Instance[],
      removed: readonly InstanceKey[],
    ): readonly EntryChange[]
  }
}

/** A plan, and the result of carrying it out on a copy of the registry. */
export interface DefinitionForecast extends Forecast {
  readonly plan: Plan
  /** The plan's notes, and those that depend on other services. */
  readonly notes: readonly string[]
  /** The names that the service gets, and that its owner has also applied to another service. */
  readonly movedNames: readonly string[]
  /** The instances that stay unhealthy, because the plan turns off the check that they fail. */
  readonly leftUnhealthy: readonly Instance[]
}

export interface SwitchRequest {
  /** Returns the forecast of the service as it is now. Throws if that must not be written. */
  readonly forecastNow: () => DefinitionForecast
  /** The instances whose trials count as their checks. */
  readonly provenKeys: ReadonlySet<InstanceKey>
  /** Called after each write, with the forecast that it belongs to. */
  readonly onWritten: (forecast: DefinitionForecast) => void
}

/** Plans and writes the definition of one service. `DefinitionChange` puts several in order. */
export class Definitions {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
  }

  find({ action }: Grant<WriteService>): RegistryService | undefined {
    return findService(this.#deps.registry.snapshot, action.service)
  }

  /** Returns what a request would do. Fails like its writes would. */
  forecast(grant: Grant<WriteService>, request: DefinitionRequest): DefinitionForecast {
    const { collisions } = this.#deps
    const ref = grant.action.service
    const before = this.find(grant)
    const { plan, after } = this.#plan(grant, request, before)
    const declared = plan.settingsWithPolicy
    const movedNames = declared ? collisions.findMovedNames(grant, declared) : []
    const shared = (request.isPrune === false ? movedNames : []).map(
      (name) => `another service also has the name ${name}; --prune removes it there`,
    )
    const hasRoles = [before, after].some((service) => service && usesRoles(service.settings))
    // Nobody is starting in a service whose owner leaves and takes all instances along.
    const isAbandoned = request.definition === undefined && !after?.instances.size
    return {
      ref,
      before,
      after,
      plan,
      triesGainers: !hasRoles && !isAbandoned,
      listedKeys: new Set(
        after === before ? [] : request.definition?.instances.map(keyOfDefinition),
      ),
      takenNames: movedNames.map((name) => (name === ref.name ? undefined : name)),
      givenPasswords: (request.definition?.policy ?? []).flatMap((entry) =>
        entry.kind === 'check' ? secretOf(entry.input.checker) : [],
      ),
      movedNames,
      notes: [
        ...plan.notes,
        ...shared,
        ...collisions.describeRivals(grant),
        ...describeOmittedPrimary(before, request, plan),
      ],
      leftUnhealthy: request.isWriteOnly === true ? [] : listLeftUnhealthy(before, plan),
    }
  }

  #plan(
    grant: Grant<WriteService>,
    request: DefinitionRequest,
    before: RegistryService | undefined,
  ): Pick<DefinitionForecast, 'plan' | 'after'> {
    const { collisions, failOpen } = this.#deps
    const plain = planDefinition(before, request)
    if (plain.differences.length === 0) return { plan: plain, after: before }
    collisions.checkNewService(grant, request.owner)
    const after = this.#tryOut(grant, request, plain)
    const plan = withStandIns(plain, { before, after, failOpen })
    return { plan, after: plan === plain ? after : this.#tryOut(grant, request, plan) }
  }

  /** Returns the service as a plan leaves it. Throws if that exceeds a limit. */
  #tryOut(
    grant: Grant<WriteService>,
    request: DefinitionRequest,
    plan: Plan,
  ): RegistryService | undefined {
    const { registry, builder } = this.#deps
    const ref = grant.action.service
    const changes = this.#toChanges(grant, request, listEdits(plan), new Set())
    // Deleting the service's record keeps any remaining instances, with the default settings.
    const kept = changes.filter(({ kind }) => kind !== 'service_removed')
    const losesRecord = kept.length < changes.length
    const step = applyChanges(registry.snapshot, kept)
    builder.check(ref, step)
    const changed = findService(step.snapshot, ref)
    if (changed === undefined || (losesRecord && changed.instances.size === 0)) return undefined
    const after = losesRecord ? { ...changed, settings: DEFAULT_SETTINGS } : changed
    return withoutUncheckedRoles(after, this.find(grant) ?? after)
  }

  /**
   * Writes the differences of a service. The first write is planned from the current state.
   * Planning again for each further one would cost time quadratic in the size of the service, so
   * those only check that their own instances are as planned. Either way, no write undoes a
   * concurrent drain or another owner's change, and repeating an interrupted request completes it.
   *
   * The limits were checked for the whole plan, and not for each write: a service at its limit
   * holds both its old and its new instances for a moment.
   */
  async write(
    grant: Grant<WriteService>,
    request: DefinitionRequest,
    { forecastNow, provenKeys: allProven, onWritten }: SwitchRequest,
  ): Promise<void> {
    const provenKeys = new Set(allProven.values().filter(isPersistentKey))
    const isOwnerLeaving = request.definition === undefined
    const removed = new Set<InstanceKey>()
    const decide = (edits: readonly SwitchEdit[]): Omit<NamingDecision<never>, 'outcome'> => {
      for (const edit of edits) if (edit.kind === 'removal') removed.add(edit.key)
      const changes = this.#toChanges(grant, request, edits, provenKeys)
      const replaced = this.#listReplaced(grant.action.service, edits)
      const entries = this.#listRoleEntries(grant, request, changes)
      return { changes, entries: [...entries, ...this.#deps.ruleBook.entriesWithout(replaced)] }
    }
    for (let plans = 0; plans < PLANS_MAX; plans++) {
      const [forecast, rest] = await writeAudited(this.#deps, grant, () => {
        const now = forecastNow()
        const { ref, plan, before = emptyService(ref), after = emptyService(ref) } = now
        const versions = { before, after: withHealthy(after, allProven) }
        const input = { plan, ...versions, provenKeys, isOwnerLeaving }
        const [first = [], ...others] = plan.differences.length > 0 ? orderSwitch(input) : []
        return { ...decide(first), outcome: [now, others] as const }
      })
      if (forecast.plan.differences.length > 0) onWritten(forecast)
      if (!(await this.#writeRest(grant, forecast, rest, decide))) continue
      if (request.isByOwnUnit !== true && removed.size > 0)
        await this.#deps.ruleEnds.afterDeletion(forecast.ref, [...removed])
      return
    }
    throw new CairnError('unavailable', 'another client keeps changing the service: try again')
  }

  /** Returns false at the first write that has to be planned again. */
  async #writeRest(
    grant: Grant<WriteService>,
    { ref, before }: DefinitionForecast,
    writes: readonly (readonly SwitchEdit[])[],
    decide: (edits: readonly SwitchEdit[]) => Omit<NamingDecision<never>, 'outcome'>,
  ): Promise<boolean> {
    // Settings are one record, which another owner may have changed too.
    const isAsPlanned = (edit: SwitchEdit): boolean => {
      if (edit.kind === 'settings') return false
      const planned = before?.instances.get(edit.key)
      const current = this.#deps.registry.find(ref, edit.key)
      if (planned === undefined || current === undefined) return planned === current
      return hasFields(withoutDrains(current), withoutDrains(planned))
    }
    for (const edits of writes) {
      const isWritten = await writeAudited(this.#deps, grant, () =>
        edits.every(isAsPlanned) ? { ...decide(edits), outcome: true } : { outcome: false },
      )
      if (!isWritten) return false
    }
    return true
  }

  /** Lists the overrides that the values of some edits replace. */
  #listReplaced(ref: ServiceRef, edits: readonly SwitchEdit[]): readonly Rule[] {
    return edits.flatMap((edit) => {
      if (edit.kind !== 'put') return []
      const before = this.#deps.registry.find(ref, edit.key)
      return before?.ruled === undefined ? [] : splitWrite(before, edit.put.to).replaced
    })
  }

  /** Returns the store writes with which added and removed instances change a primary's record. */
  #listRoleEntries(
    grant: Grant<WriteService>,
    { isByOwnUnit }: DefinitionRequest,
    changes: readonly RegistryChange[],
  ): readonly EntryChange[] {
    if (isByOwnUnit === true || changes.length === 0) return []
    const { primaries } = this.#deps
    const removed = changes.flatMap((each) => (each.kind === 'instance_removed' ? each.key : []))
    const added = changes.flatMap((each) => (each.kind === 'instance_put' ? each.after : []))
    return [
      ...primaries.entriesForRemoval(grant, removed),
      ...primaries.entriesForAddition(grant, added, removed),
    ]
  }

  #toChanges(
    grant: Grant<WriteService>,
    { owner }: DefinitionRequest,
    edits: readonly SwitchEdit[],
    provenKeys: ReadonlySet<InstanceKey>,
  ): readonly RegistryChange[] {
    const { registry, builder } = this.#deps
    const ref = grant.action.service
    return edits.flatMap((edit): RegistryChange[] => {
      if (edit.kind === 'settings') return [this.#putSettings(grant, edit.settings, owner)]
      if (edit.kind === 'removal') return [removal(ref, edit.key)]
      const before = registry.find(ref, edit.key)
      const isProven = provenKeys.has(edit.key)
      if (before === undefined) {
        if (edit.kind === 'recovery') return []
        const after = this.#buildNew(grant, edit.put, isProven, owner)
        return [{ kind: 'instance_put', ref, after, reason: 'registered' }]
      }
      const own = withoutRules(before)
      const values = edit.kind === 'put' ? valuesAfter(before, edit.put) : {}
      // Members keep their own check results over a stored health, unless it is marked as newer.
      const health = isProven && before.down === 'checks' ? operatorHealth(before, true) : {}
      const after = builder.build(
        ref,
        before,
        { ...own, ...values, ...health },
        this.#listReplaced(ref, [edit]),
      )
      return [{ kind: 'instance_put', ref, after, reason: 'updated' }]
    })
  }

  #putSettings(
    grant: Grant<WriteService>,
    fields: ServiceSettings,
    owner: string | undefined,
  ): RegistryChange {
    const { collisions } = this.#deps
    const ref = grant.action.service
    // Only an owner that leaves can take the last setting. Deleting the record keeps any instances.
    if (owner !== undefined && areDefaultSettings(fields)) return { kind: 'service_removed', ref }
    collisions.checkExtraNames(grant, fields, owner)
    const settings = {
      ...fields,
      isImplicit: undefined,
      yields: collisions.mustYield(grant, owner),
    }
    return { kind: 'service_put', ref, settings, declared: true }
  }

  #buildNew(
    grant: Grant<WriteService>,
    { to, previous }: InstancePut,
    isProven: boolean,
    owner: string | undefined,
  ): Instance {
    const { builder, collisions } = this.#deps
    const spec = {
      ...to,
      times: parseLeaseTimes(to.metadata),
      kind: 'persistent',
      healthy: true,
      pending: !isProven || undefined,
      isApplied: owner === undefined || undefined,
      // The same write may create the service, with a name that the owner moves to it.
      yields: collisions.mustYield(grant, owner),
    } as const
    const added = builder.fromRegistration(grant.action.service, undefined, spec, undefined)
    if (previous === undefined) return added
    return builder.inherit(grant.action.service, withoutRules(added), previous)
  }
}

function isPersistentKey(key: InstanceKey): boolean {
  return splitInstanceKey(key).kind === 'persistent'
}

/** The file's values replace an operator's override of the same fields. */
function valuesAfter(before: Instance, { to }: InstancePut): Partial<OwnInstance> {
  const own = withoutRules(before)
  const { values } = splitWrite(before, to)
  const override = remainingOverride(own.override, overriddenValues(own), values)
  return { ...to, ...values, times: parseLeaseTimes(to.metadata), override }
}

function listLeftUnhealthy(service: RegistryService | undefined, plan: Plan): readonly Instance[] {
  const settings = finalSettingsOf(plan)
  if (service === undefined || settings === undefined) return []
  const removed = new Set(plan.removals)
  return service.instances.list
    .filter((one) => isLeftUnhealthy(one, settings) && !isLeftUnhealthy(one, service.settings))
    .filter(({ key }) => !removed.has(key))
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
