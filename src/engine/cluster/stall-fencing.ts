import { SILENT_PREFIX } from '../../core/store/member-keys.ts'
import type { MemberProcess } from '../../core/cluster/ids.ts'
import type { UnreachableProcess } from '../../core/cluster/members.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EntryConsumer, WriteFencing } from '../store/store-client.ts'
import { type StallDetector } from '../time/stall-detector.ts'
import type { EngineClock } from '../ports.ts'
import type { Membership } from './membership.ts'
import { REQUEST_WAIT_MAX_MS } from '../../core/cluster/timing.ts'

/**
 * A fencing marker records how long a member has been unreachable. It is rewritten when that
 * duration has grown by this factor.
 */
const GROWTH = 1.5
/**
 * Maximum number of fencing markers added to one durable write. Each marker invalidates the pending
 * writes of one unreachable member.
 */
const MARKERS_MAX = 5
/** Tolerance for clock drift between two hosts when detecting a stall. */
const DRIFT_MS = 250

interface FenceMarker extends Pick<UnreachableProcess, 'start' | 'sequence' | 'silentMs'> {
  readonly key: string
}

interface StallFencingDeps {
  readonly clock: Pick<EngineClock, 'now'>
  readonly stalls: Pick<StallDetector, 'reportStall'>
  readonly membership: Pick<Membership, 'unreachable' | 'reportedAt'>
  readonly self: MemberProcess
}

/**
 * Prevents stale writes by a member whose host was frozen. That member cannot detect the freeze,
 * because its clocks may have stopped too. Each member therefore has a marker key in the store,
 * which its peers update with their own writes while it is unreachable. A write succeeds only if
 * the writer's marker is unchanged.
 */
export class StallFencing implements WriteFencing, EntryConsumer<FenceMarker> {
  readonly prefix: string = SILENT_PREFIX
  readonly ownKey: string
  readonly #deps: StallFencingDeps
  readonly #markers = new Map<string, FenceMarker>()

  constructor(deps: StallFencingDeps) {
    this.#deps = deps
    this.ownKey = this.prefix + deps.self.member
  }

  next(): readonly EntryChange[] {
    const unreachable = this.#deps.membership.unreachable(REQUEST_WAIT_MAX_MS)
    return unreachable
      .map(({ member, start, sequence, silentMs }): FenceMarker => {
        return { key: this.prefix + member, start, sequence, silentMs: Math.round(silentMs) }
      })
      .filter((marker) => supersedes(marker, this.#markers.get(marker.key)))
      .slice(0, MARKERS_MAX)
      .map(({ key, start, sequence, silentMs }) => {
        return { key, value: `${start} ${sequence} ${silentMs}` }
      })
  }

  read({ key, value = '0 0 0' }: EntryChange): FenceMarker {
    const [start = NaN, sequence = NaN, silentMs = NaN] = value.split(' ').map(Number)
    if (Number.isNaN(start + sequence + silentMs)) {
      throw new CairnError('invalid_argument', `invalid fence marker: ${value}`)
    }
    return { key, start, sequence, silentMs }
  }

  apply(markers: readonly FenceMarker[]): void {
    for (const marker of markers) {
      this.#markers.set(marker.key, marker)
      if (marker.key === this.ownKey && this.#hasStalled(marker)) this.#deps.stalls.reportStall()
    }
  }

  /**
   * Returns true if a peer's marker shows that this process was frozen. The marker holds the time
   * that the peer measured since one of this member's status reports. If the local clock measured
   * less, it must have stopped.
   */
  #hasStalled({ start, sequence, silentMs }: FenceMarker): boolean {
    const { clock, membership, self } = this.#deps
    const sentAt = start === self.start ? membership.reportedAt(sequence) : undefined
    return sentAt !== undefined && silentMs - (clock.now() - sentAt) > DRIFT_MS
  }
}

function supersedes(marker: FenceMarker, before: FenceMarker | undefined): boolean {
  if (before === undefined || marker.start > before.start) return true
  if (marker.start < before.start) return false
  return marker.sequence > before.sequence || marker.silentMs > GROWTH * before.silentMs
}
