import { partitionPoint } from '../../../kernel/binary-search.ts'
import {
  DEFAULT_GROUP,
  parseGroupName,
  parseNamespaceId,
  parseServiceName,
} from '../../registry/ids.ts'
import type { ServiceRef } from '../../registry/state.ts'
import { byCodePoint } from '../../registry/apply-changes.ts'
import { lowerAscii } from '../labels.ts'

/**
 * A service that competes for a DNS name. Services whose names differ only in case map to the same
 * DNS name, and only one of them can have it.
 */
export interface NameClaim {
  readonly ref: ServiceRef
  /** True if the service has instances to return. */
  readonly isLive: boolean
  /**
   * True if this service has the lowest priority for the DNS name. Set if its creator had no write
   * permission on the service that already had the name.
   */
  readonly yields: boolean
  /** The service that declares this extra name. Undefined for a service's own name. */
  readonly declaredBy?: ServiceRef | undefined
}

/** Inserts a claim into a list sorted by `compareClaims`. */
export function insertClaim<T extends NameClaim>(claims: T[], claim: T): void {
  claims.splice(findPosition(claims, claim), 0, claim)
}

/**
 * Removes a claim from a sorted list. The claim must be present and unchanged since its insertion.
 */
export function removeClaim<T extends NameClaim>(claims: T[], claim: T): void {
  claims.splice(findPosition(claims, claim), 1)
}

/**
 * Returns the index at which `claim` belongs in the sorted list. Uses binary search, because
 * thousands of services may compete for one DNS name.
 */
function findPosition(claims: readonly NameClaim[], claim: NameClaim): number {
  return partitionPoint(claims, (other) => compareClaims(other, claim) < 0)
}

/**
 * Orders services that compete for one DNS name, with the winner first. Services with `yields` set
 * come last, services precede extra names, services with instances precede empty ones, and spelling
 * breaks ties. Health does not rank extra names, so such a name never moves between services during
 * an outage. The order depends only on the services, so all cluster members agree.
 */
export function compareClaims(a: NameClaim, b: NameClaim): number {
  if (a.declaredBy !== undefined && b.declaredBy !== undefined) {
    return (
      Number(a.yields) - Number(b.yields) ||
      compareCaseVariants(a.ref, b.ref) ||
      byCodePoint(a.declaredBy.name, b.declaredBy.name)
    )
  }
  return (
    Number(a.yields) - Number(b.yields) ||
    Number(a.declaredBy !== undefined) - Number(b.declaredBy !== undefined) ||
    Number(b.isLive) - Number(a.isLive) ||
    compareCaseVariants(a.ref, b.ref)
  )
}

/**
 * Orders services whose names differ only in case: the all-lower-case variant first, then by code
 * point.
 */
export function compareCaseVariants(a: ServiceRef, b: ServiceRef): number {
  return (
    Number(isLower(b)) - Number(isLower(a)) ||
    byCodePoint(a.namespace, b.namespace) ||
    byCodePoint(a.group, b.group) ||
    byCodePoint(a.name, b.name)
  )
}

/** Returns the identity of the service whose DNS names an extra name of `ref` occupies. */
export function extraNameRef({ namespace, group }: ServiceRef, label: string): ServiceRef {
  return { namespace, group, name: parseServiceName(label) }
}

const LOWER_DEFAULT = lowerAscii(DEFAULT_GROUP)

/**
 * Returns the service identity in lower case, except that DEFAULT_GROUP keeps its spelling. Among
 * services whose names differ only in case, this spelling wins a tie for the DNS name.
 */
export function preferredCaseVariant(ref: ServiceRef): ServiceRef {
  if (isLower(ref) && ref.group !== LOWER_DEFAULT) return ref
  const group = lowerAscii(ref.group)
  return {
    namespace: parseNamespaceId(lowerAscii(ref.namespace)),
    group: group === LOWER_DEFAULT ? DEFAULT_GROUP : parseGroupName(group),
    name: parseServiceName(lowerAscii(ref.name)),
  }
}

/**
 * Returns true if the service's namespace, group and name have no upper-case ASCII letters. Other
 * letters are ignored, because DNS does not fold them. DEFAULT_GROUP is accepted, because the
 * default group has no other spelling.
 */
function isLower({ namespace, group, name }: ServiceRef): boolean {
  const isLowerGroup = group === DEFAULT_GROUP || !/[A-Z]/.test(group)
  return isLowerGroup && !/[A-Z]/.test(namespace) && !/[A-Z]/.test(name)
}
