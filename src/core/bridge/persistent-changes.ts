import { instanceKey, type InstanceKey } from '../registry/ids.ts'
import { withoutDrains } from '../registry/rules/apply-rules.ts'
import type { Instance, InstancePatch } from '../registry/instance.ts'
import { withoutOverride } from '../registry/override.ts'
import { OWNER_KEY } from '../registry/owners.ts'
import type { RegistryService } from '../registry/state.ts'
import type { RemoteInstance } from './remote-instance.ts'

/** A change to a remote persistent instance. `patch` is undefined if it was deregistered. */
export interface PersistentChange {
  readonly key: InstanceKey
  readonly patch: InstancePatch | undefined
}

/**
 * Returns what happened to the persistent instances between two remote lists of a service. A patch
 * holds only the fields that changed, so local edits of other fields survive.
 */
export function persistentChanges(
  before: readonly RemoteInstance[],
  after: readonly RemoteInstance[],
): readonly PersistentChange[] {
  const previous = byKey(before)
  const current = byKey(after)
  return [...new Set([...previous.keys(), ...current.keys()])].flatMap((key) => {
    const instance = current.get(key)
    const patch = instance && patchBetween(previous.get(key), instance)
    return patch !== undefined && Object.keys(patch).length === 0 ? [] : [{ key, patch }]
  })
}

/** Returns true if neither an application nor `cairn apply --owner` manages an instance locally. */
export function mayFollow({ kind, home, metadata }: Instance): boolean {
  return kind === 'persistent' && home !== 'local' && !metadata.has(OWNER_KEY)
}

/** Returns true if a persistent instance came from a remote registry and is still managed there. */
export function isRemoteCopy(instance: Instance): boolean {
  return instance.home === 'remote' && mayFollow(instance)
}

export function hasRemoteCopies(service: RegistryService | undefined): boolean {
  return service?.instances.list.some(isRemoteCopy) === true
}

/** How the local persistent instances of a service relate to a remote list. */
export interface PersistentComparison {
  /** Instances that the remote registry has too, but that are not stored as its copies yet. */
  readonly unmarked: readonly Instance[]
  /** Enabled copies that the remote registry does not list. */
  readonly missing: readonly Instance[]
  /** Copies whose weight or enabled state differs, although no operator has overridden it. */
  readonly outdated: readonly Instance[]
}

export function comparePersistent(
  local: readonly Instance[],
  remote: readonly RemoteInstance[],
): PersistentComparison {
  const originals = byKey(remote)
  const followed = local.filter(mayFollow)
  const copies = followed.filter(isRemoteCopy)
  const isOutdated = (copy: Instance): boolean => {
    const original = originals.get(copy.key)
    if (original === undefined) return false
    const versions = [copy, withoutOverride(withoutDrains(copy))]
    return (
      versions.every(({ weight }) => weight !== original.weight) ||
      versions.every(({ enabled }) => enabled !== original.enabled)
    )
  }
  return {
    unmarked: followed.filter(({ key, home }) => home === undefined && originals.has(key)),
    missing: copies.filter(({ key, enabled }) => enabled && !originals.has(key)),
    outdated: copies.filter(isOutdated),
  }
}

function patchBetween(before: RemoteInstance | undefined, after: RemoteInstance): InstancePatch {
  const { weight, enabled, metadata, times } = after
  const isSameMetadata =
    before?.metadata.size === metadata.size &&
    metadata.entries().every(([name, value]) => before.metadata.get(name) === value)
  return {
    ...(before?.weight !== weight && { weight }),
    ...(before?.enabled !== enabled && { enabled }),
    ...(!isSameMetadata && { metadata, times }),
  }
}

function byKey(instances: readonly RemoteInstance[]): ReadonlyMap<InstanceKey, RemoteInstance> {
  return new Map(
    instances
      .filter(({ persistent }) => persistent)
      .map((item) => [instanceKey('persistent', item.ip, item.port, item.cluster), item]),
  )
}
