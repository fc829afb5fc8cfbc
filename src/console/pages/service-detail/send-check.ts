import type { CheckUpdateResponse } from '../../../api/services.ts'
import { callRoute, type ApiParams } from '../../api/client.ts'
import type { ConfirmOptions } from '../../components/confirm-dialog.tsx'
import { confirmAndSend, withTrial } from '../../components/guard.ts'
import { previewRisks } from '../../components/risks.ts'
import type { Check } from './check-form.ts'

/**
 * Saves a check, or removes it if `check` is null. The server first tries the check that would then
 * apply, so this can take some seconds.
 */
export async function sendCheck(
  params: ApiParams,
  check: Check | null,
  question?: ConfirmOptions,
): Promise<CheckUpdateResponse> {
  const route = check === null ? 'DELETE /service/check' : 'PUT /service/check'
  const form = check === null ? params : { ...params, check: JSON.stringify(check) }
  const preview = await previewRisks(callRoute(route, { ...form, dryRun: true }))
  const send = withTrial((guard, signal) => callRoute(route, { ...form, ...guard }, { signal }))
  return confirmAndSend(preview, send, question)
}
