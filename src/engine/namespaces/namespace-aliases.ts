import { displayName } from '../../core/dns/display-name.ts'
import { encodeLabel, makeAliases, type LabelAliases } from '../../core/dns/labels.ts'
import { LABEL_MAX } from '../../core/dns/name.ts'
import {
  parseNamespaceId,
  PUBLIC_NAMESPACE,
  type GroupName,
  type NamespaceId,
} from '../../core/registry/ids.ts'
import type { NamespaceInfo } from '../../core/registry/namespaces.ts'
import { isExtraLabel } from '../../core/registry/routing.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import { CairnError, ignore, invalid } from '../../kernel/errors.ts'
import type { Registry } from '../registry/registry.ts'

/**
 * Alternative DNS labels for namespaces and groups. An alias applies only while no namespace or
 * group has the alias as its real name.
 */
export interface DnsAliases {
  readonly namespaces: ReadonlyMap<string, NamespaceId>
  readonly groups: ReadonlyMap<string, GroupName>
}

const NO_ALIASES: DnsAliases = { namespaces: new Map(), groups: new Map() }

const RESERVED: ReadonlySet<string> = new Set(['public', 'ns', 'default'])

/**
 * The DNS aliases of namespaces: those of the setting `dns.namespace_aliases`, and those that are
 * stored with the namespaces. If both use a label, as can happen after a restore, the setting wins.
 */
export class NamespaceAliases {
  readonly configured: DnsAliases
  readonly #registry: Pick<Registry, 'snapshot'>
  /** The stored aliases that are in force, by label. */
  #stored: ReadonlyMap<string, NamespaceId> = new Map()
  /** The alias that displayed names use. */
  #preferred: ReadonlyMap<NamespaceId, string> = new Map()
  #labels: LabelAliases
  /** `#labels` without the built-in alias `ns`, which never hides a namespace. */
  #hiding: LabelAliases
  /** Called with all aliases, by label, whenever they change. */
  onChange: (aliases: ReadonlyMap<string, NamespaceId>) => void = ignore

  constructor(registry: Pick<Registry, 'snapshot'>, configured: DnsAliases = NO_ALIASES) {
    this.#registry = registry
    this.configured = configured
    this.#labels = this.#hiding = makeAliases(configured.groups, new Map(), false)
    this.#index()
  }

  /** All aliases of groups and namespaces, for decoding a DNS name. */
  get labels(): LabelAliases {
    return this.#labels
  }

  /** Returns `labels` as they would be if a namespace stored another alias, or none. */
  labelsWith(id: NamespaceId, alias: string | undefined): LabelAliases {
    const { groups, namespaces } = this.configured
    const stored = [...this.#stored].filter(([, holder]) => holder !== id)
    if (alias !== undefined) stored.unshift([alias, id])
    return makeAliases(groups, new Map([...stored, ...namespaces]), false)
  }

  /** Returns the DNS name to display for a service or an extra name, without the zone. */
  nameOf(ref: ServiceRef): string {
    return displayName(ref, this.#hiding, this.aliasOf(ref.namespace))
  }

  /** Returns the alias that stands for a namespace in displayed names, if one can. */
  aliasOf(id: NamespaceId): string | undefined {
    const alias = this.#preferred.get(id)
    if (alias === undefined) return undefined
    // The services of a namespace with that very ID would answer for some of the names.
    return this.hasServices(parseNamespaceId(alias)) ? undefined : alias
  }

  /** Returns the namespace that an alias stands for. Aliases ignore case, as DNS does. */
  holderOf(alias: string): NamespaceId | undefined {
    const label = alias.toLowerCase()
    return this.configured.namespaces.get(label) ?? this.#stored.get(label)
  }

  /** Takes the stored aliases from the records of all namespaces. */
  update(infos: Iterable<NamespaceInfo>): void {
    const stored = new Map<string, NamespaceId>()
    const aliased = [...infos].filter(({ dnsAlias }) => dnsAlias !== undefined)
    // If two members stored one label at the same moment, all members prefer the same namespace.
    for (const { id, dnsAlias = '' } of aliased.toSorted((a, b) => (a.id < b.id ? -1 : 1))) {
      const holder = this.configured.namespaces.get(dnsAlias) ?? stored.get(dnsAlias) ?? id
      if (holder === id) stored.set(dnsAlias, id)
    }
    if (JSON.stringify([...stored]) === JSON.stringify([...this.#stored])) return
    this.#stored = stored
    this.#index()
  }

  /** Throws unless `alias` may stand for the namespace `id`. `declared` lists the created ones. */
  checkAlias(id: NamespaceId, alias: string, declared: Iterable<NamespaceId>): void {
    if (id === PUBLIC_NAMESPACE) throw invalid('the namespace public needs no DNS alias')
    if (!isExtraLabel(alias)) {
      const message = 'a DNS alias must be up to 63 letters, digits and single inner hyphens'
      throw invalid(message, { reason: 'bad_alias' })
    }
    if (RESERVED.has(alias)) {
      const message = `the DNS alias ${alias} is reserved`
      throw invalid(message, { reason: 'alias_reserved', values: [alias] })
    }
    if (encodeLabel(id, 'namespace').length > LABEL_MAX) {
      throw invalid(`the ID ${id} is too long for a DNS label, so it cannot have an alias`)
    }
    const ids = [...declared, ...this.#registry.snapshot.namespaces.keys()]
    const holder =
      this.configured.namespaces.get(alias) ??
      this.#stored.get(alias) ??
      ids.find((other) => other !== id && other.toLowerCase() === alias)
    if (holder === undefined || holder === id) return
    const message = `in DNS, ${alias} already stands for the namespace ${holder}`
    throw new CairnError('conflict', message, { reason: 'alias_taken', values: [alias, holder] })
  }

  /** Throws if a new namespace, or its first service, would take over a stored alias. */
  checkId(id: NamespaceId): void {
    const holder = this.#stored.get(id.toLowerCase())
    if (holder === undefined || holder === id) return
    const message = `${id} is the DNS alias of the namespace ${holder}: use that ID`
    throw invalid(message, { reason: 'alias_taken', values: [id, holder] })
  }

  /** Throws if deleting a namespace's record would end DNS names that are in use. */
  checkRemoval({ id, dnsAlias }: NamespaceInfo): void {
    if (dnsAlias === undefined || !this.hasServices(id)) return
    const problem = `the namespace has services whose DNS names use ${dnsAlias}`
    const message = `${problem}: remove that alias first`
    throw invalid(message, { reason: 'alias_in_use', values: [dnsAlias] })
  }

  hasServices(id: NamespaceId): boolean {
    return this.#registry.snapshot.namespaces.has(id)
  }

  #index(): void {
    const { groups, namespaces } = this.configured
    const all = new Map([...namespaces, ...this.#stored])
    const usable = [...namespaces, ...this.#stored].filter(([label, id]) => {
      return isExtraLabel(label) && label !== id && id !== PUBLIC_NAMESPACE
    })
    this.#preferred = new Map(usable.map(([label, id]) => [id, label]))
    this.#labels = makeAliases(groups, all, false)
    this.#hiding = makeAliases(groups, all, true)
    this.onChange(all)
  }
}
