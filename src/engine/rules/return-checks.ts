import { healthCheckOf, type HealthCheck } from '../../core/health/check.ts'
import { isNotAllowed, type Finding } from '../../core/health/opinions.ts'
import { describeFailure } from '../../core/registry/check-failures.ts'
import { isOut, overridesOf, withoutDrains } from '../../core/registry/rules/apply-rules.ts'
import type { InstanceTarget } from '../../core/registry/rules/subject.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { findService } from '../../core/registry/state.ts'
import type { CheckTrials } from '../health/check-trials.ts'
import type { LeaseExpiry } from '../health/lease-expiry.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'

/** One run of trials starts checks for a second. This bounds the wait for a host's thousands. */
const RUNS_MAX = 5

interface Deps {
  readonly registry: Pick<Registry, 'snapshot' | 'find'>
  readonly trials: Pick<CheckTrials, 'run' | 'hurry' | 'distrust'>
  readonly health: Pick<LeaseExpiry, 'leaseStatusOf'>
  readonly clock: Pick<EngineClock, 'wall'>
}

/**
 * Checks instances that are about to return to traffic. Their health proves nothing: a program that
 * has restarted a moment ago has not failed enough checks yet, or has registered as healthy.
 *
 * One failed check makes such an instance unhealthy, on every member, before its drain ends. That
 * costs nothing while it has no traffic. From there on the usual rules apply, so fail-open covers
 * it, and it is back when it has passed enough checks. A check that cannot run is no evidence
 * against the instance, so the instance keeps its health, but it is not ready either.
 */
export class ReturnChecks {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /**
   * Returns why each target is not ready for traffic. A target that is ready has no entry. One that
   * has only heartbeats to show must have sent one `heardWithinMs`.
   */
  async run<Target extends InstanceTarget>(
    targets: readonly Target[],
    heardWithinMs: number = Number.POSITIVE_INFINITY,
  ): Promise<ReadonlyMap<Target, string>> {
    const { trials, clock } = this.#deps
    const heardSince = clock.wall() - heardWithinMs
    const checks = new Map<Target, HealthCheck>()
    for (const target of targets) {
      const check = this.#checkOf(target)
      if (check !== undefined) checks.set(target, check)
    }
    const findings = await this.#find(checks)
    const failures = Array.from(findings).filter(([, finding]) => hasFailed(finding))
    await trials.distrust(failures.map(([{ ref, key }, { error }]) => ({ ref, key, error })))

    const obstacles = new Map<Target, string>()
    for (const target of targets) {
      const obstacle =
        this.#findObstacle(target, checks.has(target), findings.get(target)) ??
        (checks.has(target) ? undefined : this.#findSilence(target, heardSince))
      if (obstacle === undefined) continue
      obstacles.set(target, obstacle)
      trials.hurry(target.ref, [target.key])
    }
    return obstacles
  }

  /** Every member checks a database once per second anyway, and only its role says if it works. */
  #checkOf({ ref, key }: InstanceTarget): HealthCheck | undefined {
    const service = findService(this.#deps.registry.snapshot, ref)
    const instance = service?.instances.get(key)
    const check = service && instance && healthCheckOf(instance, service.settings)
    return check?.reportsRole === true ? undefined : check
  }

  async #find<Target>(checks: ReadonlyMap<Target, HealthCheck>): Promise<Map<Target, Finding>> {
    const findings = new Map<Target, Finding>()
    for (let run = 0; run < RUNS_MAX && findings.size < checks.size; run++) {
      const open = Array.from(checks).filter(([target]) => !findings.has(target))
      await this.#deps.trials.run(
        open.map(([, check]) => check),
        (index, finding) => {
          const [target] = open[index] ?? []
          if (target !== undefined) findings.set(target, finding)
        },
      )
    }
    return findings
  }

  #findObstacle(
    { ref, key }: InstanceTarget,
    hasCheck: boolean,
    finding: Finding | undefined,
  ): string | undefined {
    const instance = this.#deps.registry.find(ref, key)
    if (instance === undefined) return NOT_REGISTERED
    if (isStopping(instance)) return 'it is disabled or has weight 0, as after a stop hook'
    if (finding !== undefined && hasFailed(finding))
      return `its check fails: ${describeFailure(finding.error) ?? finding.error}`
    if (hasCheck && finding === undefined) return 'Cairn was too busy to check it'
    if (finding?.outcome === 'untried' && !isNotAllowed(finding))
      return `Cairn cannot run its check: ${describeFailure(finding.error) ?? finding.error}`
    return instance.healthy ? undefined : 'it is not healthy yet'
  }

  /** A killed application stays registered and healthy until its heartbeats time out. */
  #findSilence({ ref, key }: InstanceTarget, heardSince: number): string | undefined {
    const { registry, health } = this.#deps
    const instance = registry.find(ref, key)
    if (instance === undefined || instance.connection !== undefined) return undefined
    const heardAt = health.leaseStatusOf(ref, instance)?.lastSeenAt ?? Number.POSITIVE_INFINITY
    return heardAt < heardSince ? 'its next heartbeat has not arrived yet' : undefined
  }
}

export const NOT_REGISTERED = 'it is not registered'

/**
 * Returns true if an instance is out of traffic until its application registers again. Nobody waits
 * for one that an operator has taken out for good.
 */
function isStopping(instance: Instance): boolean {
  const { enabled, weight, kind } = withoutDrains(instance)
  if (enabled && weight > 0) return false
  const causes = overridesOf(instance).filter(({ value }) => isOut(value))
  if (kind === 'persistent') return causes.some(({ isStopHook }) => isStopHook)
  return causes.every(({ upTo }) => upTo !== undefined)
}

function hasFailed({ outcome }: Finding): boolean {
  return outcome === 'failed' || outcome === 'silent'
}
