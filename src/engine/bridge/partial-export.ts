import { exportKey, type ExportedInstance } from '../../core/bridge/exported-instances.ts'
import { instanceAddress } from '../../core/bridge/address.ts'
import { metadataCharCount } from '../../core/registry/instances.ts'
import { CairnError } from '../../kernel/errors.ts'

/** Maximum number of requests spent on finding the rejected instances of one export. */
const ATTEMPTS_MAX = 16

type Announce = (instances: readonly ExportedInstance[]) => Promise<void>

export interface ExportResult {
  /** The instances that the remote registry now holds. */
  readonly written: readonly ExportedInstance[]
  readonly rejected: readonly ExportedInstance[]
  /** The remote registry's error for a rejected instance. */
  readonly reason: string | undefined
}

/**
 * Registers as many of the `desired` instances as the remote registry accepts. Nacos rejects a
 * whole batch for one invalid instance and keeps the previous batch, `written`, with any addresses
 * that have ended since. The changed instances are therefore bisected. Every attempt includes the
 * accepted instances, so none of them disappears meanwhile.
 */
export async function exportAccepted(
  desired: readonly ExportedInstance[],
  written: readonly ExportedInstance[],
  announce: Announce,
): Promise<ExportResult> {
  let reason = await rejectionOf(announce(desired))
  if (reason === undefined) return { written: desired, rejected: [], reason }
  const writtenKeys = new Set(written.map(exportKey))
  const accepted = new Set(desired.filter((instance) => writtenKeys.has(exportKey(instance))))
  // Long metadata is the usual cause, so the likely instances come last.
  const changed = desired
    .filter((instance) => !accepted.has(instance))
    .toSorted((a, b) => metadataCharCount(a.metadata) - metadataCharCount(b.metadata))
  const previous = new Map(written.map((instance) => [instanceAddress(instance), instance]))
  const groups = halves(changed)
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const group = groups.shift()
    if (group === undefined) break
    const included = accepted.union(new Set(group))
    const batch = desired.flatMap((instance) => {
      return included.has(instance) ? instance : (previous.get(instanceAddress(instance)) ?? [])
    })
    const rejection = await rejectionOf(announce(batch))
    if (rejection === undefined) for (const instance of group) accepted.add(instance)
    else {
      reason = rejection
      groups.unshift(...halves(group))
    }
  }
  const remaining = desired.filter((instance) => accepted.has(instance))
  await announce(remaining)
  const rejected = changed.filter((instance) => !accepted.has(instance))
  return { written: remaining, rejected, reason }
}

/** Returns the message if the request was rejected as invalid. Other failures are rethrown. */
async function rejectionOf(request: Promise<void>): Promise<string | undefined> {
  try {
    await request
    return undefined
  } catch (error) {
    if (error instanceof CairnError && error.code === 'invalid_argument') return error.message
    throw error
  }
}

/** Splits a list in two. Returns no halves for a list that cannot be split. */
function halves<T>(items: readonly T[]): (readonly T[])[] {
  const middle = Math.ceil(items.length / 2)
  return items.length < 2 ? [] : [items.slice(0, middle), items.slice(middle)]
}
