import {
  averageClientCount,
  encodeGrpcClients,
  encodeLoads,
  type MemberLoad,
} from '../../../core/nacos/encode-connections.ts'
import {
  optionalParam,
  parseDecimal,
  parseInteger,
  requiredParam,
} from '../../../core/nacos/params.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { AdminAction } from '../../../engine/auth/actions.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { errorResultReply, resultReply, type HttpReply } from '../messages/send.ts'
import { admin } from '../auth-actions.ts'

type LoaderDeps = Pick<HttpDeps, 'grpcClients' | 'hostStats' | 'cluster' | 'selfAddress'>

const DONE = resultReply('null')

/** Returns Nacos' loader endpoints, which balance clients across members by redirecting them. */
export function loaderEndpoints(deps: LoaderDeps): readonly AnyEndpoint[] {
  const current = endpoint({
    route: 'GET /loader/current',
    parse: () => undefined,
    access: admin,
    handle: (_input, grant) => {
      return resultReply(
        encodeGrpcClients(deps.grpcClients()?.list(grant) ?? [], deps.selfAddress()),
      )
    },
  })
  const cluster = endpoint({
    route: 'GET /loader/cluster',
    parse: () => undefined,
    access: admin,
    async handle(_input, grant) {
      return resultReply(encodeLoads(await fetchLoads(deps, grant), deps.cluster.members().length))
    },
  })
  const reloadClient = endpoint({
    route: 'POST /loader/reloadClient',
    parse: ({ params }) => ({
      id: requiredParam(params, 'connectionId'),
      to: optionalParam(params, 'redirectAddress'),
    }),
    access: admin,
    handle({ id, to }, grant) {
      deps.grpcClients()?.redirect(grant, [id], to)
      return DONE
    },
  })
  const reloadCurrent = endpoint({
    route: 'POST /loader/reloadCurrent',
    parse: ({ params }) => ({
      keep: parseInteger(requiredParam(params, 'count')),
      to: optionalParam(params, 'redirectAddress'),
    }),
    access: admin,
    handle({ keep, to }, grant) {
      redirectNewest(deps, grant, keep, to)
      return DONE
    },
  })
  return [current, cluster, reloadClient, reloadCurrent, rebalanceEndpoint(deps)]
}

/**
 * Returns the endpoint that redirects this member's excess gRPC clients to the member with the
 * fewest clients. Unlike Nacos, it rebalances only this member. The response lists other overloaded
 * members, which each need their own request.
 */
function rebalanceEndpoint(deps: LoaderDeps): AnyEndpoint {
  return endpoint({
    route: 'POST /loader/smartReloadCluster',
    parse: ({ params }) => parseDecimal(optionalParam(params, 'loaderFactor') || '0.1'),
    access: admin,
    async handle(factor, grant): Promise<HttpReply> {
      const loads = await fetchLoads(deps, grant)
      const limit = Math.trunc(averageClientCount(loads) * (1 + factor))
      const [least] = loads.toSorted((a, b) => a.clients - b.clients)
      const self = deps.selfAddress()
      const overloaded = loads.filter(({ clients }) => clients > limit)
      const others = overloaded.filter(({ address }) => address !== self)
      if (overloaded.length - others.length === 1 && least !== undefined) {
        redirectNewest(deps, grant, limit, least.address)
      }
      if (others.length === 0) return DONE
      const names = others.map(({ address }) => address).join(', ')
      return errorResultReply(
        500,
        30000,
        `too many clients are connected to ${names}: repeat this request on each member listed`,
      )
    },
  })
}

/** Redirects all but the `keep` oldest client connections to `to`. */
function redirectNewest(
  { grpcClients }: LoaderDeps,
  grant: Grant<AdminAction>,
  keep: number,
  to: string,
): void {
  const all = grpcClients()?.list(grant) ?? []
  const newest = all.toSorted((a, b) => a.since - b.since).slice(Math.max(0, keep))
  const ids = newest.map(({ id }) => id)
  grpcClients()?.redirect(grant, ids, to)
}

async function fetchLoads(
  { hostStats, cluster }: LoaderDeps,
  grant: Grant<AdminAction>,
): Promise<readonly MemberLoad[]> {
  const members = cluster.members()
  const listed = await hostStats.list(grant)
  return listed.flatMap(({ name, clients, cpu, load }) => {
    const address = members.find((member) => member.name === name)?.address
    if (address === undefined || clients === null) return []
    return [{ address, clients, cpu: cpu ?? 0, load: load ?? 0 }]
  })
}
