/** Reads the records of a zone file back from its compiled image, to list them. */
import { blockAt, keyAt, nodeCount, type ZoneImage } from '../compile/zone-image.ts'
import { formatName, parseName } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { formatRdata } from '../rdata/rdata.ts'
import { KEY_MARK, NEGATIVE_SOA, NODE, RRSET } from '../table/layout.ts'
import { findSet, serialIn, type RecordSet } from './storage-format.ts'
import { compareOctets } from '../compile/denial-chain.ts'

/**
 * A compiled record has the wire format of RFC 1035 §4.1.3: a two-byte compression pointer for its
 * owner, two bytes each for type and class, four for the TTL, two for the length, and the data.
 */
const TTL_AT = 6
const LENGTH_AT = 10
const RDATA_AT = 12

/** Yields each name of a zone file with its records, except the signatures and NSEC3 records. */
export function* listFileRecords(
  image: ZoneImage,
): Generator<readonly [name: string, sets: readonly RecordSet[]]> {
  for (let node = 0; node < nodeCount(image); node++) {
    const key = keyAt(image, node)
    if (isName(key)) yield [formatName(key), readSets(blockAt(image, node))]
  }
}

export function* listFileNames(image: ZoneImage): Generator<string, void> {
  for (let node = 0; node < nodeCount(image); node++) {
    const key = keyAt(image, node)
    if (isName(key)) yield formatName(key)
  }
}

/** Returns undefined if the file has never loaded. */
export function findFileSerial(image: ZoneImage): number | undefined {
  const soa = findSet(findFileSets(image, formatName(image.apex)), TYPE.SOA)?.values[0]
  return soa === undefined ? undefined : serialIn(soa)
}

/** Returns the records of a lower-case name, or undefined if the file has no such name. */
export function findFileSets(image: ZoneImage, name: string): readonly RecordSet[] | undefined {
  const key = parseName(name)
  // A binary search, because an image is sorted by its keys.
  for (let low = 0, high = nodeCount(image); low < high;) {
    const node = (low + high) >> 1
    const order = compareOctets(keyAt(image, node), key)
    if (order === 0) return readSets(blockAt(image, node))
    if (order < 0) low = node + 1
    else high = node
  }
  return undefined
}

/** The other keys of an image begin with a mark, of which `PARENT_SIDE` is the lowest. */
function isName(key: Uint8Array): boolean {
  return (key[0] ?? 0) < KEY_MARK.PARENT_SIDE
}

/** Returns false for the sets that the compiler adds for answers, whose types exceed 16 bits. */
function isRecordType(type: number): boolean {
  return type < NEGATIVE_SOA
}

function readSets(block: Uint8Array): readonly RecordSet[] {
  const view = new DataView(block.buffer, block.byteOffset, block.byteLength)
  const sets: RecordSet[] = []
  for (let i = 0; i < view.getInt32(NODE.RRSET_COUNT, true); i++) {
    const field = (offset: number): number =>
      view.getInt32(NODE.RRSETS + i * RRSET.SIZE + offset, true)
    const type = field(RRSET.TYPE)
    if (!isRecordType(type)) continue
    const start = field(RRSET.OFFSET)
    const values: string[] = []
    for (let at = start; values.length < field(RRSET.COUNT);) {
      const end = at + RDATA_AT + view.getUint16(at + LENGTH_AT)
      values.push(formatRdata(type, block.subarray(at + RDATA_AT, end)))
      at = end
    }
    sets.push({ type, ttl: view.getUint32(start + TTL_AT), values })
  }
  return sets
}
