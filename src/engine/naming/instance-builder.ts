import { millis } from '../../kernel/brand.ts'
import { NO_END } from '../../core/registry/host-rules.ts'
import { isSplitWeight } from '../../core/routing/routed-list.ts'
import { tableFullError } from '../../core/dns/table/tlsf-allocator.ts'
import { PENDING_HEALTH, preservedHealth } from '../../core/health/health-precedence.ts'
import { startsPending } from '../../core/registry/clusters.ts'
import { instanceKey, type ConnectionId, type InstanceKey } from '../../core/registry/ids.ts'
import {
  isSameMetadata,
  type Instance,
  hasSameStatus,
  type OwnInstance,
} from '../../core/registry/instance.ts'
import { checkImport, digestInstance, isEditedInstance } from '../../core/registry/import-marks.ts'
import type { ImportMode } from '../../core/registry/import-mode.ts'
import {
  applyAddressOverride,
  keepOverride,
  withoutOverride,
} from '../../core/registry/override.ts'
import type { RegistryService, ServiceRef } from '../../core/registry/state.ts'
import type { ApplyResult } from '../../core/registry/apply-changes.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import type { Drains } from '../drains/drains.ts'
import type { NameCollisions } from './name-collisions.ts'
import type { EngineClock, ExpiryClock, Telemetry } from '../ports.ts'
import { checkStepQuota, type NamingLimits } from './quota.ts'
import { drainsOf, withoutDrains } from '../../core/registry/drain-marks.ts'
import type { HostRules } from '../drains/host-rules.ts'

/**
 * The instance fields supplied by a registration or full heartbeat. The server derives the rest.
 */
export type InstanceSpec = Omit<Instance, 'key' | 'since' | 'drain' | 'drains'>

export interface RegistrationOptions {
  /** Refuses the registration by throwing. */
  readonly check?: (exists: boolean) => void
  /**
   * True for a Nacos client library, which registers at every start of its application. It keeps
   * the override of a persistent instance, which any other registration ends.
   */
  readonly isFromLibrary?: boolean
  /** Set for `cairn import nacos`, which copies the instance from another registry. */
  readonly importMode?: ImportMode | undefined
}

/**
 * Adds to the registration of a persistent instance what it reveals about `Instance.home`. Throws
 * if an import would revert an edit.
 */
export function withHome(
  spec: InstanceSpec,
  before: Instance | undefined,
  { isFromLibrary, importMode }: RegistrationOptions,
): InstanceSpec {
  if (spec.kind === 'ephemeral') return spec
  if (importMode === undefined) {
    const isLocal = isFromLibrary === true || before?.home !== undefined
    return isLocal ? { ...spec, home: 'local', importDigest: undefined } : spec
  }
  const own = before && withoutDrains(before)
  const importDigest = digestInstance({ ...spec, healthSaid: own?.healthSaid })
  if (own !== undefined && isEditedInstance(own))
    checkImport(importMode, importDigest !== digestInstance(own) || spec.healthy !== own.healthy)
  return { ...spec, home: before?.home ?? 'remote', importDigest }
}

export function keyOfSpec({ kind, ip, port, cluster }: InstanceSpec): InstanceKey {
  return instanceKey(kind, ip, port, cluster)
}

/** Returns the instance that a registration would add, for the guard to judge. */
export function forecastInstance(spec: InstanceSpec): Instance {
  const health = spec.pending === true ? PENDING_HEALTH : {}
  return { ...spec, ...health, key: keyOfSpec(spec), since: millis(0), drain: undefined }
}

/** The service and instance as they were before a registration. */
interface PriorState {
  readonly service: RegistryService | undefined
  readonly before: Instance | undefined
}

