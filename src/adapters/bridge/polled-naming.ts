import { groupedKeyOf } from '../../client/keys.ts'
import { isDenied } from '../../client/login.ts'
import { RequestTimeout } from '../../client/timeouts.ts'
import type { NacosServerAddress } from '../../client/servers.ts'
import type {
  Instance,
  NamingConnection,
  NamingConnectionListener,
  ServiceKey,
  Transport,
} from '../../client/transport.ts'
import { ORIGIN_KEY } from '../../core/bridge/remote-instance.ts'
import type { TransportDeps } from '../../client/runtime.ts'

/**
 * Minimum duration of one polling round, in which each subscribed service's instance list is
 * fetched once, in ms.
 */
const ROUND_MS = 5_000
/** Minimum pause between two polls, in ms. With many services, a round therefore takes longer. */
const PAUSE_MS = 5

/** Called when a poll is denied. The service is then left out until it is subscribed to again. */
type OnDenied = (service: ServiceKey, error: Error) => void

/**
 * Creates a transport that polls the instance lists of subscribed services one after another. Used
 * for Nacos 1.x, which does not push them.
 */
export function pollingTransport(
  deps: TransportDeps,
  transport: Transport,
  onDenied: OnDenied,
): Transport {
  return {
    openConfigs: (server, listener, signal) => transport.openConfigs(server, listener, signal),
    async openNaming(server, listener, signal) {
      const lists = new SequencingListener(listener)
      const inner = await transport.openNaming(server, lists, signal)
      return new PolledNaming(inner, deps, lists, onDenied)
    },
  }
}

/**
 * Returns true if an application registered the instance directly in the remote registry. Instances
 * exported by a bridge carry `ORIGIN_KEY` in their metadata.
 */
export function isOriginal({ metadata }: Instance): boolean {
  return !(ORIGIN_KEY in metadata)
}

/**
 * Wraps a listener and passes it each instance list with a sequence number instead of the server's
 * timestamp. The timestamp cannot order the lists, because the server omits it for a removed
 * service.
 */
class SequencingListener implements NamingConnectionListener {
  readonly #listener: NamingConnectionListener
  #count = 0

  constructor(listener: NamingConnectionListener) {
    this.#listener = listener
  }

  onInstances(
    service: ServiceKey,
    instances: readonly Instance[],
    _at: number,
    isProtected?: boolean,
  ): void {
    this.#count += 1
    this.#listener.onInstances(service, instances, this.#count, isProtected)
  }

  onEnd(cause: Error): void {
    this.#listener.onEnd(cause)
  }

  onRedirect(host: string | undefined): void {
    this.#listener.onRedirect(host)
  }
}

/** Polls the instance lists of all subscribed services in round-robin order. */
class PolledNaming implements NamingConnection {
  readonly #inner: NamingConnection
  readonly #deps: TransportDeps
  readonly #listener: NamingConnectionListener
  readonly #onDenied: OnDenied
  readonly #timeout: RequestTimeout
  /** Services to poll, in polling order. */
  readonly #services = new Map<string, ServiceKey>()
  #stop: (() => void) | undefined
  #isClosed = false

  constructor(
    inner: NamingConnection,
    deps: TransportDeps,
    listener: NamingConnectionListener,
    onDenied: OnDenied,
  ) {
    this.#inner = inner
    this.#onDenied = onDenied
    this.#deps = deps
    this.#listener = listener
    this.#timeout = new RequestTimeout(deps.clock, deps.settings.timeout)
  }

  get server(): NacosServerAddress {
    return this.#inner.server
  }

  get localAddress(): string {
    return this.#inner.localAddress
  }

  /**
   * Registers the healthy instances with the remote registry. Unhealthy instances are left out,
   * because the heartbeats sent for them would make the remote registry mark them healthy.
   */
  setInstances(
    service: ServiceKey,
    instances: readonly Instance[],
    signal: AbortSignal,
  ): Promise<void> {
    const healthy = instances.filter((instance) => instance.healthy)
    return this.#inner.setInstances(service, healthy, signal)
  }

  setPersistent(
    service: ServiceKey,
    instance: Instance,
    isRegistered: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#inner.setPersistent(service, instance, isRegistered, signal)
  }

  async subscribe(service: ServiceKey, signal: AbortSignal): Promise<void> {
    await this.#fetchList(service, signal)
    this.#services.set(groupedKeyOf(service), service)
    if (this.#stop === undefined) this.#schedulePoll()
  }

  async unsubscribe(service: ServiceKey): Promise<void> {
    this.#services.delete(groupedKeyOf(service))
  }

  close(): void {
    this.#isClosed = true
    this.#stop?.()
    this.#inner.close()
  }

  /**
   * Fetches a service's instance list once, by subscribing (which reads the list immediately) and
   * then unsubscribing (which stops the inner connection's own polling).
   */
  async #fetchList(service: ServiceKey, signal: AbortSignal): Promise<void> {
    await this.#inner.subscribe(service, signal)
    await this.#inner.unsubscribe(service, signal)
  }

  #schedulePoll(): void {
    const pause = Math.max(PAUSE_MS, ROUND_MS / Math.max(1, this.#services.size))
    this.#stop = this.#deps.clock.after(pause, () => void this.#pollNext())
  }

  /** Polls the next service and schedules the following poll. Never rejects. */
  async #pollNext(): Promise<void> {
    const [first] = this.#services
    if (first !== undefined) {
      const [key, service] = first
      this.#services.delete(key)
      this.#services.set(key, service)
      try {
        await this.#timeout.run((signal) => this.#fetchList(service, signal))
      } catch (error) {
        if (this.#isClosed) return
        if (isDenied(error)) {
          this.#services.delete(key)
          this.#onDenied(service, error)
        } else {
          this.close()
          this.#listener.onEnd(error instanceof Error ? error : new Error(String(error)))
        }
      }
    }
    if (!this.#isClosed) this.#schedulePoll()
  }
}
