import type { NacosServerAddress } from './servers.ts'

/** Identifies a service within the client's namespace. */
export interface ServiceKey {
  readonly group: string
  readonly name: string
}

/** Identifies a config within the client's namespace. */
export interface ConfigKey {
  readonly group: string
  readonly dataId: string
}

/** One address of a service. */
export interface Instance {
  readonly ip: string
  readonly port: number
  readonly weight: number
  readonly healthy: boolean
  readonly enabled: boolean
  /** The Nacos cluster of the instance, usually `DEFAULT`. */
  readonly cluster: string
  readonly metadata: Readonly<Record<string, string>>
  /** Set if the instance stays registered after its application exits. */
  readonly persistent?: true
}

/**
 * A protocol for reaching a registry: gRPC for Nacos 2, Nacos 3 and Cairn, or HTTP for Nacos 1.
 * Each method makes one attempt to connect to one server. It rejects if the attempt fails, the
 * signal aborts or the server needs the other protocol. The caller selects servers, reconnects with
 * backoff and re-sends its registrations. The caller must also keep the process alive during a
 * call, because sockets and timers are unreferenced (`unref`).
 */
export interface Transport {
  openNaming(
    server: NacosServerAddress,
    listener: NamingConnectionListener,
    signal: AbortSignal,
  ): Promise<NamingConnection>
  openConfigs(
    server: NacosServerAddress,
    listener: ConfigConnectionListener,
    signal: AbortSignal,
  ): Promise<ConfigConnection>
}

/**
 * Receives connection events. If a callback throws, the transport still acknowledges the server's
 * push message.
 */
export interface ConnectionListener {
  /**
   * Called when the connection accepts no more requests: the server is down or unresponsive, has
   * closed the connection, or has announced that it will (GOAWAY). After GOAWAY, the server keeps
   * the client's registrations until `close` is called. Called at most once, and never after
   * `close`.
   */
  onEnd(cause: Error): void
  /**
   * Called when the server redirects the client to `host`, or to any other server if undefined. The
   * connection keeps working until the client moves.
   */
  onRedirect(host: string | undefined): void
}

export interface NamingConnectionListener extends ConnectionListener {
  /**
   * Receives the full instance list of a subscribed service, in response to `subscribe` and after
   * each change. `at` is the server's timestamp of the list (`lastRefTime`). `isProtected` is true
   * if the service has reached its protect threshold, so that all instances are listed as healthy.
   */
  onInstances(
    service: ServiceKey,
    instances: readonly Instance[],
    at: number,
    isProtected?: boolean,
  ): void
}

export interface ConfigConnectionListener extends ConnectionListener {
  /**
   * Called when a config may differ from the MD5 passed to `listen`. The client must fetch the
   * config and listen again.
   */
  onChange(config: ConfigKey): void
}

/**
 * A connection to one server. Calls reject with a `NacosError`, at the latest when their signal
 * aborts.
 */
export interface TransportConnection {
  readonly server: NacosServerAddress
  /** The local IP address used to reach the server. */
  readonly localAddress: string
  /**
   * Closes the connection immediately. Over gRPC, the server then removes the ephemeral instances
   * registered through it. Over HTTP, they expire because their heartbeats stop.
   */
  close(): void
}

export interface NamingConnection extends TransportConnection {
  /**
   * Replaces this client's ephemeral instances of the service; an empty list deregisters all. Over
   * gRPC they stay registered while the connection is open. Over HTTP, heartbeats keep them
   * registered.
   */
  setInstances(
    service: ServiceKey,
    instances: readonly Instance[],
    signal: AbortSignal,
  ): Promise<void>
  /** Registers or deregisters a persistent instance. The call is not repeated after a reconnect. */
  setPersistent(
    service: ServiceKey,
    instance: Instance,
    isRegistered: boolean,
    signal: AbortSignal,
  ): Promise<void>
  /** Subscribes to a service. Resolves after the listener has received the first instance list. */
  subscribe(service: ServiceKey, signal: AbortSignal): Promise<void>
  unsubscribe(service: ServiceKey, signal: AbortSignal): Promise<void>
}

export interface PublishParams {
  readonly content: string
  /** The config type, such as `yaml` or `json`. If undefined, the server chooses. */
  readonly type: string | undefined
  /** The MD5 that the current content must have (compare-and-set). */
  readonly ifMd5: string | undefined
}

export interface ConfigConnection extends TransportConnection {
  /** Returns the content of a config, or undefined if the config does not exist. */
  get(config: ConfigKey, signal: AbortSignal): Promise<string | undefined>
  /** Publishes a config. Returns false if the server's content does not match `ifMd5`. */
  publish(config: ConfigKey, publication: PublishParams, signal: AbortSignal): Promise<boolean>
  /** Deletes a config. Also succeeds if the config does not exist. */
  remove(config: ConfigKey, signal: AbortSignal): Promise<void>
  /**
   * Starts listening for changes to a batch of configs, of which there may be thousands. Each `md5`
   * is the MD5 of the content that the client has, or `''` if it has none. Listening to a config
   * again updates its MD5.
   */
  listen(
    configs: readonly { readonly config: ConfigKey; readonly md5: string }[],
    signal: AbortSignal,
  ): Promise<void>
  unlisten(config: ConfigKey, signal: AbortSignal): Promise<void>
}
