import { parseConfigGroup, parseDataId } from '../../core/config/ids.ts'
import { configPath } from '../../core/config/keys.ts'
import { channelName } from '../../core/config/state.ts'
import { parseNamespaceId, type NamespaceId } from '../../core/registry/ids.ts'
import { asString, objectsIn } from '../../kernel/json.ts'
import type { Grant } from '../auth/authorizer.ts'
import { coversConfig } from '../auth/config-access.ts'
import type { BrowseConfigs, ReadConfig } from '../auth/actions.ts'
import type { ConfigListeners, ListenedConfig } from '../config/listeners.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { ClientConnections } from '../naming/connections.ts'
import type { EngineClock } from '../ports.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import { mergeClientLists, LISTED_MAX, type ClientList } from './client-lists.ts'

/** A client that listens for changes to a config. */
export interface ConfigClient {
  readonly address: string
  /**
   * The client's application name. Undefined if not reported, or if several applications share the
   * address.
   */
  readonly program: string | undefined
  /** MD5 of the content that the client holds. Empty if it holds none. */
  readonly md5: string
  /** The client's tag, or '' if it has none. */
  readonly tag: string
  /**
   * The `channelName` of the release that the client would be served now. Undefined if the cluster
   * member that serves the client does not report it.
   */
  readonly release: string | undefined
  /** True if the client holds the content that it would be served now. */
  readonly isCurrent: boolean
  /**
   * Wall-clock time of the client's last request, in seconds. Undefined if the cluster member that
   * serves the client does not report it.
   */
  readonly askedAt: number | undefined
  /** True for an HTTP client that has no pending poll, because its last one was outdated. */
  readonly isBetweenPolls?: true | undefined
}

const PROGRAM_LENGTH_MAX = 60
const TOPIC = 'config-clients'
/** The topic of a query for one address' configs. The query is `NAMESPACE ADDRESS`. */
const ADDRESS_TOPIC = 'client-configs'

interface Deps {
  readonly configs: { readonly watches: Pick<ConfigListeners, 'listenersAt' | 'listenedFrom'> }
  readonly connections: Pick<ClientConnections, 'clients'>
  readonly clock: Pick<EngineClock, 'after'>
  /** Sends queries to the other members. Undefined in standalone mode. */
  readonly queries: ClusterQueries | undefined
}

/** Lists the clients of a config across all members, with the version that each client holds. */
export class ConfigClientQueries {
  readonly #deps: Deps
  readonly #scans: ScanQueue

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
    const { queries } = deps
    queries?.handle(TOPIC, (path) => JSON.stringify(this.#localClients(path)))
    queries?.handle(ADDRESS_TOPIC, (query) => {
      const [namespace = '', address = ''] = query.split(' ')
      return this.#localConfigs(parseNamespaceId(namespace), address).then(JSON.stringify)
    })
  }

  /** Lists the readable configs that clients at an address listen to, on any member. */
  async listenedFrom(
    grant: Grant<BrowseConfigs>,
    address: string,
  ): Promise<ClientList<ListenedConfig>> {
    const { namespace } = grant.action
    const scan = () => this.#localConfigs(namespace, address)
    const local = await this.#scans.enqueue(grant.client, scan)
    const others = await this.#deps.queries?.query(ADDRESS_TOPIC, `${namespace} ${address}`)
    const { clients, isWhole } = mergeClientLists(local, others, parseListenedConfigs)
    const readable = clients.filter(({ group, dataId }) =>
      coversConfig(grant, { namespace, group, dataId }),
    )
    return { clients: readable, isWhole }
  }

  async #localConfigs(namespace: NamespaceId, address: string): Promise<readonly ListenedConfig[]> {
    const configs: ListenedConfig[] = []
    for (const config of this.#deps.configs.watches.listenedFrom(namespace, address)) {
      if (config === undefined) await this.#scans.pause()
      else if (configs.push(config) === LISTED_MAX) break
    }
    return configs
  }

  async list({ action }: Grant<ReadConfig>): Promise<ClientList<ConfigClient>> {
    const path = configPath(action.config)
    const others = await this.#deps.queries?.query(TOPIC, path)
    return mergeClientLists(this.#localClients(path), others, parseClients)
  }

  #localClients(path: string): readonly ConfigClient[] {
    const holders = Iterator.from(this.#deps.configs.watches.listenersAt(path)).take(LISTED_MAX)
    const listeners = holders.toArray()
    const programs = listeners.length === 0 ? undefined : this.#appsByAddress()
    return listeners.map((holder) => {
      const {
        address,
        program = programs?.get(address),
        md5,
        tag,
        channel,
        isCurrent,
        requestedAt: askedAt,
        isBetweenPolls,
      } = holder
      const name = program?.slice(0, PROGRAM_LENGTH_MAX)
      const release = channelName(channel)
      return { address, program: name, md5, tag, release, isCurrent, askedAt, isBetweenPolls }
    })
  }

  /**
   * Maps client addresses to application names. The name is undefined if several applications share
   * an address.
   */
  #appsByAddress(): ReadonlyMap<string, string | undefined> {
    const programs = new Map<string, string | undefined>()
    for (const client of this.#deps.connections.clients.values()) {
      const ip = client.reportedIp ?? client.ip
      const program = client.agent
      const isAmbiguous = programs.has(ip) && programs.get(ip) !== program
      programs.set(ip, isAmbiguous || program === '' ? undefined : program)
    }
    return programs
  }
}

/** Parses the client list in a peer's reply. */
function parseClients(text: string): readonly ConfigClient[] {
  return objectsIn(JSON.parse(text)).map(
    ({ address, program, md5, tag, release, isCurrent, askedAt, isBetweenPolls }) => ({
      address: String(address),
      program: typeof program === 'string' ? program : undefined,
      md5: String(md5),
      tag: asString(tag),
      release: typeof release === 'string' ? release : undefined,
      isCurrent: isCurrent === true,
      askedAt: typeof askedAt === 'number' ? askedAt : undefined,
      isBetweenPolls: isBetweenPolls === true || undefined,
    }),
  )
}

/** Parses the config list in a peer's reply. */
function parseListenedConfigs(text: string): readonly ListenedConfig[] {
  return objectsIn(JSON.parse(text)).map(({ group, dataId, md5, isCurrent, requestedAt }) => ({
    group: parseConfigGroup(String(group)),
    dataId: parseDataId(String(dataId)),
    md5: String(md5),
    isCurrent: isCurrent === true,
    requestedAt: Number(requestedAt),
  }))
}
