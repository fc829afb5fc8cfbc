import { ServiceAdmin } from './service-admin.ts'
import { CHANGES_PER_WRITE_MAX, type EntryChange } from '../../core/store/write.ts'
import { targetsEphemeral } from '../../core/nacos/find-instance.ts'
import type { InstanceAddress } from '../../core/nacos/parse-instance.ts'
import { removal, type RegistryChange, type PutReason } from '../../core/registry/changes.ts'
import { splitInstanceKey, type InstanceKey, type InstanceKind } from '../../core/registry/ids.ts'
import {
  DRAIN_KEY,
  isClosed,
  isSameInstance,
  leaseKindOf,
  type Instance,
  type InstancePatch,
  type OwnInstance,
} from '../../core/registry/instance.ts'
import {
  findService,
  type Namespace,
  type RegistryService,
  type ServiceRef,
} from '../../core/registry/state.ts'
import { checkImport } from '../../core/registry/import-marks.ts'
import { isUsable } from '../../core/registry/registration.ts'
import { applyChanges, type ApplyResult } from '../../core/registry/apply-changes.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { ReadService, ReadServices, WriteService } from '../auth/actions.ts'
import type { Millis } from '../../kernel/brand.ts'
import type { ClientConnections } from './connections.ts'
import type { HttpRegistrations } from './http-registrations.ts'
import { authorOf, type MaybePromise } from '../store/store-client.ts'
import type { LeaseExpiry } from '../health/lease-expiry.ts'
import {
  keyOfSpec,
  withHome,
  type InstanceSpec,
  type InstanceBuilder,
  type RegistrationOptions,
} from './instance-builder.ts'
import type { EngineClock } from '../ports.ts'
import type { NameCollisions } from './name-collisions.ts'
import type { NamingCluster } from './cluster-port.ts'
import { applyInstancePatch } from './patches.ts'
import {
  partialUpdateError,
  unlessImported,
  removableOrThrow,
  tooManyChangesError,
  type ImportStatus,
} from './write-errors.ts'
import { instanceRecordKey } from '../../core/registry/storage-format.ts'
import { overriddenValues, remainingOverride } from '../../core/registry/override.ts'
import {
  overridesOf,
  requestsDrain,
  splitWrite,
  withoutDrains,
  withoutRules,
} from '../../core/registry/rules/apply-rules.ts'
import { isOffline, type Rule } from '../../core/registry/rules/rule.ts'
import type { NamingRules } from './rules-port.ts'
import { writeAudited, type AuditedWriteDeps, type NamingDecision } from './audited-write.ts'

/** The deletion of an entry also writes a marker. */
const RULES_PER_WRITE = CHANGES_PER_WRITE_MAX / 2

/** The result of a heartbeat, as returned to the client. */
type HeartbeatOutcome =
  | { readonly kind: 'unknown' }
  | { readonly kind: 'known'; readonly intervalMs: Millis }

type RegistrationOutcome = 'registered' | 'updated' | 'unchanged'

export interface NamingDeps extends AuditedWriteDeps {
  readonly clock: Pick<EngineClock, 'wall'>
  readonly health: LeaseExpiry
  readonly rules: NamingRules
  readonly builder: InstanceBuilder
  readonly collisions: NameCollisions
  readonly connections: ClientConnections
  readonly http: HttpRegistrations
  readonly bridges: ImportStatus
  readonly primaries: {
    /** Returns the store writes with which removed instances leave a contest for the primary. */
    entriesForRemoval(
      grant: Grant<WriteService>,
      keys: readonly InstanceKey[],
    ): readonly EntryChange[]
  }
  /** Learns what happens to services without instances. */
  readonly statuses: () => VacancyObserver
  readonly deletedNames: () => DeletionObserver
  /** The cluster's replication layer. Undefined on a standalone server. */
  readonly cluster: NamingCluster | undefined
}

interface DeletionObserver {
  recordLookup(ref: ServiceRef, address: string): void
  recordDeletion(ref: ServiceRef, by: string | undefined): void
}

interface VacancyObserver {
  recordLookup(ref: ServiceRef, isSubscriber: boolean): void
  recordDeletion(ref: ServiceRef): boolean
}

/**
 * The service registry's operations, shared by all protocol servers. Ephemeral changes complete
 * synchronously. Changes to services and persistent instances are stored first and return a
 * promise.
 */
