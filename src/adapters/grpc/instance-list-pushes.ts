import { adaptServiceInfo, encodeServiceInfo } from '../../core/nacos/grpc/encode-naming.ts'
import type { InstanceListQuery } from '../../core/nacos/parse-service.ts'
import type { NamingClient } from '../../core/registry/clients.ts'
import type { RegistryService } from '../../core/registry/state.ts'
import type { PushCallback } from '../../engine/push-delivery.ts'
import type { ServiceSubscriber } from '../../engine/push/subscriptions.ts'
import type { GrpcConnection } from './connection.ts'
import type { GrpcDeps } from './dependencies.ts'
import { encodeGrpcFrame } from './frame.ts'
import { nextPushId, type Push } from './push.ts'
import { BRIDGE_APP_NAME } from '../../core/bridge/remote-instance.ts'
import { rejectsNacos3Fields } from '../../core/nacos/user-agent.ts'

/**
 * Maximum number of encoded push frames cached for one version of a service. Each distinct set of
 * Nacos clusters that subscribers select needs its own frame.
 */
const FILTERS_MAX = 16

/** The clusters that a subscriber selects. Most subscribers select all. */
type ClusterFilter = Pick<InstanceListQuery, 'clusters' | 'clustersText'>

const ALL: ClusterFilter = { clusters: new Set(), clustersText: '' }

export function isBridge({ clientInfo }: GrpcConnection): boolean {
  return clientInfo.app === BRIDGE_APP_NAME
}

/** One connection's subscription to a service. Kept small because there are very many. */
class ListSubscriber implements ServiceSubscriber {
  readonly #lists: ListPushes
  readonly #connection: GrpcConnection
  readonly #filter: ClusterFilter

  constructor(lists: ListPushes, connection: GrpcConnection, filter: ClusterFilter) {
    this.#lists = lists
    this.#connection = connection
    this.#filter = filter
  }

  get client(): NamingClient {
    return this.#connection.clientInfo
  }

  get clustersText(): string {
    return this.#filter.clustersText
  }

  push(service: RegistryService, end: PushCallback): void {
    this.#lists.push(this.#connection, service, this.#filter, end)
  }
}

/**
 * Builds the instance list pushes for subscribers. Subscribers with the same cluster filter share
 * one frame.
 */
export class ListPushes {
  readonly #deps: Pick<GrpcDeps, 'clock' | 'listClock' | 'failOpen'>
  /**
   * The service snapshot for which `#pushes` holds encoded frames. That cache is cleared when a
   * different snapshot is pushed.
   */
  #service: RegistryService | undefined
  readonly #pushes = new Map<string, Push>()

  constructor(deps: Pick<GrpcDeps, 'clock' | 'listClock' | 'failOpen'>) {
    this.#deps = deps
  }

  subscriber(
    connection: GrpcConnection,
    { clusters, clustersText }: InstanceListQuery,
  ): ServiceSubscriber {
    const filter = clustersText === '' ? ALL : { clusters, clustersText }
    return new ListSubscriber(this, connection, filter)
  }

  push(
    connection: GrpcConnection,
    service: RegistryService,
    filter: ClusterFilter,
    end: PushCallback,
  ): void {
    connection.push(this.#pushOf(service, filter, connection), this.#deps.clock.now(), end)
  }

  #pushOf(service: RegistryService, filter: ClusterFilter, connection: GrpcConnection): Push {
    if (service !== this.#service) {
      this.#service = service
      this.#pushes.clear()
    }
    const isForBridge = isBridge(connection)
    const { agent } = connection.clientInfo
    const version = rejectsNacos3Fields(agent) ? 2 : 3
    const flags = `${isForBridge ? 'b' : 'c'}${version}`
    const variant = `${flags}${filter.clustersText}`
    const cached = this.#pushes.get(variant)
    if (cached !== undefined) return cached
    const id = nextPushId()
    const { failOpen } = this.#deps
    const reader = { isForBridge, failOpen }
    const query = { ...filter, ref: service.ref, healthyOnly: false, ...reader }
    const info = adaptServiceInfo(
      encodeServiceInfo(service, query, this.#deps.listClock.now()),
      agent,
    )
    const body = `{"headers":{},"requestId":"${id}","module":"naming","serviceInfo":${info}}`
    const push = { id, frame: encodeGrpcFrame('NotifySubscriberRequest', body) }
    if (this.#pushes.size < FILTERS_MAX) this.#pushes.set(variant, push)
    return push
  }
}
