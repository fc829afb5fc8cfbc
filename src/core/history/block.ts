import { RecordReader } from './record-reader.ts'
import { bloomHash, buildBloomFilter } from './bloom-filter.ts'

/**
 * Each history segment starts with a snapshot of the state. These values record whether that
 * snapshot ends in a given block of records. `NONE` means that it does not. `FAIL_OPEN` and
 * `STRICT` mean that it does, and also record whether DNS was set to return unhealthy instances
 * when none were healthy (`FAIL_OPEN`) or not (`STRICT`).
 */
export const BASE_END = { NONE: 0, STRICT: 1, FAIL_OPEN: 2 } as const
/**
 * Marker for the DNS fail-open setting, under which DNS returns unhealthy instances when none are
 * healthy. If the setting is on, the last record of a history snapshot has this value as its author
 * (`by`).
 */
export const FAIL_OPEN = 'fail_open'

/** Summary of a block of history records, used to skip the block without reading it. */
export interface BlockHeader {
  /** Time of the block's earliest record. `to` is that of its latest. */
  readonly from: number
  readonly to: number
  /** A `BASE_END` value, which marks whether the segment's initial snapshot ends in this block. */
  readonly baseEnd: number
  /** Bloom filter of the names and namespaces in the block. */
  readonly filter: Uint8Array
}

export function buildBlockHeader(records: Uint8Array): BlockHeader {
  const reader = new RecordReader(records)
  const hashes = new Set<number>()
  let from = Infinity
  let to = 0
  let baseEnd: number = BASE_END.NONE
  while (reader.next()) {
    const { at, namesFrom, namesTo } = reader
    from = Math.min(from, at)
    to = Math.max(to, at)
    hashes.add(bloomHash(records, namesFrom, namesTo))
    hashes.add(bloomHash(records, namesFrom, records.indexOf(0x0a, namesFrom) + 1))
    if (reader.kind !== 'base' || reader.subject !== 'member') continue
    baseEnd = reader.read().by === FAIL_OPEN ? BASE_END.FAIL_OPEN : BASE_END.STRICT
  }
  return { from, to, baseEnd, filter: buildBloomFilter(hashes) }
}

/** Size of the header's fixed fields, which precede the Bloom filter. */
const FIXED_BYTES = 17

export function encodeBlockHeader({ from, to, baseEnd, filter }: BlockHeader): Uint8Array {
  const bytes = new Uint8Array(FIXED_BYTES + filter.length)
  const view = new DataView(bytes.buffer)
  view.setFloat64(0, from)
  view.setFloat64(8, to)
  bytes[16] = baseEnd
  bytes.set(filter, FIXED_BYTES)
  return bytes
}

export function decodeBlockHeader(bytes: Uint8Array): BlockHeader {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  return {
    from: view.getFloat64(0),
    to: view.getFloat64(8),
    baseEnd: view.getUint8(16),
    filter: bytes.subarray(FIXED_BYTES),
  }
}
