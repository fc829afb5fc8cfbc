import { CairnError } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import {
  NO_METADATA,
  type Instance,
  type InstancePatch,
  type Override,
} from '../../core/registry/instance.ts'
import {
  findAddressOverride,
  withoutOverride,
  overrideEntries,
  nextOverrideExpiry,
  pruneAddressOverride,
  toAddressOverride,
  withoutExpiredOverrides,
  withAddressOverride,
  type AddressOverride,
} from '../../core/registry/override.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Action, WriteService } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import { authorOf, type MaybePromise } from '../store/store-client.ts'
import type { EngineClock, ExpiryClock } from '../ports.ts'
import type { InstanceBuilder } from './instance-builder.ts'
import { InstanceTimers } from './instance-timers.ts'
import type { Naming } from './naming.ts'
import { applyInstancePatch } from './patches.ts'
import {
  HOST_MARK,
  isDisabledByDrain,
  keptUntil,
  planMark,
  withKeptDrain,
  withoutKeptDrain,
  isHostDrained,
} from '../../core/registry/drain-marks.ts'

/** An operator's request to override instance fields, with its scope and duration. */
export interface InstanceOverrideRequest {
  readonly makePatch: (before: Instance) => InstancePatch
  readonly scope: Override['scope']
  /**
   * The override's duration. If undefined, the default depends on `scope`: the lifetime of the
   * instance for `instance`, and 7 days for `address`.
   */
  readonly forMs: number | undefined
}

const DAY_MS = 86_400_000
/**
 * Default duration of an override that applies to any instance at an address. It is finite because
 * addresses are eventually reused by other applications.
 */
const ADDRESS_DEFAULT_MS = 7 * DAY_MS
const DURATION_MAX_MS = 365 * DAY_MS
/** How often an override's expiry is rechecked, because the wall clock may be adjusted. */
const RECHECK_MS = 60_000

interface OverridesDeps {
  readonly registry: Registry
  readonly clock: Pick<EngineClock, 'wall' | 'after'>
  readonly expiryClock: ExpiryClock
  readonly builder: Pick<InstanceBuilder, 'build'>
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
  readonly #builder: Pick<InstanceBuilder, 'build'>
  readonly #naming: Naming
  readonly #timers: InstanceTimers

