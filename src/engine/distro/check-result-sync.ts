import { recordIdOf, type RecordId } from '../../core/distro/ids.ts'
import {
  DOWN,
  MESSAGE_LENGTH,
  UNKNOWN,
  UP,
  type ReportedCheck,
  type DistroMessage,
} from '../../core/distro/messages.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import { contactOf, knowsLiveness } from '../../core/cluster/member-state.ts'
import { DEAD_MS, STABLE_MS } from '../../core/cluster/timing.ts'
import type { RegistryChange, AppliedChange } from '../../core/registry/changes.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { instanceRecordKey, readInstanceKey } from '../../core/registry/storage-format.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { ProbeDriver } from '../health/probe-driver.ts'
import { INTERNAL_WRITE, type StoreClient } from '../store/store-client.ts'
import type { DistroDeps } from './record-ages.ts'
import type { DistroRecords } from './records.ts'

export interface CheckResultDeps extends DistroDeps {
  readonly probes: Pick<
    ProbeDriver,
    'undecided' | 'isUndecided' | 'restart' | 'restartAll' | 'releaseForeign'
  >
  readonly durable: Pick<StoreClient, 'afterSync'>
}

interface InstanceRef {
  readonly ref: ServiceRef
  readonly key: InstanceKey
}

interface DownInstance extends InstanceRef {
  /**
   * The instance's numeric record ID. If the report of unhealthy instances is split into n
   * messages, the instance goes into message `name % n`.
   */
  readonly name: RecordId
  /** When a check or a peer last reported the failure. Undefined if it is only known from disk. */
  reportedAt: number | undefined
  /** The last peer that has listed the instance as its service's owner. */
  listedBy?: MemberName
}

/** Messages of this length are small, so the page that is sent after them cannot overtake them. */
const LOAD_MESSAGE_LENGTH = 12_000
/** Leaves room in the send queue. Further failures arrive with their owners' reports. */
const LOAD_MESSAGES_MAX = 100
/**
 * A member with more undecided instances lists only failures, which implies nothing of the rest.
 */
const UNDECIDED_MAX = 1_000

type CheckResultMessage = Extract<DistroMessage, { readonly kind: 'found' }>

type DeferredResult = ReportedCheck & Pick<CheckResultMessage, 'origin' | 'at'>

/**
 * Replicates health check results between cluster members. The member that owns a service checks
 * its instances and sends each change immediately. It also periodically sends the full list of
 * unhealthy instances, which makes up for lost messages. A starting or returning member gets the
 * known failures from its peers, because its own results are missing or outdated.
 */
export class CheckResultSync {
  readonly #deps: CheckResultDeps
  readonly #records: DistroRecords
  /**
   * Instances that failed their checks, and persistent instances that have not been checked yet.
   */
  readonly #down = new Map<string, DownInstance>()
  readonly #changed = new Map<string, InstanceRef>()
  /** The latest result of each instance that peers have sent during this member's load. */
  readonly #deferred = new Map<string, DeferredResult>()
  /** The peers that have been sent the known failures over their current connection. */
  readonly #informed = new Set<MemberName>()
  /**
   * For each peer, the timestamp of its latest check report and the indexes of that report's
   * messages received so far.
   */
  readonly #lastReports = new Map<
    MemberName,
    { readonly at: number; readonly parts: Set<number> }
  >()
  /** The `undisturbedSince` for which the checks have been restarted. */
  #returnedAt: number
  /** From a minority until this member is stable: when it last heard a majority before. */
  #cutOffAt = Number.POSITIVE_INFINITY
  /** The owners for which the checks of other members' services have been discarded. */
  #owners: readonly MemberName[] | undefined
  /** When the last successful read barrier started. */
  #syncedAt = Number.NEGATIVE_INFINITY
  #isSyncing = false
  /**
   * Until when the lists of each peer that was dead are ignored. A peer that knows of its absence
   * sends none that early, but one whose clocks were frozen must first hear of the failures.
   */
  readonly #ignoredUntil = new Map<MemberName, number>()
  /** Whether this member owns a service, for each list of owners. */
  readonly #owned = new WeakMap<readonly MemberName[], WeakMap<ServiceRef, boolean>>()

