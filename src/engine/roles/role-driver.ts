import { KEEP_PRIMARY_MS } from '../../core/roles/defaults.ts'
import { millis } from '../../kernel/brand.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import type { CheckStreak } from '../../core/health/check-streak.ts'
import {
  checkTimeoutMs,
  ROLE_INTERVAL_MS,
  thresholdsOf,
  type HealthCheck,
  type ProbeResult,
} from '../../core/health/check.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import { readFailure } from '../../core/registry/check-failures.ts'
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
import { BrokenReplicas, type BrokenReplica } from '../../core/roles/broken-replicas.ts'
import { decideHealth } from '../../core/roles/decide-health.ts'
import {
  decideRoles,
  isKeptByLoginRule,
  type LoginRuleInput,
  type RoleDecision,
} from '../../core/roles/decide-roles.ts'
import type { Obstacle } from '../../core/roles/following.ts'
import {
  findMissingWrites,
  findObstacle,
  judgeMarked,
  type MissingWrites,
} from '../../core/roles/marks.ts'
import {
  updateCheckedRole,
  EXPIRY_INTERVALS,
  type RoleCandidate,
  type CheckPace,
} from '../../core/roles/checked-role.ts'
import {
  addressOf,
  distinctRivals,
  NO_RECORD,
  type Contest,
} from '../../core/roles/primary-record.ts'
import type { ReceivedResult, SharedResult } from '../../core/roles/role-messages.ts'
import { UnknownSources } from '../../core/roles/unknown-sources.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { LeaseExpiry } from '../health/lease-expiry.ts'
import type { CheckEvent } from '../health/check-results.ts'
import type { ProbeDriver } from '../health/probe-driver.ts'
import type { EnginePorts } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import type { StallDetector } from '../time/stall-detector.ts'
import type { StoreClient } from '../store/store-client.ts'
import type { PrimaryRecords } from './primary-records.ts'
import { REACH_MS, RoleExchange, type MessageOrigin } from './role-exchange.ts'
import { isSameFinding, ServiceResults } from './service-results.ts'
import { isWithdrawn, outOfDnsAt } from '../../core/routing/instance-status.ts'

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
/**
 * How soon a superseded server is checked again after its applier was first seen running. That
 * gives the applier time to meet a conflict, and delays the server's return by less than a
 * whole interval would.
 */
const SECOND_CHECK_MS = 200
/** Interval between searches for primary records without a service. */
const ORPHANS_MS = millis(60_000)

interface RoleDriverDeps extends Pick<EnginePorts, 'clock' | 'rng' | 'telemetry' | 'zones'> {
  readonly registry: Registry
  readonly durable: StoreClient
  readonly records: PrimaryRecords
  readonly health: Pick<LeaseExpiry, 'changeForCheck'>
  readonly probes: Pick<ProbeDriver, 'onResult' | 'find' | 'request'>
  readonly stalls: Pick<StallDetector, 'onStall' | 'lastStall'>
  readonly cluster: { readonly queries: ClusterQueries } | undefined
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
  readonly candidates: readonly RoleCandidate[]
  readonly intervalMs: number
}

/** A service's roles as this member decided them. */
interface RoleView extends Pick<RoleDecision, 'roles' | 'isPrimaryKept'> {
  /** When the whole view expires. It is never later than the expiry of the primary. */
  readonly until: number
}

interface RoleService {
  readonly ref: ServiceRef
  readonly id: string
  readonly replicas: BrokenReplicas
  readonly sources: UnknownSources
  tenure: Tenure
  view: RoleView | undefined
  /** The contest that any member has seen. It outlasts the claims while the store is down. */
  contest: Contest | undefined
  /** When the first of the published roles expires. */
  expiresAt: number
  /** When the service must be updated next. */
  dueAt: number
}

/**
 * Maintains the roles of the services that route by role, publishes them to the registry and
 * withdraws them when they expire. Every member checks each service, shares its results and decides
 * from those of all members. Nothing else turns checks of these instances into health.
 */
