import { instanceKey, type InstanceKey } from '../registry/ids.ts'
import type { InstancePatch } from '../registry/instance.ts'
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
  const [previous, current] = [byKey(before), byKey(after)]
  return [...new Set([...previous.keys(), ...current.keys()])].flatMap((key) => {
    const instance = current.get(key)
    const patch = instance && patchBetween(previous.get(key), instance)
    return patch !== undefined && Object.keys(patch).length === 0 ? [] : [{ key, patch }]
  })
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
