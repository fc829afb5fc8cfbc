import type { InstancePut, RegistryChange } from '../../core/registry/changes.ts'
import { withoutRules } from '../../core/registry/rules/apply-rules.ts'
import type { ConnectionId, InstanceKey } from '../../core/registry/ids.ts'
import { leaseKindOf, type Instance, type Registration } from '../../core/registry/instance.ts'
import {
  hasUsableRegistration,
  isUsable,
  registrationOf,
  withHttpRegistration,
} from '../../core/registry/registration.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { LeaseExpiry } from '../health/lease-expiry.ts'
import type { Registry } from '../registry/registry.ts'
import type { InstanceBuilder } from './instance-builder.ts'
import type { Registrations } from './registrations.ts'
import { unlessImported } from './write-errors.ts'

/** What the choice of a registration needs to know about connections. */
export interface HolderStatus {
  /** False while this member is loading, when its instances may be outdated. */
  readonly isReady: boolean
  /** Returns true if a connection to this server is open and has sent something lately. */
  isActive(connection: ConnectionId): boolean
  /** Returns the open connection, to any member, whose registration of an instance is listed. */
  ownerOf(ref: ServiceRef, instance: Instance): ConnectionId | undefined
}

interface SuccessionDeps {
  readonly registry: Registry
  readonly registrations: Registrations
  readonly holders: HolderStatus
  readonly builder: InstanceBuilder
  readonly health: Pick<LeaseExpiry, 'judgeWaiting'>
}

/** A registration that can be listed. One over HTTP has no connection, but a heartbeat's age. */
interface ListingCandidate {
  readonly values: Registration
  readonly connection?: ConnectionId
  readonly ageMs?: number
}

/**
 * Chooses which registration of an address is listed, among those that this server knows. A
 * waiting registration replaces the listed one only if that has ended, or is unusable while the
 * waiting one is usable. Members therefore cannot outbid each other. The methods commit nothing.
 */
export class Succession {
  readonly #deps: SuccessionDeps

  constructor(deps: SuccessionDeps) {
    this.#deps = deps
  }

