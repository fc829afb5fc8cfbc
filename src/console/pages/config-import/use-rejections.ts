import { useEffect, useState } from 'preact/hooks'
import { namespace } from '../../api/me.ts'
import { findRejection } from '../config-detail/use-syntax-check.ts'
import type { ImportSource, ImportStep } from './plan.ts'

/**
 * Returns why the selected namespace would reject each config, by key. Only a strict namespace
 * rejects any. The configs are checked one at a time, so the result grows while the page is open.
 */
export function useRejections(
  source: ImportSource,
  steps: readonly ImportStep[],
): ReadonlyMap<string, string> {
  const [checked] = useState(() => new WeakSet<object>())
  const [rejections, setRejections] = useState<ReadonlyMap<string, string>>(new Map())
  const isStrict = namespace.value?.isStrict === true
  useEffect(() => {
    const controller = new AbortController()
    const checkAll = async (): Promise<void> => {
      for (const { key, name, offer } of steps) {
        if (offer === undefined || checked.has(offer)) continue
        const { published } = await source.read(offer)
        const reason = published === null ? undefined : await findRejection(name, published)
        if (controller.signal.aborted) return
        checked.add(offer)
        setRejections((before) => withReason(before, key, reason))
      }
    }
    // The import itself reports a rejection that a failed check has missed.
    if (isStrict) checkAll().catch(() => undefined)
    return () => controller.abort()
  }, [steps, isStrict])
  return isStrict ? rejections : new Map()
}

function withReason(
  before: ReadonlyMap<string, string>,
  key: string,
  reason: string | undefined,
): ReadonlyMap<string, string> {
  if (before.get(key) === reason) return before
  const after = new Map(before)
  if (reason === undefined) after.delete(key)
  else after.set(key, reason)
  return after
}
