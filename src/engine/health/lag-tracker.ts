import type { ProbeResult } from '../../core/health/check.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { rolesOf } from '../../core/registry/roles.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import {
  advancePrimary,
  judgeReplica,
  LAG_FAILURES,
  type PrimaryProgress,
  type ReplicaState,
} from '../../core/roles/lag.ts'
import type { Registry } from '../registry/registry.ts'
import type { CheckTargets, ProbeTarget } from './check-targets.ts'

/**
 * Applies `max_lag` by failing the checks of a replica that is behind. The replica keeps its role
 * and becomes unhealthy, so the verdict is stored, shared and reported as any other failure is.
 */
export class LagTracker {
  readonly #registry: Pick<Registry, 'snapshot' | 'find'>
  readonly #targets: Pick<CheckTargets, 'find'>
  /** Kept even while there is no replica, because one may return with old data. */
  readonly #primaries = new WeakMap<ProbeTarget, PrimaryProgress>()
  readonly #replicas = new WeakMap<ProbeTarget, ReplicaState>()

  constructor(registry: Pick<Registry, 'snapshot' | 'find'>, targets: Pick<CheckTargets, 'find'>) {
    this.#registry = registry
    this.#targets = targets
  }

  /** Records a check's result, and returns it with the verdict on the instance's lag. */
  judge(target: ProbeTarget, result: ProbeResult, startedAt: number, now: number): ProbeResult {
    if (target.check.reportsRole !== true || result.outcome === 'untried') return result
    const reading = { ...result.replication, startedAt, now }
    const { checker } = target.check
    if (result.role === 'primary') {
      this.#replicas.delete(target)
      this.#primaries.set(target, advancePrimary(this.#primaries.get(target), reading))
      return result
    }
    if (result.role === 'replica') this.#primaries.delete(target)
    // Redis may come back from a restart without its data.
    else if (checker.type === 'REDIS') this.#replicas.set(target, { verdict: undefined })
    else this.#replicas.set(target, { ...this.#stateOf(target), wasAbsent: true })
    const maxLagMs = 'maxLagMs' in checker ? checker.maxLagMs : undefined
    if (maxLagMs === undefined || result.role !== 'replica' || result.outcome !== 'passed') {
      return result
    }
    const primary = this.#findPrimary(target.ref)
    // The members that reach the primary judge. A verdict kept here would outweigh theirs for ever.
    if (primary !== undefined && primary.overruled > 0 && reading.isConnected !== false) {
      this.#replicas.delete(target)
      return result
    }
    const progress = primary && this.#primaries.get(primary)
    const after = judgeReplica(this.#stateOf(target), reading, progress, maxLagMs)
    this.#replicas.set(target, after)
    const error = LAG_FAILURES.find((code) => code === after.verdict)
    return error === undefined ? result : { ...result, outcome: 'failed', error }
  }

  /** Returns a service's confirmed primary. */
  #findPrimary(ref: ServiceRef): ProbeTarget | undefined {
    const service = findService(this.#registry.snapshot, ref)
    const roles = service && rolesOf(service)
    const key = roles?.entries().find(([, role]) => role === 'primary')?.[0]
    return key === undefined ? undefined : this.#targets.find(ref, key)
  }

  #stateOf(target: ProbeTarget): ReplicaState {
    return this.#replicas.get(target) ?? stateOf(this.#registry.find(target.ref, target.key))
  }
}

/** Returns the last verdict from before a restart or a change of the check. */
function stateOf(instance: Instance | undefined): ReplicaState {
  if (instance?.healthy === true) return { verdict: 'current' }
  return { verdict: LAG_FAILURES.find((code) => code === instance?.failure) }
}
