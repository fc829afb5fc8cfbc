import type { InstanceIdentityJson, InstanceJson, DrainResponse } from '../../../api/services.ts'
import {
  booleanParam,
  optionalParam,
  parseInteger,
  type RequestParams,
} from '../../../core/nacos/params.ts'
import { parseInstanceAddress, type InstanceAddress } from '../../../core/nacos/parse-instance.ts'
import type { Drain, Instance } from '../../../core/registry/instance.ts'
import { parseOwner } from '../../../core/registry/owners.ts'
import type { AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { writesService } from '../auth-actions.ts'
import {
  requireInstances,
  instanceNotFound,
  instanceAuditName,
  instanceIdentityToJson,
} from './instance-params.ts'
import { isoDate, jsonReply } from './json-replies.ts'
import { hasSameDrains, type DrainRequest } from '../../../core/registry/drain-reasons.ts'
import type { RegistryService } from '../../../core/registry/state.ts'
import { guardedEndpoint, guardToJson, parseGuard } from './guard.ts'
import { disable, undrain } from '../../../core/routing/impact.ts'
import type { WriteService } from '../../../engine/auth/actions.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'

/** The outcome to report for several instances at one address is the first that occurs. */
const UNDRAIN_OUTCOMES = ['undrained', 'kept', 'not_draining'] as const

/**
 * Returns the endpoints that start and cancel draining an instance, which takes it out of
 * traffic. The instance is identified by Nacos parameters such as `serviceName`, `ip` and `port`.
 */
export function drainEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  return [beginEndpoint(deps), endEndpoint(deps)]
}

type DrainParams = InstanceAddress & DrainRequest

function beginEndpoint(deps: HttpDeps): AnyEndpoint {
  const { naming, guardedChanges } = deps
  return guardedEndpoint(deps, {
    route: 'POST /instance/drain',
    parse: (http) => ({
      ...parseDrainRequest(http.params),
      needsReplacement: booleanParam(http.params, 'ifReplaced', false),
      isByOwnUnit: booleanParam(http.params, 'ownUnit', false),
      begin: parseGuard(http),
    }),
    access: writesService,
    async handle({ needsReplacement, isByOwnUnit, begin, ...address }, grant) {
      const select = (service: RegistryService | undefined): readonly [Instance, ...Instance[]] =>
        requireInstances(service, address)
      const write = (own: Grant<WriteService>): Promise<DrainResponse> => drain(deps, own, address)
      if (needsReplacement) {
        const outcome = await guardedChanges.drainIfReplaced(grant, address, select, write)
        if (typeof outcome !== 'string') return jsonReply(outcome)
        const identity = instanceIdentityToJson(address.ref, select(naming.find(grant))[0])
        return jsonReply({ ...identity, drain: 'kept', changed: false, replacement: outcome })
      }
      const result = await guardedChanges.editService(
        grant,
        begin(isByOwnUnit ? 'way_out' : 'drain_instance'),
        {
          addresses: [address],
          intend(service) {
            const instances = select(service)
            return { edit: (one) => (instances.includes(one) ? disable(one) : one) }
          },
          write,
        },
      )
      return jsonReply({ ...result.outcome, ...guardToJson(deps, grant, result) })
    },
  })
}

async function drain(
  { naming, audit, clock }: HttpDeps,
  grant: Grant<WriteService>,
  address: DrainParams,
): Promise<DrainResponse> {
  const service = naming.find(grant)
  const instances = requireInstances(service, address)
  const inAllClusters = requireInstances(service, { ...address, cluster: undefined })
  const isClusterOnly = inAllClusters.length > instances.length || undefined
  const options = { owner: address.owner, isClusterOnly, coversNacos: address.coversNacos }
  const drains: Drain[] = []
  // The durable writes can fail, so they go first. Begun together, they share a transaction.
  for (const kind of ['persistent', 'ephemeral']) {
    const pending = instances
      .filter((instance) => instance.kind === kind)
      .map(async (instance) => {
        const subject = instanceAuditName(address.ref, instance)
        const begun = naming.drain(grant, instance.key, options)
        return audit.log(grant, 'instance_drained', subject, begun)
      })
    drains.push(...(await Promise.all(pending)).filter((begun) => begun !== undefined))
  }
  const [last] = drains.toSorted((a, b) => b.clearAt - a.clearAt)
  if (last === undefined) throw instanceNotFound(address)
  return {
    ...instanceIdentityToJson(address.ref, instances[0]),
    ...drainToJson(last),
    clearInMs: Math.max(0, Math.ceil(last.clearAt - clock.wall())),
    changed: haveChanged(instances, naming.find(grant)),
    nacos: address.coversNacos,
  }
}

