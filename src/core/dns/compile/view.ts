import type { RegistryService, ServiceRef } from '../../registry/state.ts'
import { BLOCK_FLAG } from '../table/layout.ts'
import { DynamicZone, type PublishedService } from './dynamic-zone.ts'
import type { ZoneId } from './host-node.ts'
import { HostNames } from './host-names.ts'
import type { ServiceOptions } from './service-block.ts'
import { tryEach, type TableWriter } from './table-writer.ts'

export interface DnsViewDeps {
  readonly writer: TableWriter
  /** Zones that hold service names. PTR records point to host names in the first zone. */
  readonly names: readonly ZoneId[]
  readonly reverse: readonly ZoneId[]
  readonly policy: Omit<ServiceOptions, keyof ZoneId>
}

/** A split-horizon DNS view: the service and host names that are visible to one set of clients. */
export class DnsView {
  readonly #zones: readonly DynamicZone[]
  readonly #hosts: HostNames

  constructor({ writer, names, reverse, policy }: DnsViewDeps) {
    const zones = names.map((id) => ({ id, zone: new DynamicZone(writer, { ...policy, ...id }) }))
    this.#zones = zones.map(({ zone }) => zone)
    const hostZones = zones.map(({ id, zone: { ancestors } }) => ({ id, ancestors }))
    this.#hosts = new HostNames(writer, hostZones, reverse)
  }

  /**
   * Number of services and extra names whose DNS names belong to another service.
   */
  get collisions(): number {
    return this.#zones[0]?.collisions ?? 0
  }

  /**
   * Number of instances omitted from DNS because their host is neither an IP address nor a valid
   * hostname.
   */
  get unpublished(): number {
    return this.#zones[0]?.unpublished ?? 0
  }

  listClaimants(fullName: string): readonly ServiceRef[] {
    return this.#zones[0]?.listClaimants(fullName) ?? []
  }

  /**
   * Publishes the service's current state in every zone. `inZones` holds the previous state per
   * zone and is updated in place.
   */
  publish(inZones: (PublishedService | undefined)[], service: RegistryService | undefined): void {
    tryEach(this.#zones.entries(), ([i, zone]) => {
      try {
        inZones[i] = zone.publish(inZones[i], service)
      } finally {
        const published = inZones[i]
        if (published && service) zone.publishExtraNames(published, service)
      }
    })
  }

  listServicesAt(ip: string, count: number): readonly ServiceRef[] {
    return this.#hosts.listServicesAt(ip, count)
  }

  /** Updates the host names of a service's instances. Call after `publish`. */
  publishHosts(before: RegistryService | undefined, after: RegistryService | undefined): void {
    this.#hosts.update(before, after)
  }
}

/**
 * Creates a split-horizon view that only some clients can see. Adds an empty entry for each zone
 * apex to the view, because a lookup needs the apex to resolve aliases and escapes in a name.
 */
export function createRestrictedView(deps: DnsViewDeps): DnsView {
  for (const { zone, apex } of deps.names) {
    deps.writer.putNode({ owner: apex, zone, flags: BLOCK_FLAG.DYNAMIC, sets: [] })
  }
  return new DnsView(deps)
}
