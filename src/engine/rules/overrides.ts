import { CairnError } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import { applyChanges } from '../../core/registry/apply-changes.ts'
import { splitInstanceKey, type InstanceKey } from '../../core/registry/ids.ts'
import { NO_METADATA, type Instance, type InstancePatch } from '../../core/registry/instance.ts'
import { canonicalHostOf } from '../../core/registry/instances.ts'
import { changedFields, overrideEntries, withoutOverride } from '../../core/registry/override.ts'
import { withoutDrains } from '../../core/registry/rules/apply-rules.ts'
import { includes, widen } from '../../core/registry/rules/instance-drains.ts'
import { setOverrides } from '../../core/registry/rules/overrides.ts'
import { isOverride, type Rule } from '../../core/registry/rules/rule.ts'
import { addressSubject, type Subject } from '../../core/registry/rules/subject.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import { CHANGES_PER_WRITE_MAX } from '../../core/store/write.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Action, WriteService } from '../auth/actions.ts'
import type { InstanceBuilder } from '../naming/instance-builder.ts'
import type { Naming } from '../naming/naming.ts'
import { rejectImported, tooManyChangesError, weightConflictError } from '../naming/write-errors.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { authorOf } from '../store/store-client.ts'
import type { Rules } from './rules.ts'

/** An operator's request to override instance fields. */
export interface InstanceOverrideRequest extends Pick<Rule, 'isForAddress' | 'isStopHook'> {
  /** Receives the instance with the values in effect. */
  readonly makePatch: (before: Instance) => InstancePatch
  /** The override's duration. By default it has none, or 7 days if it `isForAddress`. */
  readonly forMs?: number | undefined
  /** True if the request means only the ephemeral, or only the persistent entry of an address. */
  readonly isKindNamed?: boolean | undefined
  /** Refuses the request by throwing. It runs in the step that decides on the first write. */
  readonly check?: (() => void) | undefined
}

/** A compare-and-swap update of an instance's weight, from the expected value to a new one. */
export interface WeightChange {
  readonly key: InstanceKey
  readonly from: Instance['weight']
  readonly to: Instance['weight']
}

/** A new entry also needs a precondition on its deletion marker. */
const ADDRESSES_PER_WRITE = CHANGES_PER_WRITE_MAX / 2
const DAY_MS = 86_400_000
const DURATION_MAX_MS = 365 * DAY_MS
/** The default duration of `--address`. It is finite because addresses are reused. */
const ADDRESS_MS = 7 * DAY_MS

interface Deps {
  readonly registry: Registry
  readonly rules: Rules
  readonly naming: Naming
  readonly builder: Pick<InstanceBuilder, 'check'>
  readonly clock: Pick<EngineClock, 'wall'>
}

/** Lets operators override the fields that clients report for instances, such as the weight. */
export class InstanceOverrides {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Overrides the existing instances among `keys`, up to 50 in one write, and returns them. */
  async set(
    grant: Grant<WriteService>,
    keys: readonly InstanceKey[],
    { makePatch, forMs, check, isKindNamed, ...ends }: InstanceOverrideRequest,
  ): Promise<readonly Instance[]> {
    if (keys.length > CHANGES_PER_WRITE_MAX) throw tooManyChangesError(keys.length)
    if (forMs !== undefined && forMs > DURATION_MAX_MS)
      throw new CairnError('invalid_argument', 'an override can last at most 365 days')
    const { rules, naming, clock } = this.#deps
    const ref = grant.action.service
    const durationMs = forMs ?? (ends.isForAddress && ADDRESS_MS)
    const at = clock.wall()
    const until = durationMs === undefined ? undefined : millis(at + durationMs)
    const terms = { by: authorOf(grant) ?? '', at, user: grant.account, until, ...ends }
    for (let from = 0; from < keys.length; from += ADDRESSES_PER_WRITE) {
      const batch = keys.slice(from, from + ADDRESSES_PER_WRITE)
      const subjects = batch.map((key) => addressSubject(ref, splitInstanceKey(key)))
      await rules.edit(grant, subjects, (before, subject) => {
        if (from === 0) check?.()
        return this.#find(ref, batch)
          .filter((instance) => isAt(instance, subject))
          .reduce((all, instance) => {
            const values = this.#valuesAfter(ref, instance, makePatch)
            const named = listNamedFields(instance, makePatch)
            const scope = widen(instance, naming.find(grant)?.instances.atAddress(instance) ?? [])
            const offlineScope = {
              cluster: ends.isForAddress ? instance.cluster : scope.cluster,
              kind: isKindNamed === true ? scope.kind : undefined,
            }
            return setOverrides(all, instance, { ...terms, values, named, offlineScope })
          }, before)
      })
    }
    // What is left belongs to the registration: a heartbeat's timeouts, and a value that an update
    // through Nacos' API has changed and that now returns to the client's.
    for (const instance of this.#find(ref, keys).map(withoutDrains)) {
      if (changedFields(instance, { ...instance, ...makePatch(instance) }).length > 0)
        await naming.patchMany(grant, [instance.key], makePatch)
    }
    return this.#find(ref, keys)
  }

