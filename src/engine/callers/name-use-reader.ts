import { OPERATOR_ACCOUNT } from '../../core/auth/ids.ts'
import { parseName } from '../../core/dns/name.ts'
import { TYPE } from '../../core/dns/protocol.ts'
import { findFileSets } from '../../core/dns/stored/file-records.ts'
import { reverseNameOf } from '../../core/dns/stored/names.ts'
import { listServedSets, observedNameOf } from '../../core/dns/stored/record-tree.ts'
import { findSet } from '../../core/dns/stored/storage-format.ts'
import { hasSecondary } from '../../core/dns/transfer/secondary-serial.ts'
import {
  arrivalIdOf,
  recordNameId,
  serviceNameId,
  type NameId,
} from '../../core/dns/table/name-id.ts'
import {
  explainUnknown,
  IN_USE_MS,
  type BlindSpots,
  type Caller,
  type UseEvidence,
  type NameUse,
  type Observation,
  type UsedName,
} from '../../core/dns/callers/name-use.ts'
import type { NameRow, CallerTable } from '../../core/dns/callers/caller-table.ts'
import { serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { canonicalHost } from '../../kernel/address.ts'
import { parseIpBytes } from '../../kernel/ip.ts'
import type { Action } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EnginePorts } from '../ports.ts'
import type { Records } from '../records/records.ts'
import { mapInSteps, runSliced } from '../time/run-sliced.ts'
import {
  ClusterLookups,
  type ClusterLookupsDeps,
  type CollectedLookups,
} from './cluster-lookups.ts'

/** The number of services in the label of an address. */
const SERVICES_MAX = 5
/** The calling services of a name are the first ten that run on its latest 100 clients. */
const CALLING_SERVICES_MAX = 10
const SEARCHED_CLIENTS_MAX = 100
/** The search for further services ends at this number, which bounds its cost for each name. */
const COUNTED_SERVICES_MAX = 100

export interface NameUses {
  /** In the order of the names. */
  readonly uses: readonly NameUse[]
  readonly observation: Observation
  /** Why a name without a recent lookup may be in use all the same. */
  readonly unknownReason: string | undefined
}

/** The rows of one or more names, from all members. Times are Unix ms. */
interface MergedRows {
  readonly lastAskedAt: number | undefined
  /** When a client last did not fit in a table, or 0. */
  readonly missedAt: number
  /** The latest first. */
  readonly clients: readonly (readonly [address: string, lastAskedAt: number])[]
}

interface Deps extends ClusterLookupsDeps, Pick<EnginePorts, 'zoneTable' | 'listSecondaries'> {
  readonly records: Pick<Records, 'store' | 'lock'>
}

