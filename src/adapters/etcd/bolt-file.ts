// Reads a bbolt database, the B+ tree in which every etcd 3 keeps its keys. A transaction writes
// new pages, and then commits by writing one of the two meta pages. The file is therefore
// consistent after a crash. Numbers have the host's byte order, which is little-endian wherever
// Cairn runs.
import { fstatSync, readSync } from 'node:fs'

const MAGIC = 0xed0cdaed
const FORMAT_VERSION = 2
/** Byte offsets in a page's header, and in the rest of a meta page. */
const PAGE = { ID: 0, TYPE: 8, COUNT: 10, OVERFLOW: 12, END: 16 } as const
const META = { MAGIC: 0, VERSION: 4, PAGE_BYTES: 8, ROOT: 16, TXID: 48, SUM: 56, END: 64 } as const
/** Byte offsets in the elements that follow a page's header. */
const BRANCH = { CHILD: 8 } as const
const LEAF = { KEY_DISTANCE: 4, KEY_BYTES: 8, VALUE_BYTES: 12 } as const
const PAGE_TYPE = { BRANCH: 1, LEAF: 2 } as const
const ELEMENT_BYTES = 16
const BUCKET_HEADER_BYTES = 16

interface BoltEntry {
  readonly key: Buffer
  readonly value: Buffer
  /** The position of the value in the file. */
  readonly offset: number
}

/** The last transaction of an open database. A damaged file causes a `RangeError`. */
export class BoltFile {
  readonly #fd: number
  readonly #pageBytes: number
  readonly #meta: Buffer
  readonly #fileBytes: number

  constructor(fd: number) {
    this.#fd = fd
    this.#fileBytes = fstatSync(fd).size
    this.#pageBytes = this.read(PAGE.END, META.END).readUInt32LE(META.PAGE_BYTES)
    this.#meta = this.#readMeta()
  }

  /** Returns true after a further commit, from which on the writer may reuse the pages. */
  hasChanged(): boolean {
    return !this.#readMeta().equals(this.#meta)
  }

  /** Yields the entries of a top-level bucket in the order of their keys. */
  *readBucket(name: string): Generator<BoltEntry, void> {
    const seen = new Set<number>()
    for (const { key, value, offset } of this.#readTree(read64(this.#meta, META.ROOT), seen)) {
      if (key.toString() !== name) continue
      const root = read64(value, 0)
      // The only page of a small bucket is stored inline.
      if (root !== 0) yield* this.#readTree(root, seen)
      else yield* readLeaf(value.subarray(BUCKET_HEADER_BYTES), offset + BUCKET_HEADER_BYTES)
    }
  }

  read(offset: number, length: number): Buffer {
    if (offset + length > this.#fileBytes) throw new RangeError('the file is truncated')
    const bytes = Buffer.alloc(length)
    readSync(this.#fd, bytes, 0, length, offset)
    return bytes
  }

  #readMeta(): Buffer {
    const [newest] = [0, this.#pageBytes]
      .map((offset) => this.read(offset + PAGE.END, META.END))
      .filter(isValidMeta)
      .toSorted((a, b) => read64(b, META.TXID) - read64(a, META.TXID))
    if (newest === undefined) throw new RangeError('the file has no valid meta page')
    return newest
  }

  *#readTree(id: number, seen: Set<number>): Generator<BoltEntry, void> {
    const offset = id * this.#pageBytes
    const header = this.read(offset, PAGE.END)
    const type = header.readUInt16LE(PAGE.TYPE)
    const isNode = type === PAGE_TYPE.BRANCH || type === PAGE_TYPE.LEAF
    if (!isNode || read64(header, PAGE.ID) !== id || seen.has(id)) {
      throw new RangeError(`page ${id} is invalid`)
    }
    seen.add(id)
    const page = this.read(offset, (1 + header.readUInt32LE(PAGE.OVERFLOW)) * this.#pageBytes)
    if (type === PAGE_TYPE.LEAF) {
      yield* readLeaf(page, offset)
      return
    }
    for (const at of listElements(page))
      yield* this.#readTree(read64(page, at + BRANCH.CHILD), seen)
  }
}

function* readLeaf(page: Buffer, offset: number): Generator<BoltEntry, void> {
  for (const at of listElements(page)) {
    const keyAt = at + page.readUInt32LE(at + LEAF.KEY_DISTANCE)
    const valueAt = keyAt + page.readUInt32LE(at + LEAF.KEY_BYTES)
    const end = valueAt + page.readUInt32LE(at + LEAF.VALUE_BYTES)
    if (end > page.length) throw new RangeError('an entry exceeds its page')
    const key = page.subarray(keyAt, valueAt)
    yield { key, value: page.subarray(valueAt, end), offset: offset + valueAt }
  }
}

/** Returns the offsets of a page's elements. */
function listElements(page: Buffer): readonly number[] {
  const length = page.readUInt16LE(PAGE.COUNT)
  return Array.from({ length }, (_, index) => PAGE.END + index * ELEMENT_BYTES)
}

function isValidMeta(meta: Buffer): boolean {
  // FNV-1a with 64 bits.
  let sum = 0xcbf29ce484222325n
  for (const byte of meta.subarray(0, META.SUM)) {
    sum = BigInt.asUintN(64, (sum ^ BigInt(byte)) * 0x100000001b3n)
  }
  return (
    meta.readUInt32LE(META.MAGIC) === MAGIC &&
    meta.readUInt32LE(META.VERSION) === FORMAT_VERSION &&
    meta.readBigUInt64LE(META.SUM) === sum
  )
}

function read64(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at))
}
