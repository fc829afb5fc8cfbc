import { confirmDialog } from '../../components/confirm-dialog.tsx'
import { configTexts } from '../config-detail/texts.ts'
import type { ImportStep } from './plan.ts'
import { importTexts } from './texts.ts'
import type { Reasons } from './use-rejections.ts'

/**
 * Asks before plain text replaces the encrypted configs of `steps`. Resolves to false if the user
 * cancels, and to true without a question if there are no steps.
 */
export async function confirmPlainText(steps: readonly ImportStep[]): Promise<boolean> {
  const [first] = steps
  if (first === undefined) return true
  const { confirmPlainText: title, publishAnyway: confirmText } = configTexts()
  const text = importTexts().plainTextReason(steps.length, first.key)
  return confirmDialog({ title, text, confirmText })
}

/**
 * Names each config that would be rejected, and asks whether to go on without them. Resolves to
 * true without a question if there is none.
 */
export async function confirmSkipping(rejected: Reasons): Promise<boolean> {
  if (rejected.size === 0) return true
  const texts = importTexts()
  return confirmDialog({
    title: texts.skipTitle(rejected.size),
    text: texts.skipText,
    warnings: Array.from(rejected, ([key, reason]) => `${key}: ${reason}`),
    confirmText: texts.skip,
  })
}
