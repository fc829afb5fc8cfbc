/**
 * Resolves names from the stored state instead of the DNS table, so that it can also resolve them
 * in a state that is not written yet. The judge in `test/e2e/risks` compares it with real answers.
 */
import { TYPE } from '../dns/protocol.ts'
import type { RecordDraft } from '../dns/stored/draft.ts'
import { findFileSets } from '../dns/stored/file-records.ts'
import { findNameSource, type NameSource } from '../dns/stored/name-source.ts'
import { listSuffixes, parentOf } from '../dns/stored/names.ts'
import { listReadable, isComplete, isStaged } from '../dns/stored/record-tree.ts'
import {
  findAliasTarget,
  findSet,
  listShortSets,
  type RecordSet,
} from '../dns/stored/storage-format.ts'
import type { StoredTable } from '../dns/stored/stored-table.ts'
import { UNRESTRICTED_CLIENT, type ClientKind } from './client-kinds.ts'
import type { ServiceAnswer, ServiceView } from './service-view.ts'
import { aliasTargetOf, splitServiceName } from './target-index.ts'
import { isReservedLabel } from '../dns/labels.ts'

/** The number of names that one alias may lead to before the rest are taken to work. */
const VISITS_MAX = 256
const NAME_LENGTH_MAX = 254
const SOA: RecordSet = { type: TYPE.SOA, ttl: 0, values: [] }
/** Stands for the records of a name such as `ns1.nacos`, which is taken to have an IPv4 address. */
const GENERATED: readonly RecordSet[] = [{ type: TYPE.A, ttl: 0, values: [] }]

export interface NameSources {
  readonly others: Pick<StoredTable, 'services' | 'reverse' | 'files'>
  /** The domains that have a forwarding rule, with `.` for the default servers. */
  readonly forwardedDomains: readonly string[]
  /** Returns true if DNS generates the name for a member or an address. */
  readonly isGenerated: (name: string) => boolean
}

export type Answer =
  | ServiceAnswer
  /** `owner` is the name itself, a wildcard or the owner of a DNAME. */
  | { readonly kind: 'record'; readonly owner: string; readonly sets: readonly RecordSet[] }
  /** The name is at or below the delegation `owner`, which no forwarding rule covers. */
  | { readonly kind: 'delegated'; readonly owner: string }
  | { readonly kind: 'outside' }
  /** `isHidden` means that the name is a service's, but a view hides it from the client. */
  | { readonly kind: 'missing'; readonly isHidden?: true }

/** The name at which a chain of aliases ends, and what DNS has there. */
export type AliasEnd = (Answer | { readonly kind: 'loop' }) & { readonly name: string }

/** All local names. Names are lower-case text with a final dot. A view caches its lookups. */
export class NameView {
  readonly services: ServiceView
  readonly #sources: NameSources
  readonly #draft: RecordDraft
  /** The ancestors of the names that the draft writes. */
  #ancestors: Set<string> | undefined
  readonly #hasDescendants = new Map<string, boolean>()

  constructor(sources: NameSources, draft: RecordDraft, services: ServiceView) {
    this.#sources = sources
    this.#draft = draft
    this.services = services
  }

  get isForwarding(): boolean {
    return this.#sources.forwardedDomains.length > 0
  }

