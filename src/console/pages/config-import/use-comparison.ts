import { useMemo, useState } from 'preact/hooks'
import type { ConfigRow } from '../../../api/configs.ts'
import { configRowKey } from '../config-list/sort-and-filter.ts'
import type { ComparedRevisions, ImportSource } from './plan.ts'

/**
 * Remembers which revisions the user has compared. The lists of configs are live, so they cannot
 * be the condition of a copy: a colleague's hotfix would silently become part of that condition.
 */
export interface Comparison {
  /** Returns the revisions when the config was first listed, or when its diff was last loaded. */
  readonly revisionsOf: (key: string) => ComparedRevisions
  /** Returns true if the config or its source has changed since the user compared it. */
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
    const targets = new Map(localRows?.map((row) => [configRowKey(row), row.revision]))
    const sources = new Map(offers.map((offer) => [configRowKey(offer), offer.revision ?? '']))
    for (const [key, source] of localRows === undefined ? [] : sources) {
      if (!firstListed.has(key)) firstListed.set(key, { source, target: targets.get(key) ?? '' })
    }
    return { targets, sources }
  }, [offers, localRows])
  const find = (key: string): ComparedRevisions | undefined =>
    reviewed.get(key) ?? firstListed.get(key)
  return {
    revisionsOf: (key) => find(key) ?? ABSENT,
    hasChanged(key) {
      const compared = find(key)
      if (compared === undefined) return false
      const source = current.sources.get(key) ?? ''
      return compared.source !== source || compared.target !== (current.targets.get(key) ?? '')
    },
    review: (key, revisions) => setReviewed((before) => new Map(before).set(key, revisions)),
  }
}
