import type { CatalogCounts } from '../../../src/core/bridge/service-count-check.ts'
import { parseRemoteInstance } from '../../../src/core/bridge/remote-instance.ts'
import type { ExportedInstance } from '../../../src/core/bridge/exported-instances.ts'
import type { DataId } from '../../../src/core/config/ids.ts'
import { connectionId, type NamespaceId } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { DEFAULT_LEASE_TIMES } from '../../../src/core/registry/lease-times.ts'
import {
  findService,
  serviceId,
  servicesOf,
  type ServiceRef,
} from '../../../src/core/registry/state.ts'
import { listedInstances } from '../../../src/core/routing/listed-instances.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type {
  ConfigMirrorSource,
  RemoteConnection,
  RemoteListener,
  RemoteRegistry,
} from '../../../src/engine/ports.ts'
import { toWrite } from '../grants.ts'
import { SharedConfigs } from '../shared-configs.ts'
import { preferredInstances } from '../../../src/core/routing/routed-list.ts'

let connections = 0

/** Exposes a complete member as the remote registry of a bridge. */
export class MemberRegistry implements RemoteRegistry {
  readonly #member: Engine
  readonly #open = new Set<() => void>()
  readonly #listeners = new Set<RemoteListener>()
  /** If true, no list arrives, although the connection stays open. */
  isSilent = false

  constructor(member: Engine) {
    this.#member = member
  }

  async namespaces(): Promise<readonly NamespaceId[]> {
    return [...this.#member.registry.snapshot.namespaces.keys()]
  }

  async services(namespace: NamespaceId): Promise<readonly CatalogCounts[]> {
    const all = servicesOf(this.#member.registry.snapshot.namespaces.get(namespace))
    return [...all]
      .filter(({ instances }) => instances.size > 0)
      .map(({ ref, instances }) => ({
        ref,
        instances: instances.size,
        healthy: instances.healthyCount,
      }))
  }

  async countServices(namespace: NamespaceId): Promise<number> {
    return (await this.services(namespace)).length
  }

  connect(_: NamespaceId, listener: RemoteListener): RemoteConnection {
    const { registry, connections: held } = this.#member
    const subscribed = new Map<string, ServiceRef>()
    const id = connectionId(`c${++connections}_10.9.9.9_1`)
    held.open(id, { id, ip: '10.9.9.9', port: 1, agent: '', app: '' })
    const push = (ref: ServiceRef): void => {
      if (this.isSilent) return
      const service = findService(registry.snapshot, ref)
      const list = service === undefined ? [] : listedInstances(service, true)
      listener.listed(ref, preferredInstances(list).map(toRemoteInstance), [])
    }
    // Push asynchronously after the change, as over a network.
    registry.onCommit((done) => {
      for (const { ref } of done) {
        if (subscribed.has(serviceId(ref))) queueMicrotask(() => push(ref))
      }
    })
    registry.onRoles(({ ref }) => {
      if (subscribed.has(serviceId(ref))) queueMicrotask(() => push(ref))
    })
    this.#listeners.add(listener)
    const close = (): void => {
      subscribed.clear()
      held.close(id)
    }
    this.#open.add(close)
    void listener.opened('10.0.0.5:8848')
    return {
      subscribe: async (ref) => {
        subscribed.set(serviceId(ref), ref)
        push(ref)
      },
      unsubscribe: async (ref) => void subscribed.delete(serviceId(ref)),
      announce: async (ref, instances) => held.register(toWrite(ref), id, instances.map(specOf)),
      [Symbol.dispose]: close,
    }
  }

  cut(): void {
    this.isSilent = true
    for (const listener of this.#listeners) listener.lost('the connection was dropped')
  }

  mend(): void {
    this.isSilent = false
    for (const listener of this.#listeners) void listener.opened('10.0.0.5:8848')
  }

  async subscribers(): Promise<readonly never[]> {
    return []
  }

  mirrorConfigs(): ConfigMirrorSource {
    throw new Error('its configs are not mirrored')
  }

  async configNames(): Promise<readonly DataId[]> {
    return []
  }

  openConfigs(): SharedConfigs {
    return new SharedConfigs()
  }

  [Symbol.dispose](): void {
    for (const close of this.#open) close()
  }
}

function toRemoteInstance({ ip, port, cluster, weight, enabled, healthy, metadata }: Instance) {
  const pairs = Object.fromEntries(metadata)
  return parseRemoteInstance({ ip, port, cluster, weight, enabled, healthy, metadata: pairs })
}

function specOf(exported: ExportedInstance): Omit<Instance, 'key' | 'since' | 'drain'> {
  return { ...exported, kind: 'ephemeral', times: DEFAULT_LEASE_TIMES }
}
