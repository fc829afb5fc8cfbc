import type { InstanceIdentityJson, InstanceJson, DrainResponse } from '../../../api/services.ts'
import { optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseInstanceAddress, type InstanceAddress } from '../../../core/nacos/parse-instance.ts'
import { keepsDrain, type Drain } from '../../../core/registry/instance.ts'
import { parseOwner } from '../../../core/registry/owners.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { writesService } from '../auth-actions.ts'
import {
  requireInstance,
  instanceNotFound,
  instanceAuditName,
  instanceIdentityToJson,
} from './instance-params.ts'
import { isoDate, jsonReply } from './json-replies.ts'

/**
 * Returns the endpoints that start and cancel draining an instance, which takes it out of DNS
 * answers. The instance is identified by Nacos parameters such as `serviceName`, `ip` and `port`.
 */
export function drainEndpoints({ naming, audit, clock }: HttpDeps): readonly AnyEndpoint[] {
  const begin = endpoint({
    route: 'POST /instance/drain',
    parse: ({ params }) => parseDrainRequest(params),
    access: writesService,
    handle: (address, grant) =>
      naming.withTargets(grant, [address], async (service) => {
        const instance = requireInstance(service, address)
        const pending = naming.drain(grant, instance.key, address.owner)
        const drain = await audit.log(
          grant,
          'instance_drained',
          instanceAuditName(address.ref, instance),
          pending,
        )
        if (drain === undefined) throw instanceNotFound(address)
        return jsonReply({
          ...instanceIdentityToJson(address.ref, instance),
          ...drainToJson(drain),
          clearInMs: Math.max(0, Math.ceil(drain.clearAt - clock.wall())),
          changed: !keepsDrain(instance.drain, address.owner),
        })
      }),
  })
  const cancel = endpoint({
    route: 'DELETE /instance/drain',
    parse: ({ params }) => parseDrainRequest(params),
    access: writesService,
    handle: (address, grant) =>
      naming.withTargets(grant, [address], async (service) => {
        const instance = requireInstance(service, address)
        const pending = naming.undrain(grant, instance.key, address.owner)
        const drain = await audit.log(
          grant,
          'instance_undrained',
          instanceAuditName(address.ref, instance),
          pending,
        )
        if (drain === 'no_instance') throw instanceNotFound(address)
        return jsonReply({
          ...instanceIdentityToJson(address.ref, instance),
          drain,
          changed: drain === 'undrained',
        } satisfies DrainResponse)
      }),
  })
  return [begin, cancel]
}

function parseDrainRequest(params: RequestParams): InstanceAddress & Pick<Drain, 'owner'> {
  const owner = optionalParam(params, 'owner')
  return { ...parseInstanceAddress(params), owner: owner === '' ? undefined : parseOwner(owner) }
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
