import { useEffect, useState } from 'preact/hooks'
import type { GuardJson, RiskReport, TriedInstanceJson } from '../../api/risks.ts'
import { ApiRequestError } from '../api/client.ts'
import { accept, NOTHING_ACCEPTED } from './acceptance.ts'
import { describeCheckError } from './check-error-texts.ts'
import type { ConfirmOptions } from './confirm-dialog.tsx'
import { riskTexts } from './risk-texts.ts'
import { shortTime } from './time.tsx'

const SHOWN_MAX = 20

/** What a change would break. */
export interface RiskPreview extends Partial<RiskReport> {
  /** Set if the server could not tell. */
  readonly hasFailed?: boolean
  /** The error with which the server rejects the change in the current state, if it does. */
  readonly conflict?: Error
}

/** Awaits the server's preview of a change. Never rejects. */
export function previewRisks(request: Promise<RiskPreview>): Promise<RiskPreview> {
  return request.catch(toFailedPreview)
}

function toFailedPreview(error: unknown): RiskPreview {
  // If the request is invalid or the server is unreachable, the change itself says so.
  // A caller may have reworded the error, and kept the original as its cause.
  const failure = error instanceof Error ? (error.cause ?? error) : error
  const status = failure instanceof ApiRequestError ? failure.status : 500
  if (status === 409 && error instanceof Error) return { conflict: error }
  return { hasFailed: status === 429 || status >= 500 }
}

/** Previews the change of a dialog once. Returns undefined until the server has responded. */
export function useRiskPreview(request: () => Promise<RiskPreview>): RiskPreview | undefined {
  const [preview, setPreview] = useState<RiskPreview>()
  useEffect(() => void previewRisks(request()).then(setPreview), [])
  return preview
}

function hasRisks({ risks = [], unlistedRisks = 0, hasFailed }: RiskPreview): boolean {
  return hasFailed === true || risks.length + unlistedRisks > 0
}

/** Returns a question whose button names the action, or undefined if a preview has no risks. */
export function riskQuestion(
  preview: RiskPreview,
  confirmText: string,
): ConfirmOptions | undefined {
  return hasRisks(preview) ? { title: riskTexts().title, text: '', confirmText } : undefined
}

/** Combines the reports on several requests. A risk that several of them have is listed once. */
export function mergeReports(reports: readonly RiskPreview[]): RiskPreview {
  const all = reports.flatMap(({ risks = [] }) => risks)
  const risks = [...new Map(all.map((risk) => [JSON.stringify(risk), risk])).values()]
  const sum = (count: (report: RiskPreview) => number | undefined): number =>
    reports.reduce((total, report) => total + (count(report) ?? 0), 0)
  return {
    // The list that the user sees is cut off, so the risks that refuse come first.
    risks: risks.toSorted((a, b) => Number(b.refuses === true) - Number(a.refuses === true)),
    unlistedRisks: sum(({ unlistedRisks }) => unlistedRisks),
    unlistedRefusals: sum(({ unlistedRefusals }) => unlistedRefusals),
    hasFailed: reports.some(({ hasFailed }) => hasFailed),
  }
}

/**
 * Returns a sentence for each risk, and for what the server does not know. `acceptsAll` adds that
 * confirming accepts more than the listed names.
 */
export function describeRisks(
  preview: RiskPreview = {},
  acceptsAll: boolean = accept(NOTHING_ACCEPTED, preview).isAll,
): readonly string[] {
  const texts = riskTexts()
  const { risks = [], unlistedRisks = 0, unobservedNames = 0, uncheckedNames = 0 } = preview
  const shown = risks.slice(0, SHOWN_MAX).map((risk) => {
    const lastLookup = [risk.lastAskedAt && shortTime(risk.lastAskedAt, false), risk.lastClient]
    const harm = texts.kinds[risk.kind](risk, lastLookup.filter(Boolean).join(', '))
    return risk.failedReceivers ? `${harm} ${texts.failedReceivers(risk.failedReceivers)}` : harm
  })
  const more = risks.length - shown.length + unlistedRisks
  const unchecked = uncheckedNames + (preview.uncheckedZones?.length ?? 0)
  return [
    ...shown,
    more > 0 && texts.more(more),
    unobservedNames > 0 && texts.unobserved(unobservedNames),
    unchecked > 0 && texts.unchecked(unchecked),
    preview.hasFailed === true && texts.failed,
    acceptsAll && texts.acceptsAll,
  ].filter((line) => line !== false)
}

/** Returns a sentence for each instance and each selector that has held up a change. */
export function describeTrials({ trials = [] }: GuardJson): readonly string[] {
  const texts = riskTexts()
  const lines = trials.flatMap(({ instances, emptyGroups }) => [
    ...instances.filter(({ isAwaited }) => isAwaited).map(describeTrial),
    ...emptyGroups
      .filter(({ selector }) => selector !== '*')
      .map(({ name, selector }) => texts.emptyGroup(name, selector)),
  ])
  const more = lines.length - SHOWN_MAX
  return more > 0 ? [...lines.slice(0, SHOWN_MAX), texts.moreTrials(more)] : lines
}

function describeTrial({ address, outcome, error, waitedMs }: TriedInstanceJson): string {
  return riskTexts().trials[outcome](address, describeCheckError(error, waitedMs))
}
