import type { BridgeJson } from '../../api/bridges.ts'
import type { BridgeName } from '../../core/registry/ids.ts'
import { groupedName, type ServiceRef } from '../../core/registry/state.ts'
import { readServiceKey, serviceRecordKey } from '../../core/registry/storage-format.ts'
import { asObjects, asString, asStrings, parseJson, type Unvalidated } from '../../kernel/json.ts'
import type { Action, AdminAction } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { BridgeStatus } from '../bridge/bridge.ts'
import type { Bridges } from '../bridge/bridges.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'

/** Topic of the cluster query for the status of the bridges that a member runs. */
const TOPIC = 'bridge-status'
/** Topic of the cluster query for the bridges of a member that are fed a service. */
const FED_TOPIC = 'bridge-fed'
/** Maximum number of errors reported per bridge. */
const ERRORS_MAX = 100

interface Deps {
  readonly bridges: Pick<Bridges, 'read' | 'list' | 'isFed' | 'ownerOf'>
  /** Sends queries to the other members. Undefined in standalone mode. */
  readonly queries: Pick<ClusterQueries, 'query' | 'handle'> | undefined
}

/** Reports the status of the bridges in this member's settings. */
export class BridgeStatuses {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
    deps.queries?.handle(TOPIC, () => {
      return JSON.stringify(this.#read().filter(({ holder }) => holder === null))
    })
    deps.queries?.handle(FED_TOPIC, (key) => {
      const ref = readServiceKey(key)
      const names = deps.bridges.read().map(({ name }) => name)
      return JSON.stringify(names.filter((name) => deps.bridges.isFed(name, ref)))
    })
  }

  /**
   * Returns the bridges whose imports of a service may be out of date: the remote registry does not
   * feed them, or the member that runs them does not say that it does.
   */
  async findUnconfirmed(
    grant: Pick<Grant<Action>, 'may'>,
    ref: ServiceRef,
  ): Promise<readonly BridgeName[]> {
    const { bridges, queries } = this.#deps
    const names = new Set(bridges.list(grant, ref).flatMap(({ copiedFrom }) => copiedFrom ?? []))
    const unfed = [...names].filter((name) => !bridges.isFed(name, ref))
    if (unfed.every((name) => bridges.ownerOf(name) === undefined)) return unfed
    const { answers = [] } = (await queries?.query(FED_TOPIC, serviceRecordKey(ref))) ?? {}
    const fed = new Set(answers.flatMap((text) => asStrings(parseJson(text))))
    return unfed.filter((name) => !fed.has(name))
  }

  /**
   * Returns the status of each bridge. A bridge that another member runs has no connections or
   * errors, unless `queryHolders` is set and that member replies.
   */
  async list(_grant: Grant<AdminAction>, queryHolders: boolean): Promise<readonly BridgeJson[]> {
    const local = this.#read()
    if (!queryHolders || local.every(({ holder }) => holder === null)) return local
    const { answers = [] } = (await this.#deps.queries?.query(TOPIC, '')) ?? {}
    const reports = answers.flatMap((text) => asObjects<BridgeJson>(parseJson(text)))
    return local.map((bridge) => {
      const report = reports.find(({ name }) => name === bridge.name)
      if (bridge.holder === null) return bridge
      return report === undefined ? withoutReport(bridge) : withReport(bridge, report)
    })
  }

  #read(): readonly BridgeJson[] {
    return this.#deps.bridges.read().map(bridgeToJson)
  }
}

function bridgeToJson(bridge: BridgeStatus): BridgeJson {
  const { name, holder, services, instances, exported: given, configs, connections } = bridge
  const { namesError, unreachableSince, leftOut } = bridge
  const faults = Array.from(
    Iterator.from(bridge.serviceErrors()).take(ERRORS_MAX),
    ({ ref, reason }) => ({ namespace: ref.namespace, service: groupedName(ref), reason }),
  )
  return {
    name,
    holder: holder ?? null,
    services,
    instances,
    given,
    configs,
    cutSince: formatTime(unreachableSince),
    namesFault: namesError ?? null,
    connections: connections.map(({ namespace, isOpen, since, server, reason }) => ({
      namespace,
      isOpen,
      since: formatTime(since),
      server: server ?? null,
      reason: reason ?? null,
    })),
    faults,
    configFaults: [...Iterator.from(bridge.configErrors()).take(ERRORS_MAX)],
    leftOut,
  }
}

function formatTime(ms: number | undefined): string | null {
  if (ms === undefined) return null
  const instant = Temporal.Instant.fromEpochMilliseconds(Math.floor(ms))
  return instant.toString({ smallestUnit: 'millisecond' })
}

function withoutReport(bridge: BridgeJson): BridgeJson {
  return { ...bridge, holderFault: `member ${bridge.holder} did not report the bridge's state` }
}

/** Adds a peer's report to a status. Reads it leniently, as the peer may run another version. */
function withReport(bridge: BridgeJson, report: Unvalidated<BridgeJson>): BridgeJson {
  const connections = asObjects<BridgeJson['connections'][number]>(report.connections)
  const faults = asObjects<BridgeJson['faults'][number]>(report.faults)
  return {
    ...bridge,
    given: Number(report.given) || 0,
    configs: Number(report.configs) || 0,
    cutSince: asString(report.cutSince) || null,
    namesFault: asString(report.namesFault) || null,
    connections: connections.map(({ namespace, isOpen, since, server, reason }) => ({
      namespace: asString(namespace),
      isOpen: isOpen === true,
      since: asString(since) || null,
      server: asString(server) || null,
      reason: asString(reason) || null,
    })),
    faults: faults.map(({ namespace, service, reason }) => ({
      namespace: asString(namespace),
      service: asString(service),
      reason: asString(reason),
    })),
    configFaults: asStrings(report.configFaults),
    leftOut: Number(report.leftOut) || 0,
  }
}
