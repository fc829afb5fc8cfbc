import { useMemo, useState } from 'preact/hooks'
import type { ConfigRow } from '../../../api/configs.ts'
import { configRowKey } from '../config-list/sort-and-filter.ts'
import type { ComparedRevisions, ImportSource } from './plan.ts'

/**
 * Remembers which revisions the user has compared. The list of local configs is live, so it cannot
 * be the condition of a copy: a colleague's hotfix would silently become part of that condition.
 */
export interface Comparison {
  /** Returns the revisions when the config was first listed, or when its diff was last loaded. */
  readonly revisionsOf: (key: string) => ComparedRevisions
  /** Returns true if the local config has changed since the user compared it. */
  readonly hasChanged: (key: string) => boolean
  /** Records that the user is looking at the diff of these revisions. */
  readonly review: (key: string, revisions: ComparedRevisions) => void
}

const ABSENT: ComparedRevisions = { source: '', target: '' }

export function useComparison(
  { offers }: ImportSource,
  localRows: readonly ConfigRow[] | undefined,
): Comparison {
  const [firstListed] = useState(() => new Map<string, ComparedRevisions>())
  const [reviewed, setReviewed] = useState<ReadonlyMap<string, ComparedRevisions>>(new Map())
  const current = useMemo(() => {
    const revisions = new Map(localRows?.map((row) => [configRowKey(row), row.revision]))
    for (const offer of localRows === undefined ? [] : offers) {
      const key = configRowKey(offer)
      if (firstListed.has(key)) continue
      firstListed.set(key, { source: offer.revision ?? '', target: revisions.get(key) ?? '' })
    }
    return revisions
  }, [offers, localRows])
  const find = (key: string): ComparedRevisions | undefined =>
    reviewed.get(key) ?? firstListed.get(key)
  return {
    revisionsOf: (key) => find(key) ?? ABSENT,
    hasChanged(key) {
      const revision = current.get(key) ?? ''
      return (find(key)?.target ?? revision) !== revision
    },
    review: (key, revisions) => setReviewed((before) => new Map(before).set(key, revisions)),
  }
}
