/**
 * Puts the changes of DNS records into the history. Its format has no room for another subject, so
 * they are configs of a namespace that cannot exist, which no query of an older release matches.
 */
import { limitEdits } from '../../core/history/field-edits.ts'
import type { DescribedChange } from '../records/described-change.ts'
import type { HistoryWriter } from './history-writer.ts'

export const RECORD_SCOPE = { namespace: '#dns', group: 'record' } as const

export function createRecordHistory(
  writer: HistoryWriter | undefined,
): (change: DescribedChange, by: string | undefined) => void {
  return ({ name, type, from, to }, by) => {
    const edits = limitEdits([{ field: type, from, to }])
    const action = to === '' ? 'deleted' : 'published'
    writer?.recordEvent('config', action, { ...RECORD_SCOPE, name }, by, edits)
  }
}
