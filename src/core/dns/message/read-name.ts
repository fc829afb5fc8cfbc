import { DOMAIN_NAME_MAX, LABEL_MAX } from '../name.ts'

const HEADER_BYTES = 12
const POINTER_OCTET = 0xc0
/** A name has at most 127 labels, and needs at most one pointer for each. */
const POINTERS_MAX = 128

export interface ReadName {
  /** In wire format, without compression and in its original case. */
  readonly name: Uint8Array
  /** The offset after the name in the message. */
  readonly end: number
}

/** Copies a possibly compressed name out of a message. Returns undefined if it is malformed. */
export function readName(message: Uint8Array, start: number): ReadName | undefined {
  const octets: number[] = []
  let end: number | undefined
  for (let at = start, pointers = 0; octets.length < DOMAIN_NAME_MAX;) {
    const size = message[at]
    if (size === undefined) break
    if (size === 0) return { name: Uint8Array.of(...octets, 0), end: end ?? at + 1 }
    if (size >= POINTER_OCTET) {
      const target = ((size & 0x3f) << 8) | (message[at + 1] ?? 0)
      end ??= at + 2
      if (at + 2 > message.length || target < HEADER_BYTES || target >= at) break
      if (++pointers > POINTERS_MAX) break
      at = target
    } else if (size > LABEL_MAX) break
    else for (const last = at + size; at <= last; at++) octets.push(message[at] ?? 0)
  }
  return undefined
}
