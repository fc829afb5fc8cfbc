import type { TokenProvider } from '../../client/token-provider.ts'
import { RequestTimeout } from '../../client/timeouts.ts'
import type { Reconnector } from '../../client/reconnector.ts'
import { createNegotiator } from '../../client/transport-negotiation.ts'
import type { ClientSettings } from '../../client/options.ts'
import { formatServer } from '../../client/servers.ts'
import type {
  NamingConnection,
  NamingConnectionListener,
  ServiceKey,
} from '../../client/transport.ts'
import type { ClientRuntime } from '../../client/runtime.ts'
import type { ExportedInstance } from '../../core/bridge/exported-instances.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { RemoteConnection, RemoteListener } from '../../engine/ports.ts'
import { ListCorrector, type ReadCatalog } from './list-corrector.ts'
import { ListParser } from './list-parser.ts'
import { isOriginal, pollingTransport } from './polled-naming.ts'
import type { RemoteProtocols } from './remote-protocols.ts'
import type { RemoteServers } from './remote-servers.ts'
import { mapNacosError } from './error-mapping.ts'

export interface NacosConnectionDeps {
  readonly settings: ClientSettings
  readonly access: TokenProvider
  readonly runtime: ClientRuntime
  readonly servers: RemoteServers
  readonly protocols: RemoteProtocols
}

/** Connection to the services of one remote namespace. Reconnects automatically. */
export class NacosConnection implements RemoteConnection {
  readonly #lists: ListCorrector
  readonly #parser = new ListParser()
  readonly #link: Reconnector<NamingConnection>
  readonly #timeout: RequestTimeout
  /** Subscribed services by `group@@name`. */
  readonly #services = new Map<string, ServiceRef>()

  constructor(
    { settings, access, runtime, servers, protocols }: NacosConnectionDeps,
    listener: RemoteListener,
    readCatalog: ReadCatalog,
  ) {
    this.#lists = new ListCorrector(readCatalog, (ref, instances, catalogErrors) => {
      const errors = [...catalogErrors]
      listener.listed(ref, this.#parser.parse(ref, instances, errors), errors)
    })
    this.#timeout = new RequestTimeout(runtime, settings.timeout)
    const transportDeps = { settings, access, clock: runtime }
    const http = protocols.http(transportDeps, isOriginal)
    const polling = pollingTransport(transportDeps, http, (service, { message }) => {
      const ref = this.#services.get(idOf(service))
      if (ref !== undefined) listener.denied(ref, message)
    })
    this.#link = servers.createLink<NamingConnection>({
      open: createNegotiator([protocols.grpc(transportDeps), polling], runtime, async (...args) => {
        const [transport, server, ends, signal] = args
        // A superseded connection only keeps exported instances registered, so ignore its lists.
        const instances = this.#createListHandler(() => opened === this.#link.connection)
        let opened: NamingConnection | undefined = undefined
        opened = await transport.openNaming(server, { ...ends, onInstances: instances }, signal)
        return opened
      }),
      opened: ({ server }) => {
        this.#lists.cancelAll()
        return listener.opened(formatServer(server))
      },
      isNeeded: () => true,
      changed: ({ state, failure }) => {
        if (state === 'connected' || failure === undefined) return
        this.#lists.cancelAll()
        listener.lost(failure.message)
      },
    })
    this.#link.ensureConnecting()
  }

  async subscribe(ref: ServiceRef): Promise<void> {
    this.#services.set(idOf(ref), ref)
    await this.#request((connection, signal) => connection.subscribe(ref, signal))
    await this.#lists.settled(ref)
  }

  async unsubscribe(ref: ServiceRef): Promise<void> {
    this.#services.delete(idOf(ref))
    this.#lists.forget(ref)
    this.#parser.forget(ref)
    const { connection } = this.#link
    await this.#timeout.run(async (signal) => connection?.unsubscribe(ref, signal))
  }

  async announce(ref: ServiceRef, exported: readonly ExportedInstance[]): Promise<void> {
    const instances = exported.map((instance) => ({
      ...instance,
      metadata: Object.fromEntries(instance.metadata),
    }))
    await this.#request((connection, signal) => connection.setInstances(ref, instances, signal))
  }

  [Symbol.dispose](): void {
    this.#lists.cancelAll()
    this.#link.close()
  }

  /**
   * Runs a request on the current connection. On failure, throws a `CairnError` whose code shows
   * whether the remote server rejected the request or did not respond.
   */
  async #request(
    run: (connection: NamingConnection, signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    try {
      const connection = await this.#timeout.run((signal) => this.#link.get(signal))
      await this.#timeout.run((signal) => run(connection, signal))
    } catch (error) {
      throw mapNacosError(error)
    }
  }

  /**
   * Creates the instance list handler for one connection. The handler ignores lists that arrive out
   * of order.
   */
  #createListHandler(isCurrent: () => boolean): NamingConnectionListener['onInstances'] {
    const times = new Map<string, number>()
    return (service, instances, at, isProtected = false) => {
      const id = idOf(service)
      const ref = this.#services.get(id)
      if (ref === undefined || !isCurrent() || at < (times.get(id) ?? 0)) return
      times.set(id, at)
      this.#lists.add({ ref, instances, isProtected })
    }
  }
}

function idOf({ group, name }: ServiceKey): string {
  return `${group}@@${name}`
}
