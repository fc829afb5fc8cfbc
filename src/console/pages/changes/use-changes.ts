import { useMemo, useState } from 'preact/hooks'
import type { ChangeJson, HistoryResponse } from '../../../api/history.ts'
import { callRoute } from '../../api/client.ts'
import type { Params } from '../../api/routes.ts'
import { useQuery, type QueryState } from '../../api/use-query.ts'
import { namespaceId } from '../../foundation/router.ts'

/** The number of changes loaded when the page opens. */
const INITIAL_LIMIT = 500
/** The largest page that the history returns. */
const PAGE_LIMIT = 1_000
/** The number of pages that one request for older changes loads. */
const PAGES_MAX = 10

export interface ChangeList {
  readonly query: Pick<QueryState<unknown>, 'value' | 'refusal' | 'refetch'>
  /** The loaded changes, newest first. */
  readonly changes: readonly ChangeJson[]
  /** False if the history is disabled, so that only the changes since the start are known. */
  readonly isStored: boolean
  /** True once older changes have been loaded. */
  readonly isExtended: boolean
  /** Loads older changes. Undefined if there are none. */
  readonly loadOlder: (() => Promise<void>) | undefined
}

/**
 * Loads the changes in the selected namespace up to the time `at`, or live if it is empty. They
 * come from the history, which survives restarts and has the authors from all members.
 */
export function useChanges(at: string): ChangeList {
  const scope = { namespaceId: namespaceId.value }
  const [extended, setExtended] = useState<Pick<HistoryResponse, 'changes' | 'next'>>()
  const [isDisabled, setDisabled] = useState(false)
  const stored = useQuery(
    isDisabled ? undefined : 'GET /history',
    { ...scope, limit: INITIAL_LIMIT, at: at || undefined },
    () => at === '',
  )
  if (stored.refusal?.status === 404 && at === '' && !isDisabled) setDisabled(true)
  const recent = useQuery(
    isDisabled ? 'GET /changes' : undefined,
    { ...scope, limit: PAGE_LIMIT * PAGES_MAX },
    () => true,
  )
  const { changes, next } = useMemo(
    () => joinPages(stored.value ?? { changes: [], next: null }, extended),
    [stored.value, extended],
  )
  if (isDisabled) {
    const all = recent.value?.changes ?? []
    return { query: recent, changes: all, isStored: false, isExtended: false, loadOlder: undefined }
  }
  const loadOlder = async (): Promise<void> => {
    const all = [...changes]
    let before = next
    for (let i = 0; i < PAGES_MAX && before !== null; i++) {
      const params: Params<'GET /history'> = { ...scope, limit: PAGE_LIMIT, before }
      const page = await callRoute('GET /history', params)
      all.push(...page.changes)
      before = page.next
    }
    setExtended({ changes: all, next: before })
  }
  return {
    query: stored,
    changes,
    isStored: true,
    isExtended: extended !== undefined,
    loadOlder: next === null ? undefined : loadOlder,
  }
}

/** Puts the latest changes before those loaded earlier. Drops the latter if there is a gap. */
function joinPages<Page extends Pick<HistoryResponse, 'changes' | 'next'>>(
  latest: Page,
  earlier: Page | undefined,
): Pick<HistoryResponse, 'changes' | 'next'> {
  const start = earlier?.changes[0]?.at ?? ''
  const end = latest.changes.findIndex(({ at }) => at <= start)
  if (earlier === undefined || (end < 0 && start !== '')) return latest
  const newer = end < 0 ? latest.changes : latest.changes.slice(0, end)
  return { changes: [...newer, ...earlier.changes], next: earlier.next }
}
