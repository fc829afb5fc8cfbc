import type { GuardJson, TriedInstanceJson } from '../../api/risks.ts'
import { accept, NOTHING_ACCEPTED } from './acceptance.ts'
import { describeCheckError } from './check-error-texts.ts'
import { riskTexts } from './risk-texts.ts'
import { shortTime } from './time.tsx'

const SHOWN_MAX = 20

export function hasRisks({ risks = [], unlistedRisks = 0 }: GuardJson): boolean {
  return risks.length + unlistedRisks > 0
}

/** Combines the reports on several requests. A risk that several of them have is listed once. */
export function mergeReports(reports: readonly GuardJson[]): GuardJson {
  const all = reports.flatMap(({ risks = [] }) => risks)
  const risks = [...new Map(all.map((risk) => [JSON.stringify(risk), risk])).values()]
  const sum = (count: (report: GuardJson) => number | undefined): number =>
    reports.reduce((total, report) => total + (count(report) ?? 0), 0)
  return {
    // The list that the user sees is cut off, so the risks that refuse come first.
    risks: risks.toSorted((a, b) => Number(b.refuses === true) - Number(a.refuses === true)),
    unlistedRisks: sum(({ unlistedRisks }) => unlistedRisks),
    unlistedRefusals: sum(({ unlistedRefusals }) => unlistedRefusals),
  }
}

/**
 * Returns a sentence for each risk, and for what the server does not know. `acceptsAll` adds that
 * confirming accepts more than the listed names.
 */
export function describeRisks(
  preview: GuardJson = {},
  acceptsAll: boolean = accept(NOTHING_ACCEPTED, preview).isAll,
): readonly string[] {
  const texts = riskTexts()
  const { risks = [], unlistedRisks = 0, unobservedNames = 0, uncheckedNames = 0 } = preview
  const shown = risks.slice(0, SHOWN_MAX).map((risk) => {
    const lastLookup = [risk.lastAskedAt && shortTime(risk.lastAskedAt, false), risk.lastClient]
    const harm = texts.kinds[risk.kind](risk, {
      lastLookup: lastLookup.filter(Boolean).join(', '),
      since: risk.clientsSince === undefined ? '' : shortTime(risk.clientsSince),
    })
    return risk.failedReceivers ? `${harm} ${texts.failedReceivers(risk.failedReceivers)}` : harm
  })
  const more = risks.length - shown.length + unlistedRisks
  const unchecked = uncheckedNames + (preview.uncheckedZones?.length ?? 0)
  return [
    ...shown,
    more > 0 && texts.more(more),
    unobservedNames > 0 && texts.unobserved(unobservedNames),
    unchecked > 0 && texts.unchecked(unchecked),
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