  constructor(deps: CheckResultDeps, records: DistroRecords) {
    this.#deps = deps
    this.#records = records
    this.#returnedAt = deps.state.current.undisturbedSince
    deps.membership.onLivenessChange((peer, isAlive) => {
      const hasReturned = isAlive && deps.state.may('speak_for_cluster')
      if (hasReturned) this.#ignoredUntil.set(peer, deps.clock.now() + STABLE_MS)
    })
  }

  /** Treats a return from a stall or a minority like a start. Call it after counting the peers. */
  review(): void {
    const { state, probes, membership, clock } = this.#deps
    const silentMs = membership.majoritySilentMs
    if (silentMs >= DEAD_MS) this.#cutOffAt = Math.min(this.#cutOffAt, clock.now() - silentMs)
    else if (state.may('speak_for_cluster')) this.#cutOffAt = Number.POSITIVE_INFINITY
    if (this.#owners !== membership.owners) probes.releaseForeign()
    this.#owners = membership.owners
    if (this.#returnedAt !== state.current.undisturbedSince) {
      this.#returnedAt = state.current.undisturbedSince
      this.#changed.clear()
      // An unfit member is an owner only if no member is fit. If each of its stalls ended the
      // streaks of failures, a failed instance could stay for ever.
      const hasStalled = this.#returnedAt === state.current.resumedAt
      probes.restartAll({ keepsFailures: hasStalled && !state.may('own_services') })
    }
    if (this.#syncedAt < this.#returnedAt && !this.#isSyncing) void this.#sync()
  }

  /**
   * Waits for the instances that were stored in this member's absence, which a list must not omit.
   */
  async #sync(): Promise<void> {
    const startedAt = this.#deps.clock.now()
    this.#isSyncing = true
    try {
      await this.#deps.durable.afterSync(INTERNAL_WRITE, () => true)
      this.#syncedAt = startedAt
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
    } finally {
      this.#isSyncing = false
    }
  }

  /** Tracks a committed change. Returns true if it is a check result that must be sent to peers. */
  onChange(change: AppliedChange): boolean {
    if (change.kind === 'instance_removed') {
      if (this.#down.size > 0) this.#down.delete(instanceRecordKey(change.ref, change.key))
      return false
    }
    if (change.kind !== 'instance_put') return false
    const { ref, after, reason, origin } = change
    const isCheckResult = reason === 'checks_failed' || reason === 'checks_passed'
    const isDown = stateOf(after) !== UP
    if (!isCheckResult && !isDown && this.#down.size === 0) return false
    const path = instanceRecordKey(ref, after.key)
    const target = { ref, key: after.key }
    const known = this.#down.get(path)
    const reportedAt = isCheckResult ? this.#deps.clock.now() : known?.reportedAt
    if (isDown)
      this.#down.set(path, { ...known, ...target, name: recordIdOf(ref, after.key), reportedAt })
    else this.#down.delete(path)
    if (!isCheckResult || origin === 'member') return false
    this.#changed.set(path, target)
    return true
  }

  /** Removes the pending changes and returns them as size-limited messages. */
  drainChanges(): readonly CheckResultMessage[] {
    const results = [...this.#changed].flatMap(([path, target]) => this.#resultsFor(path, target))
    this.#changed.clear()
    if (results.length === 0) return []
    const stamp = { ...this.#stamp(), owners: this.#deps.membership.owners }
    const messages = countMessages(results.map(({ path }) => path))
    return Array.from({ length: messages }, (_, part) => {
      const batch = results.filter((_result, i) => i % messages === part)
      return { kind: 'found', ...stamp, part, parts: 0, found: batch }
    })
  }

  /**
   * Yields messages that together list all unhealthy instances of the services that this member
   * owns. An omitted instance counts as healthy, so those that its checks have not decided are
   * listed as unknown. After a change of owners, the list has the failures of all services: a
   * peer may still attribute other services to this member, and a returning owner adopts the
   * failures.
   */
  *fullReport(): Iterable<CheckResultMessage> {
    const { state, probes, clock } = this.#deps
    if (!state.may('speak_for_cluster') && !this.#ownsWhileUnfit) return
    const hasNewOwners = !state.may('trust_owners')
    const undecided = Iterator.from(probes.undecided())
      .filter(({ ref }) => this.#isOwner(ref))
      .take(UNDECIDED_MAX + 1)
      .toArray()
    const isComplete = undecided.length <= UNDECIDED_MAX && this.#syncedAt >= this.#returnedAt
    const listed = new Map<string, readonly [name: RecordId, result: ReportedCheck]>()
    // A member that was absent, and has found no majority's results, knows less than its peers.
    const isPresumedUp = knowsLiveness(state.current, clock.now())
    for (const { ref, key } of isComplete ? undecided : []) {
      const path = instanceRecordKey(ref, key)
      // The next loop replaces the entries of the instances that this member regards as unhealthy.
      listed.set(path, [recordIdOf(ref, key), { ...unknownResult(path), isPresumedUp }])
    }
    for (const [path, target] of this.#down) {
      if (!hasNewOwners && !this.#isOwner(target.ref)) continue
      const [result = unknownResult(path)] = this.#isCurrent(target)
        ? this.#resultsFor(path, target)
        : []
      listed.set(path, [target.name, result])
    }
    const parts = countMessages(listed.keys())
    const found = Array.from({ length: parts }, (): ReportedCheck[] => [])
    for (const [name, result] of listed.values()) found[name % parts]?.push(result)
    const stamp = this.#stamp()
    const { owners } = this.#deps.membership
    for (const [part, batch] of found.entries()) {
      yield { kind: 'found', ...stamp, part, parts: isComplete ? parts : 0, found: batch, owners }
    }
  }

  /** Whether no member is fit. If all keep stalling, none of them ever has a stable majority. */
  get #ownsWhileUnfit(): boolean {
    const { state, membership, self, clock } = this.#deps
    const isOwner = !state.may('own_services') && membership.owners.includes(self.member)
    return isOwner && contactOf(state.current, clock.now()) === 'regaining'
  }

  #isOwner(ref: ServiceRef): boolean {
    const { membership } = this.#deps
    const owned = this.#owned.getOrInsertComputed(membership.owners, () => new WeakMap())
    return owned.getOrInsertComputed(ref, () => membership.isOwner(ref))
  }

  /**
   * Returns the failed checks of all services, for a peer that begins to load. Returns nothing
   * without a stable majority, because the failures may then be this member's own.
   */
  failuresFor(peer: MemberName): readonly CheckResultMessage[] {
    if (this.#informed.has(peer) || !this.#deps.state.may('speak_for_cluster')) return []
    const batches: ReportedCheck[][] = []
    let length = Infinity
    for (const [path, target] of this.#down) {
      const [result] = this.#resultsFor(path, target)
      if (result?.state !== DOWN || !this.#isCurrent(target)) continue
      const resultLength = path.length + (result.failure?.length ?? 0) + RESULT_OVERHEAD
      if (length + resultLength > LOAD_MESSAGE_LENGTH) {
        if (batches.length === LOAD_MESSAGES_MAX) break
        batches.push([])
        length = 0
      }
      batches.at(-1)?.push(result)
      length += resultLength
    }
    if (batches.length === 0) return []
    this.#informed.add(peer)
    const { origin, at } = this.#stamp()
    return batches.map((found, part) => ({ kind: 'found', origin, at, part, parts: 0, found }))
  }

  /** Records a new connection, whose peer may have restarted or lost messages. */
  onConnect(peer: MemberName): void {
    this.#informed.delete(peer)
  }

  /** Returns false if the instance may have recovered while this member was down or cut off. */
  #isCurrent({ ref, key, reportedAt = -Infinity }: DownInstance): boolean {
    const { state, probes } = this.#deps
    if (reportedAt >= state.current.undisturbedSince) return true
    return this.#isOwner(ref) && !probes.isUndecided(ref, key)
  }

  /** Keeps a result during the first load, because its instance may follow in a later page. */
  defer({ origin, at, found }: CheckResultMessage): void {
    for (const result of found) {
      const last = this.#deferred.get(result.path)
      // A small message can overtake a large one.
      if (result.state === UNKNOWN || (last?.origin === origin && last.at > at)) continue
      this.#deferred.set(result.path, { ...result, origin, at })
    }
  }

  get #isStarting(): boolean {
    return this.#deps.state.current.loadCause === 'start'
  }

  /**
   * Applies the results that arrived during the load, whichever peer sent them, because the owners
   * have changed since. This member's own unsent results take precedence.
   */
  applyDeferred(): void {
    if (!this.#isStarting) this.#deferred.clear()
    const changes: RegistryChange[] = []
    for (const { path, stamp, state, failure } of this.#deferred.values()) {
      const target = readInstanceKey(path)
      const isOutdated = this.#changed.has(path) || this.#versionOf(target) > stamp
      if (isOutdated || this.#deps.isCheckedByAll(target.ref)) continue
      changes.push(...this.#changeTo(state, target, failure))
    }
    this.#deferred.clear()
    this.#deps.registry.commit(changes)
  }

  #stamp(): Pick<CheckResultMessage, 'origin' | 'at'> {
    return { origin: this.#deps.self.member, at: this.#records.makeVersion() }
  }

  /**
   * Applies health check results received from a peer. Results count for the services that the
   * peer owns, according to this member. Returns false for a duplicate or outdated message.
   */
  apply(message: CheckResultMessage): boolean {
    if (!this.#acceptIfNew(message)) return false
    const { origin, found, part, parts } = message
    // A loading member does not count its peers, so its own list of owners may be outdated.
    const owners = this.#deps.state.may('serve') ? undefined : message.owners
    const isSenders = (ref: ServiceRef): boolean =>
      this.#deps.membership.ownerOf(ref, owners) === origin && !this.#deps.isCheckedByAll(ref)
    if (parts > 0 && this.#deps.clock.now() < (this.#ignoredUntil.get(origin) ?? 0)) return true
    const changes: RegistryChange[] = []
    const reported = new Set<string>()
    for (const { path, stamp, state, failure, isPresumedUp } of found) {
      // The entry then counts as omitted, which revives the instance.
      if (isPresumedUp === true && this.#isFromCut(path)) continue
      const { ref, key } = readInstanceKey(path)
      reported.add(path)
      if (state === UNKNOWN || this.#versionOf({ ref, key }) > stamp) continue
      if (!isSenders(ref)) {
        const isNews = state === DOWN && !this.#down.has(path)
        if (isNews) changes.push(...this.#onForeignFailure({ ref, key }, failure))
        continue
      }
      const known = state === DOWN ? this.#down.get(path) : undefined
      if (known !== undefined) known.reportedAt = this.#deps.clock.now()
      changes.push(...this.#changeTo(state, { ref, key }, failure))
    }
    for (const [path, target] of parts > 0 ? this.#down : []) {
      const isOmitted = target.name % parts === part && !reported.has(path)
      if (!isOmitted || !isSenders(target.ref)) continue
      // The owner may not know a pending instance. `PendingRecords` repairs a lost first success.
      if (this.#records.instanceOf(target)?.pending === true) continue
      if (this.#awaitsTakeover(target)) continue
      if (this.#covers(message, target.ref)) changes.push(...this.#changeTo(UP, target))
    }
    this.#deps.registry.commit(changes)
    for (const path of reported) {
      const target = this.#down.get(path)
      if (target === undefined || target.listedBy === origin) continue
      if (isSenders(target.ref)) target.listedBy = origin
    }
    return true
  }

  /**
   * Returns true for a failure that was last reported while this member was cut off. The cut may be
   * its only cause, so the owner's view takes precedence even before the owner's checks decide.
   */
  #isFromCut(path: string): boolean {
    const { reportedAt = Number.NEGATIVE_INFINITY } = this.#down.get(path) ?? {}
    return reportedAt > this.#cutOffAt && reportedAt < this.#deps.state.current.undisturbedSince
  }

  /**
   * Returns true if the sender of a list regards a service as its own, or is too old to say so.
   * Members notice a change of owners at different times.
   */
  #covers({ origin, owners }: CheckResultMessage, ref: ServiceRef): boolean {
    return owners === undefined || this.#deps.membership.ownerOf(ref, owners) === origin
  }

  /**
   * Returns true if the owner that listed an instance has gone, and its successor may omit the
   * instance only because it has not noticed that yet, or has missed the instance or its failure.
   */
  #awaitsTakeover({ listedBy }: DownInstance): boolean {
    const { state, membership } = this.#deps
    if (listedBy === undefined || state.may('trust_owners')) return false
    return !membership.owners.includes(listedBy)
  }

  /**
   * Handles a peer's failure in a service that this member owns. A returning member adopts the
   * failure. Any other checks again, because its peers may have taken it for dead.
   */
  #onForeignFailure(target: InstanceRef, failure: string | undefined): readonly RegistryChange[] {
    const { state, probes, isCheckedByAll } = this.#deps
    if (!this.#isOwner(target.ref) || isCheckedByAll(target.ref)) return []
    if (probes.isUndecided(target.ref, target.key)) {
      return state.may('speak_for_cluster') ? [] : this.#changeTo(DOWN, target, failure)
    }
    probes.restart(target)
    return []
  }

  #acceptIfNew({ origin, at, part }: CheckResultMessage): boolean {
    const last = this.#lastReports.get(origin)
    if (last !== undefined && (at < last.at || (at === last.at && last.parts.has(part))))
      return false
    if (last?.at === at) last.parts.add(part)
    else this.#lastReports.set(origin, { at, parts: new Set([part]) })
    this.#records.catchUp(at)
    return true
  }

  #resultsFor(path: string, target: InstanceRef): readonly ReportedCheck[] {
    const instance = this.#records.instanceOf(target)
    if (instance === undefined) return []
    return [
      { path, stamp: this.#versionOf(target), state: stateOf(instance), failure: instance.failure },
    ]
  }

  /** Returns the instance's current version. Results for an older version are ignored. */
  #versionOf(target: InstanceRef): number {
    const instance = this.#records.instanceOf(target)
    if (instance?.kind === 'persistent') return instance.healthSaid ?? 0
    return this.#records.find(target.ref, target.key)?.at ?? 0
  }

  #changeTo(
    state: ReportedCheck['state'],
    { ref, key }: InstanceRef,
    failure?: string,
  ): readonly RegistryChange[] {
    const before = this.#records.instanceOf({ ref, key })
    if (before === undefined || before.down === 'operator') return []
    if (
      stateOf(before) === state &&
      (state === UP || failure === undefined || failure === before.failure)
    )
      return []
    const change = this.#deps.health.changeForCheck(ref, before, state === UP, failure)
    return [{ ...change, origin: 'member' }]
  }
}

function unknownResult(path: string): ReportedCheck {
  return { path, stamp: 0, state: UNKNOWN, failure: undefined }
}

/**
 * Returns how many messages are needed to send the check results of these instances, if spread
 * evenly. Each path is an instance's record key.
 */
function countMessages(paths: Iterable<string>): number {
  let length = 0
  for (const path of paths) length += path.length + RESULT_OVERHEAD
  return Math.floor(length / MESSAGE_LENGTH) + 1
}

/** Encoded size in bytes of one check result with its reason, excluding the instance's key. */
const RESULT_OVERHEAD = 40

function stateOf({ kind, healthy, down, copiedFrom }: Instance): ReportedCheck['state'] {
  if (copiedFrom !== undefined) return UP
  if (down === 'checks') return DOWN
  return kind === 'persistent' && !healthy && down === undefined ? UNKNOWN : UP
}
