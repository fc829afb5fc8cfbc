import { DEFAULT_ZONE } from '../../core/dns/labels.ts'
import { TYPE } from '../../core/dns/protocol.ts'
import { findAliasTarget, type RecordSet } from '../../core/dns/stored/storage-format.ts'
import { listNames } from '../../core/problems/list-names.ts'
import { serverFault, type ServerFault } from '../../core/problems/server-faults.ts'
import { DEFAULT_GROUP, type NamespaceId } from '../../core/registry/ids.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { AliasEnd, NameView } from '../../core/risks/name-view.ts'
import { aliasTargetOf } from '../../core/risks/target-index.ts'
import type { TargetState, TargetStatus } from '../../core/risks/target-status.ts'
import { invalid } from '../../kernel/errors.ts'
import type { Action } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EnginePorts } from '../ports.ts'
import type { ListedSet } from '../records/record-queries.ts'
import type { RecordStore } from '../records/record-store.ts'
import type { LocalNames } from '../risks/local-names.ts'
import type { NameUseReader } from '../callers/name-use-reader.ts'

/**
 * A broken name is a problem only while clients ask for it. A lookup counts for an hour, as it does
 * for a service without instances.
 */
const DEMAND_MS = 3_600_000
/**
 * There may be 100,000 aliases, so each computation of the status examines only some, and the next
 * one continues. Its budget is counted in names: skipping a name that nobody asks for takes one
 * unit, and following an alias to its end takes `FOLLOW_COST` more. The budget lasts a few
 * milliseconds.
 */
const SCAN_COST_MAX = 5_000
const FOLLOW_COST = 10
/** The most broken names that the status tracks, and the most aliases that a service lists. */
const NAMES_MAX = 100

interface Deps extends Pick<EnginePorts, 'clock' | 'upstream'> {
  readonly store: RecordStore
  readonly localNames: LocalNames
  readonly nameUses: Pick<NameUseReader, 'lastAskedAt'>
  readonly naming: { readonly isLoading: boolean }
}

type Reader = Pick<Grant<Action>, 'may' | 'mayAccessRecords'>

/** Tells where stored aliases and delegations lead now, and reports those that fail clients. */
export class AliasTargets {
  readonly #deps: Deps
  /** The names that were found broken and in demand. Each status checks all of them again. */
  readonly #broken = new Set<string>()
  /** The rest of the current pass over all aliases and delegations. */
  #unscanned: Iterator<string, void> | undefined

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /**
   * Returns the stored names that lead to a service, or only to its name `extraName`. Returns
   * undefined if the user may read none.
   */
  listAliases(grant: Reader, ref: ServiceRef, extraName?: string): readonly string[] | undefined {
    const all = this.#deps.localNames.listAliases(ref, extraName).take(NAMES_MAX).toArray()
    const names = all.filter((name) => grant.mayAccessRecords('read', name, false))
    return names.length === 0 ? undefined : names.map((name) => name.slice(0, -1)).toSorted()
  }

  /**
   * Returns the DNS name of the service that a person means by its name alone: the one in the
   * default group, or else the only one in any group. Considers only what the user may read.
   */
  findServiceName(grant: Reader, namespace: NamespaceId, name: string): string | undefined {
    const names = this.listServiceNames(grant, namespace, name)
    if (names.length <= 1) return names[0]
    throw invalid(`several groups have a service ${name}: use one of ${listNames(names)}`)
  }

  /** Returns the DNS names of the services that a label could mean. The default group wins. */
  listServiceNames(grant: Reader, namespace: NamespaceId, name: string): readonly string[] {
    const { localNames } = this.#deps
    const refs = localNames
      .listNamesakes(namespace, name)
      .filter((ref) => grant.may({ verb: 'read', subject: 'naming', ...ref }))
    const inDefaultGroup = refs.filter(({ group }) => group === DEFAULT_GROUP)
    return (inDefaultGroup.length > 0 ? inDefaultGroup : refs).map((ref) => localNames.nameOf(ref))
  }

