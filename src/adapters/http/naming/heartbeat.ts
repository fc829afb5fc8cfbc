import { encodeBeat } from '../../../core/nacos/encode-beat.ts'
import { resolveCluster, findInstance } from '../../../core/nacos/find-instance.ts'
import {
  instanceOfBeat,
  isFullBeat,
  parseBeat,
  type BeatRequest,
} from '../../../core/nacos/parse-beat.ts'
import { parseInstanceAddress } from '../../../core/nacos/parse-instance.ts'
import { resultJson } from '../../../core/nacos/result.ts'
import { NO_METADATA } from '../../../core/registry/instance.ts'
import { DEFAULT_LEASE_TIMES } from '../../../core/registry/lease-times.ts'
import type { Instance } from '../../../core/registry/instance.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { WriteService } from '../../../engine/auth/actions.ts'
import { endpoint, mapMaybePromise, type HttpResult, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { rawJsonReply } from '../messages/send.ts'
import { sendsHeartbeat } from '../auth-actions.ts'
import { NAMING_V3 } from './api-version.ts'

const NOT_LOADED = { metadata: NO_METADATA, times: DEFAULT_LEASE_TIMES }

/**
 * Returns the heartbeat endpoint of the Nacos v1 and v2 APIs. A heartbeat renews the lease of a
 * registered instance. An unknown instance is registered if the heartbeat carries its full details.
 */
export function heartbeatEndpoint(deps: HttpDeps, method: 'PUT' | 'POST'): AnyEndpoint {
  return endpoint({
    route: `${method} /instance/beat`,
    isBare: true,
    parse: ({ params, arrivedAt }) => ({
      heartbeat: parseBeat(params, deps.limits.metadata),
      arrivedAt,
    }),
    access: ({ heartbeat, arrivedAt }) => sendsHeartbeat(heartbeat.ref, heartbeat, arrivedAt),
    handle: ({ heartbeat }, grant) => handleHeartbeat(deps, heartbeat, grant),
  })
}

function handleHeartbeat(
  deps: HttpDeps,
  heartbeat: BeatRequest,
  grant: Grant<WriteService>,
): HttpResult {
  const { naming, limits, switches } = deps
  const service = naming.find(grant)
  const cluster = resolveCluster(service, heartbeat)
  const existing = findInstance(service, heartbeat, cluster)
  if (isRenewed(naming, grant, existing)) {
    return rawJsonReply(encodeBeat(existing?.httpRegistration ?? existing, switches.current))
  }
  // The instance may not be loaded yet. Its timeouts start when the load ends.
  if (naming.isLoading) return rawJsonReply(encodeBeat(NOT_LOADED, switches.current))
  if (!isFullBeat(heartbeat)) return rawJsonReply(encodeBeat(undefined, switches.current))
  const instance = instanceOfBeat(heartbeat, cluster, limits.metadata)
  return mapMaybePromise(naming.fullBeat(grant, instance), () =>
    rawJsonReply(encodeBeat(instance, switches.current)),
  )
}

/**
 * Heartbeat response that makes the client register again. It is not an HTTP error, so the status
 * is 200.
 */
const REGISTER_AGAIN = rawJsonReply(resultJson(21003, 'null'))

/**
 * Returns the Nacos v3 heartbeat endpoint. Its requests carry no instance details, so for an
 * unknown instance the response makes the client register again.
 */
export function lightBeatEndpoint({ naming }: HttpDeps): AnyEndpoint {
  return endpoint({
    route: 'POST /instance',
    parse: ({ params, arrivedAt }) => ({ address: parseInstanceAddress(params), arrivedAt }),
    access: ({ address, arrivedAt }) => sendsHeartbeat(address.ref, address, arrivedAt),
    handle({ address }, grant) {
      const service = naming.find(grant)
      const existing = findInstance(service, address, resolveCluster(service, address))
      const isAccepted = isRenewed(naming, grant, existing) || naming.isLoading
      return isAccepted ? NAMING_V3.success : REGISTER_AGAIN
    },
  })
}

/** Renews an instance. Returns false if it does not exist, or only a connection holds it. */
function isRenewed(
  naming: HttpDeps['naming'],
  grant: Grant<WriteService>,
  existing: Instance | undefined,
): boolean {
  if (existing === undefined) {
    grant.checkFresh()
    return false
  }
  return naming.lightBeat(grant, existing).kind === 'known' || existing.copiedFrom !== undefined
}
