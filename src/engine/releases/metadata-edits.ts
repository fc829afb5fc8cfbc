import { declaredSplitOf, overruleSplit } from '../../core/releases/overruled-split.ts'
import { SPLIT_KEY } from '../../core/registry/routing.ts'
import { decideSplit, type CanaryDecision } from '../../core/routing/canary.ts'
import { rejectInvalid } from '../../core/routing/metadata-errors.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { Metadata } from '../../core/registry/instance.ts'
import { serviceNotFound } from '../../core/registry/not-found.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { WriteService } from '../auth/actions.ts'
import type { MaybePromise } from '../store/store-client.ts'
import type { Naming } from '../naming/naming.ts'
import { metadataConflictError } from '../naming/write-errors.ts'
import type { InstanceOverrides } from '../rules/overrides.ts'
import { rejectNewNegation } from '../../core/routing/selector-warnings.ts'
import type { RegistryService } from '../../core/registry/state.ts'
import { withValues, type IntendedChange } from '../../core/routing/impact.ts'

export interface MetadataChange {
  /** The instance to change, or undefined for the service itself. */
  readonly key: InstanceKey | undefined
  /** The metadata that the caller expects to replace. */
  readonly from: Metadata
  readonly to: Metadata
}

interface CanaryOutcome {
  /** The values of `dns.split`, or '' without a split. */
  readonly before: string
  readonly after: string
  /** The owners whose service files declare a split. */
  readonly owners: readonly string[]
}

/** Compare-and-swap updates of service and instance metadata by operators. */
export class MetadataEdits {
  readonly #naming: Naming
  readonly #overrides: InstanceOverrides

  constructor(naming: Naming, overrides: InstanceOverrides) {
    this.#naming = naming
    this.#overrides = overrides
  }

  /**
   * Replaces all metadata. Throws `conflict` if the current metadata differs from `from`, and
   * `invalid_argument` if the change sets an invalid routing value.
   */
  set(grant: Grant<WriteService>, { key, from, to }: MetadataChange): MaybePromise<unknown> {
    const naming = this.#naming
    rejectInvalid(from, to, key === undefined ? 'service' : 'instance')
    if (key === undefined) {
      return naming.services.updateService(grant, { metadata: to }, ({ metadata }) => {
        checkUnchanged(metadata, from)
        rejectNewNegation({ metadata }, { metadata: to }, naming.find(grant)?.instances.list ?? [])
      })
    }
    return this.#overrides.set(grant, [key], {
      makePatch: () => ({ metadata: to }),
      check: () => checkUnchanged(naming.find(grant)?.instances.get(key)?.metadata, from),
    })
  }

  /** Describes the effect of `set` for the guard. Throws like `set`, which outweighs any risk. */
  intend(service: RegistryService, { key, from, to }: MetadataChange): IntendedChange {
    rejectInvalid(from, to, key === undefined ? 'service' : 'instance')
    if (key !== undefined) {
      checkUnchanged(service.instances.get(key)?.metadata, from)
      return { edit: (one) => (one.key === key ? withValues(one, { metadata: to }) : one) }
    }
    // A missing service has no risks, and `set` reports it.
    if (service.declared || service.instances.size > 0)
      checkUnchanged(service.settings.metadata, from)
    rejectNewNegation(service.settings, { metadata: to }, service.instances.list)
    return { metadata: to }
  }

  /** Promotes, rolls back or removes a canary. `check` receives the split that is replaced. */
  async endCanary(
    grant: Grant<WriteService>,
    decision: CanaryDecision,
    check: (split: string) => void,
  ): Promise<CanaryOutcome> {
    let outcome: CanaryOutcome | undefined
    await this.#naming.services.updateSettings(grant, (settings) => {
      const before = settings.metadata.get(SPLIT_KEY) ?? ''
      check(before)
      const split = decideSplit(settings, this.#naming.find(grant)?.instances.list ?? [], decision)
      const owners = settings.owners?.filter(declaredSplitOf).map(({ name }) => name) ?? []
      outcome = { before, after: split ?? '', owners }
      const after = overruleSplit(settings, split)
      rejectInvalid(settings.metadata, after.metadata, 'service')
      return after
    })
    if (outcome === undefined) throw serviceNotFound()
    return outcome
  }
}

function checkUnchanged(current: Metadata | undefined, expected: Metadata): void {
  const isSame =
    current?.size === expected.size &&
    [...expected].every(([key, value]) => current.get(key) === value)
  if (!isSame) throw metadataConflictError()
}
