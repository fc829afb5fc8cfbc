import { millis, type Millis } from '../../kernel/brand.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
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
import { observe, EXPIRY_INTERVALS, type Candidate } from '../../core/roles/observation.ts'
import { addressOf, NO_RECORD, type Contest } from '../../core/roles/primary-record.ts'
import type { ReceivedResult, RoleView, SharedResult } from '../../core/roles/role-messages.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { FeatureGate } from '../cluster/feature-gate.ts'
import type { Membership } from '../cluster/membership.ts'
import type { CheckEvent, ProbeDriver } from '../health/probe-driver.ts'
import type { EnginePorts } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import type { StallDetector } from '../time/stall-detector.ts'
import type { StoreClient } from '../store/store-client.ts'
import type { PrimaryRecords } from './primary-records.ts'
import { isNewer, REACH_MS, RoleExchange, type MessageOrigin } from './role-exchange.ts'
import { isSameFinding, ServiceResults } from './service-results.ts'

/** The default time for which the login rule keeps a primary. */
export const KEEP_PRIMARY_MS: Millis = millis(3_600_000)
const TICK_MS = millis(50)
/** How long changes are collected before they are sent or published together. */
const BATCH_MS = millis(5)
/** Roles are withdrawn this long before they expire, so that the DNS table is updated in time. */
const MARGIN_MS = 100
/**
 * How long a confirmed record supports the answer that there is no primary. It is less than
 * `REACH_MS`, so a member that is cut off answers SERVFAIL before it loses its peers' results.
 */
const NO_PRIMARY_MS = 1_200
/** A decision reads every instance, so results of a larger service wait for the next tick. */
const IMMEDIATE_MAX = 32
/** Interval between searches for primary records without a service. */
const ORPHANS_MS = millis(60_000)

interface RoleDriverDeps extends Pick<EnginePorts, 'clock' | 'rng' | 'telemetry' | 'zones'> {
  readonly registry: Registry
  readonly durable: StoreClient
  readonly records: PrimaryRecords
  readonly featureGate: Pick<FeatureGate, 'supports'> | undefined
  readonly probes: Pick<
    ProbeDriver,
    'onResult' | 'find' | 'checkNow' | 'recheck' | 'markUp' | 'roles'
  >
  readonly stalls: Pick<StallDetector, 'onStall' | 'lastStall'>
  readonly cluster:
    | { readonly membership: Membership; readonly queries: ClusterQueries }
    | undefined
}

/** An uninterrupted period in which this member checks a service. */
interface Tenure {
  readonly startedAt: number
  readonly results: ServiceResults
  /** The instances whose latest results the peers have not been sent. */
  readonly unsent: Set<InstanceKey>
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
  /** Undefined while only another member checks the service. */
  tenure: Tenure | undefined
  view: RoleView | undefined
  /** The contest that this member has seen. It outlasts the claims while the store is down. */
  contest: Contest | undefined
  /** The sender of the last view that a peer supplied. */
  origin: MessageOrigin | undefined
  /** When the first of the published roles expires. */
  expiresAt: number
  /** When the service must be updated next. */
  dueAt: number
}

/**
 * Maintains the roles of the services that route by role, publishes them to the registry and
 * withdraws them when they expire. Every member checks each service, shares its results and decides
 * from those of all members. While a member is older, only a service's owner checks and decides,
 * and the others use its view. The owner always sends that view, so members may switch at any time.
 */
