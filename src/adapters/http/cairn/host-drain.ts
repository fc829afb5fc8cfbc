import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HostDrainResponse } from '../../../api/hosts.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { HttpReply } from '../messages/send.ts'
import type { RegistryService } from '../../../core/registry/state.ts'
import { booleanParam } from '../../../core/nacos/params.ts'
import { findInstance, resolveCluster } from '../../../core/nacos/find-instance.ts'
import { instanceAuditName, requireInstance } from './instance-params.ts'
import { instanceKey } from '../../../core/registry/ids.ts'
import { jsonReply } from './json-replies.ts'
import { parseInstanceAddress } from '../../../core/nacos/parse-instance.ts'
import { writesService } from '../auth-actions.ts'

/**
 * Returns the endpoints that begin and end a host's drain. A client calls them for each row of
 * `GET /host`, so that each service is authorized and audited separately.
 */
export function hostDrainEndpoints({
  naming,
  overrides,
  audit,
  clock,
}: HttpDeps): readonly AnyEndpoint[] {
  const begin = endpoint({
    route: 'POST /host/drain',
    parse: ({ params }) => ({
      ...parseInstanceAddress(params),
      keeps: booleanParam(params, 'keep', false),
    }),
    access: writesService,
    handle(address, grant) {
      const drain = async (service: RegistryService | undefined): Promise<HttpReply> => {
        const instance = requireInstance(service, address)
        const pending = overrides.beginHostDrain(grant, instance, address.keeps)
        const subject = instanceAuditName(address.ref, instance)
        const changed = await audit.log(grant, 'instance_drained', subject, pending)
        const clearAt = naming.find(grant)?.instances.get(instance.key)?.drain?.clearAt ?? 0
        const clearInMs = Math.max(0, Math.ceil(clearAt - clock.wall()))
        return jsonReply({ changed, clearInMs } satisfies HostDrainResponse)
      }
      return address.keeps
        ? naming.afterSync(grant, drain)
        : naming.withTargets(grant, [address], drain)
    },
  })
  const end = endpoint({
    route: 'DELETE /host/drain',
    parse: ({ params }) => parseInstanceAddress(params),
    access: writesService,
    async handle(address, grant) {
      // A lagging member would miss the rule of `--keep`. Other drains also end without a quorum.
      const [sync] = await Promise.allSettled([naming.afterSync(grant, () => undefined)])
      const mayBeKept = sync.status === 'rejected' || undefined
      return await naming.withTargets(grant, [address], async (service) => {
        const { ref, kind, ip, port } = address
        const cluster = resolveCluster(service, address)
        const key =
          findInstance(service, address, cluster)?.key ?? instanceKey(kind, ip, port, cluster)
        const subject = instanceAuditName(ref, { ip, port, cluster })
        const pending = overrides.endHostDrain(grant, key)
        const changed = await audit.log(grant, 'instance_undrained', subject, pending)
        return jsonReply({ changed, mayBeKept } satisfies HostDrainResponse)
      })
    },
  })
  return [begin, end]
}
