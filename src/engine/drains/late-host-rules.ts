import type { AppliedChange } from '../../core/registry/changes.ts'
import { drainsOf, HOST_MARK, withoutDrains } from '../../core/registry/drain-marks.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { withInstanceFields, type Instance } from '../../core/registry/instance.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EngineClock } from '../ports.ts'
import { INTERNAL_WRITE } from '../store/store-client.ts'
import type { HostRules } from './host-rules.ts'
import type { NamingDeps } from '../naming/naming.ts'

/** The registrations of this period share one read of the store. */
const BATCH_MS = millis(1_000)

interface Deps extends Pick<NamingDeps, 'registry' | 'durable' | 'drains' | 'builder' | 'cluster'> {
  readonly hostRules: Pick<HostRules, 'find'>
  readonly clock: Pick<EngineClock, 'after' | 'wall'>
}

interface NewInstance {
  readonly ref: ServiceRef
  readonly key: InstanceKey
  readonly hadRule: boolean
}

/**
 * An ephemeral registration does not wait for the store, so a member that is cut off or behind
 * applies outdated host rules. This class judges each such instance again once the member has all
 * writes that preceded the registration. It also drains an older instance that a drain has missed,
 * because only a member that was cut off still had the instance, and one whose drain a registration
 * has erased because 0.7.0 stored the drain without a version.
 */
export class LateHostRules implements Disposable {
  readonly #deps: Deps
  readonly #unconfirmed = new Map<string, NewInstance>()
  #timer: Disposable | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    deps.registry.onCommit((changes) => {
      for (const change of changes) this.#track(change)
    })
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
    this.#unconfirmed.clear()
  }

  #track(change: AppliedChange): void {
    if (change.kind === 'instance_removed') this.#unconfirmed.delete(idOf(change))
    if (change.kind !== 'instance_put' || change.after.kind !== 'ephemeral') return
    const { ref, after, before, reason, origin } = change
    const { key } = after
    if (reason === 'registered' || reason === 'beat') {
      const wasMissed = this.#wasMissed(ref, after)
      if (origin === 'member' && !wasMissed) return
      const hadRule = !wasMissed && this.#deps.hostRules.find(ref, after) !== undefined
      this.#add({ ref, key, hadRule })
    } else if (before && drainsOf(before)?.host && !drainsOf(after)?.host) {
      // The status of a disabled instance does not show whether an operator has undrained it.
      const isErased = reason === 'updated' && after.enabled && this.#wasMissed(ref, after)
      if (isErased) this.#add({ ref, key, hadRule: false })
      else this.#unconfirmed.delete(idOf({ ref, key }))
    }
  }

  /** Returns true if a rule covers an instance that is neither drained nor undrained since. */
  #wasMissed(ref: ServiceRef, instance: Instance): boolean {
    const { hostRules, cluster } = this.#deps
    const rule = hostRules.find(ref, instance)
    if (rule === undefined || instance.drain !== undefined) return false
    // An undrain that 0.7.0 stored has no version, but it has changed the status.
    return Math.max(instance.since, cluster?.decidedAt(ref, instance.key, 'host') ?? 0) < rule.at
  }

  #add(instance: NewInstance): void {
    this.#unconfirmed.set(idOf(instance), instance)
    this.#schedule()
  }

  #schedule(): void {
    this.#timer ??= this.#deps.clock.after(BATCH_MS, () => void this.#confirm())
  }

  async #confirm(): Promise<void> {
    const batch = [...this.#unconfirmed]
    try {
      await this.#deps.durable.afterSync(INTERNAL_WRITE, () => {
        for (const [id, instance] of batch) {
          if (this.#unconfirmed.get(id) !== instance) continue
          this.#unconfirmed.delete(id)
          this.#judge(instance)
        }
      })
    } catch (error) {
      // Without a quorum, the next batch retries.
      if (!(error instanceof CairnError)) throw error
    }
    this.#timer = undefined
    if (this.#unconfirmed.size > 0) this.#schedule()
  }

  #judge({ ref, key, hadRule }: NewInstance): void {
    const { registry, hostRules, drains, builder, clock } = this.#deps
    const before = registry.find(ref, key)
    if (before === undefined || hadRule === (hostRules.find(ref, before) !== undefined)) return
    const host = drainsOf(before)?.host
    if (hadRule && host?.until !== undefined) {
      const after = drains.end(ref, before, HOST_MARK)
      registry.commit([{ kind: 'instance_put', ref, after, reason: 'undrained', decided: [] }])
    } else if (!hadRule && host === undefined) {
      const drained = builder.inheritDrains(ref, withoutDrains(before))
      const after = withInstanceFields(before, drained, clock.wall())
      registry.commit([{ kind: 'instance_put', ref, after, reason: 'draining', decided: [] }])
    }
  }
}

function idOf({ ref, key }: Omit<NewInstance, 'hadRule'>): string {
  return `${serviceId(ref)} ${key}`
}