export class RoleDriver implements Disposable {
  readonly records: PrimaryRecords
  readonly #deps: RoleDriverDeps
  readonly #keepMs: number
  readonly #exchange: RoleExchange | undefined
  readonly #services = new Map<string, RoleService>()
  #owners: Membership['owners'] | undefined
  /** Whether every member checks the services. */
  #isShared = false
  #ticker: Disposable | undefined
  #batchTimer: Disposable | undefined
  #orphanTimer: Disposable | undefined
  #isRunning = false
  #startedAt = 0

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
        onResult: (result, origin) => this.#onPeerResult(result, origin),
        onContact: () => this.#resendResults(),
      })
    deps.registry.onCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
    deps.probes.onResult((event) => this.#onResult(event))
    deps.probes.roles = {
      isShared: (ref) => this.isShared(ref),
      isKept: (ref, key) => this.#isKept(ref, key),
      verdictOn: (ref, key) => this.#resultsOf(ref)?.verdictOn(key, deps.clock.now()),
      peerVerdictOn: (ref, key) => this.#resultsOf(ref)?.peerVerdictOn(key, deps.clock.now()),
    }
    deps.stalls.onStall(() => this.#onStall())
  }

  /** Starts deciding. Call it once the store and all instances have been loaded. */
  start(): void {
    this.#isRunning = true
    this.#startedAt = this.#deps.clock.now()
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

  /** Returns true if every member checks a service, and decides its roles and its health. */
  isShared(ref: ServiceRef): boolean {
    return this.#isShared && this.#services.size > 0 && this.#services.has(serviceId(ref))
  }

  /**
   * Returns the member whose results best explain the roles of a service: the one with the most
   * passed checks, preferably this one. Returns undefined unless every member checks the service.
   */
  findBestChecker(ref: ServiceRef): MemberName | undefined {
    const results = this.isShared(ref) ? this.#resultsOf(ref) : undefined
    const { clock, cluster } = this.#deps
    return cluster && results?.findBestChecker(cluster.queries.self, clock.now())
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
      if (change.kind === 'instance_removed') state.tenure?.results.delete(change.key)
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
    const before = tenure.results.own.get(key)
    const after = observe(before, result, { startedAt, now: this.#deps.clock.now(), intervalMs })
    tenure.results.own.set(key, after)
    tenure.unsent.add(key)
    if ((isSameFinding(before, after) && !tenure.isWaiting) || !this.#isRunning) return
    if ((findService(this.#deps.registry.snapshot, ref)?.instances.size ?? 0) > IMMEDIATE_MAX) {
      state.dueAt = 0
      return
    }
    this.#publish([state])
    this.#tickSoon()
  }

  #onPeerResult(result: ReceivedResult, origin: MessageOrigin): void {
    const { service, key, seen } = result
    const state = this.#isShared ? this.#services.get(service) : undefined
    if (state?.tenure === undefined || this.#deps.probes.find(state.ref, key) === undefined) return
    const { results, isWaiting } = state.tenure
    const isChanged = results.receive(result, origin)
    if (isChanged && !isSameFinding(results.own.get(key), seen)) {
      this.#deps.probes.recheck(state.ref, key, seen.startedAt)
    }
    if (!isChanged && !isWaiting) return
    state.dueAt = 0
    this.#tickSoon()
  }

  #resendResults(): void {
    for (const { tenure } of this.#services.values()) {
      for (const key of tenure?.results.own.keys() ?? []) tenure?.unsent.add(key)
    }
  }

  #takeUnsent({ ref, id: service, tenure }: RoleService): readonly SharedResult[] {
    if (tenure === undefined || tenure.unsent.size === 0) return []
    const keys = this.#isShared ? [...tenure.unsent] : []
    tenure.unsent.clear()
    return keys.flatMap((key) => {
      const seen = tenure.results.own.get(key)
      if (seen === undefined || seen.untried !== undefined) return []
      return { service, key, seen, isHealthy: this.#deps.registry.find(ref, key)?.healthy === true }
    })
  }

  #resultsOf(ref: ServiceRef): ServiceResults | undefined {
    return this.#services.get(serviceId(ref))?.tenure?.results
  }

  /** Returns true if the login rule keeps an instance, so that its failed checks do not count. */
  #isKept(ref: ServiceRef, key: InstanceKey): boolean {
    const input = this.#ruleInputOf(ref)
    const seen = this.#resultsOf(ref)?.merge(key, input.now, Number.POSITIVE_INFINITY)
    const instance = seen?.lockout && this.#deps.registry.find(ref, key)
    if (instance === undefined) return false
    return isKeptByLoginRule({ key, address: addressOf(instance), seen }, input)
  }

  #onView(id: string, view: RoleView, origin: MessageOrigin): void {
    const state = this.#services.get(id)
    if (state === undefined || !isNewer(origin, state.origin)) return
    if (this.#deps.cluster?.membership.ownerOf(state.ref) !== origin.member) return
    if (state.tenure?.isInformed === true) return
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
    const results = states.flatMap((state) => this.#takeUnsent(state))
    const isDeciding = states.some(({ tenure }) => tenure !== undefined)
    this.#exchange?.flush(results, isDeciding)
    if (this.#services.size > 0) return
    this.#ticker?.[Symbol.dispose]()
    this.#ticker = undefined
  }

  /** Updates services and publishes their roles. */
  #publish(states: readonly RoleService[]): void {
    const { clock, registry, zones } = this.#deps
    const changes = states.flatMap((state) => this.#update(state))
    registry.commitRoles(changes)
    for (const { ref, view, expiresAt } of states) {
      zones.confirmRoles?.(ref, view === undefined ? 0 : expiresAt - clock.now())
    }
  }

  #refreshOwners(): void {
    this.#deps.stalls.lastStall()
    const { cluster, featureGate } = this.#deps
    const owners = cluster?.membership.owners
    const isShared = cluster !== undefined && featureGate?.supports(LEVELS.V0_4) !== false
    if (owners === this.#owners && isShared === this.#isShared) return
    this.#owners = owners
    this.#isShared = isShared
    for (const state of this.#services.values()) this.#trackOwner(state)
    this.#resendResults()
  }

  #trackOwner(state: RoleService): void {
    if (!this.#isShared) state.tenure?.results.forgetPeers()
    if (!this.#isShared && !this.#isOwner(state)) state.tenure = undefined
    else if (state.tenure === undefined) {
      const results = new ServiceResults((peer) => this.#exchange?.reachableUntil(peer) ?? 0)
      const startedAt = this.#deps.clock.now()
      state.tenure = { startedAt, results, unsent: new Set(), isInformed: false, isWaiting: true }
      state.dueAt = 0
    }
  }

  #isOwner({ ref }: RoleService): boolean {
    return this.#deps.cluster?.membership.isOwner(ref) !== false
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
    const { ref } = state
    const now = this.#deps.clock.now()
    const checked = this.#candidatesOf(service, tenure)
    const { candidates, intervalMs } = checked
    const lapseAt = tenure.results.nextLapse(now + MARGIN_MS)
    state.dueAt = Math.min(now + intervalMs / 2, lapseAt - MARGIN_MS)
    tenure.isInformed ||= this.#hasAllResults(tenure, candidates)
    if (!tenure.isInformed) {
      for (const { key } of candidates) this.#deps.probes.checkNow(ref, key, tenure.startedAt)
      state.dueAt = Math.min(state.dueAt, now + REACH_MS / 4)
      // The owner's view stays until it expires or a result contradicts it.
      if (state.view === undefined || !contradicts(candidates, state.view)) return
      this.#setView(state, { ...state.view, until: now })
      return
    }
    this.#adoptHealth(ref, tenure, candidates)
    const { roles, isPrimaryKept, write, outdated, since } = this.#decisionOf(state, checked)
    tenure.isWaiting = outdated.length > 0
    for (const key of outdated) this.#deps.probes.checkNow(ref, key, since)
    if (write !== undefined) this.records.update(ref, () => this.#recordToStore(state, tenure))
    const syncedAt = Math.min(now, this.#exchange?.syncedAt ?? now)
    const primary = roles.values().find(({ role }) => role === 'primary')
    const answerUntil = primary?.until ?? (this.#isShared ? syncedAt + NO_PRIMARY_MS : Infinity)
    const until = Math.min(syncedAt + EXPIRY_INTERVALS * intervalMs, answerUntil)
    const term = this.records.find(ref)?.record.term ?? 0
    // A confirmation of the record causes no update, so a view that has lapsed polls for it.
    if (until <= now + MARGIN_MS) state.dueAt = Math.min(state.dueAt, now + MARGIN_MS)
    this.#setView(state, { term, until: Math.max(until, now), roles, isPrimaryKept })
  }

  #setView(state: RoleService, view: RoleView): void {
    state.view = view
    if (this.#isOwner(state)) this.#exchange?.send(state.id, view)
  }

  /** Returns true if each instance has a result, and no reachable peer's result is overdue. */
  #hasAllResults({ results, startedAt }: Tenure, candidates: readonly Candidate[]): boolean {
    if (candidates.some(({ seen }) => seen === undefined)) return false
    const now = this.#deps.clock.now()
    if (!this.#isShared || now >= Math.max(startedAt, this.#startedAt) + REACH_MS) return true
    return (this.#deps.cluster?.queries.others ?? []).every((peer) => {
      const isReachable = (this.#exchange?.reachableUntil(peer) ?? 0) > now
      return !isReachable || candidates.every(({ key }) => results.hasResultOf(peer, key))
    })
  }

  /**
   * Makes instances healthy that work and are healthy on a peer. A member that was stopped or cut
   * off would otherwise withhold the primary until its own next check.
   */
  #adoptHealth(ref: ServiceRef, { results }: Tenure, candidates: readonly Candidate[]): void {
    const { clock, registry, probes } = this.#deps
    const now = clock.now()
    for (const { key } of candidates) {
      if (registry.find(ref, key)?.down !== 'checks') continue
      if (!results.ofPeers(key, now).some(({ isHealthy }) => isHealthy)) continue
      const isWorking = results.verdictOn(key, now)?.hasFailed === false || this.#isKept(ref, key)
      if (isWorking) probes.markUp(ref, key)
    }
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

  #candidatesOf({ ref, instances }: RegistryService, { results }: Tenure): CheckedInstances {
    const now = this.#deps.clock.now() + MARGIN_MS
    const candidates: Candidate[] = []
    let shortestMs: number | undefined
    for (const instance of instances.list) {
      const { key } = instance
      const check = this.#deps.probes.find(ref, key)?.check
      if (check === undefined) {
        results.delete(key)
        continue
      }
      const { intervalMs = ROLE_INTERVAL_MS } = check
      shortestMs = Math.min(shortestMs ?? Infinity, intervalMs)
      const seen = results.merge(key, now, intervalMs)
      candidates.push({ key, address: addressOf(instance), seen })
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
