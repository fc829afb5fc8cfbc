import type { InstanceIdentityJson, InstanceJson, DrainResponse } from '../../../api/services.ts'
import { optionalParam, type RequestParams, booleanParam } from '../../../core/nacos/params.ts'
import { parseInstanceAddress, type InstanceAddress } from '../../../core/nacos/parse-instance.ts'
import type { Drain, Instance } from '../../../core/registry/instance.ts'
import { parseOwner } from '../../../core/registry/owners.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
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

/** The outcome to report for several instances at one address is the first that occurs. */
const UNDRAIN_OUTCOMES = ['undrained', 'kept', 'not_draining'] as const

/**
 * Returns the endpoints that start and cancel draining an instance, which takes it out of DNS
 * answers. The instance is identified by Nacos parameters such as `serviceName`, `ip` and `port`.
 */
export function drainEndpoints({ naming, audit, clock }: HttpDeps): readonly AnyEndpoint[] {
  const begin = apiEndpoint({
    route: 'POST /instance/drain',
    parse: ({ params }) => parseDrainRequest(params),
    access: writesService,
    handle: (address, grant) =>
      naming.withTargets(grant, [address], async (service) => {
        const instances = requireInstances(service, address)
        const inAllClusters = requireInstances(service, { ...address, cluster: undefined })
        const isClusterOnly = inAllClusters.length > instances.length || undefined
        const options = { owner: address.owner, isClusterOnly, coversNacos: address.coversNacos }
        const drains: Drain[] = []
        for (const instance of instances) {
          const pending = naming.drain(grant, instance.key, options)
          const subject = instanceAuditName(address.ref, instance)
          const drain = await audit.log(grant, 'instance_drained', subject, pending)
          if (drain !== undefined) drains.push(drain)
        }
        const [last] = drains.toSorted((a, b) => b.clearAt - a.clearAt)
        if (last === undefined) throw instanceNotFound(address)
        return jsonReply({
          ...instanceIdentityToJson(address.ref, instances[0]),
          ...drainToJson(last),
          clearInMs: Math.max(0, Math.ceil(last.clearAt - clock.wall())),
          changed: haveChanged(instances, naming.find(grant)),
          nacos:
            address.coversNacos && instances.every(({ copiedFrom }) => copiedFrom === undefined),
        })
      }),
  })
  const cancel = apiEndpoint({
    route: 'DELETE /instance/drain',
    parse: ({ params }) => parseDrainRequest(params),
    access: writesService,
    handle: (address, grant) =>
      naming.withTargets(grant, [address], async (service) => {
        const instances = requireInstances(service, address)
        // A request that names the cluster or the drain's label can only mean that drain.
        const isGeneral = (address.cluster ?? address.owner) === undefined
        const kept = instances.filter(({ drain }) => isGeneral && drain?.isClusterOnly === true)
        const outcomes = new Set<string>(kept.length > 0 ? ['kept'] : [])
        for (const instance of instances) {
          if (kept.includes(instance)) continue
          const pending = naming.undrain(grant, instance.key, address.owner)
          const subject = instanceAuditName(address.ref, instance)
          outcomes.add(await audit.log(grant, 'instance_undrained', subject, pending))
        }
        const drain = UNDRAIN_OUTCOMES.find((outcome) => outcomes.has(outcome))
        if (drain === undefined) throw instanceNotFound(address)
        return jsonReply({
          ...instanceIdentityToJson(address.ref, instances[0]),
          drain,
          changed: haveChanged(instances, naming.find(grant)),
          keptClusters:
            kept.length > 0 ? [...new Set(kept.map(({ cluster }) => cluster))] : undefined,
        })
      }),
  })
  return [begin, cancel]
}

function haveChanged(before: readonly Instance[], service: RegistryService | undefined): boolean {
  return before.some((one) => !hasSameDrains(one, service?.instances.get(one.key)))
}

function parseDrainRequest(params: RequestParams): InstanceAddress & DrainRequest {
  const owner = optionalParam(params, 'owner')
  const coversNacos = booleanParam(params, 'nacos', false) || undefined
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