  sourceOf(name: string): NameSource {
    const stored = { has: (apex: string): boolean => isComplete(this.#draft.zoneAt(apex)) }
    return findNameSource(name, stored, this.#sources.others)
  }

  /** Returns the domain of the forwarding rule that covers a name. */
  ruleOf(name: string): string | undefined {
    const { forwardedDomains } = this.#sources
    if (forwardedDomains.length === 0) return undefined
    return [...listSuffixes(name), '.'].find((domain) => forwardedDomains.includes(domain))
  }

  lookup(name: string, client: ClientKind = UNRESTRICTED_CLIENT): Answer {
    const source = this.sourceOf(name)
    const answer =
      source.kind === 'generated'
        ? this.#lookupGenerated(name, source.apex, client)
        : this.#lookupRecords(name, source)
    if (answer.kind === 'service' || (answer.kind === 'record' && answer.owner === name))
      return answer
    // A rule takes the names that a less specific zone or wildcard would answer.
    const rule = this.ruleOf(name) ?? '.'
    const scope = answer.kind === 'record' ? answer.owner.replace(/^\*\./, '') : source.apex
    const isCeded = rule.length > scope.length || (source.kind === 'reverse' && rule === scope)
    return isCeded ? { kind: 'outside' } : answer
  }

  /**
   * Follows records to the first name that is no alias. It ends at a service, unless a host name
   * of the service's instances leads to a loop.
   */
  follow(name: string): AliasEnd {
    const reached = this.trace(name)
    const end =
      reached.find(({ kind }) => kind === 'loop') ??
      reached.find((at) => at.kind === 'service' || listTargets(at).length === 0)
    return end ?? { kind: 'loop', name }
  }

  /** Returns a name and all names to which it leads, each before its targets. */
  trace(start: string, client: ClientKind = UNRESTRICTED_CLIENT): readonly AliasEnd[] {
    const reached: AliasEnd[] = []
    const isOnPath = new Map<string, boolean>()
    const visit = (name: string): void => {
      if (isOnPath.get(name) === true) reached.push({ kind: 'loop', name })
      if (isOnPath.has(name) || isOnPath.size >= VISITS_MAX) return
      const answer = { ...this.lookup(name, client), name }
      reached.push(answer)
      isOnPath.set(name, true)
      const last = answer.kind === 'record' ? findAliasTarget(answer.sets) : undefined
      if (last === undefined) for (const target of listTargets(answer)) visit(target)
      else reached.push({ ...this.#lookupAddresses(last, client), name: last })
      isOnPath.set(name, false)
    }
    visit(start)
    return reached
  }

  /** Looks up the target of an ALIAS, which follows no host name and stays in the service zone. */
  #lookupAddresses(name: string, client: ClientKind): Answer {
    if (this.sourceOf(name).kind !== 'generated') return { kind: 'missing' }
    const answer = this.lookup(name, client)
    if (answer.kind !== 'service') return answer
    return answer.hasOnlyHosts ? { kind: 'missing' } : { ...answer, targets: [] }
  }

  #lookupGenerated(name: string, apex: string, { site, hiddenNamespaces }: ClientKind): Answer {
    const answer = this.services.lookup(name, apex, site)
    if (answer !== undefined) {
      const isHidden = hiddenNamespaces.includes(answer.service.ref.namespace.toLowerCase())
      return isHidden ? { kind: 'missing', isHidden } : answer
    }
    const [label = '', ...rest] = splitServiceName(name, apex).labels
    const isReserved = label === '' || (rest.length === 0 && isReservedLabel(label))
    const exists =
      isReserved &&
      !this.services.isChanged(label) &&
      this.#sources.isGenerated(label === '' ? name : `${label}.${apex}`)
    return exists ? { kind: 'record', owner: name, sets: GENERATED } : { kind: 'missing' }
  }

  #lookupRecords(name: string, source: NameSource): Answer {
    const { kind, apex } = source
    const path = listSuffixes(name).filter((suffix) => suffix.length >= apex.length)
    for (const owner of kind === 'stored' || kind === 'file' ? path.toReversed() : []) {
      const sets = this.#setsAt(owner, source)
      if (owner !== apex && findSet(sets, TYPE.NS)) return { kind: 'delegated', owner }
      const [domain] = findSet(sets, TYPE.DNAME)?.values ?? []
      if (owner === name || domain === undefined) continue
      const target = name.slice(0, -owner.length) + (domain === '.' ? '' : domain)
      if (target.length > NAME_LENGTH_MAX) return { kind: 'missing' }
      return { kind: 'record', owner, sets: [{ type: TYPE.CNAME, ttl: 0, values: [target] }] }
    }
    for (const [i, suffix] of path.entries()) {
      const owner = i === 0 ? name : `*.${suffix}`
      const sets = this.#setsAt(owner, source)
      if (sets.length === 0) continue
      // In a zone, a wildcard does not reach past a name that exists (RFC 4592 §2.2).
      const closer = path[i - 1]
      if (kind !== 'none' && closer !== undefined && this.exists(closer, source)) break
      return { kind: 'record', owner, sets }
    }
    if (kind === 'reverse' && this.#sources.isGenerated(name))
      return { kind: 'record', owner: name, sets: [] }
    return { kind: kind === 'none' ? 'outside' : 'missing' }
  }

  #setsAt(name: string, { kind, apex }: NameSource): readonly RecordSet[] {
    const image = kind === 'file' ? this.#sources.others.files.get(apex) : undefined
    if (image !== undefined) return findFileSets(image, name) ?? []
    const draft = this.#draft
    const node = draft.tree.nodes.get(name)
    const isHidden = node?.entry !== undefined && !draft.zones.has(apex) && isStaged(node)
    const own = isHidden ? [] : listReadable(draft.setsOf(name))
    if (name === apex) return [SOA, ...own]
    const isShort = parentOf(name) === undefined
    if (own.length > 0 || !(isShort || name.endsWith('.arpa.'))) return own
    const [claimant] = draft.listClaimants(name)
    if (claimant === undefined) return own
    if (isShort) return listShortSets(draft.setsOf(claimant))
    return [{ type: TYPE.PTR, ttl: 0, values: [claimant] }]
  }

  /** Returns true if a name or one below it has records. */
  exists(name: string, source: NameSource): boolean {
    const image = source.kind === 'file' ? this.#sources.others.files.get(source.apex) : undefined
    if (image !== undefined) return findFileSets(image, name) !== undefined
    const draft = this.#draft
    if (this.#setsAt(name, source).length > 0 || isComplete(draft.zoneAt(name))) return true
    this.#ancestors ??= new Set(
      [draft.names, draft.zones]
        .values()
        .flatMap((changes) => changes.keys().filter((at) => changes.get(at)?.after !== undefined))
        .flatMap((at) => listSuffixes(at).slice(1)),
    )
    if (this.#ancestors.has(name)) return true
    const children = draft.tree.nodes.get(name)?.children?.values()
    if (children === undefined) return false
    return this.#hasDescendants.getOrInsertComputed(name, () =>
      children.some((child) => this.exists(child.name, source)),
    )
  }
}

/** Returns the names to which an answer points. */
export function listTargets(answer: Answer | AliasEnd): readonly string[] {
  if (answer.kind === 'service') return answer.targets
  const target = answer.kind === 'record' ? aliasTargetOf(answer.sets) : undefined
  return target === undefined ? [] : [target]
}
