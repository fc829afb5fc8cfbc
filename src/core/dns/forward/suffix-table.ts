import { DOMAIN_NAME_MAX, lowerName, lowerOctet } from '../name.ts'

interface Row<T> {
  readonly suffix: Uint8Array
  readonly value: T
}

/** Maps domains to values, and finds the longest domain that contains a name. Allocation-free. */
export class SuffixTable<T> {
  readonly #rowsByHash = new Map<number, Row<T>[]>()
  /** Marks the lengths of the domains, so that most suffixes of a name need no hash. */
  readonly #hasLength = new Uint8Array(DOMAIN_NAME_MAX + 1)

  /** Takes wire names. If a domain is listed twice, its last value applies. */
  constructor(rows: Iterable<readonly [Uint8Array, T]>) {
    for (const [suffix, value] of rows) {
      const hash = hashSuffix(suffix, 0, suffix.length)
      this.#rowsByHash.getOrInsert(hash, []).unshift({ suffix: lowerName(suffix), value })
      this.#hasLength[suffix.length] = 1
    }
  }

  /** Returns the value for the uncompressed name at `from`, in any case, or for an ancestor. */
  find(bytes: Uint8Array, from: number = 0): T | undefined {
    const end = findNameEnd(bytes, from)
    for (let at = from; at < end; at += 1 + (bytes[at] ?? 0)) {
      if (this.#hasLength[end - at] !== 1) continue
      const rows = this.#rowsByHash.get(hashSuffix(bytes, at, end))
      if (rows === undefined) continue
      for (const row of rows) if (isNameAt(row.suffix, bytes, at)) return row.value
    }
    return undefined
  }
}

/** Returns the offset after the uncompressed name at `from`. */
export function findNameEnd(bytes: Uint8Array, from: number): number {
  let at = from
  while ((bytes[at] ?? 0) > 0) at += 1 + (bytes[at] ?? 0)
  return at + 1
}

/** Needs no secret key, because only the operator adds rows. */
function hashSuffix(bytes: Uint8Array, from: number, end: number): number {
  let hash = 0
  for (let at = from; at < end; at++) hash = (Math.imul(hash, 31) + ((bytes[at] ?? 0) | 0x20)) | 0
  return hash
}

function isNameAt(name: Uint8Array, bytes: Uint8Array, at: number): boolean {
  for (let i = 0; i < name.length; i++) if (name[i] !== lowerOctet(bytes[at + i] ?? 0)) return false
  return true
}
