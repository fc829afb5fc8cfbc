/**
 * The one way in which the console sends a change that the server's guard judges.
 *
 * 1. Most actions first ask the server for a preview, and show its risks in their confirmation.
 * 2. The write carries the names whose refusal the user has seen and confirmed, and no others.
 * 3. The server judges again as it writes. If it refuses, because something has changed since the
 *    preview or an instance fails a new check, the user sees that refusal. Confirming it adds its
 *    names to the accepted ones, and repeats the write.
 *
 * The console only words what the server reports, and never decides what is a risk.
 */
import type { GuardJson } from '../../api/risks.ts'
import { ApiRequestError, type ApiParams } from '../api/client.ts'
import { accept, NOTHING_ACCEPTED, toGuardParams, type Acceptance } from './acceptance.ts'
import { runBulkJob, type BulkResult } from './bulk-job.tsx'
import { confirmDialog, waitDialog, type ConfirmOptions } from './confirm-dialog.tsx'
import { CancelledError } from './error-toast.ts'
import { riskTexts } from './risk-texts.ts'
import {
  describeRisks,
  describeTrials,
  mergeReports,
  riskQuestion,
  type RiskPreview,
} from './risks.ts'

/** Sends a change. `guard` has the parameters that say what the user has accepted. */
type Send<Result> = (guard: ApiParams) => Promise<Result>

/** The wording of a confirmation. The server's risks are listed below its text. */
type Question = Omit<ConfirmOptions, 'warnings'>

/**
 * How long the server tries a changed check. Its default of 60 s would lose the refusal behind
 * proxies such as nginx, which give up on a silent request after that same time.
 */
const TRIAL_SECONDS = 30

/**
 * Shows a preview in a confirmation, and then sends the change. Without a `question`, the user is
 * asked only if the preview has risks. Rejects with a `CancelledError` if the user declines.
 */
export async function confirmAndSend<Result>(
  preview: RiskPreview,
  send: Send<Result>,
  question?: Question,
): Promise<Result> {
  await confirmPreview(preview, question)
  return sendGuarded(send, preview)
}

/** The first half of `confirmAndSend`, for a change that takes several requests. */
export async function confirmPreview(preview: RiskPreview, question?: Question): Promise<void> {
  const wording = question ?? riskQuestion(preview, riskTexts().proceed)
  if (wording === undefined) return
  // Nobody should have to confirm a change only to learn that it is impossible.
  if (preview.conflict !== undefined) throw preview.conflict
  if (!(await confirmDialog({ ...wording, warnings: describeRisks(preview) })))
    throw new CancelledError()
}

/**
 * Sends a change, and accepts the refusals of the preview that the user has `confirmed`. Asks about
 * any other refusal, and rejects with a `CancelledError` if the user declines.
 */
export async function sendGuarded<Result>(
  send: Send<Result>,
  confirmed: RiskPreview = {},
): Promise<Result> {
  let accepted = accept(NOTHING_ACCEPTED, confirmed)
  for (;;) {
    try {
      return await send(toGuardParams(accepted))
    } catch (error) {
      const refusal = refusalOf(error)
      if (refusal === undefined) throw error
      accepted = await askToAccept(accepted, refusal)
    }
  }
}

/**
 * Wraps the request for a changed check, which the server tries before it saves it. Shows that
 * wait. Cancelling it closes the connection, after which the server saves nothing.
 */
export function withTrial<Result>(
  send: (params: ApiParams, signal: AbortSignal) => Promise<Result>,
): Send<Result> {
  return async (guard) => {
    const { trying: title, tryingDetail } = riskTexts()
    const controller = new AbortController()
    const request = send({ ...guard, timeout: TRIAL_SECONDS }, controller.signal)
    if (await waitDialog({ title, text: tryingDetail(TRIAL_SECONDS) }, request)) return request
    controller.abort()
    throw new CancelledError()
  }
}

/**
 * Like `runBulkJob`, for guarded changes. Asks about all refusals of a pass in one confirmation. If
 * the user declines, the refused items stay unchanged, and the others are reported as done.
 */
export async function runGuardedJob<Item>(
  text: string,
  items: readonly Item[],
  send: (item: Item, guard: ApiParams) => Promise<unknown>,
  confirmed: RiskPreview = {},
): Promise<BulkResult<Item>> {
  let total: BulkResult<Item> = { done: [], error: undefined }
  let accepted = accept(NOTHING_ACCEPTED, confirmed)
  let remaining = items
  for (;;) {
    const guard = toGuardParams(accepted)
    const refusals = new Map<Item, GuardJson>()
    const pass = await runBulkJob(text, remaining, (item) =>
      send(item, guard).catch((error: unknown) => {
        const refusal = refusalOf(error)
        if (refusal === undefined) throw error
        refusals.set(item, refusal)
      }),
    )
    const done = pass.done.filter((item) => !refusals.has(item))
    total = { done: [...total.done, ...done], error: total.error ?? pass.error }
    if (refusals.size === 0) return total
    try {
      accepted = await askToAccept(accepted, mergeReports([...refusals.values()]))
    } catch (error) {
      if (error instanceof CancelledError) return total
      throw error
    }
    remaining = [...refusals.keys()]
  }
}

function refusalOf(error: unknown): GuardJson | undefined {
  return error instanceof ApiRequestError ? error.refusal : undefined
}

/** Shows a refusal, and returns what is accepted once the user has confirmed it. */
async function askToAccept(before: Acceptance, refusal: GuardJson): Promise<Acceptance> {
  const texts = riskTexts()
  const widened = accept(before, refusal)
  // If a refusal has no new name, the same request would only be refused again.
  const after = widened.names.size > before.names.size ? widened : { ...widened, isAll: true }
  const wording =
    refusal.trials === undefined
      ? { title: texts.title, text: texts.refused, confirmText: texts.proceed }
      : { title: texts.notReady, text: texts.notReadyDetail, confirmText: texts.saveAnyway }
  const warnings = [...describeTrials(refusal), ...describeRisks(refusal, after.isAll)]
  if (!(await confirmDialog({ ...wording, warnings }))) throw new CancelledError()
  return after
}