  /**
   * Returns the change to commit for one that may end the listed registration or make it unusable:
   * a change that lists another registration, or else `change`. The registrations of `leaving` are
   * not considered.
   */
  onChange(change: RegistryChange, leaving?: ConnectionId): RegistryChange {
    if (change.kind === 'instance_put') {
      const { ref, after, reason } = change
      if (reason === 'disconnected' || reason === 'unheard') {
        return this.#replace(ref, after, 'ended', leaving) ?? change
      }
      if (hasUsableRegistration(after)) return change
      return this.#replace(ref, after, 'unusable', after.connection) ?? change
    }
    if (change.kind !== 'instance_removed') return change
    const before = unlessImported(this.#deps.registry.find(change.ref, change.key))
    if (before === undefined) return change
    // A member writes a tombstone only if it knows of no HTTP registration, or for its DELETE.
    const isTombstone = change.reason === 'deregistered' && change.origin === 'member'
    const instance = isTombstone ? withHttpRegistration(before, undefined) : before
    return this.#replace(change.ref, instance, 'ended', leaving) ?? change
  }

  /**
   * Returns the change that lists a waiting registration if the address needs one: its instance is
   * missing, has no live holder, or is unusable.
   */
  onClientActive(ref: ServiceRef, key: InstanceKey): InstancePut | undefined {
    const { registry, registrations } = this.#deps
    const listed = unlessImported(registry.find(ref, key))
    if (listed !== undefined) return this.onRenewal(ref, listed)
    const removed = registrations.removedAt(ref, key)
    const change = removed && this.#replace(ref, withHttpRegistration(removed, undefined), 'ended')
    if (change === undefined) return undefined
    const after = this.#deps.builder.inherit(ref, withoutRules(change.after))
    return { ...change, after, reason: 'registered' }
  }

  /** Like `onClientActive`, for an instance that exists. */
  onRenewal(ref: ServiceRef, instance: Instance): InstancePut | undefined {
    if (!this.#hasLiveHolder(ref, instance)) return this.#replace(ref, instance, 'ended')
    if (hasUsableRegistration(instance)) return undefined
    return this.#replace(ref, instance, 'unusable', instance.connection)
  }

  /**
   * Returns the change that lists a usable registration instead of a client's unusable one. Its
   * instance is `listed` itself if that can stay. Returns undefined if no other holder is usable.
   * `connection` is undefined for a client over HTTP.
   */
  onUnusableRegistration(
    ref: ServiceRef,
    listed: Instance,
    connection: ConnectionId | undefined,
  ): InstancePut | undefined {
    const isOthers = listed.connection !== connection && this.#hasLiveHolder(ref, listed)
    if (isOthers && hasUsableRegistration(listed)) {
      return { kind: 'instance_put', ref, after: listed, reason: 'updated' }
    }
    const instance = connection === undefined ? withHttpRegistration(listed, undefined) : listed
    return this.#replace(ref, instance, 'unusable', connection)
  }

  /** Returns the change that lists a usable registration instead of the listed one, if any. */
  onHolderLeaving(ref: ServiceRef, key: InstanceKey): InstancePut | undefined {
    const listed = unlessImported(this.#deps.registry.find(ref, key))
    return listed && this.#replace(ref, listed, 'unusable', listed.connection)
  }

  /**
   * Corrects a peer's change that lists a connection to this server with values that its client has
   * since replaced. Returns any other change as it is.
   */
  withCurrentValues(change: RegistryChange): RegistryChange {
    if (change.kind !== 'instance_put') return change
    const { registry, registrations, holders, builder } = this.#deps
    const { ref, after: sent } = change
    const { connection, key, kind, ip, port, cluster } = sent
    if (connection === undefined || !holders.isActive(connection)) return change
    const listed = registry.find(ref, key)
    const own =
      listed?.connection === connection
        ? registrationOf(listed)
        : registrations.waitingValuesOf(connection, ref, key)
    // Metadata proves nothing, because an operator's change of it is not always an override.
    const { weight, enabled } = registrationOf(sent)
    if (own === undefined || (own.weight === weight && own.enabled === enabled)) return change
    const spec = { kind, ip, port, cluster, ...own }
    const current = builder.fromRegistration(ref, sent, spec, connection)
    const after = withHttpRegistration(current, sent.httpRegistration)
    return { kind: 'instance_put', ref, after, reason: 'updated' }
  }

  /**
   * Returns the instance `after` of a connection, with the HTTP registration that `before` had,
   * whether that was listed or waiting.
   */
  keepHttpRegistration(ref: ServiceRef, before: Instance | undefined, after: Instance): Instance {
    if (before === undefined) return after
    if (leaseKindOf(before) === 'beating')
      return withHttpRegistration(after, registrationOf(before))
    return withHttpRegistration(after, this.#httpCandidate(ref, before) && before.httpRegistration)
  }

  #hasLiveHolder(ref: ServiceRef, instance: Instance): boolean {
    const { holders } = this.#deps
    return instance.connection === undefined || holders.ownerOf(ref, instance) !== undefined
  }

  /**
   * Returns the change that replaces the registration of `instance`. If that has `ended`, any
   * other will do. If it is merely `unusable`, only a usable one does.
   */
  #replace(
    ref: ServiceRef,
    instance: Instance,
    state: 'ended' | 'unusable',
    leaving?: ConnectionId,
  ): InstancePut | undefined {
    const { holders, builder } = this.#deps
    if (leaseKindOf(instance) === 'permanent') return undefined
    const successor = this.#choose(ref, instance, state === 'ended', leaving)
    if (successor === undefined || !holders.isReady) return undefined
    const { values, connection, ageMs = 0 } = successor
    const { kind, ip, port, cluster } = instance
    const spec = { kind, ip, port, cluster, ...values }
    let after = builder.fromRegistration(ref, instance, spec, connection)
    const isHttpEnded = state === 'ended' && instance.connection === undefined
    if (connection !== undefined && !isHttpEnded) {
      after = this.keepHttpRegistration(ref, instance, after)
    }
    return { kind: 'instance_put', ref, after, reason: 'updated', ageMs }
  }

  /** Chooses a usable registration before an unusable one, and a connection's before HTTP's. */
  #choose(
    ref: ServiceRef,
    instance: Instance,
    acceptsUnusable: boolean,
    leaving: ConnectionId | undefined,
  ): ListingCandidate | undefined {
    const { registrations, holders } = this.#deps
    const { key } = instance
    const isEligible = (id: ConnectionId): boolean => id !== leaving && holders.isActive(id)
    // A peer's record can displace the registration that this member lists.
    const listed = this.#deps.registry.find(ref, key)
    const own =
      listed?.connection !== undefined &&
      isEligible(listed.connection) &&
      holders.ownerOf(ref, listed) !== undefined
        ? { values: registrationOf(listed), connection: listed.connection }
        : undefined
    if (own !== undefined && isUsable(own.values)) return own
    const usable = registrations.newestAt([ref, key], 'usable', isEligible)
    if (usable !== undefined) return usable
    const http = this.#httpCandidate(ref, instance)
    if (http !== undefined && isUsable(http.values)) return http
    if (!acceptsUnusable) return undefined
    return own ?? registrations.newestAt([ref, key], 'unusable', isEligible) ?? http
  }

  /** Returns an instance's waiting HTTP registration, unless that has expired. */
  #httpCandidate(
    ref: ServiceRef,
    { key, httpRegistration }: Instance,
  ): ListingCandidate | undefined {
    if (httpRegistration === undefined) return undefined
    const { times, healthy } = httpRegistration
    const { state, ageMs } = this.#deps.health.judgeWaiting(ref, key, times)
    if (state === 'expired') return undefined
    const values = { ...httpRegistration, healthy: healthy && state === 'alive' }
    return { values, ageMs }
  }
}
