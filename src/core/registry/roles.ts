import type { InstanceKey } from './ids.ts'
import type { RegistryService, ServiceRoles } from './state.ts'

/**
 * The role that routes see. A `superseded` instance claims to be primary after another instance has
 * replaced it. A `contested` instance is one of several that claim to be primary. Neither matches
 * `role=primary` or `role=replica`.
 */
export type InstanceRole = NonNullable<ReturnType<ServiceRoles['get']>>

/**
 * Returns this member's view of the roles in a service that has a role route. At most one instance
 * is `primary`, and an instance without a confirmed role is absent. Returns undefined if this
 * member cannot know the roles, in which case role routes answer SERVFAIL.
 */
export function rolesOf(
  service: RegistryService,
): ReadonlyMap<InstanceKey, InstanceRole> | undefined {
  return service.roles
}
