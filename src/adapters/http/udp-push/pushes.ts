import type { InstanceListQuery } from '../../../core/nacos/parse-service.ts'
import { probePacket } from '../../../core/nacos/push-packet.ts'
import type { NamingClient } from '../../../core/registry/clients.ts'
import { groupedName, type RegistryService } from '../../../core/registry/state.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { ReadService } from '../../../engine/auth/actions.ts'
import type { PushCallback } from '../../../engine/push-delivery.ts'
import type { ListClock } from '../../../engine/time/list-clock.ts'
import type { EngineClock } from '../../../engine/ports.ts'
import type {
  SubscriptionHandle,
  ServiceSubscriptions,
} from '../../../engine/push/subscriptions.ts'
import { clientNetworkOf } from '../../../kernel/ip.ts'
import { millis } from '../../../kernel/brand.ts'
import { UdpPushSocket } from './udp-socket.ts'
import { PushPacketCache, nextPacketId } from './packets.ts'

interface PushLimits {
  readonly subscriptionsMax: number
  readonly subscriptionsPerClientMax: number
}

export interface UdpPushDeps {
  readonly subscriptions: ServiceSubscriptions
  readonly clock: EngineClock
  readonly listClock: ListClock
  readonly limits: PushLimits
  /** The addresses that this server listens on. */
  readonly addresses: readonly string[]
}

const TICK_MS = millis(250)
/**
 * Time after a client's last HTTP poll at which its UDP subscription expires. Clients that receive
 * pushes still poll every ten seconds.
 */
const EXPIRY_MS = 30_000
/**
 * Number of consecutive unacknowledged pushes after which pushing stops until the client polls
 * again.
 */
const SENDS_MAX = 3

/**
 * Maximum length of a subscription's `clusters` parameter, which is stored with the subscription.
 */
const CLUSTERS_MAX = 256

/** A client's UDP socket that receives pushes. */
interface PushReceiver {
  readonly client: NamingClient
  /**
   * The client's IPv4 address or IPv6 network. Receivers with the same value count as one client
   * for the subscription limit.
   */
  readonly network: string
  /** True if the client acknowledged the last packet. */
  isReachable: boolean
  watchCount: number
}

/** One client's subscription to one instance list. */
interface Watch {
  readonly key: string
  readonly query: InstanceListQuery
  readonly receiver: PushReceiver
  polledAt: number
  /** True if the client has polled since the latest push began. */
  hasPolled: boolean
  lossStreak: number
  /** True if the instance list does not fit into a packet. */
  isTooLong: boolean
  subscription: SubscriptionHandle | undefined
}

/**
 * Why an instance list was not pushed over UDP: `all` is the total subscription limit, `client` is
 * the per-client limit, `long` is an oversized list or filter, and `silent` is missing
 * acknowledgements.
 */
type MissCause = 'all' | 'client' | 'long' | 'silent'

/**
 * Pushes instance lists over UDP to clients that poll by HTTP and name a UDP port. Each poll
 * creates or renews a subscription, which expires when the client stops polling.
 */
export class UdpPushes implements Disposable {
  readonly #deps: UdpPushDeps
  readonly #packets: PushPacketCache
  readonly #socket: UdpPushSocket
  readonly #timer: Disposable
  readonly #receivers = new Map<string, PushReceiver>()
  /** All subscriptions, ordered from least to most recently polled. */
  readonly #watches = new Map<string, Watch>()
  readonly #perNetwork = new Map<string, number>()
  /** Number of instance lists that were not pushed, by cause. */
  readonly missed: Record<MissCause, number> = { all: 0, client: 0, long: 0, silent: 0 }

  constructor(deps: UdpPushDeps) {
    this.#deps = deps
    this.#packets = new PushPacketCache(deps.listClock)
    this.#socket = new UdpPushSocket(deps.addresses)
    this.#timer = deps.clock.every(TICK_MS, () => this.#tick())
  }

