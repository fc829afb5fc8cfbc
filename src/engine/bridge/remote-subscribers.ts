import type { NamespaceId } from '../../core/registry/ids.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import type { RemoteRegistry } from '../ports.ts'

/** A client that still subscribes through the remote registry. */
export interface RemoteSubscriber {
  readonly address: string
  /** The client's user agent, such as `Nacos-Java-Client:v2.5.1`. */
  readonly agent: string
  readonly namespace: NamespaceId
  readonly services: readonly ServiceRef[]
}

type SubscriberSource = Pick<RemoteRegistry, 'subscribers'>

/** Lists the subscribers of a remote registry on an operator's request. */
export class RemoteSubscribers {
  readonly #remote: SubscriberSource
  /**
   * The lookup in flight. Concurrent callers share it, because it costs one request per service.
   */
  #running: Promise<readonly RemoteSubscriber[]> | undefined

  constructor(remote: SubscriberSource) {
    this.#remote = remote
  }

  /**
   * Returns the clients that subscribe to the given services, those with the most services first.
   */
  find(
    refs: () => Iterable<ServiceRef>,
    concurrency: number,
  ): Promise<readonly RemoteSubscriber[]> {
    this.#running ??= this.#fetch(refs(), concurrency).finally(() => (this.#running = undefined))
    return this.#running
  }

  async #fetch(
    refs: Iterable<ServiceRef>,
    concurrency: number,
  ): Promise<readonly RemoteSubscriber[]> {
    const clients = new Map<string, RemoteSubscriber & { readonly services: ServiceRef[] }>()
    const remaining = Iterator.from(refs)
    const worker = async (): Promise<void> => {
      for (const ref of remaining) {
        for (const { address, agent } of await this.#remote.subscribers(ref)) {
          // Programs on one host differ at most in their agent and namespace.
          const { namespace } = ref
          const key = `${address} ${namespace} ${agent}`
          const entry = clients.get(key) ?? { address, agent, namespace, services: [] }
          clients.set(key, entry)
          // One client may have several connections.
          if (entry.services.at(-1) !== ref) entry.services.push(ref)
        }
      }
    }
    await Promise.all(Array.from({ length: concurrency }, worker))
    return [...clients.values()].toSorted((a, b) => {
      return b.services.length - a.services.length || (a.address < b.address ? -1 : 1)
    })
  }
}
