import {
  wireRecordLength,
  MESSAGE_LENGTH,
  VERSION_BYTES,
  type DistroMessage,
  type UnchangedRecord,
  type WireRecord,
} from '../../core/distro/messages.ts'
import { isSameVersion } from '../../core/distro/record.ts'
import { recordPosition, RECORD_POSITIONS } from '../../core/distro/replicas.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import type { DistroRecords } from './records.ts'
import type { Membership } from '../cluster/membership.ts'
import type { EngineClock, Peers } from '../ports.ts'
import { millis } from '../../kernel/brand.ts'
import {
  LOAD_RETRY_MS,
  LOAD_GRACE_MS,
  LOAD_TIMEOUT_MS,
  STALE_RECORD_MS,
} from '../../core/cluster/timing.ts'
import type { LoadResult } from '../../core/cluster/member-state.ts'

/**
 * Number of times that stalls make an unfinished load begin again. After that, it continues, so
 * that an overloaded member still becomes ready.
 */
const RESTARTS_MAX = 1
/** Maximum number of known versions in one page request. */
const KNOWN_MAX = 2_000

type PageRequest = Extract<DistroMessage, { readonly kind: 'load' }>
type Page = Extract<DistroMessage, { readonly kind: 'page' }>

export interface SnapshotLoaderDeps {
  readonly peers: Peers
  readonly clock: EngineClock
  readonly records: DistroRecords
  readonly membership: Membership
  readonly send: (to: MemberName, message: DistroMessage) => void
  readonly done: (result: LoadResult) => void
}

/** Loads all Distro records from all peers page by page, at startup and after a long stall. */
export class SnapshotLoader {
  readonly #deps: SnapshotLoaderDeps
  /** The position of the next page to request from each peer. */
  readonly #cursors = new Map<MemberName, number>()
  /** What has held for all of a peer's pages so far. A peer can become synced between two pages. */
  readonly #senders = new Map<MemberName, Pick<Page, 'isSynced' | 'hasHeartbeats'>>()
  #id = 0
  #restarts = 0
  #startedAt = 0
  /** When a peer that has further pages last sent one. */
  #progressAt = 0
  /** The peers whose replies are awaited. The others may be down. */
  #awaited: readonly MemberName[] = []
  /** When a fully synced peer finished sending its records. */
  #completeAt: number | undefined
  #hasLiveness = false
  #timer: Disposable | undefined

  constructor(deps: SnapshotLoaderDeps) {
    this.#deps = deps
  }

  get isLoading(): boolean {
    return this.#timer !== undefined
  }

  /**
   * Whether a peer's updates count although loading continues. They do once the peer has sent a
   * page: whatever it queued during a stall has arrived before that page. A load that continues
   * after repeated stalls also takes queued updates, and therefore counts as partial.
   */
  takesUpdatesFrom(name: MemberName): boolean {
    return (this.#cursors.get(name) ?? 0) > 0
  }

  get #isBetweenPages(): boolean {
    return this.#cursors.values().some((next) => next > 0 && next < RECORD_POSITIONS)
  }

  /**
   * Starts loading from all peers. `awaited` lists the peers expected to be alive; loading waits
   * longer for their replies than for the others. See `RESTARTS_MAX` for an unfinished load.
   */
  start(awaited: readonly MemberName[]): void {
    const now = this.#deps.clock.now()
    const isUnderWay =
      this.isLoading && this.#isBetweenPages && now - this.#progressAt < STALE_RECORD_MS
    this.#restarts = isUnderWay ? this.#restarts + 1 : 0
    this.stop()
    this.#startedAt = this.#progressAt = now
    this.#awaited = awaited
    this.#completeAt = undefined
    this.#hasLiveness = false
    if (this.#restarts > RESTARTS_MAX) {
      // The earlier pages may be outdated, so the load counts as partial.
      for (const name of this.#senders.keys()) {
        this.#senders.set(name, { isSynced: false, hasHeartbeats: false })
      }
    } else {
      this.#id++
      this.#cursors.clear()
      this.#senders.clear()
    }
    this.#timer = this.#deps.clock.every(millis(LOAD_RETRY_MS), () => this.#requestPages())
    this.#requestPages()
  }

  stop(): void {
    this.#timer?.[Symbol.dispose]()
    this.#timer = undefined
  }

