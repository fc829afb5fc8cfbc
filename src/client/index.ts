import type { CallOptions, PickOptions, PublishOptions, RegisterOptions } from './call-options.ts'
import { checkCall, checkContent, checkWeight, parseInstancePort } from './validate-call.ts'
import { pickWeighted, explainNoInstance } from './weighted-pick.ts'
import { NacosError } from './errors.ts'
import { groupedKeyOf } from './keys.ts'
import { LatestValueIterator } from './latest-value-iterator.ts'
import type { Reconnector, ReconnectorState } from './reconnector.ts'
import { NODE_RUNTIME } from './node-runtime.ts'
import type { InstanceToAdd } from './registrations.ts'
import { parseClientOptions, type NacosOptions, type ClientSettings } from './options.ts'
import { trackClient } from './duplicate-client-warning.ts'
import { assembleClient, type ClientComponents, type ClientChannel } from './assemble.ts'
import type {
  ConfigConnection,
  TransportConnection,
  Instance,
  NamingConnection,
} from './transport.ts'
import type { ClientRuntime } from './runtime.ts'

export type { CallOptions, PickOptions, PublishOptions, RegisterOptions } from './call-options.ts'
export { NacosError, type NacosErrorCode } from './errors.ts'
export type { NacosOptions, TlsOptions } from './options.ts'
export type { Instance } from './transport.ts'

/** An instance that this client has registered, as returned by `register`. */
export interface Registration {
  readonly ip: string
  readonly port: number
  /** Deregisters the instance. */
  remove(options?: Pick<CallOptions, 'signal'>): Promise<void>
}

export interface ConnectionStatus {
  readonly state: ReconnectorState['state']
  readonly server: string | undefined
  /** The reason why there is no connection, if any. */
  readonly error: string | undefined
}

export interface Status {
  readonly services: ConnectionStatus
  readonly configs: ConnectionStatus
  /** The services for which this client has registered instances, as `group@@name`. */
  readonly registered: readonly string[]
  readonly subscribed: readonly string[]
  /** The watched configs, as `group@@dataId`. */
  readonly watched: readonly string[]
}

/** Throws on a Node.js that lacks what the client uses. npm only warns about such a version. */
function checkNodeVersion(): void {
  if (typeof Promise.withResolvers === 'function') return
  const message = `This client needs Node.js 22.12 or later, but runs on ${process.version}`
  throw new NacosError('INVALID', message)
}

/** A client for a Nacos or Cairn registry. It connects lazily on the first call. */
export class Nacos {
  readonly #settings: ClientSettings
  readonly #runtime: ClientRuntime
  readonly #deps: ClientComponents
  readonly #untrack: () => void
  readonly #closeController = new AbortController()
  /**
   * Maps each ephemeral registration to a release function. The registration keeps the Node process
   * running until that function is called.
   */
  readonly #keepAlives = new Map<InstanceToAdd, () => void>()
  #closing: Promise<void> | undefined

  /** Creates a client. The `runtime` parameter is for tests. */
  constructor(
    servers?: string | readonly string[],
    options?: NacosOptions,
    runtime: ClientRuntime = NODE_RUNTIME,
  ) {
    checkNodeVersion()
    this.#settings = parseClientOptions(servers, options)
    this.#runtime = runtime
    this.#deps = assembleClient(this.#settings, runtime)
    this.#untrack = trackClient(this.#settings)
  }

