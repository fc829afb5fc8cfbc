import { causeOfInstance } from '../../core/routing/cause.ts'
import type { InstanceCause } from '../../core/routing/reasons.ts'
import { rolesOf, type InstanceRole } from '../../core/registry/roles.ts'
import { healthCheckOf, isLeftUnhealthy, waitedMsOf } from '../../core/health/check.ts'
import type { CheckResult } from '../../core/health/check-log.ts'
import { readFinding, readOpinions } from '../../core/health/opinions.ts'
import { readEvidence } from '../../core/health/evidence.ts'
import { parseInstanceKey, type InstanceKey } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { readServiceKey, serviceRecordKey } from '../../core/registry/storage-format.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import { millis } from '../../kernel/brand.ts'
import { asObject, asObjects, asString, asStrings, parseJson } from '../../kernel/json.ts'
import type { Action, ReadService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { Membership } from '../cluster/membership.ts'
import type { CheckGaps } from '../health/check-gaps.ts'
import type { InstanceCheckStatus, ProbeDriver } from '../health/probe-driver.ts'
import type { Registry } from '../registry/registry.ts'
import type { RoleDriver } from '../roles/role-driver.ts'

const TOPIC = 'check-results'

type Results = Omit<InstanceCheckStatus, 'check'>

export interface ServiceCheckResults {
  /** The member whose results these are. Undefined in standalone mode. */
  readonly owner: string | undefined
  /** False if the owner did not respond, so that the results are missing or old. */
  readonly isCurrent: boolean
  /** The instances that are checked. */
  readonly statuses: ReadonlyMap<InstanceKey, InstanceCheckStatus>
}

interface InstanceCondition {
  readonly instance: Instance
  readonly cause: InstanceCause | undefined
  readonly role: InstanceRole | undefined
  readonly isUnchecked: boolean
  readonly isLeftUnhealthy: boolean
  /** How long the instance's check has waited, if it failed with a timeout. */
  readonly waitedMs: number | undefined
}

interface Deps {
  readonly gaps: Pick<CheckGaps, 'isUnchecked'>
  readonly registry: Pick<Registry, 'snapshot'>
  readonly probes: Pick<ProbeDriver, 'find'>
  readonly roles: Pick<RoleDriver, 'findBestChecker'>
  readonly cluster:
    | { readonly membership: Membership; readonly queries: ClusterQueries }
    | undefined
}

/** Reads the latest health check results of a service from the member that runs its checks. */
export class ServiceCheckQueries {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
    deps.cluster?.queries.handle(TOPIC, (query) => this.#reply(query))
  }

  async get(
    { action: { service: ref } }: Grant<ReadService>,
    keys: readonly InstanceKey[],
  ): Promise<ServiceCheckResults> {
    const { cluster } = this.#deps
    const statuses = this.#local(ref, keys)
    const owner = this.#deps.roles.findBestChecker(ref) ?? cluster?.membership.ownerOf(ref)
    if (!cluster || owner === undefined || owner === cluster.queries.self || statuses.size === 0) {
      return { owner, isCurrent: true, statuses }
    }
    const query = { owner, service: serviceRecordKey(ref), keys: [...statuses.keys()] }
    const { answers } = await cluster.queries.query(TOPIC, JSON.stringify(query), { to: [owner] })
    const reply = answers.find((answer) => answer !== '')
    const remote = parseReply(reply ?? '')
    for (const [key, local] of statuses) {
      const results = remote.get(key)
      // An instance that a bridge imported is checked by the bridge's member instead.
      if (results !== undefined && results.results.length > 0) {
        statuses.set(key, { check: local.check, ...results })
      }
    }
    return { owner, isCurrent: reply !== undefined, statuses }
  }

  /**
   * Returns the instances that are out of service, are unchecked or have a database role. Returns
   * none if the caller may not read the service.
   */
  conditions(grant: Pick<Grant<Action>, 'may'>, ref: ServiceRef): readonly InstanceCondition[] {
    const service = findService(this.#deps.registry.snapshot, ref)
    if (service === undefined || !grant.may({ verb: 'read', subject: 'naming', ...ref })) return []
    const conditions: InstanceCondition[] = []
    for (const instance of service.instances.list) {
      const cause = causeOfInstance(instance)
      const role = rolesOf(service)?.get(instance.key)
      const isUnchecked = this.#deps.gaps.isUnchecked(ref, instance.key)
      if (cause !== undefined || role !== undefined || isUnchecked)
        conditions.push({
          instance,
          cause,
          role,
          isUnchecked,
          isLeftUnhealthy: isLeftUnhealthy(instance, service.settings),
          waitedMs: waitedMsOf(instance.failure, healthCheckOf(instance, service.settings)),
        })
    }
    return conditions
  }

  /** Returns the instances of a service, or none if the grant does not allow reading it. */
  instances(grant: Pick<Grant<Action>, 'may'>, ref: ServiceRef): readonly Instance[] {
    if (!grant.may({ verb: 'read', subject: 'naming', ...ref })) return []
    return findService(this.#deps.registry.snapshot, ref)?.instances.list ?? []
  }

  #local(ref: ServiceRef, keys: readonly InstanceKey[]): Map<InstanceKey, InstanceCheckStatus> {
    const statuses = new Map<InstanceKey, InstanceCheckStatus>()
    for (const key of keys) {
      const status = this.#deps.probes.find(ref, key)
      if (status !== undefined) statuses.set(key, status)
    }
    return statuses
  }

  /** Returns '' if the query is meant for another member. The reply omits the check's settings. */
  #reply(query: string): string {
    const { owner, service, keys } = asObject(parseJson(query))
    if (owner !== this.#deps.cluster?.queries.self) return ''
    const ref = readServiceKey(asString(service))
    const statuses = this.#local(ref, asStrings(keys).map(parseInstanceKey))
    return JSON.stringify(
      Array.from(statuses, ([key, { results, nextInMs }]) => ({ key, results, nextInMs })),
    )
  }
}

function parseReply(text: string): ReadonlyMap<string, Results> {
  return new Map(
    asObjects(parseJson(text)).map(({ key, results, nextInMs }) => [
      asString(key),
      { nextInMs: Number(nextInMs) || 0, results: asObjects(results).map(readResult) },
    ]),
  )
}

function readResult(json: Readonly<Record<string, unknown>>): CheckResult {
  const { at, tookMs, opinions, role, denial, isManaged, certificateExpiresAt } = json
  const evidence = readEvidence(json['evidence'])
  return {
    at: millis(Number(at) || 0),
    tookMs: Number(tookMs) || 0,
    ...readFinding(json),
    ...(opinions === undefined ? {} : { opinions: readOpinions(opinions) }),
    ...(role === 'primary' || role === 'replica' ? { role } : {}),
    ...(denial === 'login' || denial === 'connections' ? { denial } : {}),
    ...(isManaged === true ? { isManaged } : {}),
    ...(evidence === undefined ? {} : { evidence }),
    ...(typeof certificateExpiresAt === 'number' ? { certificateExpiresAt } : {}),
  }
}