export class Naming {
  readonly services: ServiceAdmin
  readonly #deps: NamingDeps

  constructor(deps: NamingDeps) {
    this.#deps = deps
    this.services = new ServiceAdmin(deps, (grant, decide) =>
      this.#decide(grant, 'persistent', decide),
    )
  }

  /** True while the saved instances are being loaded, so that an unknown instance may exist. */
  get isLoading(): boolean {
    return this.#deps.registry.load.isLoading
  }

  /**
   * Returns a service, or undefined if it does not exist. Throws `unavailable` instead of returning
   * an empty result while this member is still loading.
   */
  find(grant: Grant<ReadService | WriteService>): RegistryService | undefined {
    const service = findService(this.#deps.registry.snapshot, grant.action.service)
    if (service === undefined || service.instances.size === 0) this.#deps.cluster?.checkReady()
    return service
  }

  /** Like `find`, for a client that wants to call the service. That counts as demand. */
  discover(grant: Grant<ReadService>, isSubscriber = false): RegistryService | undefined {
    const service = this.find(grant)
    this.#deps.statuses().recordLookup(grant.action.service, isSubscriber)
    if (service === undefined)
      this.#deps.deletedNames().recordLookup(grant.action.service, grant.address)
    return service
  }

  /** Calls `change` with the service once all acknowledged durable writes are applied locally. */
  afterSync<Result>(
    grant: Grant<WriteService>,
    change: (service: RegistryService | undefined) => MaybePromise<Result>,
  ): MaybePromise<Result> {
    return this.#deps.durable.afterSync(grant, () => change(this.find(grant)))
  }

  /**
   * Calls `change` with an up-to-date copy of the service, so that it can modify the instances at
   * `addresses`. If all of them are ephemeral, the call is immediate. Otherwise it waits until this
   * server has applied all acknowledged durable writes.
   */
  withTargets<Result>(
    grant: Grant<WriteService>,
    addresses: readonly InstanceAddress[],
    change: (service: RegistryService | undefined) => MaybePromise<Result>,
  ): MaybePromise<Result> {
    const service = this.find(grant)
    const isLocal = addresses.every((address) => targetsEphemeral(service, address))
    return isLocal ? change(service) : this.afterSync(grant, change)
  }

  /** Returns a namespace with its services, or undefined if it has none. */
  list(grant: Grant<ReadServices>): Namespace | undefined {
    return this.#deps.registry.snapshot.namespaces.get(grant.action.namespace)
  }

  /**
   * Registers or replaces an instance. The call also counts as a heartbeat. An ephemeral instance
   * has the registered health unless its checks are failing; a persistent instance keeps its
   * last check result. An unusable registration waits while a connection's usable one is listed.
   */
  register(
    grant: Grant<WriteService>,
    spec: InstanceSpec,
    options: RegistrationOptions = {},
  ): MaybePromise<RegistrationOutcome> {
    const ref = grant.action.service
    const key = keyOfSpec(spec)
    const keepsOverride = options.isFromLibrary === true || isEphemeral(spec)
    const register = (): MaybePromise<RegistrationOutcome> =>
      this.#decide(grant, spec.kind, () => {
        const service = this.#service(ref)
        const before = unlessImported(service?.instances.get(key))
        options.check?.(before !== undefined)
        if (before === undefined && options.importMode !== undefined)
          checkImport(options.importMode, this.#deps.deletionMarks.has(instanceRecordKey(ref, key)))
        const ended = keepsOverride || !before ? [] : overridesOf(before).filter(endsWithValues)
        const prior = keepsOverride ? before : before && this.#withoutOverrides(ref, before, ended)
        const draft = withHome(spec, before, options)
        const built =
          this.#deps.http.outranked(ref, before, spec) ??
          this.#deps.builder.register(grant, { service, before: prior }, draft)
        if (before !== undefined && ended.length === 0 && isSameInstance(before, built))
          return this.#touch(grant, before)
        const outcome = before ? 'updated' : 'registered'
        return { ...put(ref, built, outcome, outcome), entries: this.#entriesWithout(ended) }
      })
    return isUsable(spec) ? register() : this.#deps.http.afterHandover(grant, key, register)
  }

  /** Returns a new instance with the rules that would cover it. */
  withRules(grant: Grant<ReadService>, added: Instance): Instance {
    const own = { ...withoutRules(added), registeredAt: Number.POSITIVE_INFINITY }
    return this.#deps.builder.inherit(grant.action.service, own)
  }

  /** Throws if registering an instance now would exceed a limit. Changes nothing. */
  checkRegistration(grant: Grant<WriteService>, spec: InstanceSpec): void {
    const { builder, registry } = this.#deps
    const ref = grant.action.service
    const service = this.#service(ref)
    const before = unlessImported(service?.instances.get(keyOfSpec(spec)))
    const after = builder.register(grant, { service, before }, spec)
    const change = { kind: 'instance_put', ref, after, reason: 'registered' } as const
    builder.check(ref, applyChanges(registry.snapshot, [change]))
  }

  /**
   * Deregisters an instance, unless a connected client holds it. Returns false if it did not exist
   * or stays, which is not an error for Nacos clients. Removing a persistent instance ends its part
   * in a contest for the primary role, unless `isByOwnUnit` is set.
   */
  deregister(
    grant: Grant<WriteService>,
    key: InstanceKey,
    isByOwnUnit = false,
  ): MaybePromise<boolean> {
    const ref = grant.action.service
    const { http, bridges, cluster, primaries } = this.#deps
    const deregister = (): MaybePromise<boolean> =>
      this.#decide(grant, splitInstanceKey(key).kind, () => {
        const before = removableOrThrow(ref, this.#find(ref, key), bridges)
        if (before === undefined) {
          // The registration may not have been replicated to this member yet.
          if (splitInstanceKey(key).kind === 'ephemeral') cluster?.rebroadcast(ref, key)
          return { outcome: false, absentKey: instanceRecordKey(ref, key) }
        }
        const kept = http.keptByConnection(ref, before)
        if (kept === before) return { outcome: false }
        if (kept !== undefined) return put(ref, kept, 'updated', false)
        const entries = isByOwnUnit ? [] : primaries.entriesForRemoval(grant, [key])
        return { changes: [removal(ref, key)], entries, outcome: true }
      })
    return http.afterHandover(grant, key, deregister)
  }

