import { millis, type Millis } from '../../kernel/brand.ts'
import { ROLE_INTERVAL_MS } from '../../core/health/check.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import { LEVELS } from '../../core/registry/features.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { InstanceRole, RolesChange } from '../../core/registry/roles.ts'
import { usesRoles } from '../../core/registry/routing.ts'
import {
  findService,
  serviceId,
  type RegistryService,
  type ServiceRef,
  type ServiceRoles,
} from '../../core/registry/state.ts'
import {
  decideRoles,
  isKeptByLoginRule,
  type LoginRuleInput,
  type RoleDecision,
} from '../../core/roles/decide-roles.ts'
import {
  limitExpiry,
  observe,
  EXPIRY_INTERVALS,
  type Candidate,
  type Observation,
} from '../../core/roles/observation.ts'
import { addressOf, NO_RECORD, type Contest } from '../../core/roles/primary-record.ts'
import type { RoleView } from '../../core/roles/role-messages.ts'
import type { ClusterQueries } from '../distro/cluster-queries.ts'
import type { FeatureGate } from '../distro/feature-gate.ts'
import type { Membership } from '../distro/membership.ts'
import type { CheckEvent, ProbeDriver } from '../health/probe-driver.ts'
import type { EnginePorts } from '../ports.ts'
import type { Registry } from '../registry.ts'
import type { StallDetector } from '../stall-detector.ts'
import type { StoreClient } from '../store-client.ts'
import type { PrimaryRecords } from './primary-records.ts'
import { isNewer, RoleExchange, type ViewOrigin } from './role-exchange.ts'

/** The default time for which the login rule keeps a primary. */
export const KEEP_PRIMARY_MS: Millis = millis(3_600_000)
const TICK_MS = millis(50)
/** How long changes are collected before they are sent or published together. */
const BATCH_MS = millis(5)
/** Roles are withdrawn this long before they expire, so that the DNS table is updated in time. */
const MARGIN_MS = 100
/** A decision reads every instance, so results of a larger service wait for the next tick. */
const IMMEDIATE_MAX = 32
/** Interval between searches for primary records without a service. */
const ORPHANS_MS = millis(60_000)

interface RoleDriverDeps extends Pick<EnginePorts, 'clock' | 'rng' | 'telemetry' | 'zones'> {
  readonly registry: Registry
  readonly durable: StoreClient
  readonly records: PrimaryRecords
  readonly featureGate: Pick<FeatureGate, 'supports'> | undefined
  readonly probes: Pick<ProbeDriver, 'onResult' | 'find' | 'checkNow' | 'isExcused'>
  readonly stalls: Pick<StallDetector, 'onStall' | 'lastStall'>
  readonly cluster:
    | { readonly membership: Membership; readonly queries: ClusterQueries }
    | undefined
}

/** An uninterrupted period in which this member checks a service. */
interface Tenure {
  readonly startedAt: number
  readonly seen: Map<InstanceKey, Observation>
  /** True once every instance has had a result. Until then, this member decides nothing. */
  isInformed: boolean
  /** True while a decision waits for results. */
  isWaiting: boolean
}

/** The checked instances of a service and the shortest of their intervals. */
interface CheckedInstances {
  readonly candidates: readonly Candidate[]
  readonly intervalMs: number
}

interface RoleService {
  readonly ref: ServiceRef
  readonly id: string
  /** Undefined while another member owns the service. */
  tenure: Tenure | undefined
  view: RoleView | undefined
  /** The contest that this member has seen. It outlasts the claims while the store is down. */
  contest: Contest | undefined
  /** The sender of the last view that a peer supplied. */
  origin: ViewOrigin | undefined
  /** When the first of the published roles expires. */
  expiresAt: number
  /** When the service must be updated next. */
  dueAt: number
}

/**
 * Maintains the roles of the services that route by role. For a service that this member owns, it
 * decides the roles from check results and sends them to the other members. For every service, it
 * publishes the roles to the registry and withdraws them when they expire.
 */
export class RoleDriver implements Disposable {
  readonly records: PrimaryRecords
  readonly #deps: RoleDriverDeps
  readonly #keepMs: number
  readonly #exchange: RoleExchange | undefined
  readonly #services = new Map<string, RoleService>()
  #living: Membership['living'] | undefined
  #ticker: Disposable | undefined
  #batchTimer: Disposable | undefined
  #orphanTimer: Disposable | undefined
  #isRunning = false

