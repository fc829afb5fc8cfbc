import { millis } from '../../kernel/brand.ts'
import { keyOfSpec, type InstanceSpec } from './instance-builder.ts'
import type { CheckResult } from '../../core/health/check-log.ts'
import { checkTimeoutMs, healthCheckOf, type HealthCheck } from '../../core/health/check.ts'
import type { CheckInput } from '../../core/registry/checkers/check-json.ts'
import { setCheck } from '../../core/registry/checkers/check-updates.ts'
import { secretOf, type Checker } from '../../core/registry/checkers/checker.ts'
import { ownCheckerOf } from '../../core/registry/clusters.ts'
import type { ClusterName } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { usesRoles } from '../../core/registry/routing.ts'
import { DEFAULT_SETTINGS, type ServiceSettings } from '../../core/registry/state.ts'
import { invalid, LimitedError } from '../../kernel/errors.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import { TokenBucket } from '../../kernel/token-bucket.ts'
import type { Naming } from './naming.ts'
import type { EngineClock } from '../ports.ts'
import type { ProbeDriver } from '../health/probe-driver.ts'

/** Maximum number of instances that one request tests. */
const INSTANCES_MAX = 10
/** Each client may send a burst of requests, then one per shortest interval of a saved check. */
const BURST = 5
const REFILL_MS = 1_000
const CLIENTS_MAX = 10_000
const FIRST_RESULT_POLL_MS = millis(10)
/** The time for the prober to start, and for the members to exchange their results. */
const FIRST_RESULT_SLACK_MS = 2_000

type Address = Pick<Instance, 'ip' | 'port'>

interface CheckTestRequest {
  /** Undefined for the check of the whole service. */
  readonly cluster: ClusterName | undefined
  readonly input: CheckInput
  /** An address to test instead of the service's instances. It need not be registered. */
  readonly address: Address | undefined
}

interface CheckTestReport {
  /** The number of instances that the check would apply to, including those beyond the limit. */
  readonly total: number
  readonly results: readonly (Address & { readonly result: CheckResult })[]
}

interface Deps {
  readonly naming: Pick<Naming, 'find'>
  readonly probes: Pick<ProbeDriver, 'test'>
  /** Returns false if the settings or Nacos' switch prevent checks of a host. */
  readonly mayCheck: (host: string) => boolean
  readonly clock: Pick<EngineClock, 'now' | 'after'>
}

/**
 * Runs a health check once without storing it. A test changes no health or role, and sends a stored
 * secret only to the addresses that the stored check connects to.
 */
export class CheckTests {
  readonly #deps: Deps
  readonly #requests = new TokenBucket(BURST, REFILL_MS, CLIENTS_MAX)

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Returns true if a check will run on a new persistent instance. */
  willCheck(grant: Grant<WriteService>, spec: InstanceSpec): boolean {
    const settings = this.#deps.naming.find(grant)?.settings ?? DEFAULT_SETTINGS
    const instance = { ...spec, key: keyOfSpec(spec), since: millis(0), drain: undefined }
    return healthCheckOf(instance, settings) !== undefined && this.#deps.mayCheck(spec.ip)
  }

  /**
   * Waits until a pending instance has passed or failed its first check, which runs at once. A
   * check that cannot run leaves no trace in the instance, so the wait has a limit.
   */
  async whenFirstChecked(grant: Grant<WriteService>, spec: InstanceSpec): Promise<void> {
    const { naming, clock } = this.#deps
    const startedAt = clock.now()
    for (;;) {
      const service = naming.find(grant)
      const instance = service?.instances.get(keyOfSpec(spec))
      if (service === undefined || instance?.pending !== true || instance.failure) return
      const check = healthCheckOf(instance, service.settings)
      const limitMs = (check === undefined ? 0 : checkTimeoutMs(check)) + FIRST_RESULT_SLACK_MS
      if (clock.now() - startedAt >= limitMs) return
      await new Promise<void>((resolve) => void clock.after(FIRST_RESULT_POLL_MS, resolve))
    }
  }

  async run(grant: Grant<WriteService>, request: CheckTestRequest): Promise<CheckTestReport> {
    const { naming, probes, clock } = this.#deps
    const service = naming.find(grant)
    const targets = listTargets(
      service?.settings ?? DEFAULT_SETTINGS,
      service?.instances.list ?? [],
      request,
    )
    if (!this.#requests.take(grant.client, clock.now())) {
      throw new LimitedError('too many health check tests; try again in a second', 1)
    }
    const results = targets.slice(0, INSTANCES_MAX).map(async ({ ip, port, check }) => {
      return { ip, port, result: await probes.test(check) }
    })
    return { total: targets.length, results: await Promise.all(results) }
  }
}

/** Returns the checks that would run if the request's check were stored. */
function listTargets(
  before: ServiceSettings,
  instances: readonly Instance[],
  { cluster, input, address }: CheckTestRequest,
): readonly (Address & { readonly check: HealthCheck })[] {
  const { settings, checker = input.checker } = setCheck(before, cluster, input)
  if (checker.type === 'NONE') throw invalid('a check of type none cannot be tested')
  const usesStoredPassword = !input.hasPassword && secretOf(checker) !== ''
  const isRedirected = address !== undefined || checker.port !== checkerAt(before, cluster)?.port
  if (usesStoredPassword && isRedirected) {
    const secret = 'headers' in checker ? 'secret headers' : 'password'
    throw invalid(`to test another address or port, send the ${secret} again`)
  }
  if (address !== undefined) {
    const port = checker.port ?? address.port
    if (port === 0) throw invalid('port must be between 1 and 65535')
    const check = { checker, ip: address.ip, port, reportsRole: usesRoles(settings) }
    return [{ ...address, check }]
  }
  return instances.flatMap((instance) => {
    const scope = checkerAt(settings, instance.cluster) && instance.cluster
    const check = scope === cluster ? healthCheckOf(instance, settings) : undefined
    return check === undefined ? [] : [{ ip: instance.ip, port: instance.port, check }]
  })
}

/** Returns a cluster's own check, or the service's check if `cluster` is undefined. */
function checkerAt(
  { check, clusters }: ServiceSettings,
  cluster: ClusterName | undefined,
): Checker | undefined {
  return cluster === undefined ? check : ownCheckerOf(clusters.get(cluster))
}
