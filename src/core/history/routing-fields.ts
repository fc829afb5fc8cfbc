import { type Instance, type Metadata, isStandby, STANDBY_KEY } from '../registry/instance.ts'
import {
  DEFAULT_ROUTE,
  DEFAULT_ROUTING,
  FAIL_OPEN_KEY,
  formatSelector,
  NAME_PREFIX,
  ROUTE_KEY,
  routingOf,
  SPLIT_KEY,
  type Route,
} from '../registry/routing.ts'
import type { RegistryService, ServiceSettings } from '../registry/state.ts'
import { allRolesOf, withheldStatusOf } from '../routing/imported-routes.ts'

/** Holds an instance's role among its routing fields. Selectors never read it from metadata. */
export const ROLE_FIELD = 'role'
/** The value of `ROLE_FIELD` while the member did not know the roles. */
export const ROLES_UNKNOWN = 'unknown'
/** Holds the status with which the source of an imported instance omits it from the main name. */
export const WITHHELD_FIELD = 'cairn.withheld'

/**
 * Returns the metadata that the history needs to reproduce a service's routing, or undefined if the
 * service has none. Values are normalized, so `ROUTING_LIMITS` bounds their size.
 */
export function serviceRoutingFields(settings: ServiceSettings): Metadata | undefined {
  const routing = routingOf(settings)
  if (routing === DEFAULT_ROUTING) return undefined
  const { route, names, failOpen } = routing
  const fields = new Map<string, string>()
  if (route.steps !== DEFAULT_ROUTE.steps) fields.set(ROUTE_KEY, formatSteps(route))
  for (const [label, named] of names) fields.set(NAME_PREFIX + label, formatSteps(named))
  const parts = route.split.map((part) => `${formatSelector(part.selector)}:${part.percent}`)
  if (parts.length > 0) fields.set(SPLIT_KEY, parts.join(';'))
  if (failOpen !== undefined) fields.set(FAIL_OPEN_KEY, String(failOpen))
  return fields
}

/** Formats a route. An invalid route becomes a short text that is invalid in the same way. */
function formatSteps({ steps, isByRole }: Route): string {
  return steps.length === 0 && isByRole ? ROLE_FIELD : steps.map(formatSelector).join(';')
}

/**
 * Returns what a service's routing reads of an instance, or undefined if that is nothing. Only
 * pairs that a selector contains are included, so other metadata never reaches the history.
 */
export function instanceRoutingFields(
  service: RegistryService | undefined,
  instance: Instance,
): Metadata | undefined {
  const routing = service === undefined ? DEFAULT_ROUTING : routingOf(service.settings)
  const withheld = service && withheldStatusOf(service, instance)
  if (routing === DEFAULT_ROUTING && !isStandby(instance) && withheld === undefined)
    return undefined
  const fields = new Map(
    routing.pairs.filter(([key, value]) => instance.metadata.get(key) === value),
  )
  if (isStandby(instance)) fields.set(STANDBY_KEY, 'true')
  if (withheld !== undefined) fields.set(WITHHELD_FIELD, String(withheld))
  if (service !== undefined && routing.usesRoles) {
    const roles = allRolesOf(service)
    const role = roles === undefined ? ROLES_UNKNOWN : roles.get(instance.key)
    if (role !== undefined) fields.set(ROLE_FIELD, role)
  }
  return fields.size === 0 ? undefined : fields
}
