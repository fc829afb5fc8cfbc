import { IPV6_LABEL_LENGTH } from '../labels.ts'
import { lowerOctet } from '../name.ts'
import type { MessageWriter } from '../message/message-writer.ts'

/**
 * Size of a buffer for a zone table key. Fits the longest DNS name plus the one-byte prefix that
 * marks internal DNSSEC keys.
 */
const KEY_BYTES = 264

/** Reusable buffer for a name read from a DNS message, lower-cased for use as a table key. */
export class WireName {
  readonly key: Uint8Array = new Uint8Array(KEY_BYTES)
  readonly view: DataView = new DataView(this.key.buffer)
  /** Start offsets of the labels in `key`, ending with the root label. */
  readonly labelAt: Uint8Array = new Uint8Array(129)
  /** Number of labels, excluding the root. */
  labelCount = 0
  /** Length of the name in octets, including the root. */
  length = 0

  /** Loads the uncompressed name at message offset `from`. */
  read(message: MessageWriter, from: number): void {
    this.labelCount = readLowerName(message, from, this.key, this.labelAt)
    this.length = (this.labelAt[this.labelCount] ?? 0) + 1
  }

  /** Loads the lower-case name `source[0, length)` without its labels in `source[from, to)`. */
  copyWithout(source: Uint8Array, from: number, to: number, length: number): void {
    const { key, labelAt } = this
    this.length = length - (to - from)
    for (let i = 0; i < this.length; i++) key[i] = source[i < from ? i : i + to - from] ?? 0
    this.labelCount = -1
    for (let at = 0; at < this.length; at += 1 + (key[at] ?? 0)) labelAt[++this.labelCount] = at
  }

  /** Returns the index of the label at which the last `length` octets of the name begin. */
  suffixLabel(length: number): number {
    let label = 0
    while (this.length - (this.labelAt[label] ?? 0) > length) label++
    return label
  }
}

/** Returns true if the first label of a wire name may stand for an address, as `10-0-0-6` does. */
export function isAddressLabel(key: Uint8Array): boolean {
  const first = key[1] ?? 0
  return (
    key[0] === IPV6_LABEL_LENGTH ||
    ((key[0] ?? 0) >= '0-0-0-0'.length && first >= 0x30 && first <= 0x39)
  )
}

/**
 * Copies the uncompressed name at message offset `from` into `key` in lower case, and its label
 * offsets into `labelAt`. Returns the number of labels, excluding the root.
 */
export function readLowerName(
  { view, start }: MessageWriter,
  from: number,
  key: Uint8Array,
  labelAt: Uint8Array,
): number {
  let labels = 0
  for (let at = 0; ; labels++) {
    const size = view.getUint8(start + from + at)
    labelAt[labels] = at
    key[at] = size
    if (size === 0) return labels
    for (const end = at + size; at < end; at++) {
      key[at + 1] = lowerOctet(view.getUint8(start + from + at + 1))
    }
    at++
  }
}

/**
 * Returns true if the uncompressed names at message offsets `a` and `b` are equal, ignoring case.
 */
export function isSameNameAt({ view, start }: MessageWriter, a: number, b: number): boolean {
  for (let i = 0; ; i++) {
    const size = view.getUint8(start + a + i)
    if (size !== view.getUint8(start + b + i)) return false
    if (size === 0) return true
    for (const end = i + size; i < end; i++) {
      const octet = lowerOctet(view.getUint8(start + a + i + 1))
      if (octet !== lowerOctet(view.getUint8(start + b + i + 1))) return false
    }
  }
}

/**
 * Returns true if the name at message offset `child` equals the name at `parent` or is below it.
 */
export function isSubdomainAt(message: MessageWriter, child: number, parent: number): boolean {
  const { view, start } = message
  for (let at = child; ;) {
    if (isSameNameAt(message, at, parent)) return true
    const size = view.getUint8(start + at)
    if (size === 0) return false
    at += 1 + size
  }
}