export class RoleDriver implements Disposable {
  readonly records: PrimaryRecords
  readonly #deps: RoleDriverDeps
  readonly #keepMs: number
  readonly #exchange: RoleExchange | undefined
  readonly #services = new Map<string, RoleService>()
  /** Each instance has its own check object, until the check's settings change. */
  readonly #streaks = new WeakMap<HealthCheck, CheckStreak>()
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
        onResult: (result, origin) => this.#onPeerResult(result, origin),
        onContact: () => this.#resendResults(),
      })
    deps.registry.onCommit((changes) => {
      for (const change of changes) this.#onChange(change)
    })
    deps.probes.onResult((event) => this.#onResult(event))
    deps.stalls.onStall(() => this.#onStall())
  }

  /** Returns the outcome of the peers' checks of a database under a role route. */
  outcomeOnPeers(ref: ServiceRef, key: InstanceKey): 'untried' | 'failed' | 'passed' {
    const verdict = this.#resultsOf(ref)?.peerVerdictOn(key, this.#deps.clock.now())
    if (verdict === undefined) return 'untried'
    return verdict.hasFailed ? 'failed' : 'passed'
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
    return this.#services.size > 0 && this.#services.has(serviceId(ref))
  }

  /**
   * Returns the member whose results best explain the roles of a service: the one with the most
   * passed checks, preferably this one. Returns undefined unless every member checks the service.
   */
  findBestChecker(ref: ServiceRef): MemberName | undefined {
    const results = this.#resultsOf(ref)
    const { clock, cluster } = this.#deps
    return cluster && results?.findBestChecker(cluster.queries.self, clock.now())
  }

  /**
   * Lists the former primaries that are read-only and in traffic, but do not follow the primary.
   */
  findObstacles(service: RegistryService): readonly { address: string; obstacle: Obstacle }[] {
    const tenure = this.#services.get(serviceId(service.ref))?.tenure
    const record = this.records.find(service.ref)?.record
    if (tenure === undefined || record === undefined) return []
    const { candidates } = this.#candidatesOf(service, tenure)
    return candidates.flatMap((each) => {
      // The second check follows at once, so a first sign is no problem.
      if (judgeMarked(each, record, candidates) === 'first_sign') return []
      const obstacle = findObstacle(each, record, candidates)
      return obstacle === undefined || each.isWithdrawn === true
        ? []
        : { address: each.address, obstacle }
    })
  }

  /** Lists the superseded claimants that lack transactions of the recorded primary. */
  findMissingWrites(ref: ServiceRef): readonly MissingWrites[] {
    const service = findService(this.#deps.registry.snapshot, ref)
    const tenure = this.#services.get(serviceId(ref))?.tenure
    const record = this.records.find(ref)?.record
    if (service === undefined || tenure === undefined || record === undefined) return []
    return findMissingWrites(record, this.#candidatesOf(service, tenure).candidates)
  }

  /** Lists the replicas with a role that lastingly do not follow the working primary. */
  findBrokenReplicas({ ref }: RegistryService): readonly BrokenReplica[] {
    const superseded = this.records.find(ref)?.record.superseded ?? []
    const broken = this.#services.get(serviceId(ref))?.replicas.list() ?? []
    return broken.filter(({ address }) => !superseded.includes(address))
  }

  /** Lists the addresses of the replicas whose source Cairn lastingly cannot tell. */
  findUnknownSources({ ref }: RegistryService): readonly string[] {
    return this.#services.get(serviceId(ref))?.sources.list() ?? []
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
      if (change.kind === 'instance_removed') state.tenure.results.delete(change.key)
      state.dueAt = 0
    } else if (change.kind === 'service_put' && usesRoles(change.settings)) {
      const empty = { tenure: this.#beginTenure(), view: undefined, contest: undefined }
      const added = { ref, id, ...empty, expiresAt: Number.POSITIVE_INFINITY, dueAt: 0 }
      this.#services.set(id, {
        ...added,
        replicas: new BrokenReplicas(),
        sources: new UnknownSources(),
      })
      this.#startTicker()
    }
  }

  #onRecord(ref: ServiceRef): void {
    const state = this.#services.get(serviceId(ref))
    if (state === undefined) return
    // A restore may bring back an earlier term, which must not revive a decided contest.
    if (this.#nextTermOf(ref) !== state.contest?.term) {
      state.contest = undefined
    }
    state.dueAt = 0
    this.#tickSoon()
  }

  /** A host that was suspended cannot tell how old its results are. */
  #onStall(): void {
    this.#exchange?.reset()
    for (const state of this.#services.values()) {
      state.tenure = this.#beginTenure()
      state.view = undefined
      state.dueAt = 0
    }
  }

  #onResult({ ref, key, check, result, startedAt }: CheckEvent): void {
    const state = check.reportsRole === true ? this.#services.get(serviceId(ref)) : undefined
    if (state === undefined) return
    this.#deps.stalls.lastStall()
    const { tenure } = state
    if (startedAt < tenure.startedAt) return
    const before = tenure.results.own.get(key)
    const after = updateCheckedRole(before, result, {
      startedAt,
      now: this.#deps.clock.now(),
      ...paceOf(check),
    })
    tenure.results.own.set(key, after)
    tenure.unsent.add(key)
    if (this.#isRunning && (tenure.isWaiting || !isSameFinding(before, after))) this.#onNews(state)
    this.#updateHealth(state, key, result)
  }

  #onNews(state: RoleService): void {
    const { ref } = state
    if ((findService(this.#deps.registry.snapshot, ref)?.instances.size ?? 0) > IMMEDIATE_MAX) {
      state.dueAt = 0
      return
    }
    this.#publish([state])
    this.#tickSoon()
  }

  #onPeerResult(result: ReceivedResult, origin: MessageOrigin): void {
    const { service, key, seen } = result
    const state = this.#services.get(service)
    if (state === undefined || this.#deps.probes.find(state.ref, key) === undefined) return
    const { results, isWaiting } = state.tenure
    const isChanged = results.receive(result, origin)
    if (isChanged && !isSameFinding(results.own.get(key), seen)) {
      this.#deps.probes.request(state.ref, key, { reason: 'role_change', since: seen.startedAt })
    }
    if (!this.#adoptUnstored(state, result) && !isChanged && !isWaiting) return
    state.dueAt = 0
    this.#tickSoon()
  }

  /** Adds the claims that a peer could not store to this member's. Returns true if any is new. */
  #adoptUnstored(state: RoleService, { unstored, seen }: ReceivedResult): boolean {
    if (unstored?.term !== this.#nextTermOf(state.ref)) return false
    if (seen.expiresAt <= this.#deps.clock.now()) return false
    const known =
      state.contest?.term === unstored.term ? state.contest : { ...unstored, rivals: [] }
    state.contest = { ...known, rivals: distinctRivals([...known.rivals, ...unstored.rivals]) }
    return state.contest.rivals.length > known.rivals.length
  }

  #nextTermOf(ref: ServiceRef): number {
    return (this.records.find(ref)?.record.term ?? 0) + 1
  }

  #resendResults(): void {
    for (const { tenure } of this.#services.values()) {
      for (const key of tenure.results.own.keys()) tenure.unsent.add(key)
    }
  }

  #takeUnsent({ ref, id: service, tenure, contest }: RoleService): readonly SharedResult[] {
    if (tenure.unsent.size === 0) return []
    const keys = [...tenure.unsent]
    const unstored = contest?.term === this.#nextTermOf(ref) ? contest : undefined
    tenure.unsent.clear()
    return keys.flatMap((key) => {
      const seen = tenure.results.own.get(key)
      if (seen === undefined || seen.untried !== undefined) return []
      const isHealthy = this.#deps.registry.find(ref, key)?.healthy === true
      return { service, key, seen, isHealthy, unstored }
    })
  }

  #resultsOf(ref: ServiceRef): ServiceResults | undefined {
    return this.#services.get(serviceId(ref))?.tenure.results
  }

  /** Decides and commits an instance's health. `own` is a result that has just arrived. */
  #updateHealth(
    { ref, tenure: { results } }: RoleService,
    key: InstanceKey,
    own?: ProbeResult,
  ): void {
    const { clock, registry, probes, health } = this.#deps
    const instance = registry.find(ref, key)
    if (instance === undefined || (own === undefined && instance.healthy)) return
    const check = probes.find(ref, key)?.check
    if (check === undefined) return
    const now = clock.now()
    const input = this.#ruleInputOf(ref)
    const seen = results.merge(key, input.now)
    const { streak, change } = decideHealth({
      instance,
      streak: this.#streaks.get(check) ?? { passed: 0, failed: 0 },
      thresholds: thresholdsOf(check),
      own,
      // A check that could not run must not count this member's previous result again.
      verdict:
        own?.outcome === 'untried' ? results.peerVerdictOn(key, now) : results.verdictOn(key, now),
      isKept: isKeptByLoginRule({ key, address: addressOf(instance), seen }, input),
      isHealthyOnPeer: results.ofPeers(key, now).some(({ isHealthy }) => isHealthy),
    })
    this.#streaks.set(check, streak)
    if (change === undefined) return
    const hasPassed = change.outcome === 'passed'
    const failure = hasPassed ? undefined : readFailure(change.error)
    registry.commit([health.changeForCheck(ref, instance, hasPassed, failure)])
  }

  #tickSoon(): void {
    this.#batchTimer ??= this.#deps.clock.after(BATCH_MS, () => {
      this.#batchTimer = undefined
      if (this.#isRunning) this.#tick()
    })
  }

  #tick(): void {
    this.#deps.stalls.lastStall()
    const now = this.#deps.clock.now()
    const states = [...this.#services.values()]
    this.#publish(states.filter(({ dueAt }) => dueAt <= now))
    const results = states.flatMap((state) => this.#takeUnsent(state))
    this.#exchange?.flush(results)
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

  #beginTenure(): Tenure {
    const results = new ServiceResults((peer) => this.#exchange?.reachableUntil(peer) ?? 0)
    const startedAt = this.#deps.clock.now()
    return { startedAt, results, unsent: new Set(), isInformed: false, isWaiting: true }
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
    this.#decide(state, tenure, service)
    if (state.view !== undefined && state.view.until <= soon) state.view = undefined
    const { view } = state
    const roles = view && new Map<InstanceKey, InstanceRole>()
    for (const [key, { role, until }] of view?.roles ?? []) {
      if (until <= soon) continue
      roles?.set(key, role)
      state.expiresAt = Math.min(state.expiresAt, until)
    }
    if (view !== undefined) state.expiresAt = Math.min(state.expiresAt, view.until)
    state.dueAt = Math.min(state.dueAt, state.expiresAt - MARGIN_MS)
    const isPrimaryKept = view?.isPrimaryKept === true && new Set(roles?.values()).has('primary')
    const { primary, promotedDrained } = this.records.find(ref)?.record ?? NO_RECORD
    const isPromotedDrained = promotedDrained === primary
    const isSameRule =
      isPrimaryKept === (service.isPrimaryKept === true) &&
      isPromotedDrained === (service.isPromotedDrained === true)
    return isSameRule && isSameRoles(service.roles, roles)
      ? []
      : [{ ref, roles, isPrimaryKept, isPromotedDrained }]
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
      const request = { reason: 'role_decision', since: tenure.startedAt } as const
      for (const { key } of candidates) this.#deps.probes.request(ref, key, request)
      state.dueAt = Math.min(state.dueAt, now + REACH_MS / 4)
      return
    }
    for (const { key } of candidates) this.#updateHealth(state, key)
    const { roles, isPrimaryKept, write, outdated, since } = this.#decisionOf(state, checked)
    tenure.isWaiting = outdated.length > 0
    for (const key of outdated)
      this.#deps.probes.request(ref, key, { reason: 'role_decision', since })
    if (write !== undefined) this.records.update(ref, () => this.#recordToStore(state, tenure))
    const leader = candidates.find(({ key }) => roles.get(key)?.role === 'primary')
    state.replicas.review(leader, candidates, now)
    state.sources.review(leader, this.records.find(ref)?.record ?? NO_RECORD, candidates, now)
    this.#confirmFirstSigns(state, candidates, now)
    const syncedAt = Math.min(now, this.#exchange?.syncedAt ?? now)
    const primary = roles.values().find(({ role }) => role === 'primary')
    const answerUntil = primary?.until ?? (this.#exchange ? syncedAt + NO_PRIMARY_MS : Infinity)
    const until = Math.min(syncedAt + EXPIRY_INTERVALS * intervalMs, answerUntil)
    // A confirmation of the record causes no update, so a view that has lapsed polls for it.
    if (until <= now + MARGIN_MS) state.dueAt = Math.min(state.dueAt, now + MARGIN_MS)
    state.view = { until: Math.max(until, now), roles, isPrimaryKept }
  }

  /** Brings forward the second check that a superseded server needs to lose its mark. */
  #confirmFirstSigns(state: RoleService, candidates: readonly RoleCandidate[], now: number): void {
    const { ref, tenure } = state
    const record = this.records.find(ref)?.record ?? NO_RECORD
    for (const server of candidates) {
      if (judgeMarked(server, record, candidates) !== 'first_sign') continue
      tenure.isWaiting = true
      const own = tenure.results.own.get(server.key)
      // The sign may come from a peer, for example of a release that never reports a second one.
      if (own?.isApplying !== true || own.wasApplying === true) continue
      const dueAt = own.startedAt + SECOND_CHECK_MS
      const request = { reason: 'role_change', since: dueAt } as const
      if (dueAt <= now) this.#deps.probes.request(ref, server.key, request)
      else state.dueAt = Math.min(state.dueAt, dueAt)
    }
  }

  /** Returns true if each instance has a result, and no reachable peer's result is overdue. */
  #hasAllResults({ results, startedAt }: Tenure, candidates: readonly RoleCandidate[]): boolean {
    if (candidates.some(({ seen }) => seen === undefined)) return false
    const now = this.#deps.clock.now()
    if (now >= Math.max(startedAt, this.#startedAt) + REACH_MS) return true
    return (this.#deps.cluster?.queries.others ?? []).every((peer) => {
      const isReachable = (this.#exchange?.reachableUntil(peer) ?? 0) > now
      return !isReachable || candidates.every(({ key }) => results.hasResultOf(peer, key))
    })
  }

  /** Decides again just before a write, because the results may have changed. */
  #recordToStore(state: RoleService, tenure: Tenure): RoleDecision['write'] {
    this.#deps.stalls.lastStall()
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
    const { clock } = this.#deps
    return {
      record: this.records.find(ref)?.record ?? NO_RECORD,
      now: clock.now() + MARGIN_MS,
      wall: clock.wall() + MARGIN_MS,
      keepMs: this.#keepMs,
    }
  }

  #candidatesOf({ ref, instances }: RegistryService, { results }: Tenure): CheckedInstances {
    const now = this.#deps.clock.now() + MARGIN_MS
    const candidates: RoleCandidate[] = []
    let shortestMs: number | undefined
    for (const instance of instances.list) {
      const { key } = instance
      const check = this.#deps.probes.find(ref, key)?.check
      if (check === undefined) {
        results.delete(key)
        continue
      }
      const pace = paceOf(check)
      shortestMs = Math.min(shortestMs ?? Infinity, pace.intervalMs)
      const seen = results.merge(key, now, pace)
      candidates.push({
        key,
        address: addressOf(instance),
        mergesData: check.checker.type === 'MYSQL',
        drainedAt: outOfDnsAt(instance),
        isWithdrawn: isWithdrawn(instance),
        seen,
      })
    }
    return { candidates, intervalMs: shortestMs ?? ROLE_INTERVAL_MS }
  }
}

function paceOf(check: HealthCheck): CheckPace {
  return { intervalMs: check.intervalMs ?? ROLE_INTERVAL_MS, timeoutMs: checkTimeoutMs(check) }
}

function isSameRoles(a: ServiceRoles | undefined, b: ServiceRoles | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  return a.size === b.size && a.entries().every(([key, role]) => b.get(key) === role)
}
