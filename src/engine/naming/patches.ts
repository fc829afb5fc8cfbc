import { operatorHealth } from '../../core/health/health-precedence.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type {
  Instance,
  InstancePatch,
  Override,
  OverrideTerms,
  OwnInstance,
} from '../../core/registry/instance.ts'
import { digestInstance, isEditedInstance } from '../../core/registry/import-marks.ts'
import { overriddenValues, overrideOf, remainingOverride } from '../../core/registry/override.ts'
import { rejectImported } from './write-errors.ts'

/** A compare-and-swap update of an instance's weight, from the expected value to a new one. */
export interface WeightChange {
  readonly key: InstanceKey
  readonly from: Instance['weight']
  readonly to: Instance['weight']
}

/**
 * Applies a patch to an instance's own values. `setter` identifies who made the
 * change and when. Throws `conflict` for an imported instance.
 */
export function applyInstancePatch(
  before: OwnInstance,
  { terms, isCopied, isForTwin, ...patch }: InstancePatch,
  setter: Pick<OverrideTerms, 'by' | 'at'>,
): OwnInstance {
  rejectImported(before)
  const { healthy } = patch
  const health = healthy === undefined ? {} : operatorHealth(before, healthy)
  const after = { ...before, ...patch, ...health }
  const edited = isCopied
    ? remainingOverride(before.override, overriddenValues(before), after)
    : overrideOf(before, after, { ...terms, ...setter })
  const twinUndo = twinUndoOf(before, patch, isForTwin === true)
  const override = edited && (edited.twinUndo ?? twinUndo) ? { ...edited, twinUndo } : edited
  if (!isCopied) return { ...after, override }
  // A copied patch may leave an edited field as it is, so an edited instance remains one.
  const copy = { ...before, home: before.home ?? 'remote' }
  const importDigest = isEditedInstance(copy) ? before.importDigest : digestInstance(after)
  return { ...after, override, home: copy.home, importDigest }
}

/**
 * Returns an override's `twinUndo` after a patch. A patch for the twin adds the values that it
 * takes out of traffic. Any other value that somebody sets is meant to stay.
 */
function twinUndoOf(
  before: OwnInstance,
  patch: InstancePatch,
  isForTwin: boolean,
): Override['twinUndo'] {
  let { enabled, weight } = before.override?.twinUndo ?? {}
  if (patch.enabled !== undefined) enabled = (isForTwin && !patch.enabled) || undefined
  if (patch.weight !== undefined)
    weight = isForTwin && patch.weight === 0 ? before.weight : undefined
  return (enabled ?? weight) === undefined ? undefined : { enabled, weight }
}
