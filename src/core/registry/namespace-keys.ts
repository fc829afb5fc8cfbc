/**
 * Finds the namespaces that the settings refer to. A *key* is such a reference, as `prod` is in
 * `dns.namespace_networks`. It stands for every namespace that has it as its ID, its name or a DNS
 * alias. If the ID took precedence, a client that registered in a namespace with the ID `prod`
 * would take the view away from the namespace that is named so.
 *
 * A key that matches nothing may be a typo, or its namespace may not exist yet. Cairn cannot tell
 * which, so it reports the key and goes on.
 */

export const VIEWS_SETTING = 'dns.namespace_networks'

export interface NamespaceKey {
  readonly setting: string
  readonly text: string
  /**
   * - `exact` compares the key with IDs, names and aliases.
   * - `any_case` also ignores case, as DNS does. Views use it.
   * - `id` accepts only an ID, for the settings that define an alias or name a role.
   */
  readonly match: 'exact' | 'any_case' | 'id'
}

/** Everything that a namespace is called. */
interface NamespaceNames {
  readonly id: string
  readonly name: string
  readonly aliases: readonly string[]
}

export interface NamedNamespace {
  readonly id: string
  readonly name: string
  readonly dnsAlias?: string | undefined
}

/** `configured` is the setting `dns.namespace_aliases`, which maps labels to IDs. */
export function namesOf(
  { id, name, dnsAlias }: NamedNamespace,
  configured: ReadonlyMap<string, string>,
): NamespaceNames {
  const labels = [...configured].filter(([, holder]) => holder === id).map(([label]) => label)
  return { id, name, aliases: dnsAlias === undefined ? labels : [dnsAlias, ...labels] }
}

export class NamespaceIndex {
  /** The namespaces by each of their lower-case IDs, names and aliases. */
  readonly #byLabel = new Map<string, Set<NamespaceNames>>()

  constructor(namespaces: readonly NamedNamespace[], configured: ReadonlyMap<string, string>) {
    for (const namespace of namespaces.map((each) => namesOf(each, configured))) {
      for (const label of labelsOf(namespace))
        this.#byLabel.getOrInsert(label.toLowerCase(), new Set()).add(namespace)
    }
  }

  /** Returns the IDs of the namespaces that a key stands for. */
  find(key: Omit<NamespaceKey, 'setting'>): readonly string[] {
    const candidates = [...(this.#byLabel.get(key.text.toLowerCase()) ?? [])]
    return candidates.filter((namespace) => isMatch(key, namespace)).map(({ id }) => id)
  }

  /**
   * Returns the key of a table that applies to each namespace ID. Every key also stands for itself,
   * because clients can create that namespace at any time. If several keys match one namespace, its
   * ID wins, and otherwise the first key. With `any_case`, the IDs are lower-case.
   */
  assign(keys: Iterable<string>, match: NamespaceKey['match']): ReadonlyMap<string, string> {
    const texts = [...keys]
    const assigned = new Map(texts.map((text) => [text, text]))
    for (const text of texts) {
      for (const id of this.find({ text, match }))
        assigned.getOrInsert(match === 'any_case' ? id.toLowerCase() : id, text)
    }
    return assigned
  }

  /** Returns why a key has no effect, or undefined if it matches a namespace. */
  findDefect(key: NamespaceKey): string | undefined {
    if (this.find(key).length > 0) return undefined
    const [meant] = this.find({ ...key, match: 'any_case' })
    const hint = meant === undefined ? '' : ` (use the ID ${meant})`
    return `"${key.text}" matches no namespace${hint}`
  }
}

/** Returns a key that matches a namespace before a change of its names, but not after it. */
export function findLostKey(
  keys: readonly NamespaceKey[],
  before: NamespaceNames,
  after: NamespaceNames,
): NamespaceKey | undefined {
  return keys.find((key) => isMatch(key, before) && !isMatch(key, after))
}

function isMatch({ text, match }: Omit<NamespaceKey, 'setting'>, names: NamespaceNames): boolean {
  if (match === 'id') return names.id === text
  if (match === 'exact') return labelsOf(names).includes(text)
  return labelsOf(names).some((label) => label.toLowerCase() === text.toLowerCase())
}

function labelsOf({ id, name, aliases }: NamespaceNames): readonly string[] {
  return [id, name, ...aliases]
}