  /** Returns a function that gives the status of a set's target, for one list of records. */
  createLookup(grant: Reader): (set: ListedSet) => TargetStatus | undefined {
    const view = this.#deps.localNames.view()
    return (set) => {
      const hasTarget = set.type === TYPE.NS ? set.name !== set.zone : aliasTargetOf([set])
      if (!hasTarget || set.source !== 'stored' || !set.isServed) return undefined
      const end = view.follow(set.name)
      const state = this.#stateOf(view, end, [set])
      if (state === undefined) return undefined
      if (end.kind !== 'service') return { state }
      const { namespace, group, name } = end.service.ref
      const service = { namespace, group, name }
      return grant.may({ verb: 'read', subject: 'naming', ...service })
        ? { state, service }
        : undefined
    }
  }

  /** Checks the known broken names again, and continues the search for others. */
  *listFaults(): Iterable<ServerFault> {
    const view = this.#deps.localNames.view()
    for (const name of this.#broken) {
      if (!this.#isInDemand(name) || !this.#isBroken(name, view)) this.#broken.delete(name)
    }
    this.#scan(view)
    const byCode = Map.groupBy([...this.#broken].toSorted(), (name) =>
      view.lookup(name).kind === 'delegated' ? 'delegation_unforwarded' : 'alias_broken',
    )
    // A subject would put a record's name into a metric's label.
    for (const [code, names] of byCode)
      yield serverFault(code, '', listNames(names.map((name) => name.slice(0, -1))))
  }

  #scan(view: NameView): void {
    this.#unscanned ??= this.#listCandidates()
    for (let cost = 0; cost < SCAN_COST_MAX && this.#broken.size < NAMES_MAX; cost++) {
      const next = this.#unscanned.next()
      if (next.done === true) return void (this.#unscanned = undefined)
      if (!this.#isInDemand(next.value)) continue
      cost += FOLLOW_COST
      if (this.#isBroken(next.value, view)) this.#broken.add(next.value)
    }
  }

  *#listCandidates(): Generator<string, void> {
    yield* this.#deps.store.aliases.all()
    yield* this.#deps.store.delegations
  }

  #isInDemand(name: string): boolean {
    const { clock, nameUses } = this.#deps
    return clock.wall() - (nameUses.lastAskedAt(name) ?? -Infinity) < DEMAND_MS
  }

  #isBroken(name: string, view: NameView): boolean {
    const own = view.lookup(name)
    // The name may have been deleted or hidden.
    if (!('owner' in own) || own.owner !== name || view.sourceOf(name).kind === 'file') return false
    const state = this.#stateOf(view, view.follow(name), own.kind === 'record' ? own.sets : [])
    // A service that is down is a problem of its own.
    return (
      state === 'missing' ||
      state === 'no_address' ||
      state === 'loop' ||
      (state === 'unforwarded' && own.kind === 'delegated')
    )
  }

  /** Returns undefined if this server cannot tell. */
  #stateOf(view: NameView, end: AliasEnd, sets: readonly RecordSet[]): TargetState | undefined {
    const { naming, upstream } = this.#deps
    if (naming.isLoading) return undefined
    if (end.kind === 'outside') return isFormerName(view, end.name) ? 'missing' : undefined
    if (end.kind === 'service' && end.hasOnlyHosts && findAliasTarget(sets)) return 'no_address'
    if (end.kind === 'service') return end.isUp ? 'ok' : 'down'
    // Without forwarding, the clients are resolvers, which follow a referral.
    if (end.kind === 'delegated') return upstream?.listDomains().length ? 'unforwarded' : undefined
    return end.kind === 'record' ? 'ok' : end.kind
  }
}

/**
 * Returns true if an outside name is a local service's name in the default zone, which `dns.zone`
 * has replaced. No public server has such a name, but the server of a forwarding rule may.
 */
function isFormerName(view: NameView, name: string): boolean {
  if (!name.endsWith(`.${DEFAULT_ZONE}`) || (view.ruleOf(name) ?? '.') !== '.') return false
  return view.services.lookup(name, DEFAULT_ZONE) !== undefined
}
