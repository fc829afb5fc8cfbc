import { BETA, FORMAL } from '../../../core/config/state.ts'
import {
  betaDetailJson,
  configDetailJson,
  configQueryJson,
} from '../../../core/nacos/encode-config-v3.ts'
import { jsonString } from '../../../core/nacos/json.ts'
import { resultJson } from '../../../core/nacos/result.ts'
import { simpleGet, type AnyEndpoint } from '../endpoint.ts'
import {
  createConfigErrorHandler,
  createErrorHandler,
  ENVELOPE_ERRORS,
  CAIRN_ERRORS,
} from '../errors.ts'
import { SharedBodies } from '../../responses/shared-body.ts'
import type { HttpDeps } from '../dependencies.ts'
import { logLevelEndpoint } from '../log-level.ts'
import {
  rawJsonReply,
  errorResultReply,
  resultReply,
  sharedReply,
  textReply,
} from '../messages/send.ts'
import type { HttpRouter } from '../routes.ts'
import { archiveEndpoints } from './archives.ts'
import { capacityEndpoints } from './capacity.ts'
import {
  cloneConfigsEndpoint,
  exportConfigsEndpoint,
  importConfigsEndpoint,
  removeConfigsEndpoint,
} from './import-export.ts'
import {
  historyListEndpoint,
  namespaceConfigsEndpoint,
  historyEntryEndpoint,
  latestHistoryEndpoint,
  historyPairEndpoint,
} from './history.ts'
import { listenersByAddressEndpoint, listenersByConfigEndpoint } from './listeners.ts'
import { longPollEndpoint } from './long-polls.ts'
import { clientMetricsEndpoint, refreshCacheEndpoint } from './cache-endpoints.ts'
import { contentHeaders, readConfigEndpoint, readReleaseEndpoint } from './read.ts'
import { searchConfigsEndpoint, searchReleasesEndpoint } from './search.ts'
import { CONFIG_V1, CONFIG_V2, CONFIG_V3 } from './api-version.ts'
import { configEndpointsV1 } from './v1.ts'
import { configMetadataEndpoint, publishConfigEndpoint, removeConfigEndpoint } from './write.ts'

/** Registers the config routes of all API versions. */
export function configRoutes(routes: HttpRouter, deps: HttpDeps): void {
  const errors = createErrorHandler(deps, ENVELOPE_ERRORS)
  const plain = createConfigErrorHandler(deps)
  routes.add({ prefix: '/nacos/v1/cs', errors: plain }, endpointsV1(deps))
  routes.add({ prefix: '/nacos/v2/cs', errors }, endpointsV2(deps))
  // Errors are plain text, as in v1.
  const client = { prefix: '/nacos/v3/client/cs', errors: plain }
  routes.add(client, [readV3(deps)])
  routes.add({ prefix: '/nacos/v3/admin/cs', errors }, adminEndpointsV3(deps))
  const own = { prefix: '/cairn/v1', errors: createErrorHandler(deps, CAIRN_ERRORS) }
  routes.add(own, archiveEndpoints(deps))
}

function endpointsV1(deps: HttpDeps): readonly AnyEndpoint[] {
  const { configs, watches } = deps
  return [
    ...configEndpointsV1(deps),
    longPollEndpoint(deps, '/configs/listener'),
    listenersByConfigEndpoint(watches, '/configs/listener', CONFIG_V1),
    listenersByAddressEndpoint(watches, '/listener', CONFIG_V1),
    simpleGet('/health', () => (deps.readiness().ready ? textReply('UP') : textReply('DOWN'))),
    refreshCacheEndpoint('/ops/localCache', textReply('200')),
    clientMetricsEndpoint('/metrics/cluster', CONFIG_V1),
    clientMetricsEndpoint('/metrics/current', CONFIG_V1),
    historyPairEndpoint(configs, '/history/detail', CONFIG_V1),
    latestHistoryEndpoint(configs, '/history/previous', CONFIG_V1),
    namespaceConfigsEndpoint(configs, '/history/configs', CONFIG_V1),
    ...capacityEndpoints(deps, '/capacity', CONFIG_V1),
  ]
}

/**
 * Parameter names for the v2 config search. Unlike other v2 endpoints, it uses the v1 names
 * `tenant` and `config_tags`.
 */
const SEARCH_DIALECT = { ...CONFIG_V2.dialect, namespace: 'tenant', labels: 'config_tags' } as const