interface BuilderPorts {
  readonly hostRules: Pick<HostRules, 'find'>
  /** Rejects changes that an older cluster member would ignore. Undefined if there are no peers. */
  readonly featureGate: { check(changes: ApplyResult['applied']): void } | undefined
  readonly clock: Pick<EngineClock, 'wall'>
  readonly expiryClock: ExpiryClock
  readonly telemetry: Pick<Telemetry, 'count'>
}

/** An instance's own values and drains, without the fields that the server maintains. */
type InstanceDraft = Omit<OwnInstance, 'since' | 'drain'>

const CLEARED_FIELDS = {
  closedConnection: undefined,
  unheardConnection: undefined,
  httpRegistration: undefined,
  down: undefined,
  failure: undefined,
  pending: undefined,
  healthSaid: undefined,
  override: undefined,
  copiedFrom: undefined,
  far: undefined,
}

/**
 * Template for new instances, so that V8 stores all fields inline in the object. Fields missing
 * from it still work but are slower to read.
 */
const INSTANCE_SHAPE = {
  key: undefined,
  kind: undefined,
  ip: undefined,
  port: undefined,
  cluster: undefined,
  weight: undefined,
  enabled: undefined,
  healthy: undefined,
  metadata: undefined,
  times: undefined,
  since: undefined,
  drain: undefined,
  drains: undefined,
  connection: undefined,
  closedConnection: undefined,
  unheardConnection: undefined,
  httpRegistration: undefined,
  yields: undefined,
  down: undefined,
  failure: undefined,
  pending: undefined,
  healthSaid: undefined,
  override: undefined,
  copiedFrom: undefined,
  far: undefined,
}

/** Builds the stored instance for a registration or update, and checks it against the limits. */
export class InstanceBuilder {
  readonly #registry: Registry
  readonly #drains: Drains
  readonly #clock: Pick<EngineClock, 'wall'>
  readonly #expiryClock: ExpiryClock
  readonly #telemetry: Pick<Telemetry, 'count'>
  readonly #limits: NamingLimits
  readonly #collisions: NameCollisions
  readonly #hostRules: BuilderPorts['hostRules']
  readonly #featureGate: BuilderPorts['featureGate']

  constructor(
    registry: Registry,
    drains: Drains,
    { clock, expiryClock, telemetry, featureGate, hostRules }: BuilderPorts,
    limits: NamingLimits,
    collisions: NameCollisions,
  ) {
    this.#registry = registry
    this.#drains = drains
    this.#clock = clock
    this.#expiryClock = expiryClock
    this.#telemetry = telemetry
    this.#limits = limits
    this.#collisions = collisions
    this.#hostRules = hostRules
    this.#featureGate = featureGate
  }

  /** Builds the instance for a client's registration, tied to `connection` if one is given. */
  register(
    grant: Grant<WriteService>,
    { service, before }: PriorState,
    sent: InstanceSpec,
    connection?: ConnectionId,
  ): Instance {
    const ref = grant.action.service
    const isWrittenBack = service && before && isSplitWeight(service, before, sent.weight)
    const spec = isWrittenBack ? { ...sent, weight: withoutOverride(before).weight } : sent
    // Clients re-register every few seconds; an instance that has its DNS name keeps it.
    const ownsName = before !== undefined && before.yields === undefined
    if (ownsName) return this.fromRegistration(ref, before, spec, connection)
    const yields = this.#collisions.mustYield(grant)
    const draft = before === undefined ? this.#applyAddressOverrides(service, spec) : spec
    return this.fromRegistration(ref, before, { ...draft, yields }, connection)
  }

