import { NacosError } from '../../src/client/errors.ts'
import { formatServer, type NacosServerAddress } from '../../src/client/servers.ts'
import type {
  ConfigConnection,
  ConfigConnectionListener,
  ConnectionListener,
  Instance,
  NamingConnection,
  NamingConnectionListener,
  Transport,
} from '../../src/client/transport.ts'
import type { ClientRuntime } from '../../src/client/runtime.ts'
import { SeededRng } from '../../src/kernel/rng.ts'

interface Timer {
  readonly at: number
  readonly run: () => void
}

/** A client runtime whose clock, randomness and network are controlled by the test. */
export class TestRuntime implements ClientRuntime {
  /** The reachable servers, keyed by `host:port`. */
  readonly servers: Map<string, TestServer> = new Map()
  /** The number of references that keep the process alive. */
  holds: number = 0
  /** The `host:port` and time of each connection attempt. */
  readonly attempts: { readonly server: string; readonly at: number }[] = []
  readonly #rng = new SeededRng(1)
  readonly #timers = new Set<Timer>()
  #now = 0

  now(): number {
    return this.#now
  }

  after(ms: number, run: () => void): () => void {
    const timer = { at: this.#now + ms, run }
    this.#timers.add(timer)
    return () => void this.#timers.delete(timer)
  }

  get timers(): number {
    return this.#timers.size
  }

  random(): number {
    return this.#rng.f64()
  }

  firstServerIndex(count: number): number {
    return Math.floor(this.random() * count)
  }

  hold(): () => void {
    let isHeld = true
    this.holds += 1
    return () => {
      if (isHeld) this.holds -= 1
      isHeld = false
    }
  }

  address(): string {
    return '10.0.0.7'
  }

  transports(): readonly Transport[] {
    return [
      {
        openNaming: (server, listener) =>
          this.#open(server, (target) => target.openNaming(server, listener)),
        openConfigs: (server, listener) =>
          this.#open(server, (target) => target.openConfigs(server, listener)),
      },
    ]
  }

  /** Advances the clock and runs due timers in order. */
  async pass(ms: number): Promise<void> {
    const end = this.#now + ms
    await settle()
    for (;;) {
      const due = [...this.#timers].filter(({ at }) => at <= end)
      const next = due.toSorted((a, b) => a.at - b.at)[0]
      if (next === undefined) break
      this.#timers.delete(next)
      this.#now = Math.max(this.#now, next.at)
      next.run()
      await settle()
    }
    this.#now = end
  }

  async #open<T>(server: NacosServerAddress, open: (server: TestServer) => T): Promise<T> {
    const name = formatServer(server)
    this.attempts.push({ server: name, at: this.#now })
    const found = this.servers.get(name)
    if (found === undefined)
      throw new NacosError('UNREACHABLE', `${name} refuses`, { server: name })
    if (found.slowMs > 0) {
      await new Promise<void>((resolve) => void this.after(found.slowMs, resolve))
    }
    return open(found)
  }
}

/** Resolves after all pending microtasks have run. */
function settle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

const keyOf = (owner: { readonly group: string }, name: string): string => `${owner.group}@@${name}`

/** An in-memory registry. Registrations are removed when their connection ends. */
export class TestServer {
  readonly configs: Map<string, string> = new Map()
  /** The delay before a new connection is accepted. */
  slowMs: number = 0
  /** Errors to throw, keyed by method name. */
  readonly refuses: Map<string, Error> = new Map()
  /** A log of calls, such as `announce orders 2`. */
  readonly calls: string[] = []
  readonly #connections = new Set<ConnectionListener>()
  readonly #registrations = new Map<object, ReadonlyMap<string, readonly Instance[]>>()
  readonly #subscribers = new Map<NamingConnectionListener, Set<string>>()
  readonly #listeners = new Map<ConfigConnectionListener, Map<string, string>>()
  #at = 0

  /** Breaks all connections. */
  kill(): void {
    for (const listener of Array.from(this.#connections)) {
      this.#disconnect(listener)
      listener.onEnd(new Error('the server was killed'))
    }
  }

  /** Tells all clients to reconnect to another server. */
  redirect(host?: string): void {
    for (const listener of Array.from(this.#connections)) listener.onRedirect(host)
  }

  /** Ends all connections but keeps their registrations until the clients close them. */
  leave(): void {
    for (const listener of Array.from(this.#connections))
      listener.onEnd(new Error('the server leaves'))
  }

  list(key: string): readonly Instance[] {
    return [...this.#registrations.values()].flatMap((offers) => offers.get(key) ?? [])
  }

  publish(dataId: string, text: string): void {
    this.configs.set(`DEFAULT_GROUP@@${dataId}`, text)
    for (const [listener, listened] of this.#listeners) {
      const config = { group: 'DEFAULT_GROUP', dataId }
      if (listened.has(keyOf(config, dataId))) listener.onChange(config)
    }
  }

  openNaming(server: NacosServerAddress, listener: NamingConnectionListener): NamingConnection {
    const offers = new Map<string, readonly Instance[]>()
    const subscribed = new Set<string>()
    this.#connections.add(listener)
    this.#registrations.set(listener, offers)
    this.#subscribers.set(listener, subscribed)
    return {
      server,
      localAddress: '127.0.0.1',
      close: () => this.#disconnect(listener),
      setInstances: async (service, instances) => {
        this.#call('announce', `${service.name} ${instances.length}`)
        offers.set(keyOf(service, service.name), instances)
        this.#push(keyOf(service, service.name))
      },
      setPersistent: async (service) => this.#call('setPersistent', service.name),
      subscribe: async (service) => {
        this.#call('subscribe', service.name)
        subscribed.add(keyOf(service, service.name))
        this.#notify(listener, keyOf(service, service.name))
      },
      unsubscribe: async (service) => {
        this.#call('unsubscribe', service.name)
        subscribed.delete(keyOf(service, service.name))
      },
    }
  }

  openConfigs(server: NacosServerAddress, listener: ConfigConnectionListener): ConfigConnection {
    const listened = new Map<string, string>()
    this.#connections.add(listener)
    this.#listeners.set(listener, listened)
    return {
      server,
      localAddress: '127.0.0.1',
      close: () => this.#disconnect(listener),
      get: async (config) => {
        this.#call('get', config.dataId)
        return this.configs.get(keyOf(config, config.dataId))
      },
      publish: async (config, { content }) => {
        this.#call('publish', config.dataId)
        this.publish(config.dataId, content)
        return true
      },
      remove: async (config) => {
        this.#call('remove', config.dataId)
        this.configs.delete(keyOf(config, config.dataId))
      },
      listen: async (configs) => {
        this.#call('listen', String(configs.length))
        for (const { config, md5 } of configs) listened.set(keyOf(config, config.dataId), md5)
      },
      unlisten: async (config) => {
        this.#call('unlisten', config.dataId)
        listened.delete(keyOf(config, config.dataId))
      },
    }
  }

  #disconnect(listener: object): void {
    for (const candidate of this.#connections)
      if (candidate === listener) this.#connections.delete(candidate)
    const keys = [...(this.#registrations.get(listener)?.keys() ?? [])]
    this.#registrations.delete(listener)
    for (const candidate of this.#subscribers.keys())
      if (candidate === listener) this.#subscribers.delete(candidate)
    for (const candidate of this.#listeners.keys())
      if (candidate === listener) this.#listeners.delete(candidate)
    for (const key of keys) this.#push(key)
  }

  #call(name: string, about: string): void {
    this.calls.push(`${name} ${about}`)
    const error = this.refuses.get(name)
    if (error !== undefined) throw error
  }

  #push(key: string): void {
    for (const [listener, keys] of this.#subscribers) if (keys.has(key)) this.#notify(listener, key)
  }

  #notify(listener: NamingConnectionListener, key: string): void {
    const [group = '', name = ''] = key.split('@@')
    this.#at += 1
    listener.onInstances({ group, name }, this.list(key), this.#at)
  }
}