/** Parses the conditions under which a request ends a drain. */
export function parseReadiness(params: RequestParams): {
  readonly ifReady: boolean
  readonly heardWithinMs: number | undefined
} {
  const within = optionalParam(params, 'heardWithinMs')
  return {
    ifReady: booleanParam(params, 'ifReady', false),
    heardWithinMs: within === '' ? undefined : parseInteger(within),
  }
}

function endEndpoint(deps: HttpDeps): AnyEndpoint {
  return guardedEndpoint(deps, {
    route: 'DELETE /instance/drain',
    parse: (http) => ({
      ...parseDrainRequest(http.params),
      ...parseReadiness(http.params),
      begin: parseGuard(http),
    }),
    access: writesService,
    async handle({ begin, ifReady, heardWithinMs, ...address }, grant) {
      const request = begin('way_out')
      const unready = ifReady
        ? await describeUnready(deps, grant, address, heardWithinMs)
        : undefined
      if (unready !== undefined) return jsonReply(unready)
      const result = await deps.guardedChanges.editService(grant, request, {
        addresses: [address],
        intend(service) {
          const instances = requireInstances(service, address)
          const ending = new Set(instances.filter((it) => !isKept(it, address)))
          return { edit: (one) => (ending.has(one) ? undrain(one, address.owner) : one) }
        },
        write: (own) => endDrain(deps, own, address),
      })
      const awaited = ifReady ? [] : undefined
      return jsonReply({ ...result.outcome, awaited, ...guardToJson(deps, grant, result) })
    },
  })
}

/** Checks the instances at an address. Returns undefined if one of them is ready for traffic. */
async function describeUnready(
  { naming, returnChecks }: HttpDeps,
  grant: Grant<WriteService>,
  address: DrainParams,
  heardWithinMs: number | undefined,
): Promise<DrainResponse | undefined> {
  const { ref } = address
  const instances = await naming.withTargets(grant, [address], (service) =>
    requireInstances(service, address),
  )
  const targets = instances.map(({ key }) => ({ ref, key }))
  const obstacles = await returnChecks.run(targets, heardWithinMs)
  const [reason] = obstacles.values()
  if (reason === undefined || obstacles.size < instances.length) return undefined
  const awaited = [{ namespace: ref.namespace, group: ref.group, name: ref.name, reason }]
  return { ...instanceIdentityToJson(ref, instances[0]), drain: 'kept', changed: false, awaited }
}

/** The drain of one cluster ends only by a request that names the cluster or the drain's label. */
function isKept({ drain: begun }: Instance, { cluster, owner }: DrainParams): boolean {
  return (cluster ?? owner) === undefined && begun?.isClusterOnly === true
}

async function endDrain(
  { naming, audit }: HttpDeps,
  grant: Grant<WriteService>,
  address: DrainParams,
): Promise<DrainResponse> {
  const instances = requireInstances(naming.find(grant), address)
  const kept = instances.filter((instance) => isKept(instance, address))
  const outcomes = new Set<string>(kept.length > 0 ? ['kept'] : [])
  for (const instance of instances) {
    if (kept.includes(instance)) continue
    const pending = naming.undrain(grant, instance.key, address.owner)
    const subject = instanceAuditName(address.ref, instance)
    outcomes.add(await audit.log(grant, 'instance_undrained', subject, pending))
  }
  const outcome = UNDRAIN_OUTCOMES.find((each) => outcomes.has(each))
  if (outcome === undefined) throw instanceNotFound(address)
  return {
    ...instanceIdentityToJson(address.ref, instances[0]),
    drain: outcome,
    changed: haveChanged(instances, naming.find(grant)),
    keptClusters: kept.length > 0 ? [...new Set(kept.map(({ cluster }) => cluster))] : undefined,
  }
}

function haveChanged(before: readonly Instance[], service: RegistryService | undefined): boolean {
  return before.some((one) => !hasSameDrains(one, service?.instances.get(one.key)))
}

function parseDrainRequest(params: RequestParams): DrainParams {
  const owner = optionalParam(params, 'owner')
  const coversNacos = booleanParam(params, 'nacos', true) || undefined
  return {
    ...parseInstanceAddress(params),
    coversNacos,
    owner: owner === '' ? undefined : parseOwner(owner),
  }
}

/** Serializes the drain of a listed instance. */
export function instanceDrainToJson(drain: Drain | undefined): InstanceJson['drain'] {
  if (drain === undefined) return null
  const { by, owner, outAt, clearAt } = drain
  return { by, owner, outAt: isoDate(outAt), clearAt: isoDate(clearAt) }
}

function drainToJson({
  by,
  owner,
  phase,
  outAt,
  clearAt,
}: Drain): Omit<DrainResponse, keyof InstanceIdentityJson> {
  return {
    drain: phase,
    by,
    owner,
    outOfAnswersAt: new Date(outAt).toISOString(),
    clearOfCachesAt: new Date(clearAt).toISOString(),
  }
}