const BODIES_V2 = new SharedBodies()
const MISSING_V2 = errorResultReply(404, 20004, 'config data not exist')

function endpointsV2(deps: HttpDeps): readonly AnyEndpoint[] {
  const { configs, limits } = deps
  return [
    readConfigEndpoint(deps, '/config', CONFIG_V2, (served) => {
      if (served === undefined) return MISSING_V2
      const data = BODIES_V2.get(served.release, () => jsonString(served.content))
      return { ...sharedReply(resultReply, data), headers: contentHeaders(served) }
    }),
    publishConfigEndpoint(configs, '/config', CONFIG_V2, limits.bodyBytesMax),
    removeConfigEndpoint(configs, '/config', CONFIG_V2),
    searchConfigsEndpoint(configs, '/config/searchDetail', SEARCH_DIALECT),
    historyListEndpoint(configs, '/history/list', CONFIG_V2),
    historyEntryEndpoint(configs, '/history', CONFIG_V2),
    historyPairEndpoint(configs, '/history/detail', CONFIG_V2),
    latestHistoryEndpoint(configs, '/history/previous', CONFIG_V2),
    namespaceConfigsEndpoint(configs, '/history/configs', CONFIG_V2),
  ]
}

/** Returns the v3 endpoint that reads a config, for clients without gRPC. */
function readV3(deps: HttpDeps): AnyEndpoint {
  const bodies = new SharedBodies()
  return readConfigEndpoint(deps, '/config', CONFIG_V3, (served) => {
    // Status 200, because clients check only the result code.
    if (served === undefined) return rawJsonReply(resultJson(20004, 'null'))
    const { release, channel, content } = served
    const tag = channel.kind === 'tag' ? channel.tag : null
    const encode = (): string => configQueryJson(release, content, tag, channel.kind === 'beta')
    return sharedReply(resultReply, bodies.get(release, encode))
  })
}

const REFRESHED = resultReply('"Local cache updated from store successfully!"')
const MISSING = errorResultReply(404, 20004, 'Config not exist, please publish Config first.')
const NO_BETA = errorResultReply(404, 20004, 'Config is not in beta.')

function adminEndpointsV3(deps: HttpDeps): readonly AnyEndpoint[] {
  const { configs, limits, watches } = deps
  return [
    readReleaseEndpoint(
      configs,
      '/config',
      CONFIG_V3,
      () => FORMAL,
      (served) => {
        if (served === undefined) return MISSING
        return resultReply(configDetailJson(served.config, served.release, served.content))
      },
    ),
    readReleaseEndpoint(
      configs,
      '/config/beta',
      CONFIG_V3,
      () => BETA,
      (served) => {
        if (served?.config.beta === undefined) return NO_BETA
        return resultReply(betaDetailJson(served.config, served.config.beta, served.content))
      },
    ),
    searchReleasesEndpoint(configs, '/config/list', CONFIG_V3),
    listenersByConfigEndpoint(watches, '/config/listener', CONFIG_V3),
    listenersByAddressEndpoint(watches, '/listener', CONFIG_V3),
    refreshCacheEndpoint('/ops/localCache', REFRESHED),
    clientMetricsEndpoint('/metrics/cluster', CONFIG_V3),
    clientMetricsEndpoint('/metrics/ip', CONFIG_V3),
    publishConfigEndpoint(configs, '/config', CONFIG_V3, limits.bodyBytesMax),
    configMetadataEndpoint(configs, '/config/metadata', CONFIG_V3),
    removeConfigEndpoint(configs, '/config', CONFIG_V3),
    removeConfigEndpoint(configs, '/config/beta', CONFIG_V3, true),
    removeConfigsEndpoint(deps, '/config/batch', CONFIG_V3),
    cloneConfigsEndpoint(deps, '/config/clone', CONFIG_V3),
    importConfigsEndpoint(deps, '/config/import', CONFIG_V3),
    exportConfigsEndpoint(deps, 'GET /config/export', CONFIG_V3),
    historyListEndpoint(configs, '/history/list', CONFIG_V3),
    historyEntryEndpoint(configs, '/history', CONFIG_V3),
    latestHistoryEndpoint(configs, '/history/previous', CONFIG_V3),
    namespaceConfigsEndpoint(configs, '/history/configs', CONFIG_V3),
    ...capacityEndpoints(deps, '/capacity', CONFIG_V3),
    logLevelEndpoint(deps),
  ]
}
