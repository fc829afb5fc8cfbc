import { findRejectedMetadata } from '../../core/routing/metadata-errors.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { Metadata } from '../../core/registry/instance.ts'
import { invalid } from '../../kernel/errors.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { WriteService } from '../auth/actions.ts'
import type { MaybePromise } from '../store-client.ts'
import type { Naming } from './naming.ts'
import { metadataConflictError } from './write-errors.ts'

interface MetadataChange {
  /** The instance to change, or undefined for the service itself. */
  readonly key: InstanceKey | undefined
  /** The metadata that the caller expects to replace. */
  readonly from: Metadata
  readonly to: Metadata
}

/** Compare-and-swap updates of service and instance metadata by operators. */
export class MetadataEdits {
  readonly #naming: Naming

  constructor(naming: Naming) {
    this.#naming = naming
  }

  /**
   * Replaces all metadata. Throws `conflict` if the current metadata differs from `from`, and
   * `invalid_argument` if the change sets an invalid routing value.
   */
  set(grant: Grant<WriteService>, { key, from, to }: MetadataChange): MaybePromise<unknown> {
    const naming = this.#naming
    const error = findRejectedMetadata(from, to, key === undefined ? 'service' : 'instance')
    if (error !== undefined) throw invalid(`${error.key}: ${error.message}`)
    if (key === undefined) {
      return naming.updateService(grant, { metadata: to }, ({ metadata }) =>
        checkUnchanged(metadata, from),
      )
    }
    return naming.patchMany(
      grant,
      [key],
      () => ({ metadata: to }),
      () => checkUnchanged(naming.find(grant)?.instances.get(key)?.metadata, from),
    )
  }
}

function checkUnchanged(current: Metadata | undefined, expected: Metadata): void {
  const isSame =
    current?.size === expected.size &&
    [...expected].every(([key, value]) => current.get(key) === value)
  if (!isSame) throw metadataConflictError()
}
