import type { FailureReason } from '../../api/services.ts'
import { healthCheckOf, waitedMsOf } from '../../core/health/check.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { RegistryService } from '../../core/registry/state.ts'
import type { Millis } from '../../kernel/brand.ts'
import type { Registry } from '../registry/registry.ts'
import { failureReasonOf, instanceStateOf } from './instance-state.ts'

/** Why an instance is unhealthy. */
export interface InstanceFailure {
  readonly reason: FailureReason
  /** The error code of the last failed check, if checks made the instance unhealthy. */
  readonly error: string | undefined
  /** How long that check has waited, if it failed with a timeout. */
  readonly waitedMs: number | undefined
  /** Wall-clock time at which the instance became unhealthy. */
  readonly since: Millis
}

export interface FailingInstance extends InstanceFailure, Pick<Instance, 'ip' | 'port'> {}

/** Tells why instances are unhealthy and since when, whether or not they are drained or offline. */
export class InstanceFailures {
  /**
   * When an instance became unhealthy, if its `since` no longer tells. That time also moves when a
   * drain begins or ends. Every change replaces the instance's object and hands the entry on, so an
   * entry ends with the failure or with the instance.
   */
  readonly #startTimes = new WeakMap<Instance, Millis>()

  constructor(registry: Pick<Registry, 'onAnyCommit'>) {
    registry.onAnyCommit((changes) => {
      for (const change of changes) this.#keepStartTime(change)
    })
  }

  /** Returns why an instance is unhealthy, or undefined if it is healthy. */
  find({ settings }: RegistryService, instance: Instance): InstanceFailure | undefined {
    if (instance.healthy) return undefined
    const reason = failureReasonOf(instance)
    const error = reason === 'failed_check' || reason === 'pending' ? instance.failure : undefined
    const waitedMs = waitedMsOf(error, healthCheckOf(instance, settings))
    return { reason, error, waitedMs, since: this.#startTimeOf(instance) }
  }

  /** Lists the first `max` instances that should get traffic, but are unhealthy. */
  list(service: RegistryService, max: number): readonly FailingInstance[] {
    return service.instances.list
      .values()
      .filter((instance) => instanceStateOf(instance) === 'unhealthy')
      .flatMap((instance) => {
        const failure = this.find(service, instance)
        return failure === undefined ? [] : [{ ip: instance.ip, port: instance.port, ...failure }]
      })
      .take(max)
      .toArray()
  }

  #keepStartTime(change: AppliedChange): void {
    if (change.kind !== 'instance_put' || change.after.healthy) return
    const { before, after } = change
    if (before?.healthy === false) this.#startTimes.set(after, this.#startTimeOf(before))
  }

  #startTimeOf(instance: Instance): Millis {
    return this.#startTimes.get(instance) ?? instance.since
  }
}
