import type { ChangeJson } from '../../api/history.ts'

/** Similar changes within this interval are merged into one row. */
const MERGE_WINDOW_MS = 10_000

export interface ChangeRow extends ChangeJson {
  /** Set if the instance also went offline as its drain began, or online as its drain ended. */
  readonly also?: 'off' | 'on'
  /** The first changes that the row stands for, if it merges those of several instances. */
  readonly parts?: readonly ChangeJson[]
}

export function isNear(a: ChangeJson, b: ChangeJson): boolean {
  return Math.abs(Date.parse(a.at) - Date.parse(b.at)) < MERGE_WINDOW_MS
}

/** Joins the two changes that a host drain, or its end, makes to an instance. Newest first. */
export function pairChanges(changes: readonly ChangeJson[]): readonly ChangeRow[] {
  const rows: ChangeRow[] = []
  /** The index of each instance's previous row. */
  const indexes = new Map<string, number>()
  for (const change of changes) {
    const { namespace, group, name, instance, count } = change
    const key = JSON.stringify([namespace, group, name, instance])
    const index = indexes.get(key) ?? rows.length
    const later = rows[index]
    const pair = later && instance !== null && count === 1 && pairOf(change, later)
    if (pair) rows[index] = pair
    else indexes.set(key, rows.push(change) - 1)
  }
  return rows
}

function pairOf(earlier: ChangeJson, later: ChangeRow): ChangeRow | undefined {
  if (later.also !== undefined || later.count !== 1) return undefined
  if (later.by !== earlier.by || !isNear(earlier, later)) return undefined
  // Keeping an instance offline after restarts updates it without changing a field.
  if (earlier.what === 'off' && later.what === 'changed' && later.edits === undefined)
    return { ...earlier, at: later.at }
  if (earlier.what === 'draining' && later.what === 'off') {
    return { ...earlier, at: later.at, also: 'off' }
  }
  return earlier.what === 'on' && later.what === 'undrained' ? { ...later, also: 'on' } : undefined
}
