import type { EntryChange } from '../../core/store/write.ts'
import { parseNamespaceId, randomNamespaceId, type NamespaceId } from '../../core/registry/ids.ts'
import {
  encodeNamespace,
  NAMESPACE_PREFIX,
  NO_RULES,
  PUBLIC_INFO,
  readNamespace,
  type ConfigRules,
  type NamespaceInfo,
  type NamespaceUpdate,
  type NewNamespace,
} from '../../core/registry/namespaces.ts'
import {
  findLostKey,
  namesOf,
  VIEWS_SETTING,
  type NamedNamespace,
  type NamespaceKey,
} from '../../core/registry/namespace-keys.ts'
import { CairnError, ignore } from '../../kernel/errors.ts'
import type { Rng } from '../../kernel/rng.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Audit } from '../auth/audit.ts'
import type { AdminAction, ReadOwnAccount, ListNamespaces } from '../auth/actions.ts'
import type { NamespaceAliases } from './namespace-aliases.ts'
import type { EntryConsumer, MaybePromise } from '../store/store-client.ts'

const NOT_FOUND = { changes: [], outcome: 'not_found' } as const

interface NamespaceEntry {
  readonly id: NamespaceId
  /** The namespace's details, or undefined if it was deleted. */
  readonly info: NamespaceInfo | undefined
}

interface NamespacesDeps {
  readonly audit: Pick<Audit, 'write'>
  readonly rng: Rng
  readonly aliases: NamespaceAliases
  /** Returns further writes that are atomic with the deletion of a namespace. */
  readonly entriesForRemoval: (grant: Grant<AdminAction>, id: NamespaceId) => readonly EntryChange[]
}

/** Manages the explicitly created namespaces, kept in creation order. */
export class Namespaces implements EntryConsumer<NamespaceEntry> {
  readonly prefix: string = NAMESPACE_PREFIX
  readonly #namespaces = new Map<NamespaceId, NamespaceInfo>([[PUBLIC_INFO.id, PUBLIC_INFO]])
  readonly #deps: NamespacesDeps
  readonly #max: number
  readonly aliases: NamespaceAliases
  /** The references to namespaces in this server's settings, which no change of a name may end. */
  settingKeys: readonly NamespaceKey[] = []
  /** Called after namespaces have been created, changed or deleted. */
  onChange: () => void = ignore

  constructor(deps: NamespacesDeps, max: number) {
    this.aliases = deps.aliases
    this.#deps = deps
    this.#max = max
  }

  /** Returns the namespaces in which the caller has any permission. */
  list(grant: Grant<ListNamespaces | ReadOwnAccount>): readonly NamespaceInfo[] {
    return [...this.#namespaces.values()].filter(({ id }) => grant.mayEnter(id))
  }

  find(grant: Grant<ListNamespaces | ReadOwnAccount>, id: NamespaceId): NamespaceInfo | undefined {
    return grant.mayEnter(id) ? this.#namespaces.get(id) : undefined
  }

  /** Returns true if the namespace exists. The caller is responsible for authorization. */
  has(id: NamespaceId): boolean {
    return this.#namespaces.has(id)
  }

  /** Returns the display name, or else the ID. The caller is responsible for authorization. */
  nameOf(id: string): string {
    const namespaces: ReadonlyMap<string, NamespaceInfo> = this.#namespaces
    return namespaces.get(id)?.name || id
  }

  /** The created namespaces. The caller is responsible for authorization. */
  get created(): readonly NamespaceInfo[] {
    return [...this.#namespaces.values()]
  }

  /** Creates a namespace, with a random id if none is given. */
  create(grant: Grant<AdminAction>, input: NewNamespace): MaybePromise<'created' | 'exists'> {
    const info = { ...input, id: input.id ?? randomNamespaceId(this.#deps.rng), rules: NO_RULES }
    return this.#deps.audit.write(grant, 'namespace_created', info.id, () => {
      if (this.#namespaces.has(info.id)) return { changes: [], outcome: 'exists' }
      if (this.#namespaces.size >= this.#max) throw limitError(this.#max)
      this.aliases.checkId(info.id)
      return { changes: [toEntry(info)], outcome: 'created' }
    })
  }

  update(
    grant: Grant<AdminAction>,
    update: NamespaceUpdate,
    check?: (before: NamespaceInfo | undefined) => void,
  ): MaybePromise<'updated' | 'not_found'> {
    return this.#deps.audit.write(grant, 'namespace_changed', update.id, () => {
      const existing = this.#namespaces.get(update.id)
      check?.(existing)
      if (existing === undefined || existing.id === PUBLIC_INFO.id) return NOT_FOUND
      this.#checkKeys(existing, { ...existing, ...update })
      const entry = toEntry({ ...existing, ...update })
      // A job that repeats a forced import must not fill the audit log.
      const isRepeated =
        update.importDigest !== undefined && entry.value === toEntry(existing).value
      return { changes: isRepeated ? [] : [entry], outcome: 'updated' }
    })
  }

  /** Returns a namespace's config rules. The caller is responsible for authorization. */
  rulesOf(id: NamespaceId): ConfigRules {
    return this.#namespaces.get(id)?.rules ?? NO_RULES
  }

  /** Updates the given config rules of a namespace and leaves the rest unchanged. */
  setRules(
    grant: Grant<AdminAction>,
    id: NamespaceId,
    rules: Partial<ConfigRules>,
  ): MaybePromise<'updated' | 'not_found'> {
    return this.#deps.audit.write(grant, 'namespace_rules_changed', id, () => {
      const existing = this.#namespaces.get(id)
      if (existing === undefined) return NOT_FOUND
      const info = { ...existing, rules: { ...existing.rules, ...rules } }
      return { changes: [toEntry(info)], outcome: 'updated' }
    })
  }

