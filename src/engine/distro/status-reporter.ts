/**
 * Status reports make hash-sharded expiry possible. A heartbeat may reach any member, but the
 * service's owner (`ownerOf`) expires the instance. Each member therefore reports the heartbeats
 * that it has received, and its expiry decisions as an owner. Reports also show who is alive.
 */
import { recordIdOf, type RecordId } from '../../core/distro/ids.ts'
import type {
  FitnessReport,
  ReportedHeartbeat,
  StatusReport,
  ExpiryDecision,
} from '../../core/distro/messages.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { DistroDeps } from './record-ages.ts'
import type { DistroRecords } from './records.ts'
import { HEARTBEAT_REPEATS } from '../../core/cluster/timing.ts'

/**
 * Maximum numbers of heartbeats and of expiry decisions per status report. They limit a report to
 * about 200 KB, or 650 KB with long member names.
 */
const HEARTBEATS_MAX = 25_000
const DECISIONS_MAX = 8_000

/** Builds the status reports that this member broadcasts every two seconds. */
export class StatusReporter {
  readonly #deps: Pick<DistroDeps, 'clock' | 'health' | 'membership' | 'self'>
  readonly #records: DistroRecords
  /** When this member last read a heartbeat for each instance. */
  readonly #heartbeats = new Map<RecordId, number>()
  /** How long those heartbeats had waited that were read late. */
  readonly #lateMs = new Map<RecordId, number>()
  /** When the latest `HEARTBEAT_REPEATS` reports were sent, oldest first. */
  readonly #reportTimes: number[] = Array.from({ length: HEARTBEAT_REPEATS }, () => -Infinity)
  #sequence = 0

  constructor(
    deps: Pick<DistroDeps, 'clock' | 'health' | 'membership' | 'self'>,
    records: DistroRecords,
  ) {
    this.#deps = deps
    this.#records = records
  }

  recordHeartbeat(ref: ServiceRef, key: InstanceKey, ageMs = 0): void {
    const id = recordIdOf(ref, key)
    const now = this.#deps.clock.now()
    const knownAt = ageMs > 0 ? this.#heartbeats.get(id) : undefined
    if (knownAt !== undefined && knownAt - (this.#lateMs.get(id) ?? 0) >= now - ageMs) return
    this.#heartbeats.set(id, now)
    if (ageMs > 0) this.#lateMs.set(id, ageMs)
    else if (this.#lateMs.size > 0) this.#lateMs.delete(id)
  }

  /** Yields the next status report, split into several if it is too large. */
  *next(decisions: readonly ExpiryDecision[], fitness: FitnessReport): Iterable<StatusReport> {
    const heartbeats = this.#recentHeartbeats()
    const { self, membership, health } = this.#deps
    const head = {
      kind: 'report',
      origin: self.member,
      start: self.start,
      latest: this.#records.latest,
      members: membership.sightings,
      fitness,
      ...health.hearings.report(),
    } as const
    const count = Math.max(1, heartbeats.length / HEARTBEATS_MAX, decisions.length / DECISIONS_MAX)
    for (let i = 0; i < count; i++) {
      const sequence = ++this.#sequence
      membership.recordSentReport(sequence)
      yield {
        ...head,
        sequence,
        heartbeats: heartbeats.slice(i * HEARTBEATS_MAX, (i + 1) * HEARTBEATS_MAX),
        decisions: decisions.slice(i * DECISIONS_MAX, (i + 1) * DECISIONS_MAX),
      }
    }
  }

  #recentHeartbeats(): readonly ReportedHeartbeat[] {
    const now = this.#deps.clock.now()
    const heartbeats: ReportedHeartbeat[] = []
    const reportedUntil = this.#reportTimes.shift() ?? -Infinity
    this.#reportTimes.push(now)
    for (const [name, at] of this.#heartbeats) {
      if (at >= reportedUntil)
        heartbeats.push({ name, ageMs: now - at + (this.#lateMs.get(name) ?? 0) })
      else {
        this.#heartbeats.delete(name)
        this.#lateMs.delete(name)
      }
    }
    return heartbeats
  }
}
