/**
 * The one way in which the console sends a change that the server's guard judges.
 *
 * 1. Most actions first ask the server for a preview, and show its risks in their confirmation.
 *    If the preview fails, the confirmation says so, and offers to try again.
 * 2. The write carries the names whose refusal the user has seen and confirmed, and no others.
 * 3. The server judges again as it writes. If it refuses, because something has changed since the
 *    preview or an instance fails a new check, the user sees that refusal. Confirming it adds its
 *    names to the accepted ones, and repeats the write.
 *
 * The console only words what the server reports, and never decides what is a risk.
 */
import type { GuardJson } from '../../api/risks.ts'
import { ApiRequestError, isSignedOut } from '../api/client.ts'
import type { Params } from '../api/routes.ts'
import { accept, NOTHING_ACCEPTED, toGuardParams, type Acceptance } from './acceptance.ts'
import { runBulkJob, type BulkResult } from './bulk-job.tsx'
import {
  choiceDialog,
  confirmDialog,
  RETRY,
  waitDialog,
  type ConfirmOptions,
} from './confirm-dialog.tsx'
import { CancelledError } from './error-toast.ts'
import { fetchPreview, type AskPreview, type Preview } from './preview.ts'
import { riskTexts } from './risk-texts.ts'
import { describeRisks, describeTrials, hasRisks, mergeReports } from './risks.ts'
import type { GuardParams } from '../../api/sent-params.ts'

/** Sends a change. `guard` has the parameters that say what the user has accepted. */
type Send<Result> = (guard: GuardParams) => Promise<Result>

/** The wording of a confirmation. The server's risks are listed below its text. */
type Question = Omit<ConfirmOptions, 'warnings'>

/**
 * What to ask before a change. A function gets the server's report, or undefined if the preview has
 * failed. Without a question, the user is asked only if the change has risks, or may have some.
 */
type Wording<Report> = Question | ((report: Report | undefined) => Question | undefined)

/** A preview usually takes a moment, and a dialog for that wait would only flash. */
const PREVIEW_WAIT_DELAY_MS = 700

/**
 * How long the server tries a changed check. Its default of 60 s would lose the refusal behind
 * proxies such as nginx, which give up on a silent request after that same time.
 */
const TRIAL_SECONDS = 30

/**
 * Shows a preview in a confirmation, and then sends the change. Rejects with a `CancelledError` if
 * the user declines.
 */
export async function confirmAndSend<Result, Report extends GuardJson>(
  ask: AskPreview<Report>,
  send: Send<Result>,
  wording?: Wording<Report>,
): Promise<Result> {
  return sendGuarded(send, await confirmPreview(ask, wording))
}

/**
 * The first half of `confirmAndSend`, for a change that takes several requests. Returns the report
 * that the user has confirmed, which is empty if the user goes on without a preview.
 */
export async function confirmPreview<Report extends GuardJson>(
  ask: AskPreview<Report>,
  wording?: Wording<Report>,
): Promise<GuardJson> {
  for (;;) {
    const preview = await awaitPreview(ask)
    // Nobody should have to confirm a change only to learn that it is impossible.
    if (preview.outcome === 'rejected') throw preview.error
    const report = preview.outcome === 'answered' ? preview.report : undefined
    const question = typeof wording === 'function' ? wording(report) : wording
    if (preview.outcome === 'answered') return confirmReport(preview.report, question)
    if ((await askAfterFailure(preview.error, question)) === 'proceed') return {}
  }
}

/** Returns a preview that the next question needs. Offers to repeat it if it fails. */
export async function requirePreview<Report>(
  ask: AskPreview<Report>,
  title: string,
): Promise<Report> {
  for (;;) {
    const preview = await awaitPreview(ask)
    if (preview.outcome === 'answered') return preview.report
    if (preview.outcome === 'rejected') throw preview.error
    const choice = await choiceDialog({ title, text: '', choices: [], previewFailure: preview })
    if (choice !== RETRY) throw new CancelledError()
  }
}

/** Asks only if a change has risks, and then with a button that names the action. */
export function ifRisky(confirmText: string): (report?: GuardJson) => Question | undefined {
  return (report = {}) =>
    hasRisks(report) ? { title: riskTexts().title, text: '', confirmText } : undefined
}

/** Shows the wait for a slow preview, which the user can cancel. */
async function awaitPreview<Report>(ask: AskPreview<Report>): Promise<Preview<Report>> {
  const { checkingTitle: title, checking: text } = riskTexts()
  const request = fetchPreview(ask)
  if (!(await waitDialog({ title, text }, request, PREVIEW_WAIT_DELAY_MS)))
    throw new CancelledError()
  const preview = await request
  // A question about the failure would cover the sign-in dialog, so the action ends instead.
  if (preview.outcome === 'failed' && isSignedOut.peek()) throw preview.error
  return preview
}

async function confirmReport(report: GuardJson, question?: Question): Promise<GuardJson> {
  const wording = question ?? ifRisky(riskTexts().proceed)(report)
  if (wording === undefined) return report
  if (await confirmDialog({ ...wording, warnings: describeRisks(report) })) return report
  throw new CancelledError()
}

async function askAfterFailure(error: unknown, question?: Question): Promise<'retry' | 'proceed'> {
  const { unknownTitle, proceedUnchecked } = riskTexts()
  const { title = unknownTitle, text = '', link } = question ?? {}
  const choices = [proceedUnchecked]
  const choice = await choiceDialog({ title, text, link, choices, previewFailure: { error } })
  if (choice === undefined) throw new CancelledError()
  return choice === RETRY ? 'retry' : 'proceed'
}

/**
 * Sends a change, and accepts the refusals of the preview that the user has `confirmed`. Asks about
 * any other refusal, and rejects with a `CancelledError` if the user declines.
 */
export async function sendGuarded<Result>(
  send: Send<Result>,
  confirmed: GuardJson = {},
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
  send: (
    params: GuardParams & Pick<Params<'PUT /instance'>, 'timeout'>,
    signal: AbortSignal,
  ) => Promise<Result>,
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
  send: (item: Item, guard: GuardParams) => Promise<unknown>,
  confirmed: GuardJson = {},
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