  get size(): number {
    return this.#watches.size
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]()
    this.#socket[Symbol.dispose]()
  }

  /**
   * Creates or renews a client's UDP subscription when the client polls an instance list over HTTP.
   * Returns true if UDP pushes reach the client, in which case the client may poll less often.
   */
  subscribe(grant: Grant<ReadService>, query: InstanceListQuery, client: NamingClient): boolean {
    const { namespace } = query.ref
    const key = `${client.id} ${namespace} ${groupedName(query.ref)} ${query.clustersText}`
    const watch = this.#watches.get(key) ?? this.#open(key, grant, query, client)
    if (watch === undefined) return false
    watch.subscription?.updateGrant(grant)
    watch.subscription?.recordResponse()
    watch.hasPolled = true
    if (watch.lossStreak >= SENDS_MAX) {
      watch.lossStreak = 0
      this.#probe(watch.receiver)
    }
    watch.polledAt = this.#deps.clock.now()
    this.#watches.delete(key)
    this.#watches.set(key, watch)
    return watch.receiver.isReachable && !watch.isTooLong
  }

  #open(
    key: string,
    grant: Grant<ReadService>,
    query: InstanceListQuery,
    client: NamingClient,
  ): Watch | undefined {
    const network = clientNetworkOf(client.ip)
    const count = this.#perNetwork.get(network) ?? 0
    const { subscriptionsMax, subscriptionsPerClientMax } = this.#deps.limits
    const isFull = this.#watches.size >= subscriptionsMax
    const isLong = query.clustersText.length > CLUSTERS_MAX
    if (isFull || isLong || count >= subscriptionsPerClientMax) {
      this.missed[isFull ? 'all' : isLong ? 'long' : 'client']++
      return undefined
    }
    this.#perNetwork.set(network, count + 1)
    const receiver = this.#receivers.get(client.id) ?? this.#addReceiver(client, network)
    receiver.watchCount++
    const initial = { polledAt: 0, lossStreak: 0, isTooLong: false, subscription: undefined }
    const watch: Watch = { key, query, receiver, hasPolled: false, ...initial }
    watch.subscription = this.#deps.subscriptions.subscribe(grant, {
      client: receiver.client,
      clustersText: query.clustersText,
      isPolled: true,
      push: (service, end) => void this.#push(watch, service, end),
    })
    return watch
  }

  #addReceiver(client: NamingClient, network: string): PushReceiver {
    const receiver: PushReceiver = { client, network, isReachable: false, watchCount: 0 }
    this.#receivers.set(client.id, receiver)
    this.#probe(receiver)
    return receiver
  }

  /**
   * Sends a test packet, which has no instance list, to find out whether UDP pushes reach the
   * client.
   */
  #probe(receiver: PushReceiver): void {
    const id = nextPacketId()
    const packet = { id, bytes: Buffer.from(probePacket(id)) }
    this.#socket.send(packet, receiver.client, this.#deps.clock.now(), (isAcked) => {
      receiver.isReachable ||= isAcked
    })
  }

  async #push(watch: Watch, service: RegistryService, end: PushCallback): Promise<void> {
    // The client is unreachable by UDP, but remains a subscriber for as long as it polls.
    if (watch.lossStreak >= SENDS_MAX) {
      end('taken')
      return
    }
    watch.hasPolled = false
    const packet = await this.#packets.packetFor(service, watch.query)
    watch.isTooLong = packet === undefined
    if (packet === undefined) {
      this.missed.long++
      end('taken')
      return
    }
    // A poll during the compression may have returned a newer list.
    if (watch.hasPolled) {
      end('ready')
      return
    }
    const { client } = watch.receiver
    this.#socket.send(packet, client, this.#deps.clock.now(), (isAcked) => {
      end(isAcked ? 'taken' : 'lost')
      this.#recordDelivery(watch, isAcked)
    })
  }

  #recordDelivery(watch: Watch, isAcked: boolean): void {
    watch.receiver.isReachable = isAcked
    watch.lossStreak = isAcked ? 0 : watch.lossStreak + 1
    if (watch.lossStreak === SENDS_MAX) this.missed.silent++
  }

  #tick(): void {
    const now = this.#deps.clock.now()
    this.#socket.tick(now)
    for (const watch of this.#watches.values()) {
      if (now - watch.polledAt < EXPIRY_MS) break
      this.#close(watch)
    }
  }

  #close(watch: Watch): void {
    const { key, receiver, subscription } = watch
    if (this.#watches.get(key) !== watch) return
    this.#watches.delete(key)
    subscription?.[Symbol.dispose]()
    const { client, network } = receiver
    if (--receiver.watchCount === 0) this.#receivers.delete(client.id)
    const remaining = (this.#perNetwork.get(network) ?? 0) - 1
    if (remaining > 0) this.#perNetwork.set(network, remaining)
    else this.#perNetwork.delete(network)
  }
}
