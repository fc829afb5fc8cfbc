import {
  wireRecordLength,
  MESSAGE_LENGTH,
  type DistroMessage,
  type WireRecord,
} from '../../core/distro/messages.ts'
import { recordPosition, RECORD_POSITIONS } from '../../core/distro/replicas.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import type { SnapshotLoadResult } from './sync-state.ts'
import type { DistroRecords } from './records.ts'
import type { Membership } from './membership.ts'
import type { EngineClock, Peers } from '../ports.ts'
import { millis } from '../../kernel/brand.ts'

/** Interval at which unanswered page requests are repeated. */
const RETRY_MS = 1_000
/**
 * How long to wait for slow peers once enough records have been loaded. Loading has enough when one
 * fully synced peer, or every peer believed alive, has sent all its records.
 */
const GRACE_MS = 1_000
/**
 * Time after which loading ends with the records received so far, if no fully synced peer has
 * replied.
 */
const LOAD_TIMEOUT_MS = 10_000

type Page = Extract<DistroMessage, { readonly kind: 'page' }>

export interface SnapshotLoaderDeps {
  readonly peers: Peers
  readonly clock: EngineClock
  readonly records: DistroRecords
  readonly membership: Membership
  readonly send: (to: MemberName, message: DistroMessage) => void
  readonly done: (result: SnapshotLoadResult) => void
}

/** Loads all Distro records from all peers page by page, at startup and after a long stall. */
export class SnapshotLoader {
  readonly #deps: SnapshotLoaderDeps
  /** The position of the next page to request from each peer. */
  readonly #cursors = new Map<MemberName, number>()
  #id = 0
  #startedAt = 0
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
   * Starts loading from all peers. `awaited` lists the peers expected to be alive; loading waits
   * longer for their replies than for the others.
   */
  start(awaited: readonly MemberName[]): void {
    this.stop()
    this.#id++
    this.#startedAt = this.#deps.clock.now()
    this.#awaited = awaited
    this.#completeAt = undefined
    this.#hasLiveness = false
    this.#cursors.clear()
    this.#timer = this.#deps.clock.every(millis(RETRY_MS), () => this.#requestPages())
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
    this.#deps.records.accept(page.records, page.isSynced ? 'whole' : 'part')
    this.#cursors.set(from, page.next)
    if (page.next < RECORD_POSITIONS) this.#requestPage(from, page.next)
    else {
      if (page.isSynced) this.#completeAt ??= this.#deps.clock.now()
      this.#hasLiveness ||= page.hasHeartbeats
      this.#finishIfDone()
    }
  }

  /** Builds the page of records starting at position `from`, as many as fit in one message. */
  static buildPage(
    records: DistroRecords,
    { id, from }: { readonly id: number; readonly from: number },
    sender: Pick<Page, 'start' | 'isSynced' | 'hasHeartbeats'>,
  ): Page {
    const page: WireRecord[] = []
    let length = 0
    for (const replica of records.replicas.from(from)) {
      // A fully synced sender vouches for its records, so it omits unconfirmed ones.
      const isUnconfirmed = sender.isSynced && records.stale.isUnconfirmed(replica.name)
      const record = isUnconfirmed ? undefined : records.recordOf(replica)
      if (record === undefined) continue
      length += wireRecordLength(record)
      if (length > MESSAGE_LENGTH && page.length > 0) {
        return {
          kind: 'page',
          id,
          from,
          next: recordPosition(replica.name),
          ...sender,
          records: page,
        }
      }
      page.push(record)
    }
    return { kind: 'page', id, from, next: RECORD_POSITIONS, ...sender, records: page }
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
    this.#deps.send(name, { kind: 'load', id: this.#id, from })
  }

  #finishIfDone(): void {
    const now = this.#deps.clock.now()
    const hasSentAll = (name: MemberName): boolean => this.#cursors.get(name) === RECORD_POSITIONS
    const isComplete = this.#deps.peers.others.every(hasSentAll)
    const isEnough = this.#completeAt !== undefined || this.#awaited.every(hasSentAll)
    const enoughAt = isEnough ? (this.#completeAt ?? this.#startedAt) + GRACE_MS : Infinity
    if (!isComplete && now < Math.min(enoughAt, this.#startedAt + LOAD_TIMEOUT_MS)) return
    this.stop()
    // The only member of a cluster has all records.
    const hasAll = this.#completeAt !== undefined || this.#deps.peers.others.length === 0
    this.#deps.done({ isComplete: hasAll, hasLiveness: this.#hasLiveness })
  }
}
