import { BLOCK_FLAG, KEY_MARK } from '../table/layout.ts'
import type { ZoneRecord } from '../zone-file/diagnostics.ts'
import { BlockBuilder } from './block-builder.ts'
import { buildDenialChain, compareOctets } from './denial-chain.ts'
import { buildNode } from './node-block.ts'
import { markedKey, ZoneDraft, type DraftNode } from './zone-draft.ts'

/**
 * A compiled zone file: lookup keys and serialized RRsets, ready to copy into the shared zone
 * table. It can be transferred between threads, so large zones can be compiled in a worker thread.
 */
export interface ZoneImage {
  /** The zone's apex in wire format, lower-cased. */
  readonly apex: Uint8Array
  readonly recordCount: number
  /**
   * The lookup key and serialized records of every name, concatenated. `spots` holds their offsets.
   */
  readonly bytes: Uint8Array<ArrayBuffer>
  /**
   * Four offsets into `bytes` for each name: the start and end of its lookup key, then the start
   * and end of its records. Names are sorted by key.
   */
  readonly spots: Uint32Array<ArrayBuffer>
}

/** Number of offsets per node in `ZoneImage.spots`. */
const OFFSETS_PER_NODE = 4

export function compileZoneImage(apex: Uint8Array, records: readonly ZoneRecord[]): ZoneImage {
  const draft = new ZoneDraft(apex, records)
  const packer = new ImagePacker()
  const builder = new BlockBuilder()
  if (buildDenialChain(builder, draft)) {
    packer.add(markedKey(KEY_MARK.CHAIN, draft.apex), builder.finished)
    const { apexNode } = draft
    if (apexNode !== undefined) apexNode.flags |= BLOCK_FLAG.SIGNED
  }
  for (const nodes of [draft.nodes, draft.hashed]) {
    for (const node of nodes) {
      buildNode(builder, contentOf(node))
      packer.add(node.key, builder.finished)
    }
  }
  return { apex: draft.apex, recordCount: records.length, ...packer.finish() }
}

/**
 * Builds a placeholder image for a local zone that failed to load. All its names get SERVFAIL
 * rather than NXDOMAIN.
 */
export function makeUnreadyImage(apex: Uint8Array): ZoneImage {
  const packer = new ImagePacker()
  const builder = new BlockBuilder()
  buildNode(builder, {
    owner: apex,
    zone: 0,
    flags: BLOCK_FLAG.APEX | BLOCK_FLAG.UNREADY,
    sets: [],
  })
  packer.add(apex, builder.finished)
  return { apex, recordCount: 0, ...packer.finish() }
}

export function nodeCount({ spots }: ZoneImage): number {
  return spots.length / OFFSETS_PER_NODE
}

export function keyAt({ bytes, spots }: ZoneImage, node: number): Uint8Array {
  return bytes.subarray(spots[node * OFFSETS_PER_NODE], spots[node * OFFSETS_PER_NODE + 1])
}

export function blockAt({ bytes, spots }: ZoneImage, node: number): Uint8Array {
  return bytes.subarray(spots[node * OFFSETS_PER_NODE + 2], spots[node * OFFSETS_PER_NODE + 3])
}

/**
 * Converts a parsed zone node to the input of `buildNode`. The zone number is left 0 and set when
 * the compiled zone is installed.
 */
function contentOf({ owner, key, flags, sets }: DraftNode): Parameters<typeof buildNode>[1] {
  const list = Array.from(sets, ([type, { ttl, rdatas }]) => ({ type, ttl, rdatas }))
  return { owner, zone: 0, flags, sets: list, observedName: key }
}

class ImagePacker {
  readonly #buffer = new BlockBuilder()
  readonly #ranges: (readonly [key: number, keyEnd: number, block: number, blockEnd: number])[] = []

  add(key: Uint8Array, block: Uint8Array): void {
    const keyStart = this.#buffer.pushBytes(key)
    const blockStart = this.#buffer.pushBytes(block)
    this.#ranges.push([keyStart, blockStart, blockStart, this.#buffer.length])
  }

  finish(): Pick<ZoneImage, 'bytes' | 'spots'> {
    const bytes = this.#buffer.finished.slice()
    const keyOf = (range: readonly number[]): Uint8Array => bytes.subarray(range[0], range[1])
    this.#ranges.sort((a, b) => compareOctets(keyOf(a), keyOf(b)))
    return { bytes, spots: Uint32Array.from(this.#ranges.flat()) }
  }
}
