import { GROUP_LABEL, NAMESPACE_LABEL } from '../labels.ts'
import { LABEL_MAX } from '../name.ts'
import { isEmptyName } from '../table/empty-answers.ts'
import { BLOCK, BLOCK_KIND } from '../table/layout.ts'
import type { TableMemory } from '../table/memory.ts'
import { NameFinder } from '../table/name-index.ts'
import { equalsLabel, type NameAliases, type WireAlias } from './name-variants.ts'

/**
 * Aliases and escapes are resolved only in names with at most this many labels, because the cost
 * grows with each label. Longer names must match a stored name exactly. Realistic service names
 * have less than half as many labels.
 */
export const VARIANT_LABELS_MAX = 40

const UNDERSCORE = 0x5f
const HYPHEN = 0x2d
const LETTER_X = 0x78
const ESCAPED_UNDERSCORE: Uint8Array = new TextEncoder().encode('--5f')
const DEFAULT_GROUP: Uint8Array = new TextEncoder().encode(GROUP_LABEL)
const PUBLIC_NAMESPACE: Uint8Array = new TextEncoder().encode(NAMESPACE_LABEL)
const NO_ALIASES: readonly WireAlias[] = []

/**
 * Optimized version of `canonicalCandidates` for the names that Cairn displays, which have aliases,
 * `--5f` for an underscore, and an escaped first character. Other escapes are copied. The result
 * may thus be no canonical name, but if a service has that name, it is the service that the query
 * means. Allocation-free.
 */
export class FastVariant {
  /** Room for the longest name, and for the longest group and namespace labels. */
  readonly #key = new Uint8Array(264 + 2 * (1 + LABEL_MAX))
  readonly #view = new DataView(this.#key.buffer)
  readonly #table: DataView
  readonly #finder: NameFinder
  readonly #aliases: NameAliases
  #length = 0

  constructor(memory: TableMemory, aliases: NameAliases) {
    this.#table = memory.view
    this.#finder = new NameFinder(memory)
    this.#aliases = aliases
  }

  /**
   * Rewrites the name `key[start, length)`, whose zone apex begins at `apexAt`, as
   * `service.group.namespace`. Returns false if only `canonicalCandidates` can resolve the name.
   */
  rewrite(key: Uint8Array, start: number, apexAt: number, length: number): boolean {
    let count = 0
    for (let at = start; at < apexAt; at += 1 + (key[at] ?? 0)) count++
    const groupIndex = Math.max(1, count - 2)
    const { wireGroups, wireNamespaces } = this.#aliases
    this.#length = 0
    for (let at = start, i = 0; at < apexAt; at += 1 + (key[at] ?? 0), i++) {
      const aliases = i < groupIndex ? NO_ALIASES : i === groupIndex ? wireGroups : wireNamespaces
      if (!this.#resolveLabel(key, at + 1, at + 1 + (key[at] ?? 0), aliases)) return false
    }
    if (count === 1) this.#appendLabel(DEFAULT_GROUP)
    if (count <= 2) this.#appendLabel(PUBLIC_NAMESPACE)
    for (let i = apexAt; i < length; i++) this.#key[this.#length++] = key[i] ?? 0
    return count > 0
  }

  /**
   * Returns the table offset of the service with the rewritten name in a view, or 0 if the name is
   * not stored. View 0 is the public one. Returns −1 if the name is no service or has no addresses,
   * because an empty answer must be recorded under the canonical name too.
   */
  findService(viewId: number): number {
    this.#key[this.#length - 1] = viewId
    const block = this.#finder.find(this.#view, 0, this.#length)
    if (block === 0) return 0
    const isService = this.#table.getInt32(block + BLOCK.KIND, true) === BLOCK_KIND.SERVICE
    return isService && !isEmptyName(this.#table, block) ? block : -1
  }

  #resolveLabel(
    key: Uint8Array,
    start: number,
    end: number,
    aliases: readonly WireAlias[],
  ): boolean {
    if (key[start] === UNDERSCORE) return false
    for (const { label, target } of aliases) {
      if (!equalsLabel(key, start, end, label)) continue
      if (target.length > LABEL_MAX) return false
      this.#appendLabel(target)
      return true
    }
    const out = this.#key
    const sizeAt = this.#length
    // In `x--5f`, the `x` guards the leading hyphen, and the escape is canonical.
    const first = key[start] === LETTER_X ? start + 2 : start + 1
    let to = sizeAt + 1
    const initial = escapedInitial(key, start, end)
    if (initial !== 0) out[to++] = initial
    for (let i = initial === 0 ? start : start + 5; i < end;) {
      const isEscape = i >= first && i + 4 <= end && equalsLabel(key, i, i + 4, ESCAPED_UNDERSCORE)
      out[to++] = isEscape ? UNDERSCORE : (key[i] ?? 0)
      i += isEscape ? 4 : 1
    }
    out[sizeAt] = to - sizeAt - 1
    this.#length = to
    return true
  }

  #appendLabel(label: Uint8Array): void {
    const out = this.#key
    let to = this.#length
    out[to++] = label.length
    for (let i = 0; i < label.length; i++) out[to++] = label[i] ?? 0
    this.#length = to
  }
}

/** Returns the letter or digit for which a label begins with an escape such as `x--64`, or 0. */
function escapedInitial(key: Uint8Array, start: number, end: number): number {
  if (end - start < 6 || key[start] !== LETTER_X) return 0
  if (key[start + 1] !== HYPHEN || key[start + 2] !== HYPHEN) return 0
  const octet = 16 * hexValue(key[start + 3] ?? 0) + hexValue(key[start + 4] ?? 0)
  // An `x` before another escape is escaped in the canonical name too.
  if (octet === LETTER_X && key[start + 5] === HYPHEN) return 0
  return (octet >= 0x61 && octet <= 0x7a) || (octet >= 0x30 && octet <= 0x39) ? octet : 0
}

/** Returns the value of a lower-case hexadecimal digit, or NaN for any other octet. */
function hexValue(octet: number): number {
  if (octet >= 0x30 && octet <= 0x39) return octet - 0x30
  return octet >= 0x61 && octet <= 0x66 ? octet - 0x57 : Number.NaN
}
