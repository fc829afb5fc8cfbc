import type { RecentChange } from './recent-change.ts'

/** A summary of one or more changes. */
export interface ChangeSummary {
  /** The latest of the summarized changes, with the fields that differ between them cleared. */
  readonly change: RecentChange
  readonly count: number
}

type GroupKey = Pick<RecentChange, 'what' | 'group' | 'name'>

/**
 * Functions that compute the key by which changes are merged into summaries. From finest to
 * coarsest: by change type and resource, by change type only, and all together.
 */
const LEVELS: readonly ((change: RecentChange) => GroupKey)[] = [
  (change) => change,
  ({ what }) => ({ what, group: '', name: '' }),
  () => ({ what: 'changed', group: '', name: '' }),
]

/**
 * Merges similar changes into at most `max` summaries, grouping as finely as possible. Changes with
 * different subjects (instance, service, config, member) are never merged, even if that exceeds
 * `max`. Neither are listed and unlisted changes.
 */
export function summarizeChanges(
  changes: readonly RecentChange[],
  max: number,
): readonly ChangeSummary[] {
  let summaries: readonly ChangeSummary[] = changes.map((change) => ({ change, count: 1 }))
  for (const level of LEVELS) {
    if (summaries.length <= max) return summaries
    summaries = groupChanges(changes, level)
  }
  return summaries
}

function groupChanges(
  changes: readonly RecentChange[],
  level: (change: RecentChange) => GroupKey,
): readonly ChangeSummary[] {
  const summaries = new Map<string, ChangeSummary>()
  for (const change of changes) {
    const { what, group, name } = level(change)
    const key = `${change.subject}\n${change.isUnlisted}\n${what}\n${group}\n${name}`
    const summary = summaries.get(key)
    const isFirst = summary === undefined
    const instance = isFirst ? change.instance : undefined
    const by = isFirst || summary.change.by === change.by ? change.by : undefined
    const edits = isFirst ? change.edits : undefined
    const error = isFirst ? change.error : undefined
    const shared = { ...change, what, group, name, instance, by, edits, error }
    summaries.set(key, { change: shared, count: 1 + (summary?.count ?? 0) })
  }
  return [...summaries.values()]
}
