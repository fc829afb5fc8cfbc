import type { AppliedChange } from '../../core/registry/changes.ts'
import type { InstanceKind, NamespaceId } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { isDisabled } from '../../core/routing/instance-status.ts'

export type CountedInstanceState = 'healthy' | 'unhealthy' | 'disabled'

/** Instance counts, updated incrementally so that a metrics scrape never scans the registry. */
export class RegistryCounts {
  readonly #counts = new Map<string, number>()

  apply(changes: readonly AppliedChange[]): void {
    for (const change of changes) {
      if (change.kind !== 'instance_put' && change.kind !== 'instance_removed') continue
      const { namespace } = change.ref
      // Most changes do not affect the counts.
      if (change.kind === 'instance_put' && isCountedSame(change.before, change.after)) continue
      if (change.before !== undefined) this.#add(namespace, change.before, -1)
      if (change.kind === 'instance_put') this.#add(namespace, change.after, 1)
    }
  }

  /** Yields `[namespace, kind, state, count]` for every non-empty combination. */
  *rows(): Iterable<readonly [string, InstanceKind, CountedInstanceState, number]> {
    for (const [key, count] of this.#counts) {
      const [namespace = '', kind, state] = key.split('\n')
      yield [
        namespace,
        kind === 'persistent' ? 'persistent' : 'ephemeral',
        state === 'healthy' || state === 'unhealthy' ? state : 'disabled',
        count,
      ]
    }
  }

  get instanceCount(): number {
    let sum = 0
    for (const count of this.#counts.values()) sum += count
    return sum
  }

  #add(namespace: NamespaceId, instance: Instance, by: number): void {
    const key = `${namespace}\n${instance.kind}\n${stateOf(instance)}`
    const count = (this.#counts.get(key) ?? 0) + by
    if (count === 0) this.#counts.delete(key)
    else this.#counts.set(key, count)
  }
}

function isCountedSame(a: Instance | undefined, b: Instance): boolean {
  return a !== undefined && a.kind === b.kind && stateOf(a) === stateOf(b)
}

function stateOf(instance: Instance): CountedInstanceState {
  if (isDisabled(instance)) return 'disabled'
  return instance.healthy ? 'healthy' : 'unhealthy'
}
