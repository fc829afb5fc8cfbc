import type { CheckUpdateResponse } from '../../../api/services.ts'
import { callRoute } from '../../api/client.ts'
import type { ConfirmOptions } from '../../components/confirm-dialog.tsx'
import { confirmAndSend, withTrial } from '../../components/guard.ts'
import type { Check } from './check-form.ts'
import type { Params } from '../../api/routes.ts'
import type { GuardParams } from '../../../api/sent-params.ts'

/** Names the service or the cluster whose check changes. */
export type CheckParams = Omit<
  Params<'DELETE /service/check'>,
  keyof GuardParams | 'dryRun' | 'timeout'
>

/**
 * Saves a check, or removes it if `check` is null. The server first tries the check that would then
 * apply, so this can take some seconds.
 */
export async function sendCheck(
  params: CheckParams,
  check: Check | null,
  question?: ConfirmOptions,
): Promise<CheckUpdateResponse> {
  const route = check === null ? 'DELETE /service/check' : 'PUT /service/check'
  const form = check === null ? params : { ...params, check: JSON.stringify(check) }
  const send = withTrial((guard, signal) => callRoute(route, { ...form, ...guard }, { signal }))
  return confirmAndSend(() => callRoute(route, { ...form, dryRun: true }), send, question)
}
