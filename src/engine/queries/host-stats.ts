import type { ResponsibleCounts } from '../../core/nacos/encode-operator.ts'
import { isObject, asObject, asStrings } from '../../kernel/json.ts'
import { millis } from '../../kernel/brand.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { AdminAction } from '../auth/actions.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { Membership } from '../cluster/membership.ts'
import type { OwnedCounts } from '../cluster/owned-counts.ts'
import type { EngineClock } from '../ports.ts'
import { listPeersLastSeen, parsePeersLastSeen, type PeerLastSeen } from './peer-last-seen.ts'

const TOPIC = 'machine'
/**
 * How long a stats reply waits for this member to count the services that it owns. It must be below
 * the one-second timeout of the requesting peer.
 */
const COUNT_TIMEOUT_MS = millis(500)

/**
 * Statistics of a member and its host. Times are wall-clock ms, and `cpu` is the CPU utilization
 * from 0 to 1.
 */
export interface HostStats {
  /** The member name, or '' in standalone mode. */
  readonly name: string
  readonly startedAt: number
  /** Free bytes on the disk that holds the member's data. Null if they are unknown. */
  readonly freeBytes: number | null
  /** Earliest expiry of the member's certificates. Null if it has none. */
  readonly certificateEndsAt: number | null
  /** Recent DNS response rate. Null if the member has just started or does not report it. */
  readonly answersPerSecond: number | null
  /** Number of connected gRPC clients. Null if the member's version does not report it. */
  readonly clients: number | null
  readonly cpu: number | null
  /** Load average of the last minute. */
  readonly load: number | null
  /**
   * The latest durable store revision that the member has applied. Null if the member's version
   * does not report it.
   */
  readonly revision: number | null
  /**
   * False while the member starts or stops, or has instances that wait for their clients to
   * register again.
   */
  readonly isSettled: boolean
  /** The member's phase and contact, except the usual ones. */
  readonly states?: readonly string[]
  /**
   * Counts of the services and instances that the member owns. Null while counting or in standalone
   * mode.
   */
  readonly owned: ResponsibleCounts | null
  /**
   * Time since the member last received a message from each peer. Null if its version does not
   * report it.
   */
  readonly hears: readonly PeerLastSeen[] | null
}

/** The host statistics that can be sampled synchronously. */
export type HostSample = Pick<
  HostStats,
  | 'startedAt'
  | 'freeBytes'
  | 'certificateEndsAt'
  | 'answersPerSecond'
  | 'clients'
  | 'cpu'
  | 'load'
  | 'revision'
  | 'isSettled'
  | 'states'
>

interface Deps {
  /** Cluster services. Undefined in standalone mode. */
  readonly cluster:
    | {
        readonly queries: ClusterQueries
        readonly membership: Pick<Membership, 'members'>
        readonly owned: Pick<OwnedCounts, 'read'>
      }
    | undefined
  readonly clock: Pick<EngineClock, 'after'>
  readonly sample: () => HostSample
}

/** Collects host statistics from all reachable members. */
export class HostStatsQueries {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
    deps.cluster?.queries.handle(TOPIC, async () => JSON.stringify(await this.#localStats()))
  }

  async list(_grant: Grant<AdminAction>): Promise<readonly HostStats[]> {
    const replies = this.#deps.cluster?.queries.query(TOPIC, '')
    const [own, others] = await Promise.all([this.#localStats(), replies])
    return [own, ...(others?.answers ?? []).map(parseHostStats)]
  }

  async #localStats(): Promise<HostStats> {
    const { cluster, sample } = this.#deps
    if (cluster === undefined) return { name: '', ...sample(), owned: null, hears: [] }
    const { self } = cluster.queries
    const owned = await this.#count(cluster.owned)
    return {
      name: self,
      ...sample(),
      owned,
      hears: listPeersLastSeen(self, cluster.membership.members),
    }
  }

  /**
   * Returns the numbers of services and instances that this member owns, or null if counting times
   * out. Counting continues, so a later call gets the result.
   */
  async #count(owned: Pick<OwnedCounts, 'read'>): Promise<ResponsibleCounts | null> {
    const timeout = Promise.withResolvers<null>()
    const timer = this.#deps.clock.after(COUNT_TIMEOUT_MS, () => timeout.resolve(null))
    const counted = await Promise.race([owned.read(), timeout.promise])
    timer[Symbol.dispose]()
    return counted
  }
}

function parseHostStats(text: string): HostStats {
  const json = asObject(JSON.parse(text))
  const { name, startedAt, owned, hears } = json
  const numberOf = (field: keyof HostSample): number | null => {
    const value = json[field]
    return typeof value === 'number' ? value : null
  }
  return {
    name: String(name),
    startedAt: Number(startedAt),
    freeBytes: numberOf('freeBytes'),
    certificateEndsAt: numberOf('certificateEndsAt'),
    answersPerSecond: numberOf('answersPerSecond'),
    clients: numberOf('clients'),
    cpu: numberOf('cpu'),
    load: numberOf('load'),
    revision: numberOf('revision'),
    isSettled: json['isSettled'] !== false,
    ...('states' in json && { states: asStrings(json['states']) }),
    owned: isObject(owned)
      ? { services: Number(owned['services']), instances: Number(owned['instances']) }
      : null,
    hears: parsePeersLastSeen(hears),
  }
}
