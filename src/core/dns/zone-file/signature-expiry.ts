import { nameKey } from '../name.ts'
import { TYPE } from '../protocol.ts'
import type { ZoneRecord } from './diagnostics.ts'

/** Offsets in the RDATA of an RRSIG (RFC 4034 §3.1). */
const EXPIRATION_AT = 8
const INCEPTION_AT = 12
/** A signature is near its end in this last share of its validity, but for at most a week. */
const WARNING_SHARE = 0.2
const WARNING_MAX_MS = 7 * 86_400_000

/** Wall-clock times in ms. */
export interface SignatureExpiry {
  readonly warnAt: number
  readonly expiresAt: number
}

/** Returns when the first RRset loses its last signature, or undefined for an unsigned zone. */
export function findSignatureExpiry(records: readonly ZoneRecord[]): SignatureExpiry | undefined {
  const bySet = new Map<string, SignatureExpiry>()
  for (const { owner, type, rdata } of records) {
    if (type !== TYPE.RRSIG) continue
    const view = new DataView(rdata.buffer, rdata.byteOffset, rdata.byteLength)
    const key = `${view.getUint16(0)} ${nameKey(owner)}`
    const expiresAt = view.getUint32(EXPIRATION_AT) * 1_000
    const validityMs = Math.max(0, expiresAt - view.getUint32(INCEPTION_AT) * 1_000)
    const warnAt = expiresAt - Math.min(WARNING_MAX_MS, validityMs * WARNING_SHARE)
    if (expiresAt >= (bySet.get(key)?.expiresAt ?? 0)) bySet.set(key, { warnAt, expiresAt })
  }
  if (bySet.size === 0) return undefined
  return bySet.values().reduce((a, b) => (b.expiresAt < a.expiresAt ? b : a))
}
