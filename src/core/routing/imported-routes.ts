import type { Instance } from '../registry/instance.ts'
import { rolesOf } from '../registry/roles.ts'
import {
  DEFAULT_ROUTE,
  ROUTING_LIMITS,
  routingOf,
  SPLIT_KEY,
  type Route,
  type Routing,
} from '../registry/routing.ts'
import type { RegistryService, ServiceRoles } from '../registry/state.ts'
import { INSTANCE_STATUS, isHealthy } from './instance-status.ts'
import { OWN_NAME, statusAtSource, verdictOf, type SourceVerdict } from './source-verdict.ts'

// Combines a service's own routes with the verdicts on its imported instances. A remote registry
// can add instances and names to a service, but can never take a local instance out of DNS.

interface Imports {
  readonly routing: Routing
  readonly roles: ServiceRoles | undefined
  readonly verdicts: readonly SourceVerdict[]
}

/** Also caches the absence of verdicts, because lists look up a service once per instance. */
const IMPORTS = new WeakMap<RegistryService, Imports | undefined>()

/** Returns a service's routing, including the names and routes that its imports bring along. */
export function serviceRoutingOf(service: RegistryService): Routing {
  return importsOf(service)?.routing ?? routingOf(service.settings)
}

/** Returns the roles that this server has found, and those that remote registries report. */
export function allRolesOf(service: RegistryService): ServiceRoles | undefined {
  return importsOf(service)?.roles ?? rolesOf(service)
}

/** Returns true if no source of an imported route confirms the roles. */
export function lacksSourceRoles(service: RegistryService, route: Route): boolean {
  const label = labelOf(service, route)
  const verdicts = importsOf(service)?.verdicts ?? []
  return verdicts.every(({ byRole = [], lacksRoles }) => lacksRoles || !byRole.includes(label))
}

/**
 * Returns the instances that a name must not return because of their sources, each with the
 * `INSTANCE_STATUS` to report. Returns undefined if the service has no verdicts.
 */
export function findWithheld(
  service: RegistryService,
  route: Route,
  instances: readonly Instance[],
): ReadonlyMap<Instance, number> | undefined {
  if (importsOf(service) === undefined) return undefined
  const label = labelOf(service, route)
  const withheld = new Map<Instance, number>()
  for (const instance of instances) {
    const status = statusUnder(route, label, verdictOf(instance) ?? {})
    if (!isHealthy(status)) withheld.set(instance, status)
  }
  return withheld
}

/** Returns the status with which a service's own name withholds an instance, if it does. */
export function withheldStatusOf(service: RegistryService, instance: Instance): number | undefined {
  const verdict = verdictOf(instance)
  if (verdict === undefined) return undefined
  const status = statusUnder(serviceRoutingOf(service).route, OWN_NAME, verdict)
  return isHealthy(status) ? undefined : status
}

/** A local route replaces the source's route of the same name, unless that one is by role. */
function statusUnder(route: Route, label: string, verdict: SourceVerdict): number {
  const status = statusAtSource(verdict, label)
  if (route.isImported === true && label !== OWN_NAME) return status ?? INSTANCE_STATUS.NOT_SELECTED
  const isLocal = route.isImported !== true && route.steps !== DEFAULT_ROUTE.steps
  if (!isLocal || verdict.byRole?.includes(label) === true) return status ?? INSTANCE_STATUS.HEALTHY
  const own = statusAtSource(verdict, OWN_NAME)
  const isOut = own === INSTANCE_STATUS.DRAINED || own === INSTANCE_STATUS.PENDING
  return isOut ? own : INSTANCE_STATUS.HEALTHY
}

function labelOf(service: RegistryService, route: Route): string {
  const { names } = serviceRoutingOf(service)
  return names.entries().find(([, named]) => named === route)?.[0] ?? OWN_NAME
}

function importsOf(service: RegistryService): Imports | undefined {
  if (!service.instances.hasImports) return undefined
  return IMPORTS.getOrInsertComputed(service, mergeImports)
}

function mergeImports(service: RegistryService): Imports | undefined {
  const verdicts = service.instances.list.flatMap((instance) => verdictOf(instance) ?? [])
  if (verdicts.length === 0) return undefined
  return { verdicts, routing: mergeRouting(service, verdicts), roles: mergeRoles(service) }
}

function mergeRouting(service: RegistryService, verdicts: readonly SourceVerdict[]): Routing {
  const own = routingOf(service.settings)
  const byRole = new Set(verdicts.flatMap((verdict) => verdict.byRole ?? []))
  const importedRoute = (label: string): Route => {
    return { ...DEFAULT_ROUTE, isByRole: byRole.has(label), isImported: true }
  }
  const labels = new Set(verdicts.flatMap(({ names = {} }) => Object.keys(names)))
  const added = [...labels].filter((label) => label !== OWN_NAME && !own.names.has(label))
  const names = new Map(own.names)
  for (const label of added.sort().slice(0, ROUTING_LIMITS.names)) {
    names.set(label, importedRoute(label))
  }
  const text = verdicts.find(({ split }) => split !== undefined)?.split
  const inherits =
    own.route === DEFAULT_ROUTE &&
    (byRole.has(OWN_NAME) || text !== undefined) &&
    service.instances.list.every(({ copiedFrom }) => copiedFrom !== undefined)
  if (!inherits && added.length === 0) return own
  const source = routingOf({ metadata: new Map(inherits && text ? [[SPLIT_KEY, text]] : []) })
  const route = inherits ? { ...importedRoute(OWN_NAME), split: source.route.split } : own.route
  const usesRoles = [route, ...names.values()].some(({ isByRole }) => isByRole)
  return { ...own, route, names, usesRoles, pairs: [...own.pairs, ...source.pairs] }
}

/**
 * An imported primary counts only if it is the only one and every local instance is a confirmed
 * replica. Otherwise a local failover would send writes to another site's database.
 */
function mergeRoles(service: RegistryService): ServiceRoles | undefined {
  const { list } = service.instances
  const local = rolesOf(service)
  const imported = list.filter((instance) => verdictOf(instance)?.role !== undefined)
  if (imported.length === 0) return local
  const primaries = imported.filter((instance) => verdictOf(instance)?.role === 'primary')
  const hasLocalRival =
    local !== undefined &&
    list.some(({ key, copiedFrom }) => copiedFrom === undefined && local.get(key) !== 'replica')
  const roles = new Map(local)
  for (const instance of imported) {
    const role = verdictOf(instance)?.role
    if (role === undefined || (role === 'primary' && hasLocalRival)) continue
    roles.set(instance.key, role === 'primary' && primaries.length > 1 ? 'contested' : role)
  }
  return roles
}
