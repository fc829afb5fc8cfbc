import { createErrorHandler, CAIRN_ERRORS } from '../errors.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { HttpRouter } from '../routes.ts'
import { accessEndpoints } from './access.ts'
import { backupEndpoints } from './backup.ts'
import { bridgesEndpoint, bridgeSubscribersEndpoint } from './bridges.ts'
import { changesEndpoint, eventsEndpoint } from './changes.ts'
import { healthCheckEndpoints } from './health-checks.ts'
import { clusterEndpoint } from './cluster.ts'
import { definitionEndpoints } from './definitions.ts'
import { dnsStateEndpoints } from './dns-state.ts'
import { explainEndpoint } from './dns-explain.ts'
import { canaryEndpoint } from './canary.ts'
import { aliasEndpoint, namespacesEndpoint, strictModeEndpoint } from './namespace.ts'
import { consoleConfigEndpoints } from './configs.ts'
import { drainEndpoints } from './drain.ts'
import { historyEndpoints } from './history.ts'
import { hostEndpoints } from './hosts.ts'
import { overrideEndpoints } from './override.ts'
import { overviewEndpoint } from './overview.ts'
import { persistentInstanceEndpoint } from './register.ts'
import { recordEndpoints } from './records.ts'
import { zoneKeyEndpoints } from './zone-keys.ts'
import { zoneEndpoints } from './zones.ts'
import { cairnRoleEndpoints } from './roles.ts'
import { routingEndpoint, thresholdEndpoint } from './routing.ts'
import {
  metadataEndpoint,
  serviceClientsEndpoint,
  serviceEndpoint,
  weightsEndpoint,
} from './service-details.ts'
import { primaryEndpoints } from './primary.ts'
import { serviceSearchEndpoint, servicesEndpoint } from './service-list.ts'
import { settingsEndpoint, sharedSettingsEndpoint } from './settings.ts'
import { meEndpoint, signInEndpoints } from './sign-in.ts'
import { cairnUserEndpoints } from './users.ts'
import { webhookEndpoints } from './webhooks.ts'
import { promotionEndpoints } from './promotion.ts'
import { impactEndpoints } from './impact.ts'
import { callerEndpoints } from './callers.ts'
import { deletionEndpoints } from './deletions.ts'
import { policyEndpoint } from './policy.ts'

/**
 * Registers Cairn's own API, for features that Nacos lacks. Parameters come in the query or a form,
 * and responses are JSON.
 */
export function cairnRoutes(routes: HttpRouter, deps: HttpDeps): void {
  const errors = createErrorHandler(deps, CAIRN_ERRORS)
  // Sign-in is at the root, because browsers scope the cookie to the directory of the path that set
  // it.
  routes.add({ errors }, signInEndpoints(deps))
  routes.add({ prefix: '/cairn/v1', errors }, [
    meEndpoint(deps),
    servicesEndpoint(deps),
    serviceSearchEndpoint(deps),
    serviceEndpoint(deps),
    serviceClientsEndpoint(deps),
    weightsEndpoint(deps),
    metadataEndpoint(deps),
    policyEndpoint(deps),
    ...deletionEndpoints(deps),
    routingEndpoint(deps),
    ...impactEndpoints(deps),
    canaryEndpoint(deps),
    thresholdEndpoint(deps),
    ...hostEndpoints(deps),
    ...callerEndpoints(deps),
    changesEndpoint(deps),
    eventsEndpoint(deps),
    ...historyEndpoints(deps),
    overviewEndpoint(deps),
    ...dnsStateEndpoints(deps),
    ...recordEndpoints(deps),
    ...zoneEndpoints(deps),
    ...zoneKeyEndpoints(deps),
    settingsEndpoint(deps),
    explainEndpoint(deps),
    strictModeEndpoint(deps),
    aliasEndpoint(deps),
    namespacesEndpoint(deps),
    clusterEndpoint(deps),
    sharedSettingsEndpoint(deps),
    bridgesEndpoint(deps),
    bridgeSubscribersEndpoint(deps),
    ...healthCheckEndpoints(deps),
    ...primaryEndpoints(deps),
    ...definitionEndpoints(deps),
    ...backupEndpoints(deps),
    ...consoleConfigEndpoints(deps),
    ...promotionEndpoints(deps),
    persistentInstanceEndpoint(deps),
    ...drainEndpoints(deps),
    ...overrideEndpoints(deps),
    ...accessEndpoints(deps),
    ...cairnUserEndpoints(deps),
    ...cairnRoleEndpoints(deps),
    ...webhookEndpoints(deps),
  ])
}