  /** Applies the overrides that operators have set for the address of a new ephemeral instance. */
  #applyAddressOverrides(service: RegistryService | undefined, spec: InstanceSpec): InstanceSpec {
    const rules = service?.settings.overrides
    if (rules === undefined || spec.kind !== 'ephemeral') return spec
    const key = keyOfSpec(spec)
    const now = this.#expiryClock.now(rules.find((rule) => rule.key === key)?.at)
    return applyAddressOverride(rules, key, spec, now)
  }

  /**
   * Builds an instance from a registration. Fields that the registration omits are cleared. Four
   * things carry over from `before`: health set by checks or operators, overrides, drains, and
   * fields written by a newer Cairn version.
   */
  fromRegistration(
    ref: ServiceRef,
    before: Instance | undefined,
    spec: InstanceSpec,
    connection: ConnectionId | undefined,
  ): Instance {
    const own = before && withoutDrains(before)
    const overridden = own === undefined ? spec : keepOverride(own, spec)
    const draft = {
      ...CLEARED_FIELDS,
      ...overridden,
      pending: undefined,
      ...(before === undefined && startsPending(spec) ? PENDING_HEALTH : preservedHealth(before)),
      key: before?.key ?? keyOfSpec(spec),
      connection,
      drains: own?.drains ?? null,
    }
    if (spec.kind === 'ephemeral' && !spec.healthy) draft.healthy = false
    // Indexes refer to the old strings, and a new equal map would make the old one garbage.
    if (before !== undefined) draft.ip = before.ip
    if (before !== undefined && isSameMetadata(before.metadata, draft.metadata)) {
      draft.metadata = before.metadata
    }
    return this.build(ref, before, draft)
  }

  /**
   * Builds an instance imported by a bridge. If its service's DNS name already belongs to another
   * service, that service keeps the name.
   */
  fromImport(ref: ServiceRef, before: Instance | undefined, spec: InstanceSpec): Instance {
    const yields = this.#collisions.hasOtherOwner(ref)
    const drains = (before && drainsOf(before)) ?? null
    return this.build(ref, before, {
      ...CLEARED_FIELDS,
      ...spec,
      yields,
      drains,
      key: keyOfSpec(spec),
    })
  }

  /** Applies the drains of `draft`, whose metadata may start or end one, and sets `since`. */
  build(ref: ServiceRef, before: Instance | undefined, draft: InstanceDraft): Instance {
    const wall = this.#clock.wall()
    if (before === undefined) {
      const added = { ...INSTANCE_SHAPE, ...draft, drain: undefined, since: wall }
      // A registration can replace an imported instance.
      return this.inheritDrains(ref, added, this.#registry.find(ref, draft.key))
    }
    const { drain, since } = before
    const after = this.#drains.derive(ref, { ...before, ...draft, drain, since })
    return hasSameStatus(before, after) ? after : { ...after, since: wall }
  }

  /** Gives a new instance the drains of the one that it replaces, and that of its host's rule. */
  inheritDrains(ref: ServiceRef, added: OwnInstance, previous?: Instance): Instance {
    const rule = this.#hostRules.find(ref, added)
    let drains = (previous && drainsOf(previous)) ?? added.drains
    if (rule !== undefined && drains?.host === undefined) {
      const until = rule.isLasting ? NO_END : rule.until
      drains = { ...drains, by: rule.by, at: rule.at, host: { until } }
    }
    return this.#drains.derive(ref, { ...added, drain: previous?.drain ?? added.drain, drains })
  }

  /** Returns an instance whose overridden values have become its registered ones. */
  forgetOverride(ref: ServiceRef, before: Instance): Instance {
    if (before.override === undefined) return before
    return this.build(ref, before, { ...withoutDrains(before), override: undefined })
  }

  /**
   * Throws `too_large` if a service's changes would exceed a limit, and `conflict` if an older
   * cluster member would ignore them.
   */
  check(ref: ServiceRef, step: ApplyResult): void {
    this.#featureGate?.check(step.applied)
    const isGrowing = step.applied.some(
      (change) => 'before' in change && change.before === undefined,
    )
    try {
      if (isGrowing && this.#registry.isDnsFull) throw tableFullError()
      checkStepQuota(this.#registry.snapshot, step, ref, this.#limits)
    } catch (error) {
      this.#telemetry.count('registry_refusals', 'limit', 1)
      throw error
    }
  }
}
