/**
 * The use cases by which Cairn's own API changes services, hosts and namespace aliases. Each says
 * what it would do, and leaves the decision to the guard. Records and zones have theirs in
 * `engine/records`. Nacos' API, bridges and expiry write directly, because they have nobody who
 * could accept a risk.
 */
import type { ReturnChecks } from '../rules/return-checks.ts'
import type { InstanceAddress } from '../../core/nacos/parse-instance.ts'
import { withEndedRules } from '../../core/registry/rules/apply-rules.ts'
import { endsHostDrain } from '../../core/registry/rules/host-drains.ts'
import type { InstanceTarget } from '../../core/registry/rules/subject.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { emptyService, type RegistryService } from '../../core/registry/state.ts'
import { mayBeRefused, type GuardOptions } from '../../core/risks/exceptions.ts'
import { findReplacement, toStop, type Replacement } from '../../core/risks/replacement.ts'
import type { RiskReport } from '../../core/risks/risk.ts'
import { disable } from '../../core/routing/impact.ts'
import type { Action, AdminAction, DrainHosts, ReadService, WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import {
  DefinitionChange,
  type DefinitionChangeDeps,
  type DefinitionTarget,
} from './definition-change.ts'
import type {
  HostDrainOutcome,
  HostDrainRequest,
  HostDrains,
  HostUndrainOptions,
} from '../rules/host-drains.ts'
import { tryAssessing, type Guard } from '../guard/guard.ts'
import { throwIfRefused } from '../../core/risks/refusal.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { InstanceSpec } from '../naming/instance-builder.ts'
import type { Change, Released, ReleaseRequest, Releases } from './releases.ts'
import type { Forecast } from './service-plan.ts'
import type { ChangeRisks } from '../risks/change-risks.ts'
import { toHostEdit, type HostEditDeps } from './host-edit.ts'
import { ReceiverChecks, type ReceiverDeps } from './receiver-checks.ts'
import {
  toInstanceDeletion,
  toServiceDeletion,
  type DeletionDeps,
  type InstanceDeletion,
} from './deletions.ts'
import {
  toPolicyEdit,
  toServiceCreation,
  type PolicyEdit,
  type PolicyOutcome,
} from './policy-edit.ts'
import { forecastEdit, forecastIntent, type ServiceEdit } from './service-edit.ts'
import { isInService } from '../../core/routing/instance-status.ts'

export type Guarded<Outcome> = Pick<Released<Outcome>, 'outcome' | 'report'>

interface HostUndrainRequest extends HostUndrainOptions {
  readonly host: string
  readonly ifReady: boolean
  readonly heardWithinMs: number | undefined
}

type PartDeps = DefinitionChangeDeps & DeletionDeps & HostEditDeps & ReceiverDeps

interface Deps extends PartDeps {
  readonly guard: Guard
  readonly releases: Releases
  readonly changeRisks: Pick<ChangeRisks, 'createQuery' | 'ofNamespaceAlias'>
  readonly hostDrains: HostDrains
  readonly returnChecks: ReturnChecks
  readonly namespaces: Pick<Namespaces, 'setAlias'>
}

export class GuardedChanges {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Returns the change that brings services to their definitions, for `Releases`. */
  ofDefinitions<W extends Action>(
    targets: readonly DefinitionTarget[],
    isDryRun: boolean,
  ): DefinitionChange<W> {
    return new DefinitionChange(this.#deps, targets, isDryRun)
  }

  ofInstanceDeletion(request: InstanceDeletion): ServiceEdit<void> {
    return toInstanceDeletion(this.#deps, request)
  }

  ofServiceDeletion(): ServiceEdit<readonly Instance[]> {
    return toServiceDeletion(this.#deps)
  }

  ofPolicy(edit: PolicyEdit): ServiceEdit<PolicyOutcome> {
    return toPolicyEdit(this.#deps.naming, edit)
  }

  ofServiceCreation(
    grant: Grant<WriteService>,
    edit: PolicyEdit,
    instances: readonly InstanceSpec[],
  ): ServiceEdit<PolicyOutcome> {
    return toServiceCreation(this.#deps.naming, grant, edit, instances)
  }

  /** Edits a service. A check that it changes, or an instance that it returns, is tried first. */
  async editService<Outcome>(
    grant: Grant<WriteService>,
    request: ReleaseRequest,
    edit: ServiceEdit<Outcome>,
  ): Promise<Released<Outcome>> {
    const { releases, returnChecks, naming } = this.#deps
    const change = this.#toChange(edit)
    const sync = async (own: Grant<WriteService>): Promise<void> => {
      await change.sync(own)
      if (edit.addresses === undefined) return
      await returnChecks.run(
        listReturning(forecastEdit(own.action.service, naming.find(own), edit)),
      )
    }
    return releases.run(grant, { ...change, sync }, request)
  }

  /** Returns the risks of an edit, and changes nothing. */
  previewEdit(
    grant: Grant<ReadService | WriteService>,
    request: ReleaseRequest,
    edit: ServiceEdit<unknown>,
  ): Promise<RiskReport> {
    const { naming, releases } = this.#deps
    const forecast = forecastEdit(grant.action.service, naming.find(grant), edit)
    const change: Change<ReadService | WriteService, void> = {
      sync: () => Promise.resolve(),
      forecast: () => Promise.resolve([forecast]),
      write: () => Promise.resolve(),
    }
    return releases.preview(grant, change, request)
  }

  /**
   * Drains an address only if another instance takes over, as a stopping unit asks. Of two units
   * that stop at once, only one can count on the other.
   */
  async drainIfReplaced<Outcome>(
    grant: Grant<WriteService>,
    address: InstanceAddress & { readonly owner?: string | undefined },
    select: (service: RegistryService | undefined) => readonly Instance[],
    drain: (grant: Grant<WriteService>) => Promise<Outcome>,
  ): Promise<Outcome | Exclude<Replacement, 'available'>> {
    const { naming, guard } = this.#deps
    await naming.afterSync(grant, () => undefined)
    const receivers = new ReceiverChecks(this.#deps, () => false)
    return guard.run<WriteService, Outcome | 'expected' | 'none'>(grant, async () => {
      const service = naming.find(grant) ?? emptyService(address.ref)
      const stopping = select(service)
      const forecast = forecastIntent(service, toStop(stopping, address.owner))
      const [verified = forecast] = await receivers.verify([forecast])
      const replacement = findReplacement(
        service,
        verified.after ?? service,
        stopping,
        address.owner,
      )
      return replacement === 'available' ? { write: drain } : { outcome: replacement }
    })
  }

  drainHost(
    grant: Grant<DrainHosts>,
    request: ReleaseRequest,
    options: HostDrainRequest,
  ): Promise<Released<HostDrainOutcome>> {
    const { releases, hostDrains } = this.#deps
    const write = (own: Grant<DrainHosts>): Promise<HostDrainOutcome> =>
      hostDrains.begin(own, options)
    return releases.run(grant, toHostEdit(this.#deps, options.host, disable, write), request)
  }

  undrainHost(
    grant: Grant<DrainHosts>,
    request: ReleaseRequest,
    { host, ifReady, heardWithinMs, ...whose }: HostUndrainRequest,
  ): Promise<Released<HostDrainOutcome>> {
    const { releases, hostDrains } = this.#deps
    const undrain = (instance: Instance): Instance =>
      withEndedRules(instance, (rule) => endsHostDrain(rule, { ...whose, user: grant.account }))
    const write = (own: Grant<DrainHosts>): Promise<HostDrainOutcome> =>
      ifReady
        ? hostDrains.endIfReady(own, host, whose, heardWithinMs)
        : hostDrains.end(own, host, whose)
    return releases.run(grant, toHostEdit(this.#deps, host, undrain, write), request)
  }

  /** Returns the risks of editing the instances on a host, and changes nothing. */
  previewHostEdit(
    grant: Grant<Action>,
    request: ReleaseRequest,
    host: string,
    edit: (instance: Instance) => Instance,
  ): Promise<RiskReport> {
    const change = toHostEdit(this.#deps, host, edit, () => Promise.resolve())
    return this.#deps.releases.preview(grant, { ...change, sync: () => Promise.resolve() }, request)
  }

  async setNamespaceAlias(
    grant: Grant<AdminAction>,
    options: GuardOptions,
    { id, alias, check }: AliasRequest,
  ): Promise<Guarded<Awaited<ReturnType<Namespaces['setAlias']>>>> {
    const { changeRisks, namespaces, durable, guard } = this.#deps
    const query = changeRisks.createQuery({ ...options, kind: 'other' })
    await durable.afterSync(grant, () => undefined)
    const assess = (): Promise<RiskReport> => changeRisks.ofNamespaceAlias(grant, query, id, alias)
    const write = async (own: Grant<AdminAction>, report: RiskReport | undefined) => {
      return { report, outcome: await namespaces.setAlias(own, id, alias, check) }
    }
    if (!mayBeRefused(query)) return write(grant, await tryAssessing(assess))
    return guard.run(grant, async () => {
      const report = throwIfRefused(await assess())
      return { write: (own: Grant<AdminAction>) => write(own, report) }
    })
  }

  #toChange<Outcome>(edit: ServiceEdit<Outcome>): Change<WriteService, Outcome> {
    const { naming } = this.#deps
    const { addresses } = edit
    let latest: Forecast | undefined
    const forecastOf = (grant: Grant<WriteService>): Forecast => {
      const before = naming.find(grant)
      if (latest !== undefined && latest.before === before) return latest
      return forecastEdit(grant.action.service, before, edit)
    }
    return {
      sync: async (grant) =>
        addresses === undefined || edit.needsNoQuorum !== true
          ? naming.afterSync(grant, () => undefined)
          : naming.withTargets(grant, addresses, () => undefined),
      forecast: (grant) => Promise.resolve([(latest = forecastOf(grant))]),
      write: async (grant) => edit.write(grant),
    }
  }
}

/** Lists the instances that an operator has taken out of traffic, and that an edit puts back. */
function listReturning({ ref, before, after }: Forecast): readonly InstanceTarget[] {
  return (before?.instances.list ?? []).flatMap((instance) => {
    const edited = isInService(instance) ? undefined : after?.instances.get(instance.key)
    return edited !== undefined && isInService(edited) ? { ref, key: instance.key } : []
  })
}

interface AliasRequest {
  readonly id: NamespaceId
  /** Undefined to remove the alias. */
  readonly alias: string | undefined
  /** Receives the stored alias, and throws to refuse the change. */
  readonly check: (before: string | undefined) => void
}
