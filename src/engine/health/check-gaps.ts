import { millis } from '../../kernel/brand.ts'
import { FORBIDDEN, type Finding } from '../../core/health/opinions.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { groupedName, serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { addressOf } from '../../core/roles/primary-record.ts'
import type { EnginePorts } from '../ports.ts'
import type { CheckLateness } from './check-lateness.ts'
import type { ProbeTarget } from './check-targets.ts'

const REVIEW_MS = millis(1_000)
/** How long a peer's list is believed. Each review repeats the list. */
const REPORT_MS = 5 * REVIEW_MS
/** Consecutive checks that no member could run, after which an instance is unchecked or late. */
const SKIPS_MAX = 3
/** Consecutive failures of an instance that passes elsewhere, after which they are reported. */
const OVERRULED_MAX = 5
/** The errors of checks that the prober skips because it, or the instance's host, is overloaded. */
const OVERLOAD_ERRORS: ReadonlySet<string> = new Set(['busy', 'too_many_on_host'])

/**
 * - `unchecked`: no member can run the check.
 * - `overruled`: the member's checks keep failing, while those of another member pass.
 * - `seconded`: the member fails too when it repeats the checks of an overruled member.
 * - `busy`: the latest check timed out, but did not count, because the service is overloaded.
 */
export const GAP_KINDS = ['unchecked', 'overruled', 'seconded', 'busy'] as const

export interface CheckGap {
  readonly kind: (typeof GAP_KINDS)[number]
  readonly member: string
  readonly target: ProbeTarget
  readonly error: string
}

interface UncheckedService {
  readonly ref: ServiceRef
  readonly keys: Set<InstanceKey>
}

interface Deps extends Pick<EnginePorts, 'clock' | 'telemetry' | 'peers'> {
  readonly lateness: Pick<CheckLateness, 'report'>
  /** Returns true if this member runs the target's scheduled checks. */
  readonly isChecking: (target: ProbeTarget) => boolean
  readonly share: (gaps: readonly CheckGap[]) => void
}

/** Tracks the instances that some or all members lastingly cannot check, and the busy ones. */
export class CheckGaps implements Disposable {
  readonly #deps: Deps
  readonly #own = new Map<ProbeTarget, CheckGap>()
  readonly #ofPeers = new Map<
    string,
    { readonly gaps: readonly CheckGap[]; readonly until: number }
  >()
  readonly #listeners: ((ref: ServiceRef) => void)[] = []
  #all: readonly CheckGap[] = []
  #unchecked: ReadonlyMap<string, UncheckedService> = new Map()
  #timer: Disposable | undefined

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** The gaps of all members, as of the last review. */
  get all(): readonly CheckGap[] {
    return this.#all
  }

  get #self(): string {
    return this.#deps.peers?.self ?? ''
  }

  hasUnchecked(ref: ServiceRef): boolean {
    return this.#unchecked.size > 0 && this.#unchecked.has(serviceId(ref))
  }

  isUnchecked(ref: ServiceRef, key: InstanceKey): boolean {
    return this.#unchecked.size > 0 && this.#unchecked.get(serviceId(ref))?.keys.has(key) === true
  }

  /** Registers a listener for changes of `hasUnchecked`. */
  onChange(listener: (ref: ServiceRef) => void): void {
    this.#listeners.push(listener)
  }

  /** Records this member's finding in a scheduled check, and the outcome among all members. */
  record(target: ProbeTarget, { outcome, error }: Finding, verdict: Finding['outcome']): void {
    const isMissed = outcome !== 'passed' && error !== FORBIDDEN
    target.skipped = isMissed && verdict === 'untried' ? target.skipped + 1 : 0
    target.overruled = outcome !== 'passed' && verdict === 'passed' ? target.overruled + 1 : 0
    if (target.overruled === OVERRULED_MAX) {
      const names = { namespace: target.ref.namespace, service: groupedName(target.ref) }
      const fields = { ...names, instance: addressOf(target.check), error }
      this.#deps.telemetry.event('warn', 'check_overruled', fields)
    }
    const isLasting = isMissed && (target.skipped >= SKIPS_MAX || target.overruled >= OVERRULED_MAX)
    if (!isLasting) this.#own.delete(target)
    else if (OVERLOAD_ERRORS.has(error)) this.#deps.lateness.report(target.ref)
    else {
      const kind = verdict === 'passed' ? 'overruled' : 'unchecked'
      this.#own.set(target, { kind, member: this.#self, target, error })
      this.#watch()
    }
  }

  /** Records that the result which `record` has just been given does not count. */
  recordBusy(target: ProbeTarget, { error }: Finding): void {
    this.#own.set(target, { kind: 'busy', member: this.#self, target, error })
    this.#watch()
  }

  /** Replaces the gaps that a peer has reported. */
  receive(member: string, gaps: readonly CheckGap[]): void {
    this.#ofPeers.set(member, { gaps, until: this.#deps.clock.now() + REPORT_MS })
    this.#watch()
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
  }

  #watch(): void {
    this.#timer ??= this.#deps.clock.after(REVIEW_MS, () => this.#review())
  }

  #review(): void {
    const { clock, isChecking, share } = this.#deps
    for (const target of this.#own.keys()) {
      if (target.isCancelled || !isChecking(target)) this.#own.delete(target)
    }
    for (const [peer, { until }] of this.#ofPeers)
      if (until <= clock.now()) this.#ofPeers.delete(peer)
    const ofPeers = [...this.#ofPeers.values()].flatMap(({ gaps }) => gaps)
    const seconded = ofPeers
      .filter(
        ({ kind, target }) => kind === 'overruled' && target.isUnreached && !isChecking(target),
      )
      .map(({ target }): CheckGap => ({ kind: 'seconded', member: this.#self, target, error: '' }))
    const own = [...this.#own.values(), ...seconded]
    if (own.length > 0) share(own)
    this.#all = [...own, ...ofPeers]
    const before = this.#unchecked
    this.#unchecked = groupUnchecked(this.#all)
    for (const [id, { ref }] of [...before, ...this.#unchecked]) {
      if (before.has(id) !== this.#unchecked.has(id))
        for (const listener of this.#listeners) listener(ref)
    }
    this.#timer = undefined
    if (this.#all.length > 0) this.#watch()
  }
}

function groupUnchecked(gaps: readonly CheckGap[]): ReadonlyMap<string, UncheckedService> {
  const services = new Map<string, UncheckedService>()
  for (const { target } of gaps.filter(({ kind }) => kind === 'unchecked')) {
    const id = serviceId(target.ref)
    const service = services.get(id) ?? { ref: target.ref, keys: new Set<InstanceKey>() }
    service.keys.add(target.key)
    services.set(id, service)
  }
  return services
}
