import type { InstanceKey } from './ids.ts'
import type { RegistryService, ServiceRef, ServiceRoles } from './state.ts'

/**
 * The role that routes see. A `superseded` instance claims to be primary after another instance has
 * replaced it. A `contested` instance is a rival in an undecided contest for the role, even while
 * it is down or no longer registered. Neither matches `role=primary` or `role=replica`.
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

/** A new view of a service's roles. Undefined roles are unknown. */
export interface RolesChange {
  readonly ref: ServiceRef
  readonly roles: ServiceRoles | undefined
  readonly isPrimaryKept?: boolean
  readonly isPromotedDrained?: boolean
}

/** The roles that need an operator's attention, most severe first. */
export const ROLE_CONFLICTS = ['contested', 'superseded'] as const

export interface RoleConflict {
  readonly kind: (typeof ROLE_CONFLICTS)[number]
  /** The instances that claim to be primary and are not returned. */
  readonly keys: readonly InstanceKey[]
}

/** Returns the conflicts among a service's roles, most severe first. */
export function findConflicts(roles: ServiceRoles | undefined): readonly RoleConflict[] {
  return ROLE_CONFLICTS.flatMap((kind) => {
    const keys = [...(roles ?? [])].filter(([, role]) => role === kind).map(([key]) => key)
    return keys.length === 0 ? [] : [{ kind, keys }]
  })
}
