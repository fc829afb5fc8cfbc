import { RCODE, TYPE } from '../protocol.ts'
import type { ForwardCache } from './cache.ts'
import { listCnameTargets, type CacheEntry } from './cache-entry.ts'
import type { ForwardQuestion } from './question.ts'

/**
 * Returns true if `entry` is a fallback's denial of records that a preferred server has given. Even
 * a private fallback, such as a router, may not know internal names. An unconfirmed denial also
 * yields to the records that the second opinion has given.
 */
export function isOutranked(
  { entry, isUnconfirmed }: { readonly entry: CacheEntry; readonly isUnconfirmed?: boolean },
  question: ForwardQuestion,
  cache: ForwardCache,
  now: number,
): boolean {
  if (isUnconfirmed === true) {
    const known = cache.find(question, now)?.entry
    return known?.isFallback === true && !known.isDenial
  }
  if (!entry.isFallback || !entry.isDenial) return false
  const cached = cache.find(question, now)?.entry
  if (cached?.isFallback !== false || cached.rcode !== RCODE.NOERROR) return false
  // A fallback that gives another alias knows the name.
  const targets = listCnameTargets(cached)
  if (listCnameTargets(entry).some((target, index) => target !== targets[index])) return false
  if (!cached.isDenial) return true
  // After NXDOMAIN for one type, musl would discard the addresses that are kept for the other.
  return entry.rcode === RCODE.NXDOMAIN && hasKeptAddress(question, cache, now)
}

/**
 * Turns a fallback's NXDOMAIN into NODATA if a preferred server has given an address for the name.
 * Returns other entries unchanged, as well as those that may carry a DNSSEC proof of NXDOMAIN.
 */
export function narrowDenial(
  entry: CacheEntry,
  question: ForwardQuestion,
  cache: ForwardCache,
  now: number,
): CacheEntry {
  const deniesName = entry.isFallback && entry.rcode === RCODE.NXDOMAIN && entry.answers === 0
  return deniesName && !question.isDnssec && hasKeptAddress(question, cache, now)
    ? entry.copy({ rcode: RCODE.NOERROR, isAuthentic: false })
    : entry
}

function hasKeptAddress(question: ForwardQuestion, cache: ForwardCache, now: number): boolean {
  return [TYPE.A, TYPE.AAAA].some((type) => {
    const addresses = cache.find({ ...question, type }, now)?.entry
    return addresses?.isFallback === false && !addresses.isDenial
  })
}
