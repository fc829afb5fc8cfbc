import { OPERATOR_ACCOUNT } from '../../core/auth/ids.ts'
import { parseName } from '../../core/dns/name.ts'
import { TYPE } from '../../core/dns/protocol.ts'
import { findFileSets } from '../../core/dns/stored/file-records.ts'
import { reverseNameOf } from '../../core/dns/stored/names.ts'
import { listServedSets, observedNameOf } from '../../core/dns/stored/record-tree.ts'
import { findSet } from '../../core/dns/stored/storage-format.ts'
import { recordNameId, serviceNameId, type NameId } from '../../core/dns/table/name-id.ts'
import {
  explainUnknown,
  IN_USE_MS,
  type Caller,
  type NameUse,
  type Observation,
  type UsedName,
} from '../../core/dns/callers/name-use.ts'
import type { NameRow, CallerTable } from '../../core/dns/callers/caller-table.ts'
import type { Action } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EnginePorts } from '../ports.ts'
import type { Records } from '../records/records.ts'
import { runSliced } from '../records/run-sliced.ts'
import { ClusterLookups, type ClusterLookupsDeps } from './cluster-lookups.ts'

/** The number of services in the label of an address. */
const SERVICES_MAX = 5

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

interface Deps extends ClusterLookupsDeps, Pick<EnginePorts, 'zoneTable'> {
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
    const { rows, observation } = await this.cluster.read(ids, from)
    const unknownReason = explainUnknown(observation, from)
    const isPartial = unknownReason !== undefined || (observation.clientsSince ?? Infinity) > from
    const maySee = this.maySeeAddresses(grant)
    const describe = (id: NameId): NameUse => {
      const { lastAskedAt, missedAt, clients } = mergeRows(rows.get(id) ?? [])
      const isInUse = lastAskedAt !== undefined && lastAskedAt >= from
      return {
        state: isInUse ? 'in_use' : unknownReason === undefined ? 'not_asked' : 'unknown',
        lastAskedAt,
        clientCount: clients.length,
        hasMoreClients: isInUse && (isPartial || missedAt > Math.max(0, from)),
        latestClient: maySee && clients[0] ? this.describeCaller(...clients[0]) : undefined,
      }
    }
    return { uses: await runSliced(clock, mapInSteps(ids, describe)), observation, unknownReason }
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

  /** Labels an address from local data only, so that no address reaches an upstream server. */
  describeCaller(address: string, lastAskedAt: number): Caller {
    const { records, zoneTable } = this.#deps
    const { store } = records
    const reverse = reverseNameOf(address)
    const node = store.tree.nodes.get(reverse)
    const file = store.others.files.get(store.sourceOf(reverse).apex)
    const sets = file === undefined ? node && listServedSets(node) : findFileSets(file, reverse)
    const hostName = findSet(sets, TYPE.PTR)?.values[0]?.replace(/\.$/, '')
    const services = zoneTable?.listServicesAt(address, SERVICES_MAX) ?? []
    return { address, lastAskedAt, hostName, services }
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

export function* mapInSteps<Item, Result>(
  items: Iterable<Item>,
  convert: (item: Item) => Result,
): Generator<undefined, readonly Result[]> {
  const results: Result[] = []
  for (const item of items) {
    results.push(convert(item))
    yield undefined
  }
  return results
}
