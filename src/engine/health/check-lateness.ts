import { millis } from '../../kernel/brand.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import type { EnginePorts } from '../ports.ts'

/** A check is late once it has waited this long for the limits. */
const LATE_MS = 2_000
/** A service stays late for this long after its last late check, so that it does not flap. */
const HOLD_MS = 30_000
const REVIEW_MS = millis(500)

type Deps = Pick<EnginePorts, 'clock' | 'telemetry'>

/** A service with a check that has been waiting for the limits since the monotonic time `since`. */
interface ServiceWait {
  readonly ref: ServiceRef
  readonly since: number
}

/** Tracks the services whose health checks this member runs late because it is overloaded. */
export class CheckLateness implements Disposable {
  readonly #deps: Deps
  readonly #findWaits: () => readonly ServiceWait[]
  readonly #listeners: ((ref: ServiceRef) => void)[] = []
  /** The late services and the end of their hold time, by service ID. */
  readonly #late = new Map<string, { readonly ref: ServiceRef; readonly until: number }>()
  /** The services that were reported since the last review, by service ID. */
  readonly #reported = new Map<string, ServiceRef>()
  #counts: ReadonlyMap<string, number> = new Map()
  #timer: Disposable | undefined

  constructor(deps: Deps, findWaits: () => readonly ServiceWait[]) {
    this.#deps = deps
    this.#findWaits = findWaits
  }

  /** The number of late services, by namespace. Namespaces without any are absent. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts
  }

  isLate(ref: ServiceRef): boolean {
    return this.#late.has(serviceId(ref))
  }

  /** Registers a listener for changes of `isLate`. It is never called during a commit. */
  onChange(listener: (ref: ServiceRef) => void): void {
    this.#listeners.push(listener)
  }

  /** Reports a service whose checks are skipped instead of waiting. */
  report(ref: ServiceRef): void {
    this.#reported.set(serviceId(ref), ref)
    this.watch()
  }

  /** Starts the periodic reviews. They stop when no check waits and no service is late. */
  watch(): void {
    this.#timer ??= this.#deps.clock.after(REVIEW_MS, () => this.#review())
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
  }

  #review(): void {
    const now = this.#deps.clock.now()
    const waits = this.#findWaits()
    for (const { ref, since } of waits) {
      if (now - since >= LATE_MS) this.#reported.set(serviceId(ref), ref)
    }
    const changed: ServiceRef[] = []
    for (const [id, ref] of this.#reported) {
      if (!this.#late.has(id)) changed.push(ref)
      this.#late.set(id, { ref, until: now + HOLD_MS })
    }
    this.#reported.clear()
    for (const [id, { ref, until }] of this.#late) {
      if (until <= now && this.#late.delete(id)) changed.push(ref)
    }
    this.#timer = undefined
    if (waits.length > 0 || this.#late.size > 0) this.watch()
    if (changed.length > 0) this.#recount()
    for (const ref of changed) for (const listener of this.#listeners) listener(ref)
  }

  /** Counts the late services, and logs the namespaces that became late or recovered. */
  #recount(): void {
    const { telemetry } = this.#deps
    const counts = new Map<string, number>()
    for (const { ref } of this.#late.values()) {
      const { namespace, group, name: service } = ref
      if (!counts.has(namespace) && !this.#counts.has(namespace)) {
        telemetry.event('warn', 'checks_late', { namespace, group, service })
      }
      counts.set(namespace, (counts.get(namespace) ?? 0) + 1)
    }
    for (const namespace of this.#counts.keys()) {
      if (!counts.has(namespace)) telemetry.event('info', 'checks_late_ended', { namespace })
    }
    this.#counts = counts
  }
}
