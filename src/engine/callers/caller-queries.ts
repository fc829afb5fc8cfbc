import { extraNameRef } from '../../core/dns/compile/name-claims.ts'
import { findFileSets, listFileNames } from '../../core/dns/stored/file-records.ts'
import { listServedSets, observedNameOf } from '../../core/dns/stored/record-tree.ts'
import { SRV_RECENT_MS } from '../../core/routing/answer-policy.ts'
import { arrivalIdOf, type NameId } from '../../core/dns/table/name-id.ts'
import type { BlindSpots, Caller, Observation, UsedName } from '../../core/dns/callers/name-use.ts'
import { CLIENT_SECONDS } from '../../core/dns/callers/caller-table.ts'
import { serviceNotFound } from '../../core/registry/not-found.ts'
import { findService, type RegistryService, type ServiceRef } from '../../core/registry/state.ts'
import { serviceRoutingOf } from '../../core/routing/imported-routes.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Action, AdminAction, ReadRecords, ReadService } from '../auth/actions.ts'
import type { Audit } from '../auth/audit.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EngineClock } from '../ports.ts'
import type { Records } from '../records/records.ts'
import { mapInSteps, runSliced } from '../time/run-sliced.ts'
import type { Registry } from '../registry/registry.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import { mergeRows, type NameUseReader } from './name-use-reader.ts'

export interface CallerList extends BlindSpots {
  readonly lastAskedAt: number | undefined
  readonly names: readonly { readonly name: UsedName; readonly lastAskedAt: number | undefined }[]
  readonly clientCount: number
  readonly isWhole: boolean
  /** Undefined if the user may not see addresses. */
  readonly clients: readonly (Caller & { readonly names: readonly UsedName[] })[] | undefined
  readonly observation: Observation
}

interface Lookup {
  readonly name: UsedName
  readonly lastAskedAt: number
}

interface LookupList {
  readonly lookups: readonly Lookup[]
  readonly isWhole: boolean
  readonly observation: Observation
}

/** Selects the records and services that nobody has asked for in some time. */
export interface IdleFilter {
  readonly observation: Observation
  readonly isIdle: (subject: string | RegistryService) => boolean
  /** Returns why a record or a service may be in use although it is idle. */
  readonly findBlindSpots: (name: UsedName) => BlindSpots
}

interface Deps {
  readonly nameUses: NameUseReader
  readonly records: Pick<Records, 'store'>
  readonly registry: Pick<Registry, 'snapshot'>
  readonly serviceQueries: { nameOf(ref: ServiceRef): string }
  readonly audit: Pick<Audit, 'log'>
  readonly clock: EngineClock
}

