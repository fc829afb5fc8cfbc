import { applyChanges } from '../../core/registry/apply-changes.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { keptUntil, withKeptDrain, withoutKeptDrain } from '../../core/registry/kept-address.ts'
import {
  findAddressOverride,
  withAddressOverride,
  type AddressOverride,
} from '../../core/registry/override.ts'
import { encodeServiceSettings, serviceRecordKey } from '../../core/registry/storage-format.ts'
import {
  areDefaultSettings,
  findService,
  type ServiceRef,
  type ServiceSettings,
} from '../../core/registry/state.ts'
import type { EntryChange } from '../../core/store/write.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { ExpiryClock } from '../ports.ts'
import { INTERNAL_WRITE, type MaybePromise } from '../store/store-client.ts'
import type { NamingDeps } from './naming.ts'
import type { RuleExpiry } from '../store/rule-expiry.ts'

interface Deps extends Pick<
  NamingDeps,
  'registry' | 'durable' | 'builder' | 'collisions' | 'clock'
> {
  readonly expiryClock: ExpiryClock
  readonly ruleExpiry: RuleExpiry
}

type Rule = AddressOverride | undefined

/** Stores the overrides of addresses in their services' records. */
export class AddressRules {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
    deps.registry.onCommit((changes) => {
      for (const change of changes) {
        if (change.kind !== 'service_put' && change.kind !== 'service_removed') continue
        const { ref } = change
        const rules = change.kind === 'service_put' ? change.settings.overrides : undefined
        deps.ruleExpiry.track(serviceRecordKey(ref), rules, () => this.#prune(ref))
      }
    })
  }

  /** Returns the override of an address, without the part that keeps it drained. */
  find(grant: Grant<WriteService>, key: InstanceKey): Rule {
    return ownPartOf(this.#stored(grant, key))
  }

  /** Replaces or removes the override of an address. The address stays drained if it is kept. */
  async set(grant: Grant<WriteService>, key: InstanceKey, rule: Rule): Promise<void> {
    await this.#update(grant, key, (stored) => {
      const until = keptUntil(stored)
      return stored && until ? withKeptDrain(rule, rule ?? stored, until) : rule
    })
  }

  /** Ends a kept drain. Returns true if that is a change, and otherwise needs no quorum. */
  async release(grant: Grant<WriteService>, key: InstanceKey): Promise<boolean> {
    return keptUntil(this.#stored(grant, key)) !== undefined && this.#update(grant, key, ownPartOf)
  }

  #stored({ action }: Grant<WriteService>, key: InstanceKey): Rule {
    const service = findService(this.#deps.registry.snapshot, action.service)
    return findAddressOverride(service?.settings.overrides, key)
  }

  #update(
    grant: Grant<WriteService>,
    key: InstanceKey,
    change: (stored: Rule) => Rule,
  ): MaybePromise<boolean> {
    const { registry, durable, builder, collisions, expiryClock } = this.#deps
    const ref = grant.action.service
    return durable.write(grant, () => {
      const service = findService(registry.snapshot, ref)
      const stored = this.#stored(grant, key)
      const rule = change(stored)
      if (service === undefined || rule === stored) return { changes: [], outcome: false }
      const settings: ServiceSettings = {
        ...service.settings,
        overrides: withAddressOverride(service.settings.overrides, key, rule, expiryClock.now()),
        isImplicit: service.declared ? service.settings.isImplicit : true,
        yields: collisions.mustYield(grant),
      }
      const put = { kind: 'service_put', ref, settings, declared: true } as const
      builder.check(ref, applyChanges(registry.snapshot, [put]))
      return { changes: [toEntry(ref, settings)], outcome: true }
    })
  }

  #prune(ref: ServiceRef): MaybePromise<void> {
    const { registry, durable, ruleExpiry } = this.#deps
    return durable.write(INTERNAL_WRITE, () => {
      const settings = findService(registry.snapshot, ref)?.settings
      const live = settings?.overrides?.filter((rule) => ruleExpiry.isLive(rule))
      const isSame = settings === undefined || live?.length === settings.overrides?.length
      const overrides = live?.length === 0 ? undefined : live
      return {
        changes: isSame ? [] : [toEntry(ref, { ...settings, overrides })],
        outcome: undefined,
      }
    })
  }
}

function ownPartOf(rule: Rule): Rule {
  return rule && keptUntil(rule) ? withoutKeptDrain(rule) : rule
}

/**
 * Deleting a service's record keeps its instances. A record that 0.6.0 has updated may
 * still say `isImplicit`, so the settings count too.
 */
function toEntry(ref: ServiceRef, settings: ServiceSettings): EntryChange {
  const isUnused = settings.isImplicit === true && areDefaultSettings(settings)
  return {
    key: serviceRecordKey(ref),
    value: isUnused ? undefined : encodeServiceSettings(settings),
  }
}
