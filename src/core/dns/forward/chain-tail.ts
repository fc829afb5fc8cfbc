// Keeps the last answer of a name whose upstream server stops completing its CNAME chain.
//
// The cache holds a complete chain under its first name, as in `www CNAME edge, edge A 192.0.2.1`.
// If the upstream later returns only `www CNAME edge`, that entry replaces the chain, and Cairn
// asks for `edge` separately. Should that query fail, there must be a last answer for `edge`,
// although no client has ever asked for that name. The tail of the replaced chain provides it.

import { lowerOctets, nameKey } from '../name.ts'
import { RCODE, TYPE } from '../protocol.ts'
import { FIXED_BYTES, listCnameTargets, RECORD, type CacheEntry } from './cache-entry.ts'
import { EntryDraft, singleRecord } from './entry-draft.ts'

/** Allocated on first use, because most servers never need it. */
let draft: EntryDraft | undefined

export interface ChainTail {
  /** The lower-case name at which the unfinished chain ends. */
  readonly name: Uint8Array
  /** Valid until the next call of `findChainTail`. */
  readonly entry: CacheEntry
}

/**
 * Returns the records that the `complete` chain has for the name at which `unfinished` ends.
 * Returns undefined if that chain has no data, or does not lead through the name.
 */
export function findChainTail(complete: CacheEntry, unfinished: CacheEntry): ChainTail | undefined {
  const target = unfinished.listData(TYPE.CNAME).at(-1)
  if (target === undefined || complete.isUnfinished || complete.isDenial) return undefined
  const firstLink = listCnameTargets(complete).indexOf(nameKey(target)) + 1
  // The tail is not worth keeping without the proofs that a wildcard's signatures need.
  if (firstLink === 0 || complete.authorities > 0) return undefined
  const name = Uint8Array.from(target)
  lowerOctets(name, 0, name.length)
  draft ??= new EntryDraft()
  // The cache drops an entry without a TTL, and a last answer may have counted down to 0.
  const ttl = Math.max(complete.ttl, 1)
  draft.begin(name, ttl)
  const { view, bytes } = complete
  for (let i = 0, record = complete.recordsAt; i < complete.answers; i++) {
    const [link, skip] = [view.getUint8(record + RECORD.LINK), view.getUint8(record + RECORD.SKIP)]
    const fixed = complete.fixedOf(record)
    record = complete.endOf(fixed)
    if (link < firstLink) continue
    const data = bytes.subarray(fixed + FIXED_BYTES, record)
    const source = singleRecord(view.getUint16(fixed), ttl, data)
    draft.add(source, 0, { link: link - firstLink, skip, ttlMax: ttl, lowersData: false })
    if (i + 1 === complete.rotateFrom + complete.rotateCount)
      draft.markAddresses(complete.rotateCount)
  }
  draft.endAnswers()
  const entry = draft.finish(RCODE.NOERROR, 0, complete.upstreamId)
  return entry && { name, entry }
}