  /** Updates the given fields of an existing instance, which counts as a heartbeat. */
  patch(
    grant: Grant<WriteService>,
    key: InstanceKey,
    patch: InstancePatch,
  ): MaybePromise<'patched' | 'no_instance'> {
    return this.#patchBatch(
      grant,
      [key],
      () => patch,
      ({ length }) => (length === 0 ? 'no_instance' : 'patched'),
    )
  }

  /**
   * Updates the existing instances among `keys` and returns them. Ephemeral instances change in one
   * atomic step and persistent instances in another. `makePatch` receives the values in effect.
   */
  patchMany(
    grant: Grant<WriteService>,
    keys: readonly InstanceKey[],
    makePatch: (before: Instance) => InstancePatch,
  ): MaybePromise<readonly Instance[]> {
    if (keys.length > CHANGES_PER_WRITE_MAX) throw tooManyChangesError(keys.length)
    const ofKind = (kind: InstanceKind): readonly InstanceKey[] => {
      return keys.filter((key) => splitInstanceKey(key).kind === kind)
    }
    const change = (batch: readonly InstanceKey[]): MaybePromise<readonly Instance[]> =>
      this.#patchBatch(grant, batch, makePatch, (existing) => existing)
    const persistent = ofKind('persistent')
    const ephemeral = ofKind('ephemeral')
    if (persistent.length === 0 || ephemeral.length === 0) return change(keys)
    // Persistent writes can fail, so they go first.
    return (async () => {
      const changed = await change(persistent)
      if (grant.isStale) throw partialUpdateError()
      return [...changed, ...(await change(ephemeral))]
    })()
  }

  /**
   * Handles a heartbeat without a body, which can only renew an existing instance. `target` is the
   * instance's key, or the instance itself if the caller has already looked it up.
   */
  lightBeat(grant: Grant<WriteService>, target: InstanceKey | Instance): HeartbeatOutcome {
    if (this.#deps.cluster?.isReady === false)
      this.#refuseBeat(grant, typeof target === 'string' ? target : target.key)
    const existing = unlessImported(
      typeof target === 'string' ? this.#find(grant.action.service, target) : target,
    )
    const isKnown = existing !== undefined && this.#deps.http.renew(grant, existing)
    return isKnown ? heartbeatAccepted(existing) : { kind: 'unknown' }
  }

  /**
   * Handles a heartbeat with a body. Registers an unknown instance; an existing one keeps its
   * fields.
   */
  fullBeat(grant: Grant<WriteService>, spec: InstanceSpec): MaybePromise<HeartbeatOutcome> {
    const ref = grant.action.service
    const key = keyOfSpec(spec)
    if (isEphemeral(spec) && this.#deps.cluster?.isReady === false) this.#refuseBeat(grant, key)
    const existing = unlessImported(this.#find(ref, key))
    if (existing !== undefined) {
      this.#deps.http.renew(grant, existing, spec)
      return heartbeatAccepted(existing)
    }
    grant.checkFresh()
    return this.#decide(grant, spec.kind, () => {
      // Another request may have registered the instance meanwhile.
      const service = this.#service(ref)
      const before = unlessImported(service?.instances.get(key))
      if (before !== undefined) return { outcome: heartbeatAccepted(before) }
      if (this.#deps.cluster?.isRecentlyRemoved(ref, key) === true)
        return { outcome: { kind: 'unknown' } }
      const after = this.#deps.builder.register(grant, { service, before }, spec)
      return put(ref, after, 'beat', heartbeatAccepted(spec))
    })
  }

  /** Removes the metadata that asks for a drain. Returns false if the instance has none. */
  async removeDrainKey(grant: Grant<WriteService>, key: InstanceKey): Promise<boolean> {
    const instance = this.#find(grant.action.service, key)
    if (instance === undefined || !requestsDrain(instance.metadata)) return false
    // This is no update that outlasts a registration, so the client can drain its instance again.
    await this.#edit(grant, [key], Boolean, (before) => {
      const own = withoutRules(before)
      const metadata = new Map(own.metadata.entries().filter(([name]) => name !== DRAIN_KEY))
      const override = remainingOverride(own.override, overriddenValues(own), { ...own, metadata })
      const ended = overridesOf(before).filter(({ effect }) => effect === `metadata.${DRAIN_KEY}`)
      return { after: { ...own, metadata, override }, ended }
    })
    return true
  }

  /**
   * Updates the existing instances among `keys` atomically. The keys must be all ephemeral or all
   * persistent.
   */
  #patchBatch<Outcome>(
    grant: Grant<WriteService>,
    keys: readonly InstanceKey[],
    makePatch: (before: Instance) => InstancePatch,
    toOutcome: (existing: readonly Instance[]) => Outcome,
  ): MaybePromise<Outcome> {
    const ref = grant.action.service
    const setter = { by: authorOf(grant) ?? '', at: this.#deps.clock.wall() }
    return this.#edit(grant, keys, toOutcome, (before) => {
      const seen = withoutDrains(before)
      const patch = makePatch(seen)
      const { values, replaced } = splitWrite(before, { ...seen, ...patch })
      const patched = applyInstancePatch(withoutRules(before), { ...patch, ...values }, setter)
      // Without its connection, the instance relies on heartbeats, and this update is one. In a
      // cluster, an unreachable peer may still hold the connection.
      const isHeld = this.#deps.cluster ?? this.#deps.connections.ownerOf(ref, before)
      const detached = { connection: undefined, httpRegistration: undefined }
      const after = isHeld || isClosed(patched) ? patched : { ...patched, ...detached }
      return { after, ended: replaced }
    })
  }

  /** Changes the own values of instances of one kind, and ends the rules that those replace. */
  #edit<Outcome>(
    grant: Grant<WriteService>,
    keys: readonly InstanceKey[],
    toOutcome: (existing: readonly Instance[]) => Outcome,
    edit: (before: Instance) => { readonly after: OwnInstance; readonly ended: readonly Rule[] },
  ): MaybePromise<Outcome> {
    const { builder, durable } = this.#deps
    const ref = grant.action.service
    const listExisting = (): readonly Instance[] =>
      keys.flatMap((key) => this.#find(ref, key) ?? [])
    const decide = (): NamingDecision<Outcome> => {
      const existing = listExisting()
      const edits = existing.map((before) => ({ before, ...edit(before) }))
      const changes = edits.map(({ before, after: own, ended }): RegistryChange => {
        const after = builder.build(ref, before, own, ended)
        return { kind: 'instance_put', ref, after, reason: 'updated' }
      })
      const entries = this.#entriesWithout(edits.flatMap(({ ended }) => ended))
      return { changes, entries, outcome: toOutcome(existing) }
    }
    const kind = keys[0] === undefined ? 'ephemeral' : splitInstanceKey(keys[0]).kind
    const hasRules = listExisting().some(({ ruled }) => ruled)
    const listEntries = (): readonly EntryChange[] => (hasRules ? (decide().entries ?? []) : [])
    const count = listEntries().length
    const fitsOneWrite = kind === 'persistent' && keys.length + 2 * count <= CHANGES_PER_WRITE_MAX
    if (count === 0 || fitsOneWrite) return this.#decide(grant, kind, decide)
    // Only an update that ends a rule needs the store. That write can fail, so it goes first.
    return (async () => {
      for (let ended = 0; ended < count; ended += RULES_PER_WRITE) {
        await durable.write(grant, () => {
          return { changes: listEntries().slice(0, RULES_PER_WRITE), outcome: undefined }
        })
      }
      return this.#decide(grant, kind, decide)
    })()
  }

  /** Returns a persistent instance without what a new registration of it replaces. */
  #withoutOverrides(ref: ServiceRef, before: Instance, ended: readonly Rule[]): Instance {
    if (before.override === undefined) return before
    const own = { ...withoutRules(before), override: undefined }
    return this.#deps.builder.build(ref, before, own, ended)
  }

  #entriesWithout(ended: readonly Rule[]): readonly EntryChange[] {
    return ended.length === 0 ? [] : this.#deps.rules.entriesWithout(ended)
  }

  #refuseBeat(grant: Grant<WriteService>, key: InstanceKey): void {
    this.#deps.http.recordRefused(grant, key)
    this.#deps.cluster?.checkReady()
  }

  /** Handles a registration that changes nothing by treating it as a heartbeat. */
  #touch(
    { action, address }: Grant<WriteService>,
    existing: Instance,
  ): NamingDecision<RegistrationOutcome> {
    const ref = action.service
    if (leaseKindOf(existing) === 'beating')
      this.#deps.health.recordHeartbeat(ref, existing, address)
    else if (existing.httpRegistration) this.#deps.health.recordWaitingHeartbeat(ref, existing.key)
    if (isEphemeral(existing)) this.#deps.cluster?.rebroadcast(ref, existing.key)
    return { outcome: 'unchanged' }
  }

  /**
   * Runs `decide` and applies its changes. Ephemeral changes are committed immediately; others take
   * effect once stored. Throws `too_large` if a limit would be exceeded.
   */
  #decide<Outcome>(
    grant: Grant<WriteService>,
    kind: InstanceKind,
    decide: () => NamingDecision<Outcome>,
  ): MaybePromise<Outcome> {
    this.#deps.registry.load.checkFinished()
    const check = (step: ApplyResult): void => this.#deps.builder.check(grant.action.service, step)
    if (kind === 'persistent') {
      return writeAudited(this.#deps, grant, () => {
        const decision = decide()
        const { changes = [] } = decision
        if (changes.length > 0) check(applyChanges(this.#deps.registry.snapshot, changes))
        return decision
      })
    }
    this.#deps.cluster?.checkReady()
    const { changes = [], outcome } = decide()
    this.#deps.registry.commit(changes, check, grant)
    return outcome
  }

  #service(ref: ServiceRef): RegistryService | undefined {
    return findService(this.#deps.registry.snapshot, ref)
  }

  #find(ref: ServiceRef, key: InstanceKey): Instance | undefined {
    return this.#deps.registry.find(ref, key)
  }
}

function put<Outcome>(
  ref: ServiceRef,
  after: Instance,
  reason: PutReason,
  outcome: Outcome,
): NamingDecision<Outcome> {
  return { changes: [{ kind: 'instance_put', ref, after, reason }], outcome }
}

/** An instance that an operator has taken offline stays so, like a drained one. */
function endsWithValues(override: Rule): boolean {
  return override.isForAddress !== true && (override.isStopHook === true || !isOffline(override))
}

function isEphemeral(instance: Pick<Instance, 'kind'>): boolean {
  return instance.kind === 'ephemeral'
}

function heartbeatAccepted({ times }: Pick<Instance, 'times'>): HeartbeatOutcome {
  return { kind: 'known', intervalMs: times.intervalMs }
}