  /** `keepMs` is the time for which the login rule keeps a primary. */
  constructor(deps: RoleDriverDeps, keepMs: number = KEEP_PRIMARY_MS) {
    this.#deps = deps
    this.#keepMs = keepMs
    this.records = deps.records
    this.records.onChange = (ref) => this.#onRecord(ref)
    this.#exchange =
      deps.cluster &&
      new RoleExchange({
        ...deps,
        queries: deps.cluster.queries,
        onView: (id, view, origin) => this.#onView(id, view, origin),
      })
    deps.registry.onCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
    deps.probes.onResult((event) => this.#onResult(event))
    deps.probes.isExcused = (ref, key) => this.#isKept(ref, key)
    deps.stalls.onStall(() => this.#onStall())
  }

  /** Starts deciding. Call it once the store and all instances have been loaded. */
  start(): void {
    this.#isRunning = true
    this.#startTicker()
    this.#orphanTimer = this.#deps.clock.every(ORPHANS_MS, () => this.records.removeOrphans())
  }

  /** Yields the services that route by role. */
  *services(): Iterable<RegistryService> {
    for (const { ref } of this.#services.values()) {
      const service = findService(this.#deps.registry.snapshot, ref)
      if (service !== undefined) yield service
    }
  }

  [Symbol.dispose](): void {
    this.#isRunning = false
    this.#ticker?.[Symbol.dispose]()
    this.#batchTimer?.[Symbol.dispose]()
    this.#orphanTimer?.[Symbol.dispose]()
  }

  #startTicker(): void {
    if (!this.#isRunning || this.#services.size === 0) return
    this.#ticker ??= this.#deps.clock.every(TICK_MS, () => this.#tick())
  }

  #onChange(change: AppliedChange): void {
    if (change.kind === 'instance_put') return
    if (change.kind !== 'service_put' && this.#services.size === 0) return
    const { ref } = change
    const id = serviceId(ref)
    const state = this.#services.get(id)
    if (state !== undefined) {
      if (change.kind === 'instance_removed') state.tenure?.seen.delete(change.key)
      state.dueAt = 0
    } else if (change.kind === 'service_put' && usesRoles(change.settings)) {
      const empty = { tenure: undefined, view: undefined, contest: undefined, origin: undefined }
      const added = { ref, id, ...empty, expiresAt: Number.POSITIVE_INFINITY, dueAt: 0 }
      this.#services.set(id, added)
      this.#trackOwner(added)
      this.#startTicker()
    }
  }

  #onRecord(ref: ServiceRef): void {
    const state = this.#services.get(serviceId(ref))
    if (state === undefined) return
    // A restore may bring back an earlier term, which must not revive a decided contest.
    if ((this.records.find(ref)?.record.term ?? 0) + 1 !== state.contest?.term) {
      state.contest = undefined
    }
    state.dueAt = 0
    this.#tickSoon()
  }

  /** A host that was suspended cannot tell how old its results are. */
  #onStall(): void {
    this.#exchange?.reset()
    for (const state of this.#services.values()) {
      state.tenure = state.view = state.origin = undefined
      state.dueAt = 0
      this.#trackOwner(state)
    }
  }

  #onResult({ ref, key, check, result, startedAt }: CheckEvent): void {
    const state = check.reportsRole === true ? this.#services.get(serviceId(ref)) : undefined
    if (state === undefined) return
    this.#refreshOwners()
    const { tenure } = state
    if (tenure === undefined || startedAt < tenure.startedAt) return
    const { intervalMs = ROLE_INTERVAL_MS } = check
    const before = tenure.seen.get(key)
    const after = observe(before, result, { startedAt, now: this.#deps.clock.now(), intervalMs })
    tenure.seen.set(key, after)
    const isChanged =
      after.role !== before?.role ||
      after.hasFailed !== before?.hasFailed ||
      after.lockout !== before?.lockout
    if (!(isChanged || tenure.isWaiting) || !this.#isRunning) return
    if ((findService(this.#deps.registry.snapshot, ref)?.instances.size ?? 0) > IMMEDIATE_MAX) {
      state.dueAt = 0
    } else if (this.#publish([state])) this.#tickSoon()
  }

  /** Returns true if the login rule keeps an instance, so that its failed checks do not count. */
  #isKept(ref: ServiceRef, key: InstanceKey): boolean {
    const seen = this.#services.get(serviceId(ref))?.tenure?.seen.get(key)
    const instance = seen?.lockout && this.#deps.registry.find(ref, key)
    if (instance === undefined) return false
    return isKeptByLoginRule({ key, address: addressOf(instance), seen }, this.#ruleInputOf(ref))
  }

  #onView(id: string, view: RoleView, origin: ViewOrigin): void {
    const state = this.#services.get(id)
    if (state === undefined || !isNewer(origin, state.origin)) return
    if (this.#deps.cluster?.membership.ownerOf(state.ref) !== origin.member) return
    state.view = view
    state.origin = origin
    state.dueAt = 0
    this.#tickSoon()
  }

  #tickSoon(): void {
    this.#batchTimer ??= this.#deps.clock.after(BATCH_MS, () => {
      this.#batchTimer = undefined
      if (this.#isRunning) this.#tick()
    })
  }

  #tick(): void {
    this.#refreshOwners()
    const now = this.#deps.clock.now()
    const states = [...this.#services.values()]
    this.#publish(states.filter(({ dueAt }) => dueAt <= now))
    this.#exchange?.flush(states.some(({ tenure }) => tenure !== undefined))
    if (this.#services.size > 0) return
    this.#ticker?.[Symbol.dispose]()
    this.#ticker = undefined
  }

  /** Updates services and publishes their roles. Returns true if any role has changed. */
  #publish(states: readonly RoleService[]): boolean {
    const { clock, registry, zones } = this.#deps
    const changes = states.flatMap((state) => this.#update(state))
    registry.commitRoles(changes)
    for (const { ref, view, expiresAt } of states) {
      zones.confirmRoles?.(ref, view === undefined ? 0 : expiresAt - clock.now())
    }
    return changes.length > 0
  }

  #refreshOwners(): void {
    this.#deps.stalls.lastStall()
    const living = this.#deps.cluster?.membership.living
    if (living === this.#living) return
    this.#living = living
    for (const state of this.#services.values()) this.#trackOwner(state)
  }

  #trackOwner(state: RoleService): void {
    const { cluster, clock } = this.#deps
    if (cluster?.membership.isOwner(state.ref) === false) state.tenure = undefined
    else if (state.tenure === undefined) {
      state.tenure = { startedAt: clock.now(), seen: new Map(), isInformed: false, isWaiting: true }
      state.dueAt = 0
    }
  }

  /** Brings a service's view up to date. Returns the change to publish, if there is one. */
  #update(state: RoleService): readonly RolesChange[] {
    const { ref, tenure } = state
    const service = findService(this.#deps.registry.snapshot, ref)
    const soon = this.#deps.clock.now() + MARGIN_MS
    state.dueAt = state.expiresAt = Number.POSITIVE_INFINITY
    if (service === undefined || !usesRoles(service.settings)) {
      this.#services.delete(state.id)
      state.view = undefined
      // Listeners learn that any conflict is over before the roles are removed.
      return [
        { ref, roles: new Map() },
        { ref, roles: undefined },
      ]
    }
    if (tenure !== undefined) this.#decide(state, tenure, service)
    if (state.view !== undefined && state.view.until <= soon) state.view = undefined
    const { view } = state
    // This member's replica of the store may know a later primary than the owner did.
    const isOverruled = (this.records.find(ref)?.record.term ?? 0) > (view?.term ?? 0)
    const roles = view && new Map<InstanceKey, InstanceRole>()
    for (const [key, { role, until }] of view?.roles ?? []) {
      if (until <= soon || (role === 'primary' && isOverruled)) continue
      roles?.set(key, role)
      state.expiresAt = Math.min(state.expiresAt, until)
    }
    if (view !== undefined) state.expiresAt = Math.min(state.expiresAt, view.until)
    state.dueAt = Math.min(state.dueAt, state.expiresAt - MARGIN_MS)
    const isPrimaryKept = view?.isPrimaryKept === true && new Set(roles?.values()).has('primary')
    const isSameRule = isPrimaryKept === (service.isPrimaryKept === true)
    return isSameRule && isSameRoles(service.roles, roles) ? [] : [{ ref, roles, isPrimaryKept }]
  }

  #decide(state: RoleService, tenure: Tenure, service: RegistryService): void {
    const { ref, id } = state
    const now = this.#deps.clock.now()
    const checked = this.#candidatesOf(service, tenure)
    const { candidates, intervalMs } = checked
    const missing = candidates.filter(({ seen }) => seen === undefined).map(({ key }) => key)
    tenure.isInformed ||= missing.length === 0
    state.dueAt = now + intervalMs / 2
    if (!tenure.isInformed) {
      for (const key of missing) this.#deps.probes.checkNow(ref, key, tenure.startedAt)
      // The former owner's view stays until it expires or a result contradicts it.
      if (state.view === undefined || !contradicts(candidates, state.view)) return
      state.view = { ...state.view, until: now }
      this.#exchange?.send(id, state.view)
      return
    }
    const { roles, isPrimaryKept, write, outdated, since } = this.#decisionOf(state, checked)
    tenure.isWaiting = outdated.length > 0
    for (const key of outdated) this.#deps.probes.checkNow(ref, key, since)
    if (write !== undefined) this.records.update(ref, () => this.#recordToStore(state, tenure))
    const syncedAt = Math.min(now, this.#exchange?.syncedAt ?? now)
    const primary = roles.values().find(({ role }) => role === 'primary')
    const until = Math.min(syncedAt + EXPIRY_INTERVALS * intervalMs, primary?.until ?? Infinity)
    const term = this.records.find(ref)?.record.term ?? 0
    state.view = { term, until: Math.max(until, now), roles, isPrimaryKept }
    this.#exchange?.send(id, state.view)
  }

  /** Decides again just before a write, because results and ownership may have changed. */
  #recordToStore(state: RoleService, tenure: Tenure): RoleDecision['write'] {
    this.#refreshOwners()
    const service = findService(this.#deps.registry.snapshot, state.ref)
    if (state.tenure !== tenure || service === undefined) return undefined
    return this.#decisionOf(state, this.#candidatesOf(service, tenure)).write
  }

  #decisionOf(state: RoleService, checked: CheckedInstances): RoleDecision {
    const { ref, contest: knownContest } = state
    const recordSince = this.records.find(ref)?.since ?? Number.NEGATIVE_INFINITY
    const decision = decideRoles({
      ...this.#ruleInputOf(ref),
      ...checked,
      recordSince,
      knownContest,
    })
    state.contest = decision.contest
    return decision
  }

  #ruleInputOf(ref: ServiceRef): LoginRuleInput {
    const { clock, featureGate } = this.#deps
    return {
      record: this.records.find(ref)?.record ?? NO_RECORD,
      now: clock.now() + MARGIN_MS,
      wall: clock.wall() + MARGIN_MS,
      keepMs: this.#keepMs,
      isUpgraded: featureGate?.supports(LEVELS.V0_4) ?? true,
    }
  }

  #candidatesOf({ ref, instances }: RegistryService, { seen }: Tenure): CheckedInstances {
    const candidates: Candidate[] = []
    let shortestMs: number | undefined
    for (const instance of instances.list) {
      const { key } = instance
      const check = this.#deps.probes.find(ref, key)?.check
      if (check === undefined) {
        seen.delete(key)
        continue
      }
      const { intervalMs = ROLE_INTERVAL_MS } = check
      shortestMs = Math.min(shortestMs ?? Infinity, intervalMs)
      const latest = seen.get(key)
      const address = addressOf(instance)
      candidates.push({ key, address, seen: latest && limitExpiry(latest, intervalMs) })
    }
    return { candidates, intervalMs: shortestMs ?? ROLE_INTERVAL_MS }
  }
}

/** Returns true if a result disagrees with a view about which instances claim to be primary. */
function contradicts(candidates: readonly Candidate[], view: RoleView): boolean {
  return candidates.some(({ key, seen }) => {
    const { role = 'replica' } = view.roles.get(key) ?? {}
    if (seen === undefined || role === 'contested') return false
    const isKept = role === 'primary' && view.isPrimaryKept && seen.lockout !== undefined
    return (seen.role === 'primary' || isKept) !== (role !== 'replica')
  })
}

function isSameRoles(a: ServiceRoles | undefined, b: ServiceRoles | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  return a.size === b.size && a.entries().every(([key, role]) => b.get(key) === role)
}
