import type { BridgeSubscribersJson, SubscriberJson } from '../../api/bridges.ts'
import { groupedName } from '../../core/registry/state.ts'
import { millis } from '../../kernel/brand.ts'
import { asObjects, asString, asStrings, parseJson, type Unvalidated } from '../../kernel/json.ts'
import type { AdminAction } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { Bridges } from '../bridge/bridges.ts'
import type { RemoteSubscriber } from '../bridge/remote-subscribers.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'

/** Topic of the cluster query. */
const TOPIC = 'bridge-subscribers'
/** How long to wait for a holder, which sends one request per service to the remote registry. */
const REPLY_TIMEOUT_MS = millis(5_000)
/** Maximum number of service names listed per subscriber. */
const SERVICES_MAX = 20
/** Maximum number of subscribers listed per bridge. */
const SUBSCRIBERS_MAX = 1_000

interface Deps {
  readonly bridges: Pick<Bridges, 'findSubscribers' | 'nearBridgesOfPeers'>
  /** Sends queries to the other members. Undefined in standalone mode. */
  readonly queries: Pick<ClusterQueries, 'query' | 'handle' | 'others'> | undefined
}

/** Lists the clients that still subscribe in remote registries, whichever member runs a bridge. */
export class BridgeSubscribers {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
    deps.queries?.handle(TOPIC, async () => JSON.stringify(await this.#findLocal()))
  }

  async list(_grant: Grant<AdminAction>): Promise<readonly BridgeSubscribersJson[]> {
    return (await Promise.all([this.#findLocal(), this.#askHolders()])).flat()
  }

  async #findLocal(): Promise<readonly BridgeSubscribersJson[]> {
    return Array.from(await this.#deps.bridges.findSubscribers(), ([name, all]) => {
      if (typeof all === 'string') return failedLookup(name, all)
      const subscribers = all.slice(0, SUBSCRIBERS_MAX).map(encodeSubscriber)
      return { name, fault: null, count: all.length, subscribers }
    })
  }

  async #askHolders(): Promise<readonly BridgeSubscribersJson[]> {
    const { bridges, queries } = this.#deps
    if (queries === undefined) return []
    const held = [...bridges.nearBridgesOfPeers()]
    const to = queries.others.filter((member) => held.some(([, holder]) => holder === member))
    const { answers } = await queries.query(TOPIC, '', { to, timeoutMs: REPLY_TIMEOUT_MS })
    const reports = answers.flatMap((text) => asObjects<BridgeSubscribersJson>(parseJson(text)))
    return held.map(([name, holder]) => {
      const report = reports.find((other) => other.name === name)
      if (report !== undefined) return readReport(name, report)
      return failedLookup(name, `member ${holder} did not reply; ask that member directly`)
    })
  }
}

function failedLookup(name: string, fault: string): BridgeSubscribersJson {
  return { name, fault, count: null, subscribers: [] }
}

function encodeSubscriber({ services, ...client }: RemoteSubscriber): SubscriberJson {
  const names = services.slice(0, SERVICES_MAX).map(groupedName)
  return { ...client, count: services.length, services: names }
}

/** Reads a peer's report leniently, as the peer may run another version. */
function readReport(
  name: string,
  report: Unvalidated<BridgeSubscribersJson>,
): BridgeSubscribersJson {
  if (typeof report.count !== 'number') return failedLookup(name, asString(report.fault))
  const subscribers = asObjects<SubscriberJson>(report.subscribers).map((client) => ({
    address: asString(client.address),
    agent: asString(client.agent),
    namespace: asString(client.namespace),
    count: Number(client.count) || 0,
    services: asStrings(client.services),
  }))
  return { name, fault: null, count: report.count, subscribers }
}
