import type { ZoneRecord } from './diagnostics.ts'

/** Header size of a packed record: owner length, type, TTL and RDATA length. */
const HEADER_BYTES = 1 + 2 + 4 + 2

/**
 * Packs records into a single buffer, which is cheap to transfer to another thread. The data
 * directory holds such buffers, so the format must not change.
 */
export function packRecords(records: readonly ZoneRecord[]): Uint8Array<ArrayBuffer> {
  let length = 0
  for (const { owner, rdata } of records) length += HEADER_BYTES + owner.length + rdata.length
  const bytes = new Uint8Array(length)
  const view = new DataView(bytes.buffer)
  let at = 0
  for (const { owner, type, ttl, rdata } of records) {
    view.setUint8(at, owner.length)
    view.setUint16(at + 1, type)
    view.setUint32(at + 3, ttl)
    view.setUint16(at + 7, rdata.length)
    bytes.set(owner, at + HEADER_BYTES)
    bytes.set(rdata, at + HEADER_BYTES + owner.length)
    at += HEADER_BYTES + owner.length + rdata.length
  }
  return bytes
}

export function unpackRecords(bytes: Uint8Array): readonly ZoneRecord[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const records: ZoneRecord[] = []
  for (let at = 0; at < bytes.length;) {
    const ownerEnd = at + HEADER_BYTES + view.getUint8(at)
    const end = ownerEnd + view.getUint16(at + 7)
    records.push({
      owner: bytes.subarray(at + HEADER_BYTES, ownerEnd),
      type: view.getUint16(at + 1),
      ttl: view.getUint32(at + 3),
      rdata: bytes.subarray(ownerEnd, end),
    })
    at = end
  }
  return records
}
