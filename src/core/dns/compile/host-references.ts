import { partitionPoint } from '../../../kernel/binary-search.ts'
import type { Instance } from '../../registry/instance.ts'
import type { ServiceRef } from '../../registry/state.ts'
import { byCodePoint } from '../../registry/apply-changes.ts'

/**
 * An instance registered at an IP address, with the fields shown in that address's TXT records.
 * Excludes the instance's metadata, so that the metadata can be garbage collected.
 */
export interface HostReference extends Pick<Instance, 'key' | 'port' | 'cluster' | 'weight'> {
  readonly ref: ServiceRef
  readonly isUp: boolean
}

export function toHostReference(ref: ServiceRef, instance: Instance): HostReference {
  const { key, port, cluster, weight, healthy, enabled } = instance
  return { ref, key, port, cluster, weight, isUp: healthy && enabled }
}

/**
 * The instances at one IP address, sorted by service, then by instance key. Most addresses have one
 * instance, which is stored without an array.
 */
export type HostReferences = HostReference | HostReference[]

export function listHostReferences(references: HostReferences): HostReference[] {
  return Array.isArray(references) ? references : [references]
}

/**
 * Returns the instances at one IP address after a change, and may modify `before`. Pass `added` to
 * add an instance, `removed` to remove one, or both to replace one.
 */
export function updateHostReferences(
  before: HostReferences,
  ref: ServiceRef,
  removed: Instance | undefined,
  added: Instance | undefined,
): HostReferences {
  const instance = added ?? removed
  if (instance === undefined) return before
  const references = listHostReferences(before)
  const reference = toHostReference(ref, instance)
  const at = findPosition(references, reference)
  const existing = references[at]
  const exists = existing !== undefined && compareReferences(existing, reference) === 0
  if (added === undefined) references.splice(at, exists ? 1 : 0)
  else if (exists) references[at] = reference
  else references.splice(at, 0, reference)
  return (references.length === 1 ? references[0] : undefined) ?? references
}

/**
 * Returns the index at which an instance belongs in the sorted list of instances at one address.
 * Uses binary search, because thousands of services may share an address.
 */
function findPosition(references: readonly HostReference[], reference: HostReference): number {
  return partitionPoint(references, (other) => compareReferences(other, reference) < 0)
}

function compareReferences(a: HostReference, b: HostReference): number {
  return (a.ref === b.ref ? 0 : compareRefs(a.ref, b.ref)) || byCodePoint(a.key, b.key)
}

function compareRefs(a: ServiceRef, b: ServiceRef): number {
  return (
    byCodePoint(a.name, b.name) ||
    byCodePoint(a.group, b.group) ||
    byCodePoint(a.namespace, b.namespace)
  )
}
