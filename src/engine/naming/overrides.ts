import { CairnError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import {
  NO_METADATA,
  type Instance,
  type InstancePatch,
  type Override,
  type OwnInstance,
  withInstanceFields,
} from '../../core/registry/instance.ts'
import {
  withoutOverride,
  overrideEntries,
  nextOverrideExpiry,
  pruneAddressOverride,
  toAddressOverride,
  withoutExpiredOverrides,
  ADDRESS_RULE_MS,
} from '../../core/registry/override.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Action, WriteService } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import { authorOf, type MaybePromise } from '../store/store-client.ts'
import type { EngineClock, ExpiryClock } from '../ports.ts'
import { InstanceTimers } from '../registry/instance-timers.ts'
import type { Naming } from './naming.ts'
import { applyInstancePatch } from './patches.ts'
import { withoutDrains } from '../../core/registry/drain-marks.ts'
import { withoutExpiredDrain } from '../../core/registry/drain-reasons.ts'
import type { Drains } from '../drains/drains.ts'
import type { AddressRules } from './address-rules.ts'

/** An operator's request to override instance fields, with its scope and duration. */
export interface InstanceOverrideRequest {
  readonly makePatch: (before: OwnInstance) => InstancePatch
  readonly scope: Override['scope']
  /**
   * The override's duration. If undefined, the default depends on `scope`: the lifetime of the
   * instance for `instance`, and 7 days for `address`.
   */
  readonly forMs: number | undefined
}

const DAY_MS = 86_400_000
const DURATION_MAX_MS = 365 * DAY_MS
/** How often an override's expiry is rechecked, because the wall clock may be adjusted. */
const RECHECK_MS = 60_000

interface OverridesDeps {
  readonly registry: Registry
  readonly clock: Pick<EngineClock, 'wall' | 'after'>
  readonly expiryClock: ExpiryClock
  readonly drains: Drains
  readonly addressRules: AddressRules
  readonly naming: Naming
}

/**
 * Lets operators override fields that clients report for instances, such as the weight.
 * An override survives re-registration and is removed when it expires.
 */
export class InstanceOverrides implements Disposable {
  readonly #registry: Registry
  readonly #clock: Pick<EngineClock, 'wall' | 'after'>
  readonly #expiryClock: ExpiryClock
  readonly #drains: Drains
  readonly #rules: AddressRules
  readonly #naming: Naming
  readonly #timers: InstanceTimers

  constructor({ registry, clock, expiryClock, drains, addressRules, naming }: OverridesDeps) {
    this.#registry = registry
    this.#clock = clock
    this.#expiryClock = expiryClock
    this.#drains = drains
    this.#rules = addressRules
    this.#naming = naming
    this.#timers = new InstanceTimers(clock, (ref, key) => this.#expire(ref, key))
    registry.onCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
  }

  /**
   * Sets an override and returns the updated instance, or undefined if the instance does not exist.
   */
  async set(
    grant: Grant<WriteService>,
    key: InstanceKey,
    { makePatch, scope, forMs }: InstanceOverrideRequest,
  ): Promise<Instance | undefined> {
    const before = this.#findOwn(grant, key)
    if (before === undefined) return undefined
    const isTemporary = forMs !== undefined || scope === 'address'
    if (before.kind === 'persistent' && isTemporary) throw persistentError()
    if (forMs !== undefined && forMs > DURATION_MAX_MS) throw tooLongError()
    const wall = this.#clock.wall()
    const defaultMs = scope === 'address' ? ADDRESS_RULE_MS : Infinity
    const endsAt = wall + (forMs ?? defaultMs)
    const until = endsAt === Infinity ? undefined : millis(endsAt)
    const { metadata, ...rest } = makePatch({ ...before, metadata: NO_METADATA })
    const assignments = overrideEntries({ ...rest, metadata: metadata && [...metadata] }).map(
      ([field]) => field,
    )
    const terms = { scope, until, fields: assignments }
    const change = (instance: OwnInstance): InstancePatch => ({ ...makePatch(instance), terms })
    // The durable write can fail, so it goes first.
    if (scope === 'address') {
      const after = applyInstancePatch(before, change(before), {
        by: authorOf(grant) ?? '',
        at: wall,
      })
      await this.#rules.set(grant, key, toAddressOverride(after))
    }
    await this.patch(grant, key, change)
    return this.#registry.find(grant.action.service, key)
  }

  /**
   * Patches an instance. Returns a list with that instance, or an empty list if it does not exist.
   * If an operator override is stored for the instance's address, its fields that conflict with the
   * patch are dropped.
   */
  patch(
    grant: Grant<WriteService>,
    key: InstanceKey,
    makePatch: InstanceOverrideRequest['makePatch'],
  ): MaybePromise<readonly Instance[]> {
    const change = (): MaybePromise<readonly Instance[]> =>
      this.#naming.patchMany(grant, [key], makePatch)
    const before = this.#findOwn(grant, key)
    const rule = this.#rules.find(grant, key)
    if (rule === undefined || before === undefined) return change()
    const remaining = pruneAddressOverride(
      rule,
      applyInstancePatch(before, makePatch(before), rule),
    )
    // The durable write can fail, so it goes first.
    return remaining === rule ? change() : this.#rules.set(grant, key, remaining).then(change)
  }

  /**
   * Removes the overrides of an instance and of its address, restoring the values that the client
   * reported.
   */
  async clear(
    grant: Grant<WriteService>,
    key: InstanceKey,
  ): Promise<'ended' | 'nothing_set' | 'no_instance'> {
    // Rules for addresses are durable: another member may have just stored one.
    if (this.#findOwn(grant, key)?.override?.scope !== 'instance')
      await this.#naming.afterSync(grant, () => undefined)
    const before = this.#findOwn(grant, key)
    // Without an instance, a kept address is listed as an override, and can be removed as one.
    const wasKept = before === undefined && (await this.#rules.release(grant, key))
    const hasRule = this.#rules.find(grant, key) !== undefined
    if (hasRule) await this.#rules.set(grant, key, undefined)
    if (before?.override !== undefined) {
      await this.#naming.patchMany(grant, [key], (instance) => {
        const { weight, enabled, metadata } = withoutOverride(instance)
        return { weight, enabled, metadata }
      })
    } else if (!hasRule && !wasKept) return before === undefined ? 'no_instance' : 'nothing_set'
    return 'ended'
  }

  /** Returns a service's overridden instances, or none if the caller may not read the service. */
  list(grant: Pick<Grant<Action>, 'may'>, ref: ServiceRef): readonly Instance[] {
    if (!grant.may({ verb: 'read', subject: 'naming', ...ref })) return []
    const all = findService(this.#registry.snapshot, ref)?.instances.list ?? []
    return all.filter(({ override }) => override !== undefined)
  }

  [Symbol.dispose](): void {
    this.#timers[Symbol.dispose]()
  }

  #findOwn(grant: Grant<WriteService>, key: InstanceKey): OwnInstance | undefined {
    const instance = this.#naming.find(grant)?.instances.get(key)
    return instance && withoutDrains(instance)
  }

  /** Updates the expiry timer of a changed instance, unless it has no override and no drain. */
  #onChange(change: AppliedChange): void {
    if (change.kind !== 'instance_put' && change.kind !== 'instance_removed') return
    const { ref, before } = change
    const after = change.kind === 'instance_put' ? change.after : undefined
    if (after?.override ?? after?.drains) this.#scheduleExpiry(ref, after)
    else if (before?.override ?? before?.drains) this.#timers.set(ref, before.key, undefined)
  }

  #scheduleExpiry(ref: ServiceRef, instance: Instance): void {
    const remainingMs = nextExpiry(instance) - this.#nowFor(instance)
    const at = millis(this.#clock.wall() + Math.min(remainingMs, RECHECK_MS))
    this.#timers.set(ref, instance.key, remainingMs === Infinity ? undefined : at)
  }

  #nowFor({ override, drains }: Instance): Millis {
    return this.#expiryClock.now((override ?? drains)?.at)
  }

  /**
   * Removes an instance's expired override fields, and the drain of an expired host rule. Each
   * member does this independently.
   */
  #expire(ref: ServiceRef, key: InstanceKey): void {
    const before = this.#registry.find(ref, key)
    if (before === undefined) return
    const now = this.#nowFor(before)
    if (nextExpiry(before) > now) return this.#scheduleExpiry(ref, before)
    const own = withoutExpiredOverrides(withoutDrains(before), now)
    const fields = this.#drains.derive(ref, {
      ...own,
      drains: withoutExpiredDrain(own.drains, now),
    })
    const after = withInstanceFields(before, fields, this.#clock.wall())
    this.#registry.commit([{ kind: 'instance_put', ref, after, reason: 'override_ended' }])
  }
}

function nextExpiry(instance: Instance): number {
  const { override, drains } = withoutDrains(instance)
  return Math.min(nextOverrideExpiry(override) ?? Infinity, drains?.host?.until ?? Infinity)
}

function persistentError(): CairnError {
  const problem = 'the override of a persistent instance lasts as long as the instance'
  return new CairnError('invalid_argument', `${problem}: omit --for and --address`)
}

function tooLongError(): CairnError {
  return new CairnError('invalid_argument', 'an override can last at most 365 days')
}
