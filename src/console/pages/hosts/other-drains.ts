/** An undrain ends only the user's own drains. This names the others, and asks about them. */
import type { OtherDrainJson } from '../../../api/rules.ts'
import { confirmDialog } from '../../components/confirm-dialog.tsx'
import { dateText } from '../../i18n.ts'
import { ruleTexts } from './rule-texts.ts'

/** The dialog of a bulk action lists this many drains. */
const LISTED_MAX = 20

/** A host or an instance, and the drains that an undrain has left on it. */
export interface RemainingDrains {
  readonly subject: string
  readonly drains: readonly OtherDrainJson[] | undefined
}

/** Resolves to true if there are such drains, and the user wants to end them too. */
export async function askToEndOthers(...remaining: readonly RemainingDrains[]): Promise<boolean> {
  const lines = remaining.flatMap(({ subject, drains = [] }) =>
    drains.map((drain) => describeOrigin(subject, drain)),
  )
  if (lines.length === 0) return false
  const { othersTitle: title, othersText: text, endOthers: confirmText, more } = ruleTexts()
  const rest = lines.length > LISTED_MAX ? [more(lines.length - LISTED_MAX)] : []
  const warnings = [...lines.slice(0, LISTED_MAX), ...rest]
  return confirmDialog({ title, text, warnings, confirmText })
}

/** Says who has made a rule, and when. */
export function describeOrigin(what: string, rule: OtherDrainJson): string {
  return ruleTexts().origin(what, describeAuthor(rule), dayAndTime(rule.at))
}

export function describeAuthor({ by, owner }: Pick<OtherDrainJson, 'by' | 'owner'>): string {
  const { operator, withLabel } = ruleTexts()
  return owner === undefined ? by || operator : withLabel(by || operator, owner)
}

export function dayAndTime(at: string): string {
  return dateText(at, { day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' })
}
