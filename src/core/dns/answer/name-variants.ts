import { CairnError } from '../../../kernel/errors.ts'
import { ancestorLabels, canonicalLabels, makeAliases, type LabelAliases } from '../labels.ts'
import { latin1, prefixName } from '../name.ts'

interface AliasTables extends LabelAliases {
  readonly namespaces: Map<string, string>
}

/** An alias and the canonical label that it stands for, as octets. */
export interface WireAlias {
  readonly label: Uint8Array
  readonly target: Uint8Array
}

/**
 * Alternative labels for groups and namespaces in DNS names, such as `default` for DEFAULT_GROUP.
 * Precomputed so that queries need not build them.
 */
export class NameAliases {
  /** The aliases to use normally. They include `ns` as an alias for the public namespace. */
  readonly aliases: AliasTables
  /**
   * The aliases to use when a namespace with the ID `ns` exists, so that `ns` cannot stand for the
   * public namespace.
   */
  readonly aliasesNsTaken: AliasTables
  /**
   * All alias labels, in lower case. A name that contains none of them needs no alias resolution.
   */
  labels: readonly Uint8Array[] = []
  readonly wireGroups: readonly WireAlias[]
  /** Without the built-in alias `ns`, whose meaning depends on the registry. */
  wireNamespaces: readonly WireAlias[] = []

  constructor(groupNames: ReadonlyMap<string, string>) {
    const { groups } = makeAliases(groupNames, new Map(), false)
    this.wireGroups = toWire(groups)
    this.aliases = { groups, namespaces: new Map() }
    this.aliasesNsTaken = { groups, namespaces: new Map() }
  }

  /** Replaces the namespace aliases in place, so that every holder of the tables sees them. */
  setNamespaces(ids: ReadonlyMap<string, string>): void {
    for (const tables of [this.aliases, this.aliasesNsTaken]) {
      const { namespaces } = makeAliases(new Map(), ids, tables === this.aliasesNsTaken)
      tables.namespaces.clear()
      for (const [label, target] of namespaces) tables.namespaces.set(label, target)
    }
    const labels = new Set([...this.aliases.groups.keys(), ...this.aliases.namespaces.keys()])
    this.labels = [...labels].map((label) => new TextEncoder().encode(label))
    this.wireNamespaces = toWire(this.aliasesNsTaken.namespaces)
  }
}

function toWire(aliases: ReadonlyMap<string, string>): readonly WireAlias[] {
  const utf8 = new TextEncoder()
  return [...aliases].map(([label, target]) => {
    return { label: utf8.encode(label), target: utf8.encode(target) }
  })
}

export function makeNameAliases(
  groups: ReadonlyMap<string, string>,
  namespaces: ReadonlyMap<string, string>,
): NameAliases {
  const aliases = new NameAliases(groups)
  aliases.setNamespaces(namespaces)
  return aliases
}

const HYPHEN = 0x2d

/**
 * Returns true if the name in `key[start, end)` contains no alias, escape or reserved label, so it
 * cannot be an alternative spelling of another name.
 */
export function isCanonicalName(
  key: Uint8Array,
  start: number,
  end: number,
  aliases: NameAliases,
): boolean {
  for (let at = start; at < end;) {
    const next = at + 1 + (key[at] ?? 0)
    if (!isCanonicalLabel(key, at + 1, next)) return false
    for (const label of aliases.labels) if (equalsLabel(key, at + 1, next, label)) return false
    at = next
  }
  return true
}

/**
 * Returns true if the label is already in canonical form. Such a label has only letters, digits,
 * `_` and single inner hyphens. It must also not resemble an address label (`10-0-0-6`) or a name
 * server label (`ns1`).
 */
function isCanonicalLabel(key: Uint8Array, start: number, end: number): boolean {
  let last = 0
  let isHex = true
  let hasHyphen = false
  for (let i = start; i < end; i++) {
    const octet = key[i] ?? 0
    const isLetter = octet >= 0x61 && octet <= 0x7a
    const isDigit = octet >= 0x30 && octet <= 0x39
    if (!isLetter && !isDigit && octet !== HYPHEN && octet !== 0x5f) return false
    if (octet === HYPHEN && (last === HYPHEN || i === start || i === end - 1)) return false
    if ((isLetter && octet > 0x66) || octet === 0x5f) isHex = false
    if (octet === HYPHEN) hasHyphen = true
    last = octet
  }
  return !(isHex && hasHyphen) && !isNameServerLabel(key, start, end)
}

/** Returns true if the label is `ns` followed by digits. */
function isNameServerLabel(key: Uint8Array, start: number, end: number): boolean {
  if (end - start < 3 || key[start] !== 0x6e || key[start + 1] !== 0x73) return false
  for (let i = start + 2; i < end; i++) if ((key[i] ?? 0) > 0x39) return false
  return true
}

export function equalsLabel(
  key: Uint8Array,
  start: number,
  end: number,
  label: Uint8Array,
): boolean {
  if (end - start !== label.length) return false
  for (let i = 0; i < label.length; i++) if (key[start + i] !== label[i]) return false
  return true
}

export interface CanonicalCandidate {
  readonly view: DataView
  /** True if this candidate is an empty non-terminal rather than a service name. */
  readonly isAncestor: boolean
}

/**
 * Resolves aliases and escapes in the queried name `key[start, length)`, and yields the canonical
 * names that it could mean, most likely first. `apexAt` is the offset of the zone apex in `key`.
 */
export function* canonicalCandidates(
  key: Uint8Array,
  start: number,
  apexAt: number,
  length: number,
  aliases: LabelAliases,
): Iterable<CanonicalCandidate> {
  const labels = splitLabels(key, start, apexAt)
  const apex = key.slice(apexAt, length)
  const service = canonicalLabels(labels, aliases)
  if (service !== undefined) yield* toCandidate(service, apex, false)
  for (const ancestor of ancestorLabels(labels, aliases)) yield* toCandidate(ancestor, apex, true)
}

function* toCandidate(
  labels: readonly string[],
  apex: Uint8Array,
  isAncestor: boolean,
): Iterable<CanonicalCandidate> {
  try {
    yield { view: new DataView(prefixName(labels, apex).buffer), isAncestor }
  } catch (error) {
    // The canonical form is too long, so no service can have this name.
    if (!(error instanceof CairnError)) throw error
  }
}

function splitLabels(key: Uint8Array, start: number, end: number): readonly string[] {
  const labels: string[] = []
  for (let at = start; at < end; at += 1 + (key[at] ?? 0)) {
    labels.push(latin1(key.subarray(at + 1, at + 1 + (key[at] ?? 0))))
  }
  return labels
}