  /** Repeats the current page request after a reconnect, because it may have been lost. */
  onConnect(name: MemberName): void {
    const next = this.#cursors.get(name) ?? RECORD_POSITIONS
    if (this.isLoading && next < RECORD_POSITIONS) this.#requestPage(name, next)
  }

  onPage(from: MemberName, page: Page): void {
    if (!this.isLoading || page.id !== this.#id || this.#cursors.get(from) !== page.from) return
    this.#deps.membership.recordContact(from, page.start)
    const source = page.isSynced ? 'whole' : 'part'
    this.#deps.records.accept(page.records, source)
    this.#deps.records.confirm(page.unchanged ?? [], source)
    this.#cursors.set(from, page.next)
    const before = this.#senders.get(from) ?? page
    const isSynced = before.isSynced && page.isSynced
    const hasHeartbeats = before.hasHeartbeats && page.hasHeartbeats
    this.#senders.set(from, { isSynced, hasHeartbeats })
    if (page.next < RECORD_POSITIONS) {
      this.#progressAt = this.#deps.clock.now()
      this.#requestPage(from, page.next)
    } else {
      if (isSynced) this.#completeAt ??= this.#deps.clock.now()
      this.#hasLiveness ||= hasHeartbeats
      this.#finishIfDone()
    }
  }

  /**
   * Builds the page of records starting at position `from`, as many as fit in one message. Of a
   * record whose version the requester knows, the page has only the age.
   */
  static buildPage(
    records: DistroRecords,
    { id, from, known }: PageRequest,
    sender: Pick<Page, 'start' | 'isSynced' | 'hasHeartbeats'>,
  ): Page {
    const versions = new Map(known?.versions.map((version) => [version.name, version]))
    const page: WireRecord[] = []
    const unchanged: UnchangedRecord[] = []
    let next = known?.until ?? RECORD_POSITIONS
    let length = 0
    for (const replica of records.replicas.from(from)) {
      const { name } = replica
      if (recordPosition(name) >= next) break
      // A fully synced sender vouches for its records, so it omits unconfirmed ones.
      if (sender.isSynced && records.stale.isUnconfirmed(name)) continue
      const isKnown = isSameVersion(replica, versions.get(name))
      const record = isKnown ? records.unchangedRecordOf(replica) : records.recordOf(replica)
      if (record === undefined) continue
      const isFirst = length === 0
      length += 'value' in record ? wireRecordLength(record) : VERSION_BYTES
      if (length > MESSAGE_LENGTH && !isFirst) {
        next = recordPosition(name)
        break
      }
      if ('value' in record) page.push(record)
      else unchanged.push(record)
    }
    return { kind: 'page', id, from, next, ...sender, records: page, unchanged: known && unchanged }
  }

  #requestPages(): void {
    for (const name of this.#deps.peers.others) {
      const next = this.#cursors.get(name) ?? 0
      this.#cursors.set(name, next)
      if (next < RECORD_POSITIONS) this.#requestPage(name, next)
    }
    this.#finishIfDone()
  }

  #requestPage(name: MemberName, from: number): void {
    const replicas = Iterator.from(this.#deps.records.replicas.from(from))
    const versions = replicas.take(KNOWN_MAX + 1).toArray()
    const [beyond] = versions.splice(KNOWN_MAX)
    const until = beyond === undefined ? RECORD_POSITIONS : recordPosition(beyond.name)
    this.#deps.send(name, { kind: 'load', id: this.#id, from, known: { until, versions } })
  }

  #finishIfDone(): void {
    const now = this.#deps.clock.now()
    const hasSentAll = (name: MemberName): boolean => this.#cursors.get(name) === RECORD_POSITIONS
    const isComplete = this.#deps.peers.others.every(hasSentAll)
    const isEnough = this.#completeAt !== undefined || this.#awaited.every(hasSentAll)
    const enoughAt = isEnough ? (this.#completeAt ?? this.#startedAt) + LOAD_GRACE_MS : Infinity
    if (!isComplete && now < Math.min(enoughAt, this.#startedAt + LOAD_TIMEOUT_MS)) return
    if (this.#isBetweenPages && now < this.#progressAt + LOAD_TIMEOUT_MS) return
    this.stop()
    // The only member of a cluster has all records.
    const hasAll = this.#completeAt !== undefined || this.#deps.peers.others.length === 0
    this.#deps.done({ isComplete: hasAll, hasLiveness: this.#hasLiveness })
  }
}