/** Lists who has asked for a name, and what an address has asked for. */
export class CallerQueries {
  readonly #deps: Deps
  readonly #scans: ScanQueue

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
  }

  /** Lists the callers of all names of a service, or only of its extra name `label`. */
  listForService(grant: Grant<ReadService>, label: string, limit: number): Promise<CallerList> {
    const service = findService(this.#deps.registry.snapshot, grant.action.service)
    if (service === undefined) throw serviceNotFound()
    if (label === '') return this.#list(grant, listNames(service), limit)
    if (!serviceRoutingOf(service).names.has(label)) {
      throw new CairnError('not_found', `the service has no extra name ${label}`)
    }
    return this.#list(grant, [{ ref: service.ref, label }], limit)
  }

  /**
   * A service may have proxies if one of its names has had a recent SRV lookup, or if a member
   * did not tell.
   *
   * The service need not exist, because a proxy may still have the instances of a deleted one.
   */
  async findProxies({ action }: Grant<ReadService>): Promise<{
    readonly mayHaveProxies: boolean
    readonly silentMembers: readonly string[]
  }> {
    const { registry, nameUses, clock } = this.#deps
    const service = findService(registry.snapshot, action.service)
    const names = service === undefined ? [{ ref: action.service }] : listNames(service)
    const from = clock.wall() - SRV_RECENT_MS
    const ids = names.map((name) => nameUses.idOf(name))
    const { rows, observation } = await nameUses.cluster.readSrvTimes(ids)
    const { lastAskedAt = -Infinity } = mergeRows([...rows.values()].flat())
    const silentMembers = observation.silent
    return { mayHaveProxies: lastAskedAt >= from || silentMembers.length > 0, silentMembers }
  }

  /** Treats a name that the user may not read like a missing one. */
  listForRecord(grant: Grant<ReadRecords>, name: string, limit: number): Promise<CallerList> {
    const { store } = this.#deps.records
    const node = store.tree.nodes.get(name)
    const file = store.others.files.get(store.sourceOf(name).apex)
    const sets = [node && listServedSets(node), file && findFileSets(file, name)]
    if (!sets.some((each) => each?.length) || !grant.mayAccessRecords('read', name, false)) {
      throw new CairnError('not_found', `record ${name} does not exist`)
    }
    return this.#list(grant, [name], limit)
  }

  /** Lists the existing names that an address has asked for, the latest first. */
  listLookups(grant: Grant<AdminAction>, address: string): Promise<LookupList> {
    const { nameUses, clock } = this.#deps
    this.#checkAddresses(grant)
    return this.#scans.enqueue(grant.client, async () => {
      const { rows, observation } = await nameUses.cluster.scan(address)
      const times = new Map<NameId, number>()
      let isWhole = true
      for (const [id, ofName] of rows) {
        const { clients, missedAt } = mergeRows(ofName)
        if (clients[0] !== undefined) times.set(id, clients[0][1])
        else if (missedAt > this.#oldestClient) isWhole = false
      }
      return { lookups: await runSliced(clock, this.#findNames(times)), isWhole, observation }
    })
  }

  /**
   * Returns a filter for the names that have not been used for `idleMs`. If `records` is given, the
   * filter knows only those names, and the members need not send their whole tables.
   */
  async createIdleFilter(
    grant: Grant<Action>,
    idleMs: number,
    records?: readonly string[],
  ): Promise<IdleFilter> {
    const { nameUses, clock } = this.#deps
    const from = clock.wall() - idleMs
    const collected = await this.#scans.enqueue(grant.client, async () => {
      if (records === undefined) return nameUses.cluster.scan()
      const ids = await runSliced(
        clock,
        mapInSteps(records, (name) => nameUses.idOf(name)),
      )
      // Only the times are needed, and no client has asked after this one.
      return nameUses.cluster.read([...ids, ...ids.map(arrivalIdOf)], Number.MAX_SAFE_INTEGER)
    })
    const isUnused = (name: UsedName): boolean => {
      const { isAsked, isSubscribed } = nameUses.findEvidence(collected, name, from)
      return !isAsked && !isSubscribed
    }
    return {
      observation: collected.observation,
      isIdle: (subject) =>
        typeof subject === 'string' ? isUnused(subject) : listNames(subject).every(isUnused),
      findBlindSpots: (name) => nameUses.findBlindSpots(collected, name, from),
    }
  }

  /** Erases the addresses on all members. Returns the members that did not confirm. */
  async reset(grant: Grant<AdminAction>): Promise<readonly string[]> {
    const { nameUses, audit } = this.#deps
    this.#checkAddresses(grant)
    const done = this.#scans.enqueue(grant.client, () => nameUses.cluster.forgetClients())
    return (await audit.log(grant, 'callers_reset', 'all', done)).observation.silent
  }

  /** Returns a name without its final dot. `zone` is the zone of services. */
  formatName(name: UsedName, zone: string): string {
    if (typeof name === 'string') return name.slice(0, -1)
    const ref = name.label === undefined ? name.ref : extraNameRef(name.ref, name.label)
    return `${this.#deps.serviceQueries.nameOf(ref)}.${zone}`
  }

  get #oldestClient(): number {
    return Math.max(0, this.#deps.clock.wall() - CLIENT_SECONDS * 1_000)
  }

  #checkAddresses(grant: Grant<AdminAction>): void {
    if (this.#deps.nameUses.maySeeAddresses(grant)) return
    const message =
      'authentication is or was disabled on the network, so only sudo cairn on the server can ' +
      'see or reset the addresses of DNS clients'
    throw new CairnError('permission_denied', message, { reason: 'records_locked' })
  }

  async #list(
    grant: Grant<Action>,
    names: readonly UsedName[],
    limit: number,
  ): Promise<CallerList> {
    const { nameUses, clock } = this.#deps
    const ids = names.map((name) => nameUses.idOf(name))
    const arrivals = ids.slice(0, 1).map(arrivalIdOf)
    const collected = await nameUses.cluster.read([...ids, ...arrivals], this.#oldestClient)
    const { rows, observation } = collected
    const all = mergeRows([...new Set(ids)].flatMap((id) => rows.get(id) ?? []))
    const each = ids.map((id) => mergeRows(rows.get(id) ?? []))
    const askers = each.map(({ clients }) => new Map(clients))
    const clients = mapInSteps(all.clients.slice(0, limit), ([address, time]) => ({
      ...nameUses.describeCaller(address, time),
      names: names.filter((_, i) => askers[i]?.has(address)),
    }))
    return {
      ...nameUses.findBlindSpots(collected, names[0] ?? '.', this.#oldestClient),
      lastAskedAt: all.lastAskedAt,
      names: names.map((name, i) => ({ name, lastAskedAt: each[i]?.lastAskedAt })),
      clientCount: all.clients.length,
      isWhole: all.missedAt <= this.#oldestClient,
      clients: nameUses.maySeeAddresses(grant) ? await runSliced(clock, clients) : undefined,
      observation,
    }
  }

  /** The table has only the IDs of names. Empties `times`, apart from the deleted names. */
  *#findNames(times: Map<NameId, number>): Generator<undefined, readonly Lookup[]> {
    const lookups: Lookup[] = []
    for (const name of this.#listAllNames()) {
      if (times.size === 0) break
      const id = this.#deps.nameUses.idOf(name)
      const lastAskedAt = times.get(id)
      if (lastAskedAt !== undefined) lookups.push({ name, lastAskedAt })
      times.delete(id)
      yield undefined
    }
    return lookups.toSorted((a, b) => b.lastAskedAt - a.lastAskedAt)
  }

  *#listAllNames(): Generator<UsedName, void> {
    const { registry, records } = this.#deps
    for (const { groups } of registry.snapshot.namespaces.values()) {
      for (const { services } of groups.values()) {
        for (const service of services.values()) yield* listNames(service)
      }
    }
    for (const node of records.store.tree.nodes.values()) yield observedNameOf(node)
    for (const image of records.store.others.files.values()) yield* listFileNames(image)
  }
}

function listNames(service: RegistryService): readonly UsedName[] {
  const { ref } = service
  return [
    { ref },
    ...Array.from(serviceRoutingOf(service).names.keys(), (label) => ({ ref, label })),
  ]
}