  /** Throws `conflict` and changes nothing if any weight differs from the expected one. */
  async setWeights(grant: Grant<WriteService>, changes: readonly WeightChange[]): Promise<void> {
    const weights = new Map(changes.map(({ key, to }) => [key, to]))
    await this.set(grant, [...weights.keys()], {
      makePatch: ({ key, weight }) => ({ weight: weights.get(key) ?? weight }),
      check: () => {
        const service = this.#deps.naming.find(grant)
        for (const { key, from } of changes)
          if (service?.instances.get(key)?.weight !== from) throw weightConflictError(key)
      },
    })
  }

  /** Gives an address the values back that its client registers, even if it has no instance. */
  async clear(
    grant: Grant<WriteService>,
    key: InstanceKey,
  ): Promise<'ended' | 'nothing_set' | 'no_instance'> {
    const { rules, naming, registry } = this.#deps
    const ref = grant.action.service
    const location = splitInstanceKey(key)
    let isEnded = false
    await rules.edit(grant, [addressSubject(ref, location)], (before) => {
      // Without an instance, the caller cannot know the kind and the cluster that it had.
      const isVacant = (naming.find(grant)?.instances.atAddress(location).length ?? 0) === 0
      const after = before.filter(
        (one) => !isOverride(one) || !(isVacant || includes(one, location)),
      )
      isEnded = after.length < before.length
      return after
    })
    const instance = registry.find(ref, key)
    if (instance?.override !== undefined) {
      await naming.patchMany(grant, [key], (before) => {
        const { weight, enabled, metadata } = withoutOverride(before)
        return { weight, enabled, metadata }
      })
    } else if (!isEnded) return instance === undefined ? 'no_instance' : 'nothing_set'
    return 'ended'
  }

  /** Returns a service's instances that have an override or a rule, if the caller may read them. */
  list(grant: Pick<Grant<Action>, 'may'>, ref: ServiceRef): readonly Instance[] {
    if (!grant.may({ verb: 'read', subject: 'naming', ...ref })) return []
    const all = findService(this.#deps.registry.snapshot, ref)?.instances.list ?? []
    return all.filter(({ override, ruled }) => (override ?? ruled) !== undefined)
  }

  /** Throws if the instance cannot have the new values. */
  #valuesAfter(
    ref: ServiceRef,
    instance: Instance,
    makePatch: InstanceOverrideRequest['makePatch'],
  ): Instance {
    const { builder, registry } = this.#deps
    rejectImported(instance)
    const before = withoutDrains(instance)
    const after = { ...before, ...makePatch(before) }
    const change = { kind: 'instance_put', ref, after, reason: 'overridden' } as const
    if (after.metadata !== before.metadata)
      builder.check(ref, applyChanges(registry.snapshot, [change]))
    return after
  }

  #find(ref: ServiceRef, keys: readonly InstanceKey[]): readonly Instance[] {
    return keys.flatMap((key) => this.#deps.registry.find(ref, key) ?? [])
  }
}

function isAt(instance: Instance, { host, address }: Subject): boolean {
  return instance.port === address?.port && canonicalHostOf(instance) === host
}

function listNamedFields(
  instance: Instance,
  makePatch: InstanceOverrideRequest['makePatch'],
): readonly string[] {
  const { metadata, weight, enabled } = makePatch({ ...instance, metadata: NO_METADATA })
  return overrideEntries({ weight, enabled, metadata: metadata && [...metadata] }).map(
    ([field]) => field,
  )
}
