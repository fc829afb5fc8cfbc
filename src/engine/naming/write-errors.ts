import { CHANGES_PER_WRITE_MAX } from '../../core/store/write.ts'
import { splitInstanceKey, type BridgeName, type InstanceKey } from '../../core/registry/ids.ts'
import type { AnyInstance, Instance } from '../../core/registry/instance.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import { CairnError } from '../../kernel/errors.ts'
import { formatAddress } from '../../kernel/address.ts'

export function partialUpdateError(): CairnError {
  const problem =
    'the server process stalled during the request, so only the persistent instances were changed'
  return new CairnError('timeout', `${problem}: send it again`)
}

export function tooManyChangesError(count: number): CairnError {
  return new CairnError(
    'too_large',
    `${count} instances would change, but the limit per request is ${CHANGES_PER_WRITE_MAX}: ` +
      'split them into several requests',
  )
}

/**
 * Returns undefined for an instance imported by a bridge, and any other instance unchanged. A local
 * registration thus treats an imported instance as absent and replaces it.
 */
export function unlessImported(instance: Instance | undefined): Instance | undefined {
  return instance?.copiedFrom === undefined ? instance : undefined
}

/**
 * Returns the instance, or throws `conflict` if it was imported, because the next sync would undo
 * any change.
 */
export function rejectImported(instance: AnyInstance | undefined): AnyInstance | undefined {
  if (instance?.copiedFrom !== undefined) throw importedError(instance)
  return instance
}

/**
 * Returns the instance if it may be removed. Throws `conflict` for an imported instance, unless its
 * remote registry no longer confirms it.
 */
export function removableOrThrow(
  ref: ServiceRef,
  instance: Instance | undefined,
  imports: ImportStatus,
): Instance | undefined {
  if (instance?.copiedFrom === undefined || imports.isUnverified(ref, instance)) return instance
  const member = imports.ownerOf(instance.copiedFrom)
  const hint =
    member === undefined
      ? ''
      : `; if it is no longer registered there, remove it on member ${member}`
  throw importedError(instance, hint)
}

/**
 * Reports whether instances imported from a remote registry are still confirmed by it, and which
 * member imports them.
 */
export interface ImportStatus {
  isUnverified(ref: ServiceRef, imported: Instance): boolean
  /** Returns the member that runs a bridge, or undefined if this member does. */
  ownerOf(bridge: BridgeName): string | undefined
}

function importedError({ ip, port, copiedFrom }: AnyInstance, hint: string = ''): CairnError {
  const address = formatAddress(ip, port)
  const message = `${address} is imported by bridge.${copiedFrom}: change it in the remote registry`
  const values = [address, String(copiedFrom)]
  return new CairnError('conflict', message + hint, { reason: 'imported', values })
}

export function weightConflictError(key: InstanceKey): CairnError {
  const { ip, port } = splitInstanceKey(key)
  const address = formatAddress(ip, port)
  const problem = `${address} was removed, or its weight has changed since you read it`
  return new CairnError('conflict', `${problem}: nothing was changed`, { reason: 'stale_write' })
}

export function metadataConflictError(): CairnError {
  const problem =
    'the service or instance was removed, or its metadata has changed since you read it'
  return new CairnError('conflict', `${problem}: nothing was changed`, { reason: 'stale_write' })
}
