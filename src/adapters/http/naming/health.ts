import { CHECKERS_JSON } from '../../../core/nacos/encode-cluster.ts'
import { resolveCluster, findInstance } from '../../../core/nacos/find-instance.ts'
import {
  paramOrAlias,
  parseFlag,
  requiredParam,
  type RequestParams,
} from '../../../core/nacos/params.ts'
import { parseClusterUpdate } from '../../../core/nacos/parse-cluster.ts'
import { parseImportMode } from '../../../core/nacos/parse-import.ts'
import { parseInstanceAddress } from '../../../core/nacos/parse-instance.ts'
import * as texts from '../../../core/nacos/error-messages.ts'
import { checkerOf } from '../../../core/registry/clusters.ts'
import { groupedName } from '../../../core/registry/state.ts'
import { simpleGet, endpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { writesService } from '../auth-actions.ts'
import type { NamingApiVersion } from './api-version.ts'

/**
 * Returns the endpoints that configure a cluster's health check and that set an instance's health
 * manually. Health can be set manually only in a cluster without a health check.
 */
export function namingHealthEndpoints(
  deps: HttpDeps,
  api: NamingApiVersion,
): readonly AnyEndpoint[] {
  return [
    updateCluster(deps, api),
    setHealthEndpoint(deps, '/health', api),
    setHealthEndpoint(deps, '/health/instance', api),
    simpleGet('/health/checkers', () => api.wrap(CHECKERS_JSON)),
  ]
}

function updateCluster(
  { naming, limits }: HttpDeps,
  { success, failure }: NamingApiVersion,
): AnyEndpoint {
  return endpoint({
    route: 'PUT /cluster',
    parse: ({ params }) => ({
      ...parseClusterUpdate(params, limits.metadata),
      importMode: parseImportMode(params),
    }),
    access: writesService,
    handle({ ref, cluster, settings, importMode }, grant) {
      const updated = naming.services.updateCluster(grant, cluster, settings, importMode)
      return mapMaybePromise(updated, (outcome) => {
        if (outcome === 'updated') return success
        return failure(30000, texts.serviceOfClusterMissing(groupedName(ref)))
      })
    },
  })
}

/**
 * Returns the endpoint that sets an instance's health manually. An unknown instance is not an
 * error.
 */
function setHealthEndpoint(
  { naming }: HttpDeps,
  path: '/health' | '/health/instance',
  { success, failure }: NamingApiVersion,
): AnyEndpoint {
  return endpoint({
    route: `PUT ${path}`,
    parse: ({ params }) => ({
      ...parseInstanceAddress(params),
      healthy: parseHealthy(params),
      importMode: parseImportMode(params),
    }),
    access: writesService,
    handle: (input, grant) =>
      naming.withTargets(grant, [input], (service) => {
        const cluster = resolveCluster(service, input)
        if (service === undefined || checkerOf(service.settings, cluster).checker.type !== 'NONE') {
          return failure(30000, texts.checkIsWorking(groupedName(input.ref), cluster))
        }
        const instance = findInstance(service, input, cluster)
        if (instance === undefined) return success
        return mapMaybePromise(
          naming.patch(grant, instance.key, {
            healthy: input.healthy,
            ...(input.importMode && { isCopied: true }),
          }),
          () => success,
        )
      }),
  })
}

function parseHealthy(params: RequestParams): boolean {
  const text = paramOrAlias(params, 'healthy', 'valid') || requiredParam(params, 'healthy')
  return parseFlag(text, false)
}
