import type { MemberName, MemberProcess } from './ids.ts'
import { SUSPECT_MS, DEAD_MS, SIGHTING_AGE_MAX_MS } from './timing.ts'

/**
 * Size of the deduplication window for report sequence numbers. Reports older than the window are
 * dropped.
 */
const WINDOW = 16
const ENDED_MAX = 8

export type MemberLiveness = 'alive' | 'suspect' | 'dead'

interface PeerState {
  /** Identifies the member's current process. Increases with each restart. */
  start: number
  /** Highest report sequence number received from the current process. */
  last: number
  readonly received: Set<number>
  /** Monotonic time at which the member's last report or reply arrived, directly or relayed. */
  at: number
  /**
   * Maps the `start` number of each of the member's earlier processes to the time at which that
   * process was last seen.
   */
  readonly ended: Map<number, number>
  /**
   * Maps the `start` number of each of the member's processes to the latest time at which another
   * member saw that process.
   */
  readonly reported: Map<number, number>
}

/** A member's process and the time since it was last seen. */
export interface Sighting extends MemberProcess {
  readonly silentMs: number
}

/** An unreachable process, with the sequence number of the last report received from it. */
export interface UnreachableProcess extends Sighting {
  readonly sequence: number
}

export interface MemberView {
  readonly name: MemberName
  readonly state: MemberLiveness
  /** Milliseconds since the member was last seen. 0 for the local member. */
  readonly silentMs: number
}

/**
 * Failure detector that tracks which cluster members are alive, based on their periodic reports.
 */
export class FailureDetector {
  readonly #self: MemberName
  readonly #peers = new Map<MemberName, PeerState>()
  /** The latest members that were removed. Their clients' timeouts count from the last contact. */
  readonly #removed = new Map<MemberName, PeerState>()

  constructor(self: MemberName) {
    this.#self = self
  }

  /** Sets the configured peers. A new peer counts as just seen. */
  setPeers(names: readonly MemberName[], now: number): void {
    for (const [name, peer] of this.#peers) {
      if (names.includes(name)) continue
      this.#peers.delete(name)
      setNewest(this.#removed, name, peer)
    }
    for (const name of names) {
      if (!this.#peers.has(name)) {
        const history = { received: new Set<number>(), ended: new Map(), reported: new Map() }
        this.#peers.set(name, { start: 0, last: 0, at: now, ...history })
      }
    }
  }

  /**
   * Records a member's report. Returns false if it is a duplicate, too old, or from a previous
   * process.
   */
  recordReport(name: MemberName, start: number, sequence: number, now: number): boolean {
    const peer = this.#peers.get(name)
    if (peer === undefined) return false
    // After ten seconds without contact, a lower start number means that the clock was set back.
    if (start < peer.start && now - peer.at < DEAD_MS) return false
    switchProcess(peer, start)
    if (peer.received.has(sequence) || sequence <= peer.last - WINDOW) return false
    peer.received.add(sequence)
    peer.received.delete(sequence - WINDOW)
    peer.last = Math.max(peer.last, sequence)
    peer.at = now
    return true
  }

  /** Records that a member replied to a request, which proves that it is alive. */
  recordReply(name: MemberName, start: number, now: number): void {
    const peer = this.#peers.get(name)
    if (peer === undefined || start < peer.start) return
    switchProcess(peer, start)
    peer.at = now
  }

  /**
   * Records when another member last saw a peer process. That may be more recent than this member's
   * own contact, for example during a network partition.
   */
  recordSighting({ member, start, silentMs }: Sighting, now: number): void {
    const peer = this.#peers.get(member)
    const at = now - silentMs
    if (peer === undefined || at <= (peer.reported.get(start) ?? -Infinity)) return
    setNewest(peer.reported, start, at)
  }

  /**
   * Returns the peer processes that this member had contact with, and the time since each contact.
   * Omits contacts reported by other members, because those reports would otherwise circulate
   * forever.
   */
  sightings(now: number): readonly Sighting[] {
    return [...this.#peers].flatMap(([member, { start, at, ended }]) =>
      [...ended, [start, at] as const]
        .map(([of, seenAt]) => ({ member, start: of, silentMs: now - seenAt }))
        .filter((sighting) => sighting.start > 0 && sighting.silentMs < SIGHTING_AGE_MAX_MS),
    )
  }

  /** Returns the ms since any member last saw the given process, or Infinity if none has. */
  timeSinceSeen(name: MemberName, start: number, now: number): number {
    const peer = this.#peers.get(name) ?? this.#removed.get(name)
    return now - lastSeenAt(peer, start)
  }

  /** Returns true if the given process was replaced, or if all members suspect it. */
  isLost(name: MemberName, start: number, now: number): boolean {
    const isReplaced = (this.#peers.get(name)?.start ?? Infinity) > start
    return isReplaced || this.timeSinceSeen(name, start, now) >= SUSPECT_MS
  }

  /**
   * Returns the peer processes that no cluster member has seen for at least `forMs`. In each
   * result, `silentMs` is the time since this member's own last contact.
   */
  unreachableFor(forMs: number, now: number): readonly UnreachableProcess[] {
    return [...this.#peers].flatMap(([member, { start, last: sequence, at }]) => {
      if (this.timeSinceSeen(member, start, now) < forMs) return []
      return [{ member, start, sequence, silentMs: now - at }]
    })
  }

  /** Returns the state of all configured members, sorted by name. */
  view(now: number): readonly MemberView[] {
    const others = [...this.#peers].map(([name, { at }]): MemberView => {
      const silentMs = now - at
      return { name, state: livenessAfter(silentMs), silentMs }
    })
    const self: MemberView = { name: this.#self, state: 'alive', silentMs: 0 }
    return [...others, self].toSorted((a, b) => (a.name < b.name ? -1 : 1))
  }
}

/** Returns the liveness of a member that was last seen `silentMs` ago. */
export function livenessAfter(silentMs: number): MemberLiveness {
  if (silentMs < SUSPECT_MS) return 'alive'
  return silentMs < DEAD_MS ? 'suspect' : 'dead'
}

function lastSeenAt(peer: PeerState | undefined, start: number): number {
  const at = peer?.start === start ? peer.at : peer?.ended.get(start)
  return Math.max(at ?? -Infinity, peer?.reported.get(start) ?? -Infinity)
}

/**
 * Records that a peer now runs the process identified by `start`. If the process is new, clears the
 * report sequence numbers received from the previous one.
 */
function switchProcess(peer: PeerState, start: number): void {
  if (start === peer.start) return
  setNewest(peer.ended, peer.start, peer.at)
  peer.start = start
  peer.last = 0
  peer.received.clear()
}

/** Sets an entry, and keeps only the `ENDED_MAX` most recent ones. */
function setNewest<Key, Value>(entries: Map<Key, Value>, key: Key, value: Value): void {
  entries.delete(key)
  entries.set(key, value)
  const [oldest] = entries.keys()
  if (entries.size > ENDED_MAX && oldest !== undefined) entries.delete(oldest)
}