  /**
   * Registers an instance and resolves once the server has confirmed it. The client then keeps it
   * registered.
   */
  async register(service: string, options: RegisterOptions): Promise<Registration> {
    checkCall('register', service, options)
    const { registrations, naming, recent } = this.#deps
    const { ip, weight = 1, metadata = {}, cluster = 'DEFAULT' } = options
    const port = parseInstancePort(options.port)
    checkWeight(weight)
    const registration = { ip, port, weight, metadata, cluster, healthy: true, enabled: true }
    const key = this.#serviceOf(service, options)
    const { persistent = false, signal } = options
    const address = await this.#call(`register ${service}`, naming, signal, async (signal) => {
      const connection = await naming.link.get(signal)
      const ip = registrations.addressOf(registration, connection)
      if (persistent) await connection.setPersistent(key, { ...registration, ip }, true, signal)
      else
        for (const replaced of await registrations.add(key, registration, signal))
          this.#release(replaced)
      return ip
    })
    const instance = { ...registration, ip: address }
    recent.record(key, instance, true)
    if (!persistent) this.#keepAlives.set(registration, this.#runtime.hold())
    const remove = async (removeOptions: Pick<CallOptions, 'signal'> = {}): Promise<void> => {
      checkCall('remove', service, removeOptions)
      const { signal } = removeOptions
      // A later registration at the same address may have replaced this one.
      if (persistent || this.#keepAlives.has(registration)) recent.record(key, instance, false)
      this.#release(registration)
      await this.#call(`deregister ${service}`, naming, signal, async (signal) => {
        if (!persistent) return registrations.remove(key, registration, signal)
        const connection = await naming.link.get(signal)
        return connection.setPersistent(key, instance, false, signal)
      })
    }
    return { ip: address, port, remove }
  }

  /**
   * Picks one healthy instance at random, by weight. The first call subscribes to the service, and
   * later calls use the local cache.
   */
  async pick(service: string, options: PickOptions = {}): Promise<Instance> {
    checkCall('pick', service, options)
    const key = this.#serviceOf(service, options)
    const { subscriptions, naming, recent } = this.#deps
    const { cluster, signal } = options
    this.#closeController.signal.throwIfAborted()
    signal?.throwIfAborted()
    const listed =
      subscriptions.usableNow(key) ??
      (await this.#call(`subscribe to ${service}`, naming, signal, (signal) => {
        return subscriptions.usable(key, signal)
      }))
    const instances = recent.apply(key, listed)
    const candidates =
      cluster === undefined
        ? instances
        : instances.filter((instance) => instance.cluster === cluster)
    const picked = pickWeighted(candidates, this.#runtime.random())
    if (picked !== undefined) return picked
    throw new NacosError('NO_INSTANCE', `${groupedKeyOf(key)} ${explainNoInstance(candidates)}`)
  }

  /** Yields a service's current instances, and again after each change. */
  watch(
    service: string,
    options: PickOptions = {},
  ): AsyncIterableIterator<readonly Instance[], undefined> {
    checkCall('watch', service, options)
    const key = this.#serviceOf(service, options)
    return this.#iterate<readonly Instance[]>(options, (iterator) => {
      return this.#deps.subscriptions.watch(key, options.cluster, iterator)
    })
  }

  /** Returns a config's content, or undefined if the config does not exist. */
  async config(dataId: string, options: CallOptions = {}): Promise<string | undefined> {
    checkCall('config', dataId, options)
    const { configs, configSnapshots } = this.#deps
    const key = { group: this.#groupOf(options), dataId }
    try {
      const text = await this.#call(`read ${dataId}`, configs, options.signal, (signal) => {
        return retryOnDisconnect(configs.link, signal, (connection) => connection.get(key, signal))
      })
      configSnapshots.save(key, text)
      return text
    } catch (error) {
      const snapshot = configSnapshots.recover(key, error)
      if (snapshot === undefined) throw error
      return snapshot
    }
  }

  /** Publishes a config. Resolves to false if the current content does not match `ifMd5`. */
  async publish(dataId: string, content: string, options: PublishOptions = {}): Promise<boolean> {
    checkCall('publish', dataId, options)
    checkContent(content)
    const { configs } = this.#deps
    const key = { group: this.#groupOf(options), dataId }
    const { ifMd5, type, signal } = options
    return this.#call(`publish ${dataId}`, configs, signal, async (signal) => {
      const connection = await configs.link.get(signal)
      return connection.publish(key, { content, type, ifMd5 }, signal)
    })
  }

  /** Deletes a config. Also succeeds if the config does not exist. */
  async removeConfig(dataId: string, options: CallOptions = {}): Promise<void> {
    checkCall('removeConfig', dataId, options)
    const { configs, configSnapshots } = this.#deps
    const key = { group: this.#groupOf(options), dataId }
    await this.#call(`remove ${dataId}`, configs, options.signal, async (signal) => {
      const connection = await configs.link.get(signal)
      await connection.remove(key, signal)
    })
    configSnapshots.save(key, undefined)
  }

  /**
   * Yields a config's current content, and again after each change. Yields undefined while the
   * config does not exist.
   */
  watchConfig(
    dataId: string,
    options: CallOptions = {},
  ): AsyncIterableIterator<string | undefined, undefined> {
    checkCall('watchConfig', dataId, options)
    const key = { group: this.#groupOf(options), dataId }
    return this.#iterate<string | undefined>(options, (iterator) => {
      return this.#deps.watched.watch(key, iterator)
    })
  }

  status(): Status {
    const { naming, configs, registrations, subscriptions, watched } = this.#deps
    return {
      services: statusOf(naming.link),
      configs: statusOf(configs.link),
      registered: registrations.names,
      subscribed: subscriptions.names,
      watched: watched.names,
    }
  }

  /** Deregisters this client's ephemeral instances and stops all its activity. Never rejects. */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #close(): Promise<void> {
    const { naming, registrations, subscriptions, configs, watched, snapshots } = this.#deps
    this.#closeController.abort(new NacosError('CLOSED', 'the client is closed'))
    this.#untrack()
    subscriptions.close()
    watched.close()
    const release = this.#runtime.hold()
    await naming.requestTimeout
      .run((signal) => registrations.removeAll(signal))
      .catch(() => undefined)
    naming.link.close()
    configs.link.close()
    for (const registration of this.#keepAlives.keys()) this.#release(registration)
    await snapshots.flush()
    release()
  }

  /**
   * Runs one client call with the request timeout, and reports it on the diagnostics channel.
   * Prevents the Node process from exiting until the call ends.
   */
  async #call<T, C extends NamingConnection | ConfigConnection>(
    operation: string,
    { link, requestTimeout }: ClientChannel<C>,
    signal: AbortSignal | undefined,
    run: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const release = this.#runtime.hold()
    const startedAt = this.#runtime.now()
    let failure: unknown
    try {
      return await requestTimeout.run(run, this.#closeController.signal, signal)
    } catch (error) {
      failure = error
      throw error
    } finally {
      release()
      this.#deps.diagnostics.request(
        operation,
        link.state.server,
        this.#runtime.now() - startedAt,
        failure,
      )
    }
  }

  #iterate<T>(
    { signal }: CallOptions,
    start: (iterator: LatestValueIterator<T>) => () => void,
  ): LatestValueIterator<T> {
    return new LatestValueIterator<T>(signal, (iterator) => {
      if (this.#closeController.signal.aborted) {
        iterator.fail(this.#closeController.signal.reason)
        return () => undefined
      }
      const release = this.#runtime.hold()
      const stop = start(iterator)
      return () => {
        stop()
        release()
      }
    })
  }

  #release(registration: InstanceToAdd): void {
    this.#keepAlives.get(registration)?.()
    this.#keepAlives.delete(registration)
  }

  #serviceOf(
    name: string,
    options: CallOptions,
  ): { readonly group: string; readonly name: string } {
    return { group: this.#groupOf(options), name }
  }

  #groupOf({ group }: CallOptions): string {
    return group || this.#settings.group
  }
}

/** Runs a read-only request, retrying it if the connection is lost while it is in flight. */
async function retryOnDisconnect<T, C extends TransportConnection>(
  link: Reconnector<C>,
  signal: AbortSignal,
  run: (connection: C) => Promise<T>,
): Promise<T> {
  for (;;) {
    const connection = await link.get(signal)
    try {
      return await run(connection)
    } catch (error) {
      if (signal.aborted || link.connection === connection) throw error
    }
  }
}

function statusOf(
  link: Reconnector<NamingConnection> | Reconnector<ConfigConnection>,
): ConnectionStatus {
  const { state, server, failure } = link.state
  return { state, server, error: failure?.message }
}
