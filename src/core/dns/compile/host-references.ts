import { partitionPoint } from '../../../kernel/binary-search.ts'
import type { Instance } from '../../registry/instance.ts'
import type { ServiceRef } from '../../registry/state.ts'
import { byCodePoint } from '../../registry/apply-changes.ts'
import { isDisabled } from '../../routing/instance-status.ts'

/**
 * An instance registered at an IP address, with the fields shown in that address's TXT records.
 * Excludes the instance's metadata, so that the metadata can be garbage collected.
 */
export interface HostReference extends Pick<Instance, 'key' | 'port' | 'cluster' | 'weight'> {
  readonly ref: ServiceRef
  readonly isUp: boolean
}

export function toHostReference(ref: ServiceRef, instance: Instance): HostReference {
  const { key, port, cluster, weight, healthy } = instance
  return { ref, key, port, cluster, weight, isUp: healthy && !isDisabled(instance) }
}

/**
 * The instances at one IP address, sorted by service, then by instance key. Most addresses have one
 * instance, which is stored without an array. Several are stored in non-empty chunks, so that a
 * change costs little even if thousands of services share the address.
 */
export type HostReferences = HostReference | HostReference[][]

/** A chunk with more instances than this is split in two. */
const CHUNK_MAX = 32

/** Returns the first `count` instances at an address, or more. */
export function firstHostReferences(
  references: HostReferences,
  count: number,
): readonly HostReference[] {
  if (!Array.isArray(references)) return [references]
  const first = references[0] ?? []
  return first.length >= count ? first : references.slice(0, count).flat()
}

/** Returns true if an instance is, or would be, among the first `count` at its address. */
export function isAmongFirst(
  references: HostReferences,
  count: number,
  reference: HostReference,
): boolean {
  const last = firstHostReferences(references, count)[count - 1]
  return last === undefined || compareReferences(reference, last) <= 0
}

/**
 * Returns the instances at one IP address after one was removed, or else added or replaced. May
 * modify `before`.
 */
export function updateHostReferences(
  before: HostReferences,
  reference: HostReference,
  isRemoved: boolean,
): HostReferences {
  const chunks = Array.isArray(before) ? before : [[before]]
  const startsBefore = (chunk: readonly HostReference[]): boolean =>
    compareReferences(chunk[0] ?? reference, reference) <= 0
  const index = Math.max(0, partitionPoint(chunks, startsBefore) - 1)
  const chunk = (chunks[index] ??= [])
  const at = partitionPoint(chunk, (other) => compareReferences(other, reference) < 0)
  const existing = chunk[at]
  const exists = existing !== undefined && compareReferences(existing, reference) === 0
  if (isRemoved) chunk.splice(at, exists ? 1 : 0)
  else if (exists) chunk[at] = reference
  else chunk.splice(at, 0, reference)
  if (chunk.length === 0) chunks.splice(index, 1)
  else if (chunk.length > CHUNK_MAX) chunks.splice(index + 1, 0, chunk.splice(CHUNK_MAX / 2))
  return (chunks.length === 1 && chunks[0]?.length === 1 ? chunks[0][0] : undefined) ?? chunks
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
