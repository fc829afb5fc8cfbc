import { operatorHealth } from '../../core/health/health-precedence.ts'
import type { InstancePatch, Override, OwnInstance } from '../../core/registry/instance.ts'
import { digestInstance, isEditedInstance } from '../../core/registry/import-marks.ts'
import { overriddenValues, overrideOf, remainingOverride } from '../../core/registry/override.ts'
import { rejectImported } from './write-errors.ts'

/**
 * Applies a patch to an instance's own values. `setter` identifies who made the
 * change and when. Throws `conflict` for an imported instance.
 */
export function applyInstancePatch(
  before: OwnInstance,
  { isCopied, ...patch }: InstancePatch,
  setter: Pick<Override, 'by' | 'at'>,
): OwnInstance {
  rejectImported(before)
  const { healthy } = patch
  const health = healthy === undefined ? {} : operatorHealth(before, healthy)
  const after = { ...before, ...patch, ...health }
  if (!isCopied) return { ...after, override: overrideOf(before, after, setter) }
  const override = remainingOverride(before.override, overriddenValues(before), after)
  // A copied patch may leave an edited field as it is, so an edited instance remains one.
  const copy = { ...before, home: before.home ?? 'remote' }
  const importDigest = isEditedInstance(copy) ? before.importDigest : digestInstance(after)
  return { ...after, override, home: copy.home, importDigest }
}
