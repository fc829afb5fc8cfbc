import type { AppliedChange } from '../../core/registry/changes.ts'
import { groupedName } from '../../core/registry/state.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { EngineClock, LogFields, Telemetry } from '../ports.ts'

const WINDOW_MS = millis(1_000)

/**
 * Counts and logs registry changes. Changes beyond the limit of a one-second window are reported
 * in one `changes_summarized` event when the window ends, because a log line adds a quarter to the
 * cost of a registration. Restored entries are not logged, since a restart restores thousands.
 */
export class ChangeLogger implements Disposable {
  readonly #telemetry: Pick<Telemetry, 'count' | 'event'>
  readonly #clock: Pick<EngineClock, 'now' | 'after'>
  readonly #linesMax: number
  #windowEnd = -Infinity
  #lines = 0
  /** The changes that were not logged, by event name, and the timer that will report them. */
  #pending: { readonly counts: Record<string, number>; readonly timer: Disposable } | undefined

  /** `linesMax` is the limit per second. With 0, every change is logged. */
  constructor(
    telemetry: Pick<Telemetry, 'count' | 'event'>,
    clock: Pick<EngineClock, 'now' | 'after'>,
    linesMax: number,
  ) {
    this.#telemetry = telemetry
    this.#clock = clock
    this.#linesMax = linesMax === 0 ? Infinity : linesMax
  }

  log(changes: readonly AppliedChange[]): void {
    const now = this.#clock.now()
    if (now >= this.#windowEnd) {
      this.#summarize()
      this.#windowEnd = now + WINDOW_MS
      this.#lines = 0
    }
    for (const change of changes) {
      const name = nameOf(change)
      this.#telemetry.count('registry_changes', name, 1)
      if (isRestored(change)) continue
      if (this.#lines++ < this.#linesMax) this.#telemetry.event('info', name, logFieldsOf(change))
      else this.#skip(name, millis(this.#windowEnd - now))
    }
  }

  [Symbol.dispose](): void {
    this.#summarize()
  }

  #skip(name: string, remainingMs: Millis): void {
    this.#pending ??= { counts: {}, timer: this.#clock.after(remainingMs, () => this.#summarize()) }
    const { counts } = this.#pending
    counts[name] = (counts[name] ?? 0) + 1
  }

  #summarize(): void {
    if (this.#pending === undefined) return
    const { counts, timer } = this.#pending
    this.#pending = undefined
    timer[Symbol.dispose]()
    this.#telemetry.event('info', 'changes_summarized', counts)
  }
}

function isRestored(change: AppliedChange): boolean {
  if (change.kind === 'service_put') return change.isRestored === true
  return 'reason' in change && change.reason === 'restored'
}

/** Returns the log event name for a change, which is also its metric label. */
function nameOf(change: AppliedChange): string {
  return 'reason' in change ? `instance_${change.reason}` : change.kind
}

function logFieldsOf(change: AppliedChange): LogFields {
  const service = { namespace: change.ref.namespace, service: groupedName(change.ref) }
  if (change.kind === 'service_put' || change.kind === 'service_removed') return service
  const { ip, port, cluster } = change.kind === 'instance_put' ? change.after : change.before
  return { ...service, ip, port, cluster }
}
