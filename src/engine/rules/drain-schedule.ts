import { millis, type Millis } from '../../kernel/brand.ts'
import { DRAINING_TTL, longestTtl, type AnswerPolicy } from '../../core/routing/answer-policy.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { withInstanceFields, type Drain } from '../../core/registry/instance.ts'
import {
  serviceId,
  DEFAULT_SETTINGS,
  findService,
  type RegistryService,
  type ServiceRef,
} from '../../core/registry/state.ts'
import type { Registry } from '../registry/registry.ts'
import type { EnginePorts } from '../ports.ts'
import { InstanceTimers } from '../registry/instance-timers.ts'
import type { DrainTimes } from '../../core/registry/rules/apply-rules.ts'

/**
 * Time allowed for a change to take effect in DNS, including the throttle of a large service and
 * answers that are still on their way to a resolver's cache.
 */
const PROPAGATION_MS = 1_000
/**
 * Allowance for caches that count whole seconds and may keep an entry one second beyond its TTL.
 */
const ROUNDING_MS = 1_000
/** The highest possible `dns.ttl`, in milliseconds. */
const TTL_MAX_MS = 3_600_000

/**
 * Maximum number of services whose recent TTL reduction is remembered. The oldest entry is evicted.
 */
const LOWERED_MAX = 10_000

/**
 * Removes (drains) instances from DNS answers on a predictable schedule. First the service's TTL is
 * shortened, until all answers with the old TTL have expired from caches. Then the instance is
 * omitted from answers, so it leaves all caches within the short TTL.
 */
export class DrainSchedule implements Disposable {
  readonly #ports: EnginePorts
  readonly #registry: Registry
  readonly #policy: AnswerPolicy
  /** Timers for when each draining instance is dropped from DNS answers. */
  readonly #timers: InstanceTimers
  /**
   * Services whose TTL was lowered, with the time until which answers with the old TTL may be
   * cached.
   */
  readonly #loweredTtls = new Map<string, { readonly since: Millis; readonly until: Millis }>()

  constructor(ports: EnginePorts, registry: Registry, policy: AnswerPolicy) {
    this.#ports = ports
    this.#registry = registry
    this.#policy = policy
    this.#timers = new InstanceTimers(ports.clock, (ref, key) => this.#finishDrain(ref, key))
    registry.onCommit((changes) => this.#onCommit(changes))
  }

  /** The number of draining instances that DNS still returns. */
  get drainingCount(): number {
    return this.#timers.size
  }

  /** Returns the times of a drain that begins now. DNS never returns a new, drained instance. */
  plan(ref: ServiceRef, key: InstanceKey): DrainTimes {
    const wall = this.#ports.clock.wall()
    const outAt = millis(wall + this.#cachedMs(ref))
    const clearAt = clearAfter(outAt)
    if (this.#registry.find(ref, key) !== undefined) return { phase: 'leaving', outAt, clearAt }
    // `clearAt` stays, because caches may still have an earlier instance at the address.
    return { phase: 'drained', outAt: wall, clearAt }
  }

  /**
   * Returns how long resolvers may cache the answers that a service has given in this version,
   * which a change may just have replaced.
   */
  cachedMs(service: RegistryService): number {
    return Math.max(longestTtl(service, this.#policy) * 1_000, this.#cachedMs(service.ref))
  }

  /** Returns the time that an instance needs to leave all caches, if it leaves without a drain. */
  clearsAfterMs(ttlMs: number): number {
    return ttlMs + PROPAGATION_MS + (ttlMs > 0 ? ROUNDING_MS : 0)
  }

  #onCommit(changes: readonly AppliedChange[]): void {
    for (const change of changes) {
      if (change.kind === 'instance_put') this.#schedule(change)
      else if (change.kind === 'instance_removed') {
        this.#timers.set(change.ref, change.key, undefined)
      } else if (change.kind === 'service_put') this.#onSettingsChange(change)
    }
  }

  #schedule({ ref, after, reason }: AppliedChange & { readonly kind: 'instance_put' }): void {
    const { key, drain } = after
    if (drain?.phase !== 'leaving') return this.#timers.set(ref, key, undefined)
    // `outAt` may come from a member whose clock is ahead, but no drain outlasts a new one.
    // During a start, the service's TTL may not be loaded yet.
    const latest = reason === 'restored' ? Infinity : this.plan(ref, key).outAt
    this.#timers.set(ref, key, millis(Math.min(drain.outAt, latest)))
  }

  /** Records a TTL reduction, because answers with the old TTL stay cached for a while. */
  #onSettingsChange({
    ref,
    before,
    settings,
  }: AppliedChange & { readonly kind: 'service_put' }): void {
    if (before === undefined) return
    const oldTtl = longestTtl({ ref, settings: before }, this.#policy)
    if (longestTtl({ ref, settings }, this.#policy) >= oldTtl) return
    const now = this.#ports.clock.now()
    for (const [id, { since }] of this.#loweredTtls) {
      if (now - since <= TTL_MAX_MS && this.#loweredTtls.size < LOWERED_MAX) break
      this.#loweredTtls.delete(id)
    }
    const id = serviceId(ref)
    const until = Math.max(this.#loweredTtls.get(id)?.until ?? 0, now + oldTtl * 1_000)
    this.#loweredTtls.delete(id)
    this.#loweredTtls.set(id, { since: now, until: millis(until) })
  }

  [Symbol.dispose](): void {
    this.#timers[Symbol.dispose]()
  }

  /**
   * Returns how long from now, in milliseconds, resolvers may still cache the service's current
   * answers. This is the service's TTL, or longer if the TTL was recently lowered.
   */
  #cachedMs(ref: ServiceRef): number {
    const { settings } = findService(this.#registry.snapshot, ref) ?? { settings: DEFAULT_SETTINGS }
    const oldTtlUntil = this.#loweredTtls.get(serviceId(ref))?.until ?? 0
    const ttlMs = longestTtl({ ref, settings }, this.#policy) * 1_000
    return Math.max(ttlMs, oldTtlUntil - this.#ports.clock.now())
  }

  #finishDrain(ref: ServiceRef, key: InstanceKey): void {
    const before = this.#registry.find(ref, key)
    if (before?.drain?.phase !== 'leaving') return
    const wall = this.#ports.clock.wall()
    // If a stall delayed this timer, the caches also clear later.
    const clearAt = millis(Math.max(before.drain.clearAt, clearAfter(wall)))
    const drain: Drain = { ...before.drain, phase: 'drained', clearAt }
    const after = withInstanceFields(before, { drain }, wall)
    this.#registry.commit([{ kind: 'instance_put', ref, after, reason: 'drained' }])
  }
}

/**
 * Returns the time by which a drained instance has left all DNS caches, given that it is omitted
 * from answers from `outAt` on.
 */
function clearAfter(outAt: number): Millis {
  return millis(outAt + DRAINING_TTL * 1_000 + PROPAGATION_MS + ROUNDING_MS)
}
