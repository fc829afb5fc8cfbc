import type { CatalogCounts } from '../../src/core/bridge/service-count-check.ts'
import type { RemoteInstance } from '../../src/core/bridge/remote-instance.ts'
import type { DataId } from '../../src/core/config/ids.ts'
import type { GroupName, NamespaceId } from '../../src/core/registry/ids.ts'
import { metadataCharCount } from '../../src/core/registry/instances.ts'
import { serviceId, type ServiceRef } from '../../src/core/registry/state.ts'
import type {
  ConfigMirrorListener,
  ConfigMirrorSource,
  RemoteConnection,
  RemoteListener,
  RemoteRegistry,
} from '../../src/engine/ports.ts'
import { CairnError } from '../../src/kernel/errors.ts'
import { SharedConfigs } from './shared-configs.ts'
import { TestConfigs } from './test-configs.ts'

interface Connected {
  readonly hears: RemoteListener
  readonly services: Map<string, ServiceRef>
  /** The services registered through this connection. */
  readonly given: Set<string>
}

/** An in-memory remote registry that tests can disconnect. */
export class TestRegistry implements RemoteRegistry {
  readonly #services = new Map<
    string,
    { readonly ref: ServiceRef; list: readonly RemoteInstance[] }
  >()
  readonly #connections = new Set<Connected>()
  /** Configs shared by all namespaces. */
  readonly shared: SharedConfigs = new SharedConfigs()
  #isUp = true
  /** The number of list requests in flight. `most` is the peak, and `asked` is the total. */
  running = 0
  most = 0
  asked = 0
  /** How many times the service names were listed. */
  listings = 0
  /** If true, changes are not pushed. */
  losesPushes = false
  /** A log of registration requests, one line each. */
  readonly announced: string[] = []
  readonly configs: TestConfigs = new TestConfigs()
  /** The registry's subscribers, as pairs of address and service. */
  subscribing: readonly (readonly [address: string, service: string, agent?: string])[] = []
  /** If set, registrations are rejected with this reason (only for `refuses`, if that is set). */
  refusal: string | undefined
  refuses: string | undefined
  /** A registration with longer metadata is rejected as a whole, as in Nacos 2.3 and later. */
  metadataMax: number = Infinity
  /** If true, registrations are applied but their responses are lost. */
  losesAnswers = false
  /** Returns a promise that delays the response to a list request. */
  answers: () => Promise<void> = () => Promise.resolve()

  /** Replaces the instances of a service. */
  set(ref: ServiceRef, ...list: readonly RemoteInstance[]): void {
    this.#services.set(serviceId(ref), { ref, list })
    if (this.losesPushes) return
    for (const connection of this.#connections)
      if (connection.services.has(serviceId(ref))) this.#push(connection, ref)
  }

  cut(): void {
    this.#isUp = false
    for (const { hears, services } of this.#connections) {
      services.clear()
      hears.lost('the connection was dropped')
    }
  }

  /** Reconnects all clients. `isEmpty` simulates a restart that lost all data. */
  mend(isEmpty = false): void {
    this.#isUp = true
    if (isEmpty) this.#services.clear()
    for (const { hears } of this.#connections) void hears.opened('10.0.0.5:8848')
  }

  /** Redirects clients to another server. Resolves when their old connections may close. */
  async move(): Promise<void> {
    await Promise.all(Array.from(this.#connections, ({ hears }) => hears.opened('10.0.0.6:8848')))
  }

  /** Returns whether an open connection has registered the service. */
  has(ref: ServiceRef): boolean {
    return this.#connections.values().some(({ given }) => given.has(serviceId(ref)))
  }

  async namespaces(): Promise<readonly NamespaceId[]> {
    await this.#reach()
    return [...new Set(Array.from(this.#services.values(), ({ ref }) => ref.namespace))]
  }

  async services(namespace: NamespaceId): Promise<readonly CatalogCounts[]> {
    await this.#reach()
    this.listings += 1
    return this.#living(namespace)
  }

  async countServices(namespace: NamespaceId): Promise<number> {
    await this.#reach()
    return this.#living(namespace).length
  }

  connect(_: NamespaceId, listener: RemoteListener): RemoteConnection {
    const connected: Connected = { hears: listener, services: new Map(), given: new Set() }
    this.#connections.add(connected)
    if (this.#isUp) void listener.opened('10.0.0.5:8848')
    else listener.lost('the network is partitioned')
    return {
      subscribe: async (ref) => {
        this.asked += 1
        this.most = Math.max(this.most, ++this.running)
        await this.answers()
        this.running -= 1
        await this.#reach()
        connected.services.set(serviceId(ref), ref)
        this.#push(connected, ref)
      },
      unsubscribe: async (ref) => void connected.services.delete(serviceId(ref)),
      announce: async (ref, instances) => {
        await this.#reach()
        const isRefused = (this.refuses ?? ref.name) === ref.name
        if (this.refusal !== undefined && isRefused) {
          throw new CairnError('invalid_argument', this.refusal)
        }
        if (instances.some(({ metadata }) => metadataCharCount(metadata) > this.metadataMax)) {
          throw new CairnError('invalid_argument', 'the metadata is too long')
        }
        this.announced.push(`${ref.name} ${instances.map(({ ip }) => ip).join()}`.trim())
        connected.given[instances.length > 0 ? 'add' : 'delete'](serviceId(ref))
        if (this.losesAnswers) throw new CairnError('timeout', 'no response was received')
      },
      [Symbol.dispose]: () => void this.#connections.delete(connected),
    }
  }

  async subscribers(ref: ServiceRef): Promise<readonly { address: string; agent: string }[]> {
    await this.#reach()
    return this.subscribing
      .filter(([, name]) => name === ref.name)
      .map(([address, , agent = 'Nacos-Java-Client:v2.5.1']) => ({ address, agent }))
  }

  mirrorConfigs(_: NamespaceId, listener: ConfigMirrorListener): ConfigMirrorSource {
    return this.configs.open(listener)
  }

  async configNames(_: NamespaceId, group: GroupName): Promise<readonly DataId[]> {
    await this.#reach()
    return this.shared.names(group)
  }

  openConfigs(): SharedConfigs {
    return this.shared
  }

  [Symbol.dispose](): void {
    this.#connections.clear()
  }

  #living(namespace: NamespaceId): readonly CatalogCounts[] {
    return [...this.#services.values()]
      .filter(({ ref, list }) => list.length > 0 && ref.namespace === namespace)
      .map(({ ref, list }) => {
        return {
          ref,
          instances: list.length,
          healthy: list.filter((instance) => instance.healthy).length,
        }
      })
  }

  #push({ hears }: Connected, ref: ServiceRef): void {
    hears.listed(ref, this.#services.get(serviceId(ref))?.list ?? [], [])
  }

  #reach(): Promise<void> {
    return this.#isUp ? Promise.resolve() : Promise.reject(new Error('the registry is unreachable'))
  }
}
