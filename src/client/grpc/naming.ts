import { NacosError } from '../errors.ts'
import { groupedKeyOf } from '../keys.ts'
import { BaseConnection } from '../base-connection.ts'
import {
  instanceFromHost,
  getNumberField,
  getObjectField,
  getObjectsField,
  getStringField,
  type ResponseFields,
} from '../json.ts'
import type { NacosServerAddress } from '../servers.ts'
import type {
  Instance,
  NamingConnection,
  NamingConnectionListener,
  ServiceKey,
} from '../transport.ts'
import type { TransportDeps } from '../runtime.ts'
import { GrpcClientConnection } from './connection.ts'
import { isUnknownRequest } from './response.ts'

/** Registers and subscribes to services over gRPC. */
export class GrpcNaming extends BaseConnection<GrpcClientConnection> implements NamingConnection {
  readonly #namespace: string
  readonly #listener: NamingConnectionListener
  /**
   * The instances that the server may hold, by service key. They are recorded before the response
   * arrives, because a registration can take effect even if its response is lost.
   */
  readonly #registered = new Map<string, readonly Instance[]>()
  /** The error with which a server before Nacos 2.1.1 rejected a batch request. */
  #batchError: NacosError | undefined

  private constructor(
    connection: GrpcClientConnection,
    namespace: string,
    listener: NamingConnectionListener,
  ) {
    super(connection)
    this.#namespace = namespace
    this.#listener = listener
  }

  static async open(
    server: NacosServerAddress,
    deps: TransportDeps,
    listener: NamingConnectionListener,
    signal: AbortSignal,
  ): Promise<GrpcNaming> {
    const pushed = (type: string, body: ResponseFields): void => {
      if (type === 'NotifySubscriberRequest')
        emitInstances(listener, getObjectField(body, 'serviceInfo'))
    }
    const connection = await GrpcClientConnection.open(
      server,
      'naming',
      deps,
      { ...listener, pushed },
      signal,
    )
    return new GrpcNaming(connection, deps.settings.namespace || 'public', listener)
  }

  /**
   * Replaces this connection's ephemeral instances of a service. The whole list is sent each time,
   * because on the server each request overwrites the previous one.
   */
  async setInstances(
    service: ServiceKey,
    instances: readonly Instance[],
    signal: AbortSignal,
  ): Promise<void> {
    const key = groupedKeyOf(service)
    const before = this.#registered.get(key) ?? []
    const [only, other] = before
    if (instances.length > 0) {
      // Two entries are enough to know that deregistering takes a batch.
      const possible = new Map([...instances, ...before].map((item) => [addressOf(item), item]))
      this.#registered.set(key, [...possible.values()].slice(0, 2))
      try {
        await this.#register(service, instances, signal)
      } catch (error) {
        // A rejected request leaves the previous registration in place.
        if (error instanceof NacosError && error.code === 'INVALID') {
          if (only === undefined) this.#registered.delete(key)
          else this.#registered.set(key, before)
        }
        throw error
      }
      this.#registered.set(key, instances)
    } else if (only !== undefined) {
      // r-nacos ignores an empty batch.
      if (other === undefined || this.#batchError !== undefined) {
        await this.#sendSingle(service, 'deregisterInstance', only, signal)
      } else await this.#register(service, [], signal)
      this.#registered.delete(key)
    }
  }

  /**
   * Registers even a single instance as a batch, if the server has batches. A cluster of Nacos
   * 2.1.1 to 2.3.0 stops replicating a connection that sends a batch after a single registration.
   */
  async #register(
    service: ServiceKey,
    instances: readonly Instance[],
    signal: AbortSignal,
  ): Promise<void> {
    if (this.#batchError === undefined) {
      const all = instances.map((instance) => toWireInstance(instance, true))
      const body = { ...this.#paramsOf(service), type: 'batchRegisterInstance', instances: all }
      try {
        await this.inner.request('BatchInstanceRequest', body, signal)
        return
      } catch (error) {
        if (!isUnknownRequest(error)) throw error
        this.#batchError = versionError(error, 'several instances of one service', '2.1.1')
      }
    }
    const [only, other] = instances
    if (other !== undefined) throw this.#batchError
    if (only !== undefined) await this.#sendSingle(service, 'registerInstance', only, signal)
  }

  async #sendSingle(
    service: ServiceKey,
    type: 'registerInstance' | 'deregisterInstance',
    instance: Instance,
    signal: AbortSignal,
  ): Promise<void> {
    const body = { ...this.#paramsOf(service), type, instance: toWireInstance(instance, true) }
    await this.inner.request('InstanceRequest', body, signal)
  }

  async setPersistent(
    service: ServiceKey,
    instance: Instance,
    isRegistered: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const type = isRegistered ? 'registerInstance' : 'deregisterInstance'
    const body = { ...this.#paramsOf(service), type, instance: toWireInstance(instance, false) }
    try {
      await this.inner.request('PersistentInstanceRequest', body, signal)
    } catch (error) {
      throw isUnknownRequest(error) ? versionError(error, 'persistent instances', '2.3.0') : error
    }
  }

  async subscribe(service: ServiceKey, signal: AbortSignal): Promise<void> {
    const response = await this.#subscribe(service, true, signal)
    emitInstances(this.#listener, getObjectField(response, 'serviceInfo'), service)
  }

  async unsubscribe(service: ServiceKey, signal: AbortSignal): Promise<void> {
    await this.#subscribe(service, false, signal)
  }

  #subscribe(
    service: ServiceKey,
    subscribe: boolean,
    signal: AbortSignal,
  ): Promise<ResponseFields> {
    const body = { ...this.#paramsOf(service), subscribe, clusters: '' }
    return this.inner.request('SubscribeServiceRequest', body, signal)
  }

  #paramsOf({ group, name }: ServiceKey): object {
    return {
      namespace: this.#namespace,
      groupName: group,
      serviceName: name,
      module: 'naming',
    }
  }
}

function addressOf({ ip, port, cluster }: Instance): string {
  return `${ip} ${port} ${cluster}`
}

function versionError(cause: NacosError, feature: string, version: string): NacosError {
  const { server } = cause
  const message = `${server} is too old: registering ${feature} requires Nacos ${version} or later`
  return new NacosError('INVALID', message, { server, cause })
}

function toWireInstance({ cluster, ...instance }: Instance, ephemeral: boolean): object {
  return { ...instance, clusterName: cluster, ephemeral }
}

function emitInstances(
  listener: NamingConnectionListener,
  info: ResponseFields,
  requested?: ServiceKey,
): void {
  const name = getStringField(info, 'name')
  const service = requested ?? {
    group: getStringField(info, 'groupName'),
    // Some servers prefix the name with the group.
    name: name.slice(name.lastIndexOf('@@') + 1).replace(/^@/, ''),
  }
  listener.onInstances(
    service,
    getObjectsField(info, 'hosts').map(instanceFromHost),
    getNumberField(info, 'lastRefTime'),
    info.get('reachProtectionThreshold') === true,
  )
}