/** Tells whether names are in use. Whoever calls it checks who may read those names. */
export class NameUseReader {
  readonly cluster: ClusterLookups
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
    this.cluster = new ClusterLookups(deps)
  }

  /** This member's table, for the metrics. */
  get table(): CallerTable | undefined {
    return this.#deps.callers?.table
  }

  /** Returns when this member was last asked for a name, in Unix ms. */
  lastAskedAt(name: UsedName): number | undefined {
    return (this.table?.timeOf(this.idOf(name)) ?? 0) * 1_000 || undefined
  }

  /** Returns the use of names on all members. */
  async read(grant: Grant<Action>, names: readonly UsedName[]): Promise<NameUses> {
    const { clock } = this.#deps
    const from = clock.wall() - IN_USE_MS
    const ids = await runSliced(
      clock,
      mapInSteps(names, (name) => this.idOf(name)),
    )
    const hasService = names.some((name) => typeof name !== 'string')
    const collected = await this.cluster.read(ids, from, hasService)
    const { rows, observation } = collected
    const maySee = this.maySeeAddresses(grant)
    const { clientsSince } = observation
    const describe = (name: UsedName): NameUse => {
      const { lastAskedAt, clients } = mergeRows(rows.get(this.idOf(name)) ?? [])
      return {
        ...this.findEvidence(collected, name, from),
        lastAskedAt,
        clientCount: clients.length,
        latestClient: maySee && clients[0] ? this.describeCaller(...clients[0]) : undefined,
        clientsSince: clientsSince === undefined ? undefined : Math.max(clientsSince, from),
        ...this.#findCallingServices(maySee ? clients : []),
      }
    }
    const uses = await runSliced(clock, mapInSteps(names, describe))
    return { uses, observation, unknownReason: explainUnknown(observation, from) }
  }

  /**
   * Returns what shows that a name has been used since `from`, in Unix ms. This is the one
   * definition of use, for `--safe` and for `--not-asked-for`. Nacos clients subscribe to a
   * service, and know nothing of its extra names.
   */
  findEvidence({ rows, subscribed }: CollectedLookups, name: UsedName, from: number): UseEvidence {
    const isService = typeof name !== 'string' && name.label === undefined
    const fromSecond = Math.floor(from / 1_000)
    return {
      isAsked: rows.get(this.idOf(name))?.some(([, time]) => time >= fromSecond) === true,
      isSubscribed: isService && subscribed.has(serviceId(name.ref)),
    }
  }

  /** Returns why lookups of a name since `from` may have gone unseen. `rows` has its arrival. */
  findBlindSpots({ rows }: CollectedLookups, name: UsedName, from: number): BlindSpots {
    const { records, listSecondaries } = this.#deps
    const { lastAskedAt: addedAt = -Infinity } = mergeRows(
      rows.get(arrivalIdOf(this.idOf(name))) ?? [],
    )
    const secondaries = typeof name === 'string' ? (listSecondaries?.() ?? []) : []
    const zone =
      typeof name === 'string' && secondaries.length > 0 ? records.store.sourceOf(name).apex : ''
    return {
      addedAt: addedAt > from ? addedAt : undefined,
      hasSecondaries: hasSecondary(secondaries, zone),
    }
  }

  /** Records a use of a service's name that is no DNS query, as a lookup from `address`. */
  recordUse(ref: ServiceRef, address: string): void {
    const { callers, clock } = this.#deps
    if (callers === undefined) return
    callers.table.now = Math.floor(clock.wall() / 1_000)
    callers.table.recordFrom(serviceNameId(ref), parseIpBytes(canonicalHost(address)))
  }

  idOf(name: UsedName): NameId {
    if (typeof name !== 'string') return serviceNameId(name.ref, name.label)
    const node = this.#deps.records.store.tree.nodes.get(name)
    return recordNameId(parseName(node === undefined ? name : observedNameOf(node)))
  }

  /** Anyone may have become an administrator of a server that the network can or could reach. */
  maySeeAddresses({ isAdmin, account }: Grant<Action>): boolean {
    const { isLocked, isExposed } = this.#deps.records.lock
    return isLocked || isExposed ? account === OPERATOR_ACCOUNT : isAdmin
  }

  /** True if the status, which every administrator can read, may name the clients of a name. */
  get mayReportAddresses(): boolean {
    const { isLocked, isExposed } = this.#deps.records.lock
    return !isLocked && !isExposed && (this.table?.pairs.capacity ?? 0) > 0
  }

  /** Labels an address from local data only, so that no address reaches an upstream server. */
  describeCaller(address: string, lastAskedAt: number): Caller {
    const { records, zoneTable } = this.#deps
    const { store } = records
    const reverse = reverseNameOf(address)
    const node = store.tree.nodes.get(reverse)
    const file = store.others.files.get(store.sourceOf(reverse).apex)
    const sets = file === undefined ? node && listServedSets(node) : findFileSets(file, reverse)
    const hostName = findSet(sets, TYPE.PTR)?.values[0]?.replace(/\.$/, '')
    const found = zoneTable?.listServicesAt(address, SERVICES_MAX + 1) ?? []
    const services = found.slice(0, SERVICES_MAX)
    const hasMoreServices = found.length > SERVICES_MAX || undefined
    return { address, lastAskedAt, hostName, services, hasMoreServices }
  }

  #findCallingServices(
    clients: MergedRows['clients'],
  ): Pick<NameUse, 'callingServices' | 'unlistedServices'> {
    const names = new Set<string>()
    for (const [address] of clients.slice(0, SEARCHED_CLIENTS_MAX)) {
      if (names.size >= COUNTED_SERVICES_MAX) break
      const refs = this.#deps.zoneTable?.listServicesAt(address, COUNTED_SERVICES_MAX) ?? []
      for (const { name } of refs) names.add(name)
    }
    const callingServices = [...names].slice(0, CALLING_SERVICES_MAX)
    return { callingServices, unlistedServices: names.size - callingServices.length }
  }
}

export function mergeRows(rows: readonly NameRow[]): MergedRows {
  const clients = new Map<string, number>()
  let latest = 0
  let missedAt = 0
  for (const [, time, missed, rowClients] of rows) {
    latest = Math.max(latest, time * 1_000)
    missedAt = Math.max(missedAt, missed * 1_000)
    for (const [address, askedAt] of rowClients) {
      clients.set(address, Math.max(clients.get(address) ?? 0, askedAt * 1_000))
    }
  }
  const sorted = [...clients].toSorted((a, b) => b[1] - a[1])
  return { lastAskedAt: latest || undefined, missedAt, clients: sorted }
}
