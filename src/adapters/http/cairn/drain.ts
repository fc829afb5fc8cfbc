import type { InstanceIdentityJson, DrainResponse } from '../../../api/services.ts'
import { parseInstanceAddress } from '../../../core/nacos/parse-instance.ts'
import type { Drain } from '../../../core/registry/instance.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { writesService } from '../auth-actions.ts'
import {
  requireInstance,
  instanceNotFound,
  instanceAuditName,
  instanceIdentityToJson,
} from './instance-params.ts'
import { jsonReply } from './json-replies.ts'

/**
 * Returns the endpoints that start and cancel draining an instance, which takes it out of DNS
 * answers. The instance is identified by Nacos parameters such as `serviceName`, `ip` and `port`.
 */
export function drainEndpoints({ naming, audit }: HttpDeps): readonly AnyEndpoint[] {
  const begin = endpoint({
    route: 'POST /instance/drain',
    parse: ({ params }) => parseInstanceAddress(params),
    access: writesService,
    handle: (address, grant) =>
      naming.withTargets(grant, [address], async (service) => {
        const instance = requireInstance(service, address)
        const pending = naming.drain(grant, instance.key)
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
        })
      }),
  })
  const cancel = endpoint({
    route: 'DELETE /instance/drain',
    parse: ({ params }) => parseInstanceAddress(params),
    access: writesService,
    handle: (address, grant) =>
      naming.withTargets(grant, [address], async (service) => {
        const instance = requireInstance(service, address)
        const pending = naming.undrain(grant, instance.key)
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
        } satisfies DrainResponse)
      }),
  })
  return [begin, cancel]
}

function drainToJson({
  by,
  phase,
  outAt,
  clearAt,
}: Drain): Omit<DrainResponse, keyof InstanceIdentityJson> {
  return {
    drain: phase,
    by,
    outOfAnswersAt: new Date(outAt).toISOString(),
    clearOfCachesAt: new Date(clearAt).toISOString(),
  }
}