  /**
   * Sets a namespace's DNS alias, or removes it if `alias` is undefined. A namespace that exists
   * only through its services gets a record. `check` receives the alias that is being replaced.
   */
  setAlias(
    grant: Grant<AdminAction>,
    id: NamespaceId,
    alias: string | undefined,
    check: (before: string | undefined) => void,
  ): MaybePromise<'updated' | 'unchanged' | 'not_found'> {
    return this.#deps.audit.write(grant, 'namespace_alias_changed', id, () => {
      const existing = this.#namespaces.get(id)
      if (existing === undefined && !this.aliases.hasServices(id)) return NOT_FOUND
      check(existing?.dnsAlias)
      if (alias === existing?.dnsAlias) return { changes: [], outcome: 'unchanged' }
      if (alias !== undefined) this.aliases.checkAlias(id, alias, this.#namespaces.keys())
      if (existing === undefined && this.#namespaces.size >= this.#max) throw limitError(this.#max)
      const info = existing ?? { id, name: id, description: '', rules: NO_RULES }
      this.#checkKeys(info, { ...info, dnsAlias: alias })
      return { changes: [toEntry({ ...info, dnsAlias: alias })], outcome: 'updated' }
    })
  }

  /** Deletes the namespace record. Services and configs in the namespace are kept. */
  remove(grant: Grant<AdminAction>, id: NamespaceId): MaybePromise<'removed' | 'not_found'> {
    return this.#deps.audit.write(grant, 'namespace_removed', id, () => {
      const existing = this.#namespaces.get(id)
      if (existing === undefined || id === PUBLIC_INFO.id)
        return { ...NOT_FOUND, absentKey: NAMESPACE_PREFIX + id }
      this.aliases.checkRemoval(existing)
      // The services outlive the record, but its name does not, so a view would stop hiding them.
      const views = this.settingKeys.filter(({ setting }) => setting === VIEWS_SETTING)
      if (this.aliases.hasServices(id)) this.#checkKeys(existing, { id, name: id }, views)
      const removal = { key: NAMESPACE_PREFIX + id, value: undefined }
      return { changes: [removal, ...this.#deps.entriesForRemoval(grant, id)], outcome: 'removed' }
    })
  }

  read({ key, value }: EntryChange): NamespaceEntry {
    const id = parseNamespaceId(key.slice(NAMESPACE_PREFIX.length))
    return { id, info: value === undefined ? undefined : readNamespace(id, value) }
  }

  apply(changes: readonly NamespaceEntry[]): void {
    for (const { id, info } of changes) {
      if (info === undefined) this.#namespaces.delete(id)
      else this.#namespaces.set(id, info)
    }
    this.aliases.update(this.#namespaces.values())
    this.onChange()
  }

  /** Throws if a setting would stop applying to a namespace whose name or alias changes. */
  #checkKeys(
    before: NamedNamespace,
    after: NamedNamespace,
    keys: readonly NamespaceKey[] = this.settingKeys,
  ): void {
    const configured = this.aliases.configured.namespaces
    const key = findLostKey(keys, namesOf(before, configured), namesOf(after, configured))
    if (key === undefined) return
    const problem = `${key.setting} refers to this namespace as "${key.text}"`
    const advice = `put its ID ${before.id} into that setting first`
    throw new CairnError('conflict', `${problem}: ${advice}`)
  }
}

function toEntry(info: NamespaceInfo): EntryChange {
  return { key: NAMESPACE_PREFIX + info.id, value: encodeNamespace(info) }
}

function limitError(max: number): CairnError {
  const message = `the limit of ${max} namespaces has been reached (naming.namespaces_max)`
  return new CairnError('too_large', message, {
    reason: 'setting_limit',
    values: [max, 'naming.namespaces_max'],
  })
}
