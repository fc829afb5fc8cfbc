import { parseJsonObject } from '../../core/nacos/json.ts'
import { isRejection, NacosError } from '../errors.ts'
import { groupedKeyOf, endpointKeyOf } from '../keys.ts'
import { isSameList } from '../service-cache.ts'
import { BaseConnection } from '../base-connection.ts'
import { instanceFromHost, getNumberField, getObjectsField, type ResponseFields } from '../json.ts'
import { formatServer, type NacosServerAddress } from '../servers.ts'
import type {
  Instance,
  NamingConnection,
  NamingConnectionListener,
  ServiceKey,
} from '../transport.ts'
import type { TransportDeps } from '../runtime.ts'
import { HeartbeatSender } from './heartbeats.ts'
import { HttpClientConnection } from './connection.ts'

const PATH = '/v1/ns/instance'
/**
 * The default interval for polling an instance list, and the bounds on the interval that the server
 * requests.
 */
const POLL_MS = 3_000
const POLL_MS_MIN = 500
const POLL_MS_MAX = 10_000

/** Tests whether a listed instance was registered by another client. */
export type IsForeignInstance = (instance: Instance) => boolean

interface Registration {
  readonly instance: Instance
  /** Undefined while it is unknown whether the server has this version of the instance. */
  readonly heartbeats: HeartbeatSender | undefined
}

interface Subscription {
  /**
   * The newest server timestamp (`lastRefTime`) seen in this service's instance lists. It is reused
   * for a list without a timestamp, as sent for a deleted service.
   */
  at: number
  stop: () => void
}

/** Registers and polls services over the Nacos 1.x HTTP API. */
export class HttpNaming extends BaseConnection<HttpClientConnection> implements NamingConnection {
  readonly #namespace: string
  readonly #app: string | undefined
  readonly #listener: NamingConnectionListener
  readonly #isForeign: IsForeignInstance | undefined
  /** Registrations by service key, then by instance address. */
  readonly #registrations = new Map<string, Map<string, Registration>>()
  readonly #subscriptions = new Map<string, Subscription>()

  /**
   * Creates the connection. The optional `isForeign` identifies instances that other clients
   * registered, which this client then does not overwrite or remove. The check is needed because
   * Nacos 1.x keeps only one instance per address, whichever client registers it.
   */
  constructor(
    server: NacosServerAddress,
    localAddress: string,
    deps: TransportDeps,
    listener: NamingConnectionListener,
    isForeign?: IsForeignInstance,
  ) {
    super(new HttpClientConnection(server, localAddress, deps, listener))
    this.#namespace = deps.settings.namespace || 'public'
    this.#app = deps.settings.app
    this.#listener = listener
    this.#isForeign = isForeign
  }

