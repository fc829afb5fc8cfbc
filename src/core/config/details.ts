import type { ConfigDetails, PendingDetails } from './state.ts'

export const DETAIL_FIELDS = ['description', 'app', 'labels', 'use', 'effect', 'schema'] as const
export type DetailField = (typeof DETAIL_FIELDS)[number]

/** Returns only the details of a config. */
export function detailsOf(config: ConfigDetails): ConfigDetails {
  const { app, labels, description, use, effect, schema } = config
  return { app, labels, description, use, effect, schema }
}

/** Returns a detail as text. Tags contain no commas, so equal texts mean equal values. */
export function detailText(details: Partial<ConfigDetails>, field: DetailField): string {
  return String(details[field] ?? '')
}

export function changedDetails(
  before: Partial<ConfigDetails>,
  after: Partial<ConfigDetails>,
): readonly DetailField[] {
  return DETAIL_FIELDS.filter((field) => detailText(before, field) !== detailText(after, field))
}

/** Records a change of details for a later promotion. Returns undefined if nothing changes. */
export function deferDetails(
  before: ConfigDetails,
  after: ConfigDetails,
): PendingDetails | undefined {
  const fields = changedDetails(before, after)
  if (fields.length === 0) return undefined
  return { before: pickDetails(before, fields), after: pickDetails(after, fields) }
}

/**
 * Returns the details that a config has after a promotion. A field that somebody has edited during
 * the gray release keeps that edit, because it is the later decision.
 */
export function promotedDetails(
  current: ConfigDetails,
  pending: PendingDetails | undefined,
): ConfigDetails {
  if (pending === undefined) return detailsOf(current)
  const edited = changedDetails(pending.before, current)
  const fields = DETAIL_FIELDS.filter((field) => field in pending.after && !edited.includes(field))
  return { ...detailsOf(current), ...pickDetails(pending.after, fields) }
}

function pickDetails(
  details: Partial<ConfigDetails>,
  fields: readonly DetailField[],
): Partial<ConfigDetails> {
  return Object.fromEntries(fields.map((field) => [field, details[field]]))
}
