import { RCODE, TYPE } from '../protocol.ts'
import type { ForwardCache } from './cache.ts'
import { listCnameTargets, type CacheEntry } from './cache-entry.ts'
import type { ForwardQuestion } from './question.ts'

/**
 * Returns true if `entry` is a fallback's denial of records that a preferred server has given. Even
 * a private fallback, such as a router, may not know internal names.
 */
export function isOutranked(
  entry: CacheEntry,
  question: ForwardQuestion,
  cache: ForwardCache,
  now: number,
): boolean {
  if (!entry.isFallback || !entry.isDenial) return false
  const cached = cache.find(question, now)?.entry
  if (cached?.isFallback !== false || cached.rcode !== RCODE.NOERROR) return false
  // A fallback that gives another alias knows the name.
  const targets = listCnameTargets(cached)
  if (listCnameTargets(entry).some((target, index) => target !== targets[index])) return false
  if (!cached.isDenial) return true
  // NXDOMAIN for one type would deny the addresses that are kept too, and musl would discard them.
  return (
    entry.rcode === RCODE.NXDOMAIN &&
    [TYPE.A, TYPE.AAAA].some((type) => {
      const addresses = cache.find({ ...question, type }, now)?.entry
      return addresses?.isFallback === false && !addresses.isDenial
    })
  )
}