  async setInstances(
    service: ServiceKey,
    instances: readonly Instance[],
    signal: AbortSignal,
  ): Promise<void> {
    const key = groupedKeyOf(service)
    const current = this.#registrations.get(key) ?? new Map<string, Registration>()
    const desired = new Map(instances.map((instance) => [endpointKeyOf(instance), instance]))
    this.#registrations.set(key, current)
    const foreign = await this.#findForeign(service, signal)
    for (const [address, { instance, heartbeats }] of current) {
      if (desired.has(address)) continue
      await heartbeats?.stop()
      if (!foreign.has(address)) await this.#write('DELETE', service, instance, true, signal)
      current.delete(address)
    }
    for (const [address, instance] of desired) {
      const existing = current.get(address)
      const isUnchanged =
        existing?.heartbeats?.isStopped === false && isSameList([existing.instance], [instance])
      if (isUnchanged) continue
      try {
        if (!foreign.has(address)) await this.#write('POST', service, instance, true, signal)
      } catch (error) {
        // The request may have reached the server, so the next call must send or delete the
        // instance.
        if (!isRejection(error)) {
          await existing?.heartbeats?.stop()
          current.set(address, { instance, heartbeats: undefined })
        }
        throw error
      }
      await existing?.heartbeats?.stop()
      current.set(address, { instance, heartbeats: this.#startHeartbeats(service, instance) })
    }
    if (current.size === 0) this.#registrations.delete(key)
  }

  async setPersistent(
    service: ServiceKey,
    instance: Instance,
    isRegistered: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#write(isRegistered ? 'POST' : 'DELETE', service, instance, false, signal)
  }

  async subscribe(service: ServiceKey, signal: AbortSignal): Promise<void> {
    const key = groupedKeyOf(service)
    this.#subscriptions.get(key)?.stop()
    const subscription: Subscription = { at: 0, stop: () => undefined }
    this.#subscriptions.set(key, subscription)
    const request = this.#listRequest(service)
    const delayMs = this.#onList(
      service,
      subscription,
      (await this.inner.request(request, signal)).text,
    )
    const poll = async (): Promise<void> => {
      const { text } = await this.inner.requestInBackground(request)
      if (this.#subscriptions.get(key) !== subscription) return
      subscription.stop = this.inner.schedule(this.#onList(service, subscription, text), poll)
    }
    if (this.#subscriptions.get(key) === subscription)
      subscription.stop = this.inner.schedule(delayMs, poll)
  }

  unsubscribe(service: ServiceKey): Promise<void> {
    const key = groupedKeyOf(service)
    this.#subscriptions.get(key)?.stop()
    this.#subscriptions.delete(key)
    return Promise.resolve()
  }

  /** Returns the addresses of instances that other clients registered. */
  async #findForeign(service: ServiceKey, signal: AbortSignal): Promise<ReadonlySet<string>> {
    if (this.#isForeign === undefined) return new Set()
    const { text } = await this.inner.request(this.#listRequest(service), signal)
    const listed = getObjectsField(this.#parse(text), 'hosts').map(instanceFromHost)
    return new Set(listed.filter(this.#isForeign).map(endpointKeyOf))
  }

  #listRequest(service: ServiceKey): {
    method: 'GET'
    path: string
    query: Record<string, string>
  } {
    const query = { namespaceId: this.#namespace, serviceName: groupedKeyOf(service) }
    const app = this.#app === undefined ? {} : { app: this.#app }
    return { method: 'GET', path: `${PATH}/list`, query: { ...query, ...app } }
  }

  /** Delivers an instance list to the listener. Returns the delay until the next poll, in ms. */
  #onList(service: ServiceKey, subscription: Subscription, text: string): number {
    const list = this.#parse(text)
    subscription.at = Math.max(subscription.at, getNumberField(list, 'lastRefTime'))
    this.#listener.onInstances(
      service,
      getObjectsField(list, 'hosts').map(instanceFromHost),
      subscription.at,
      list.get('reachProtectionThreshold') === true,
    )
    const delayMs = getNumberField(list, 'cacheMillis') || POLL_MS
    return Math.min(Math.max(delayMs, POLL_MS_MIN), POLL_MS_MAX)
  }

  #parse(text: string): ResponseFields {
    const list = parseJsonObject(text)
    if (list?.has('hosts') === true) return list
    const server = formatServer(this.server)
    throw new NacosError('UNREACHABLE', `${server} returned no instance list`, { server })
  }

  async #write(
    method: 'POST' | 'DELETE',
    service: ServiceKey,
    { ip, port, weight, enabled, cluster, metadata }: Instance,
    ephemeral: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const query = {
      namespaceId: this.#namespace,
      serviceName: groupedKeyOf(service),
      ip,
      port: String(port),
      weight: String(weight),
      enabled: String(enabled),
      clusterName: cluster,
      ephemeral: String(ephemeral),
      metadata: JSON.stringify(metadata),
    }
    await this.inner.request({ method, path: PATH, query }, signal)
  }

  /**
   * Starts sending heartbeats for an instance. Each includes the instance's data, so that a server
   * that has lost the instance can register it again.
   */
  #startHeartbeats(
    service: ServiceKey,
    { ip, port, weight, cluster, metadata }: Instance,
  ): HeartbeatSender {
    const serviceName = groupedKeyOf(service)
    const beat = JSON.stringify({ serviceName, ip, port, weight, cluster, metadata })
    const query = { namespaceId: this.#namespace, serviceName, beat }
    return new HeartbeatSender(this.inner, { method: 'PUT', path: `${PATH}/beat`, query })
  }
}