  constructor({ registry, clock, expiryClock, builder, naming }: OverridesDeps) {
    this.#registry = registry
    this.#clock = clock
    this.#expiryClock = expiryClock
    this.#builder = builder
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
    const before = this.#naming.find(grant)?.instances.get(key)
    if (before === undefined) return undefined
    const isTemporary = forMs !== undefined || scope === 'address'
    if (before.kind === 'persistent' && isTemporary) throw persistentError()
    if (forMs !== undefined && forMs > DURATION_MAX_MS) throw tooLongError()
    const wall = this.#clock.wall()
    const defaultMs = scope === 'address' ? ADDRESS_DEFAULT_MS : Infinity
    const endsAt = wall + (forMs ?? defaultMs)
    const until = endsAt === Infinity ? undefined : millis(endsAt)
    const { metadata, ...rest } = makePatch({ ...before, metadata: NO_METADATA })
    const words = overrideEntries({ ...rest, metadata: metadata && [...metadata] }).map(
      ([field]) => field,
    )
    const terms = { scope, until, fields: words }
    const change = (instance: Instance): InstancePatch => ({ ...makePatch(instance), terms })
    // The durable write can fail, so it goes first.
    if (scope === 'address') {
      const after = applyInstancePatch(before, change(before), {
        by: authorOf(grant) ?? '',
        at: wall,
      })
      const [stored, rule] = [this.#findRule(grant, key), toAddressOverride(after)]
      // A host's drain does not expire on the instance, so `rule` lacks it.
      const kept = after.enabled ? undefined : keptUntil(stored)
      await this.#setRule(
        grant,
        key,
        stored && kept ? withKeptDrain(rule, rule ?? stored, kept) : rule,
      )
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
    const service = this.#naming.find(grant)
    const before = service?.instances.get(key)
    const rule = findAddressOverride(service?.settings.overrides, key)
    if (rule === undefined || before === undefined) return change()
    const remaining = pruneAddressOverride(
      rule,
      applyInstancePatch(before, makePatch(before), rule),
    )
    // The durable write can fail, so it goes first.
    return remaining === rule ? change() : this.#setRule(grant, key, remaining).then(change)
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
    const known = this.#registry.find(grant.action.service, key)
    if (known?.override?.scope !== 'instance' || isHostDrained(known))
      await this.#naming.afterSync(grant, () => undefined)
    const service = this.#naming.find(grant)
    const before = service?.instances.get(key)
    const hasRule = findAddressOverride(service?.settings.overrides, key) !== undefined
    if (hasRule) await this.#setRule(grant, key, undefined)
    if (before?.override !== undefined) {
      await this.#naming.patchMany(grant, [key], (instance) => {
        const { weight, enabled, metadata } = withoutOverride(instance)
        return { weight, enabled, metadata }
      })
    } else if (!hasRule) return before === undefined ? 'no_instance' : 'nothing_set'
    return 'ended'
  }

  /**
   * Drains an instance as part of its host, for DNS and Nacos clients. With `keeps`, the drain also
   * covers the next instances at an ephemeral address. Returns true if anything has changed.
   */
  async beginHostDrain(
    grant: Grant<WriteService>,
    before: Instance,
    keeps: boolean,
  ): Promise<boolean> {
    const { key, kind, copiedFrom } = before
    if (!before.enabled && !isDisabledByDrain(before)) return false
    const [rule, at] = [this.#findRule(grant, key), this.#clock.wall()]
    const mayRestart = kind === 'ephemeral' && copiedFrom === undefined
    const addsRule = keeps && mayRestart && (keptUntil(rule) ?? 0) <= at
    // The durable write can fail, so it goes first.
    if (addsRule) {
      const origin = { key, by: authorOf(grant) ?? '', at }
      await this.#setRule(grant, key, withKeptDrain(rule, origin, millis(at + ADDRESS_DEFAULT_MS)))
    }
    await this.#naming.drain(grant, key, { owner: HOST_MARK, mark: HOST_MARK })
    return addsRule || before.drain === undefined || planMark(before, HOST_MARK) !== undefined
  }

  /** Undoes `beginHostDrain`, even if the instance is gone. Returns true if anything changed. */
  async endHostDrain(grant: Grant<WriteService>, key: InstanceKey): Promise<boolean> {
    const before = this.#registry.find(grant.action.service, key)
    const rule = this.#findRule(grant, key)
    const isDrained =
      keptUntil(rule) !== undefined || (before !== undefined && isHostDrained(before))
    if (!isDrained) return false
    if (rule !== undefined) await this.#setRule(grant, key, withoutKeptDrain(rule))
    await this.#naming.undrain(grant, key, HOST_MARK, HOST_MARK)
    return true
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

  #findRule(grant: Grant<WriteService>, key: InstanceKey): AddressOverride | undefined {
    return findAddressOverride(this.#naming.find(grant)?.settings.overrides, key)
  }

  async #setRule(
    grant: Grant<WriteService>,
    key: InstanceKey,
    rule: AddressOverride | undefined,
  ): Promise<void> {
    await this.#naming.updateSettings(grant, (before) => {
      const overrides = withAddressOverride(before.overrides, key, rule, this.#expiryClock.now())
      return { ...before, overrides }
    })
  }

  /**
   * Updates the expiry timer of a changed instance. Returns early in the common case that it has no
   * override.
   */
  #onChange(change: AppliedChange): void {
    if (change.kind !== 'instance_put' && change.kind !== 'instance_removed') return
    const after = change.kind === 'instance_put' ? change.after : undefined
    const until = nextOverrideExpiry(after?.override)
    const { ref, before } = change
    if (until === undefined && before?.override === undefined) return
    const key = after?.key ?? before?.key
    if (key !== undefined) this.#scheduleExpiry(ref, key, after?.override)
  }

  #scheduleExpiry(ref: ServiceRef, key: InstanceKey, override: Override | undefined): void {
    const until = nextOverrideExpiry(override)
    if (until === undefined) return this.#timers.set(ref, key, undefined)
    const remainingMs = until - this.#expiryClock.now(override?.at)
    this.#timers.set(ref, key, millis(this.#clock.wall() + Math.min(remainingMs, RECHECK_MS)))
  }

  /** Removes an instance's expired override fields. Each member does this independently. */
  #expire(ref: ServiceRef, key: InstanceKey): void {
    const before = this.#registry.find(ref, key)
    const until = nextOverrideExpiry(before?.override)
    if (before === undefined || until === undefined) return
    const now = this.#expiryClock.now(before.override?.at)
    if (until > now) return this.#scheduleExpiry(ref, key, before.override)
    const after = this.#builder.build(ref, before, withoutExpiredOverrides(before, now))
    this.#registry.commit([{ kind: 'instance_put', ref, after, reason: 'override_ended' }])
  }
}

function persistentError(): CairnError {
  const problem = 'the override of a persistent instance lasts as long as the instance'
  return new CairnError('invalid_argument', `${problem}: omit --for and --address`)
}

function tooLongError(): CairnError {
  return new CairnError('invalid_argument', 'an override can last at most 365 days')
}
