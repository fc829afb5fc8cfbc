import { parseIpAddress } from '../../kernel/address.ts'
import { CheckLog } from '../../core/health/check-log.ts'
import { healthCheckOf, isSameCheck, type ProbeResult } from '../../core/health/check.ts'
import { NO_FALLS, type Falls } from '../../core/health/falls.ts'
import { NO_LOAD_SIGNS, type LoadSigns } from '../../core/health/overload.ts'
import type { ScheduledProbe } from '../../core/health/probe-schedule.ts'
import type { HangUp } from '../../core/health/restart.ts'
import { restartedState, UNDECIDED, type CheckState } from '../../core/health/check-verdict.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { usesRoles } from '../../core/registry/routing.ts'
import {
  serviceId,
  DEFAULT_SETTINGS,
  findService,
  type ServiceRef,
  type ServiceSettings,
} from '../../core/registry/state.ts'
import { listTrafficSharers } from '../../core/routing/traffic-sharers.ts'
import type { Registry } from '../registry/registry.ts'

/** An instance under active health checking, with its check state. */
export interface ProbeTarget extends ScheduledProbe {
  readonly ref: ServiceRef
  readonly key: InstanceKey
  readonly isImported: boolean
  readonly log: CheckLog
  /** Number of checks that this member has started since it became responsible for the target. */
  started: number
  state: CheckState
  /** Whether a member is known to have resolved the instance's host name. */
  hasResolved: boolean
  /** Whether this member's latest check got no response from the application. */
  isUnreached: boolean
  /** When the latest check started. */
  startedAt: number
  /** When the latest check started whose result has been counted. */
  countedAt: number
  /** Whether the latest check that ran took at least half of its timeout. */
  wasSlow: boolean
  /** Number of consecutive checks that no member could run. */
  skipped: number
  /** Number of consecutive checks that failed while those of another member passed. */
  overruled: number
  /** True if the next check was moved forward to confirm a result. */
  isConfirming: boolean
  /** True if the peers have been silent since the latest failed check, as in a partition. */
  isUnwitnessed: boolean
  /** When this member's checks have lately made the instance unhealthy. */
  falls: Falls
  /** The latest end of the held connection, while it may be part of a restart. */
  hangUp: HangUp | undefined
  loadSigns: LoadSigns
  /** When the instance stopped responding to checks. Undefined if it responded to the last one. */
  unresponsiveSince: number | undefined
  /** The instance's current health in the registry. */
  isHealthy: boolean
  /**
   * Whether the instance has ever responded to a check. Timeouts of an instance that never
   * responded are no evidence that this server has lost its network.
   */
  wasReached: boolean
}

type TargetStatus = Pick<ProbeTarget, 'isHealthy' | 'wasReached' | 'hasResolved'>

/** Why a target is updated: a restart, changed service settings, or anything else. */
type SyncCause = 'restored' | 'settings' | 'other'

type InstanceRef = Pick<ProbeTarget, 'ref' | 'key'>

/**
 * Returns true if the remote registry from which an instance was imported does not currently
 * confirm that instance.
 */
export type UnverifiedPredicate = (ref: ServiceRef, imported: Instance) => boolean

interface TargetOptions {
  readonly isEnabled: boolean
  readonly isUnverified: UnverifiedPredicate
}

/**
 * Maintains the set of instances to health-check, and their check settings, from registry changes.
 */
export class CheckTargets {
  readonly #registry: Registry
  readonly #isEnabled: boolean
  readonly #isUnverified: UnverifiedPredicate
  readonly #onAdded: (target: ProbeTarget, isChanged: boolean) => void
  readonly #targets = new Map<string, ProbeTarget>()
  readonly #released: InstanceRef[] = []
  readonly #certificates = new Map<ProbeTarget, number>()

  /**
   * `onAdded` is called for each new target, including an instance whose check settings have
   * changed (`isChanged`).
   */
  constructor(
    registry: Registry,
    { isEnabled, isUnverified }: TargetOptions,
    onAdded: (target: ProbeTarget, isChanged: boolean) => void,
  ) {
    this.#registry = registry
    this.#isEnabled = isEnabled
    this.#isUnverified = isUnverified
    this.#onAdded = onAdded
    registry.onCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
  }

  get size(): number {
    return this.#targets.size
  }

  all(): IteratorObject<ProbeTarget> {
    return this.#targets.values()
  }

  find(ref: ServiceRef, key: InstanceKey): ProbeTarget | undefined {
    return this.#targets.get(idOf(ref, key))
  }

