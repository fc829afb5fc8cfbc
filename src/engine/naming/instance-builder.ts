import { millis } from '../../kernel/brand.ts'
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
import { keepOverride, withoutOverride } from '../../core/registry/override.ts'
import { withoutDrains, withoutRules } from '../../core/registry/rules/apply-rules.ts'
import { isOverride, type Rule } from '../../core/registry/rules/rule.ts'
import type { RegistryService, ServiceRef } from '../../core/registry/state.ts'
import type { ApplyResult } from '../../core/registry/apply-changes.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import type { NameCollisions } from './name-collisions.ts'
import type { EngineClock, Telemetry } from '../ports.ts'
import { checkStepQuota, type NamingLimits } from './quota.ts'
import type { NamingRules } from './rules-port.ts'

/**
 * The instance fields supplied by a registration or full heartbeat. The server derives the rest.
 */
export type InstanceSpec = Omit<
  Instance,
  'key' | 'since' | 'drain' | 'ruled' | 'former' | 'registeredAt'
>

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
  /** See `FormerForms.inherit`. */
  readonly inheritFormer: (ref: ServiceRef, added: OwnInstance) => OwnInstance
  /** Rejects changes that an older cluster member would ignore. Undefined if there are no peers. */
  readonly featureGate: { check(changes: ApplyResult['applied']): void } | undefined
  readonly clock: Pick<EngineClock, 'wall'>
  readonly telemetry: Pick<Telemetry, 'count'>
}

/** An instance's own values, without the fields that the server maintains. */
type InstanceDraft = Omit<OwnInstance, 'since' | 'drain' | 'ruled'> & { readonly ruled?: null }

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
  registeredAt: undefined,
  ruled: undefined,
  former: undefined,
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
  readonly #rules: NamingRules
  readonly #clock: Pick<EngineClock, 'wall'>
  readonly #telemetry: Pick<Telemetry, 'count'>
  readonly #limits: NamingLimits
  readonly #collisions: NameCollisions
  readonly #inheritFormer: BuilderPorts['inheritFormer']
  readonly #featureGate: BuilderPorts['featureGate']

  constructor(
    registry: Registry,
    rules: NamingRules,
    { clock, telemetry, featureGate, inheritFormer }: BuilderPorts,
    limits: NamingLimits,
    collisions: NameCollisions,
  ) {
    this.#registry = registry
    this.#rules = rules
    this.#clock = clock
    this.#telemetry = telemetry
    this.#limits = limits
    this.#collisions = collisions
    this.#inheritFormer = inheritFormer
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
    return this.fromRegistration(ref, before, { ...spec, yields }, connection)
  }

  /**
   * Builds an instance from a registration. Fields that the registration omits are cleared. Three
   * things carry over from `before`: health set by checks or operators, an update through Nacos'
   * API, and fields written by a newer Cairn version.
   */
  fromRegistration(
    ref: ServiceRef,
    before: Instance | undefined,
    spec: InstanceSpec,
    connection: ConnectionId | undefined,
  ): Instance {
    const own = before && withoutRules(before)
    const overridden = own === undefined ? spec : keepOverride(own, spec)
    const draft = {
      ...CLEARED_FIELDS,
      ...overridden,
      pending: undefined,
      ...(before === undefined && startsPending(spec) ? PENDING_HEALTH : preservedHealth(before)),
      key: before?.key ?? keyOfSpec(spec),
      connection,
    }
    if (spec.kind === 'ephemeral' && !spec.healthy) draft.healthy = false
    // Indexes refer to the old strings, and a new equal map would make the old one garbage.
    if (before !== undefined) draft.ip = before.ip
    if (own !== undefined && isSameMetadata(own.metadata, draft.metadata)) {
      draft.metadata = own.metadata
    }
    return this.build(ref, before, draft)
  }

  /**
   * Builds an instance imported by a bridge. If its service's DNS name already belongs to another
   * service, that service keeps the name.
   */
  fromImport(ref: ServiceRef, before: Instance | undefined, spec: InstanceSpec): Instance {
    const yields = this.#collisions.hasOtherOwner(ref)
    const draft = { ...CLEARED_FIELDS, ...spec, yields, key: keyOfSpec(spec) }
    return this.build(ref, before, draft)
  }

  /**
   * Returns the instance that readers will see, with its rules and with `since`. `ended` are the
   * rules that end with this write.
   */
  build(
    ref: ServiceRef,
    before: Instance | undefined,
    draft: InstanceDraft,
    ended: readonly Rule[] = [],
  ): Instance {
    const wall = this.#clock.wall()
    if (before === undefined) {
      const added = { ...INSTANCE_SHAPE, ...draft, registeredAt: wall, since: wall, ruled: null }
      // A registration can replace an imported instance.
      return this.inherit(ref, added, this.#registry.find(ref, draft.key))
    }
    const { drain, since } = before
    const former = ended.length === 0 ? before.former : withoutEnded(before.former, ended)
    const own = { ...before, ...draft, drain, since, former, ruled: null }
    const after = this.#rules.apply(ref, own, ended)
    return hasSameStatus(before, after) ? after : { ...after, since: wall }
  }

  /** Returns a new instance that readers will see. It stays drained if `previous` was. */
  inherit(ref: ServiceRef, added: OwnInstance, previous?: Instance): Instance {
    const { registeredAt, drain, former } = previous ?? added
    const own = previous
      ? { ...added, registeredAt, drain, former: withoutEnded(former, former?.filter(isOverride)) }
      : added
    return this.#rules.apply(ref, this.#inheritFormer(ref, own))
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

function withoutEnded(
  rules: readonly Rule[] = [],
  ended: readonly Rule[] = [],
): readonly Rule[] | undefined {
  const kept = rules.filter((rule) => !ended.includes(rule))
  return kept.length === 0 ? undefined : kept
}
