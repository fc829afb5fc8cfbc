import { ListCorrector } from '../../../src/adapters/bridge/list-corrector.ts'
import type { ExportedInstance } from '../../../src/core/bridge/exported-instances.ts'
import { parseRemoteInstance } from '../../../src/core/bridge/remote-instance.ts'
import type { CatalogCounts } from '../../../src/core/bridge/service-count-check.ts'
import { PUBLIC_NAMESPACE } from '../../../src/core/registry/ids.ts'
import type { RemoteConnection, RemoteListener, RemoteRegistry } from '../../../src/engine/ports.ts'
import { CairnError, ignore } from '../../../src/kernel/errors.ts'
import { ref } from '../../core/registry/build.ts'
import { SharedConfigs } from '../../engine/shared-configs.ts'
import { TestConfigs } from '../../engine/test-configs.ts'
import type { SimClock } from '../clock.ts'
import { nacosInstance, NacosService } from './nacos-service.ts'

const PUSH_DELAY_MS = 500
/** How long Nacos keeps the registrations of a connection that has gone silent. */
const SILENT_MS = 20_000

interface Link {
  readonly listener: RemoteListener
  readonly lists: ListCorrector
  readonly subscribed: Set<string>
  client: string
}

/** A Nacos with one namespace, and the network between it and a bridge. */
export class SimNacos {
  readonly configs: TestConfigs = new TestConfigs()
  isReachable = true
  /** The number of registrations and deregistrations by bridges that Nacos has applied. */
  bridgeWrites = 0
  readonly #clock: SimClock
  readonly #services = new Map<string, NacosService>()
  readonly #links = new Set<Link>()
  #connections = 0

  constructor(clock: SimClock) {
    this.#clock = clock
  }

  service(name: string): NacosService {
    const push = (): void => {
      for (const link of this.#links) this.#push(link, name)
    }
    const onChange = (): void => void this.#clock.at(this.#clock.now() + PUSH_DELAY_MS, push)
    return this.#services.getOrInsertComputed(name, () => new NacosService(this.#clock, onChange))
  }

  cut(): void {
    if (!this.isReachable) return
    this.isReachable = false
    this.configs.cut()
    for (const { client, subscribed, lists, listener } of this.#links) {
      this.#clock.at(this.#clock.now() + SILENT_MS, () => this.#drop(client))
      subscribed.clear()
      lists.cancelAll()
      listener.lost('the connection was dropped')
    }
  }

  mend(): void {
    if (this.isReachable) return
    this.isReachable = true
    this.configs.mend()
    for (const link of this.#links) this.#open(link)
  }

  /** Restarts the server, which stays unreachable for bridges until `mend`. */
  restart(isEmpty: boolean): void {
    this.cut()
    for (const service of this.#services.values()) service.restart(isEmpty)
  }

  /** Returns the port through which a bridge uses this server. */
  toRemoteRegistry(): RemoteRegistry {
    return {
      namespaces: async () => [PUBLIC_NAMESPACE],
      services: async () => this.#catalog(),
      countServices: async () => this.#catalog().length,
      subscribers: async () => [],
      connect: (_, listener) => this.#connect(listener),
      mirrorConfigs: (_, listener) => this.configs.open(listener),
      configNames: async () => [],
      openConfigs: () => new SharedConfigs(),
      [Symbol.dispose]: ignore,
    }
  }

  #catalog(): readonly CatalogCounts[] {
    this.#reach()
    return Array.from(this.#services, ([name, { catalog }]) => ({
      ref: ref(name),
      instances: catalog.length,
      healthy: catalog.filter(({ healthy }) => healthy).length,
    })).filter(({ instances }) => instances > 0)
  }

  #connect(listener: RemoteListener): RemoteConnection {
    const lists = new ListCorrector(
      async ({ name }) => this.service(name).catalog,
      (service, list, errors) => listener.listed(service, list.map(parseRemoteInstance), errors),
    )
    const link: Link = { listener, lists, subscribed: new Set(), client: '' }
    this.#links.add(link)
    if (this.isReachable) this.#open(link)
    else listener.lost('the network is partitioned')
    return {
      subscribe: async ({ name }) => {
        this.#reach()
        link.subscribed.add(name)
        this.#push(link, name)
      },
      unsubscribe: async (service) => {
        link.subscribed.delete(service.name)
        lists.forget(service)
      },
      announce: async ({ name }, instances) => this.#announce(link, name, instances),
      [Symbol.dispose]: () => {
        this.#links.delete(link)
        if (this.isReachable) this.#drop(link.client)
      },
    }
  }

  #open(link: Link): void {
    link.client = `bridge ${++this.#connections}`
    void link.listener.opened('10.0.0.5:8848')
  }

  #announce({ client }: Link, name: string, instances: readonly ExportedInstance[]): void {
    this.#reach()
    const service = this.service(name)
    const batch = instances.map(({ ip, weight, healthy, metadata }) =>
      nacosInstance(ip, { weight, healthy, metadata: Object.fromEntries(metadata) }),
    )
    if (batch.length > 0) service.register(client, batch)
    else if (service.has(client)) service.deregister(client)
    else return
    this.bridgeWrites += 1
  }

  #push({ subscribed, lists }: Link, name: string): void {
    if (!subscribed.has(name)) return
    lists.add({ ref: ref(name), instances: this.service(name).listed, isProtected: false })
  }

  #drop(client: string): void {
    for (const service of this.#services.values()) service.deregister(client)
  }

  #reach(): void {
    if (!this.isReachable) throw new CairnError('unavailable', 'the registry is unreachable')
  }
}