  /** Returns the targets of the instances that share their traffic with a target's instance. */
  besides({ ref, key }: InstanceRef): readonly ProbeTarget[] {
    const service = findService(this.#registry.snapshot, ref)
    if (service === undefined) return []
    return listTrafficSharers(service, key).flatMap((other) => this.find(ref, other.key) ?? [])
  }

  /** The wall-clock expiry of the last certificate of each target that this member checks. */
  get certificates(): ReadonlyMap<Pick<ProbeTarget, 'ref'>, number> {
    return this.#certificates
  }

  /** Records a result's certificate. A failure without one leaves the last certificate in place. */
  recordCertificate(target: ProbeTarget, { outcome, certificateExpiresAt }: ProbeResult): void {
    if (certificateExpiresAt !== undefined) this.#certificates.set(target, certificateExpiresAt)
    else if (outcome === 'passed') this.#certificates.delete(target)
  }

  get hasReleased(): boolean {
    return this.#released.length > 0
  }

  /**
   * Returns and clears the list of ephemeral instances whose health checks were removed while the
   * checks had them marked down. The caller must clear that mark, so that heartbeats decide their
   * health again. The list also has the pending instances that have no check to wait for.
   */
  drainReleased(): readonly InstanceRef[] {
    return this.#released.splice(0)
  }

  /**
   * Recomputes which of a service's instances are checked. Needed for imported instances, which are
   * checked only while their remote registry does not confirm them.
   */
  refresh(ref: ServiceRef): void {
    this.#syncService(ref, 'other')
  }

  /** Discards this member's findings about a target that a peer checks. */
  leaveToPeer(target: ProbeTarget, now: number): void {
    this.#certificates.delete(target)
    target.state = UNDECIDED
    target.started = target.skipped = target.overruled = 0
    target.unresponsiveSince = undefined
    target.countedAt = now
    // The peer has either reached the target or will mark it unhealthy.
    target.wasReached = true
  }

  /** Begins a target's first checks again, and discards those that are running. */
  restart(before: ProbeTarget, keepsFailures: boolean = false): void {
    const failed = keepsFailures ? before.state.streak.failed : 0
    const target = { ...before, started: 0, state: restartedState(before.isHealthy, failed) }
    this.#remove(before.ref, before.key)
    this.#targets.set(idOf(before.ref, before.key), target)
    this.#onAdded(target, false)
  }

  #onChange(change: AppliedChange): void {
    const { ref } = change
    if (change.kind === 'service_put') {
      if (hasSameChecks(change.before, change.settings)) return
      this.#syncService(ref, change.isRestored === true ? 'restored' : 'settings')
    } else if (change.kind === 'instance_removed') this.#remove(ref, change.key)
    else if (change.kind === 'instance_put') {
      this.#syncInstance(ref, change.after, change.reason === 'restored' ? 'restored' : 'other')
      const passed =
        change.reason === 'checks_passed' ? this.find(ref, change.after.key) : undefined
      if (passed !== undefined) passed.hasResolved = true
    }
  }

  #syncService(ref: ServiceRef, cause: SyncCause): void {
    const service = findService(this.#registry.snapshot, ref)
    for (const instance of service?.instances.list ?? []) {
      this.#syncInstance(ref, instance, cause)
    }
  }

  /**
   * Adds, updates or removes an instance's check target. An instance restored from disk is treated
   * as having responded before, so its timeouts count as evidence that
   * this server has lost its network.
   */
  #syncInstance(ref: ServiceRef, instance: Instance, cause: SyncCause): void {
    const { key, kind, down, healthy: isHealthy } = instance
    const settings = findService(this.#registry.snapshot, ref)?.settings ?? DEFAULT_SETTINGS
    const isUnverified = instance.copiedFrom !== undefined && this.#isUnverified(ref, instance)
    const check = this.#isEnabled ? healthCheckOf(instance, settings, isUnverified) : undefined
    if (check === undefined) {
      this.#remove(ref, key)
      // A verified import gets its health from its remote registry.
      const isReleased = instance.copiedFrom === undefined || isUnverified
      const needsRelease = kind === 'ephemeral' || instance.pending === true
      if (down === 'checks' && needsRelease && isReleased) this.#released.push({ ref, key })
      return
    }
    const existing = this.find(ref, key)
    if (existing !== undefined && isSameCheck(existing.check, check)) {
      existing.isHealthy = isHealthy
    } else {
      const wasReached = existing?.wasReached ?? cause === 'restored'
      this.#remove(ref, key)
      const isImported = instance.copiedFrom !== undefined
      const status = { isHealthy, wasReached, hasResolved: existing?.hasResolved ?? false }
      const target = this.#add({ ref, key, check, isImported }, status)
      this.#onAdded(target, existing !== undefined || cause === 'settings')
    }
  }

  #add(
    fields: Pick<ProbeTarget, 'ref' | 'key' | 'check' | 'isImported'>,
    status: TargetStatus,
  ): ProbeTarget {
    const target: ProbeTarget = {
      ...fields,
      ...status,
      countedAt: Number.NEGATIVE_INFINITY,
      unresponsiveSince: undefined,
      state: UNDECIDED,
      log: new CheckLog(),
      started: 0,
      isUnreached: false,
      startedAt: Number.NEGATIVE_INFINITY,
      wasSlow: false,
      skipped: 0,
      overruled: 0,
      isConfirming: false,
      isUnwitnessed: false,
      falls: NO_FALLS,
      hangUp: undefined,
      loadSigns: NO_LOAD_SIGNS,
      dueAt: 0,
      slot: undefined,
      isCancelled: false,
    }
    this.#targets.set(idOf(fields.ref, fields.key), target)
    return target
  }

  #remove(ref: ServiceRef, key: InstanceKey): void {
    if (this.#targets.size === 0) return
    const id = idOf(ref, key)
    const target = this.#targets.get(id)
    if (target === undefined) return
    target.isCancelled = true
    this.#targets.delete(id)
    this.#certificates.delete(target)
  }
}

/**
 * Returns false for a database, which all members check, and for an import, which only this one
 * can.
 */
export function followsOwner({ isImported, check }: ProbeTarget): boolean {
  return !isImported && check.reportsRole !== true
}

/** Returns true for a host name that this member never tried. */
export function hasUntriedName({ startedAt, check }: ProbeTarget): boolean {
  if (startedAt > Number.NEGATIVE_INFINITY) return false
  return parseIpAddress(check.ip) === undefined
}

function hasSameChecks(before: ServiceSettings | undefined, after: ServiceSettings): boolean {
  if (before?.clusters !== after.clusters || before.check !== after.check) return false
  return usesRoles(before) === usesRoles(after)
}

function idOf(ref: ServiceRef, key: InstanceKey): string {
  return `${serviceId(ref)}\n${key}`
}
