import { CairnError } from '../../../kernel/errors.ts'
import type { Instance } from '../../registry/instance.ts'
import type { RegistryService, ServiceRef } from '../../registry/state.ts'
import { byCodePoint } from '../../registry/apply-changes.ts'
import { isSubdomain } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { BLOCK_FLAG } from '../table/layout.ts'
import { addressIdOf, hostLabelOf, hostAddressOctets, type AddressId } from './address.ts'
import { EmptyNonTerminals } from './empty-non-terminals.ts'
import { INFRASTRUCTURE_TTL } from './apex.ts'
import { buildHostNode, TXT_RECORDS_MAX, type ZoneId } from './host-node.ts'
import {
  firstHostReferences,
  isAmongFirst,
  updateHostReferences,
  toHostReference,
  type HostReferences,
} from './host-references.ts'
import { reverseName } from './reverse-name.ts'
import { ShardedMap } from './sharded-map.ts'
import type { TableWriter } from './table-writer.ts'

/**
 * A zone that holds names for instance addresses: host names such as `10-0-0-6.nacos`, or PTR
 * names. `ancestors` tracks the zone's empty non-terminals.
 */
export interface HostZone {
  readonly id: ZoneId
  readonly ancestors: EmptyNonTerminals
}

interface Host {
  /** The IP address as it was registered. */
  readonly ip: string
  references: HostReferences
  /** The number of zones of service names, from the first, in which the host's name exists. */
  zoneCount: number
  /** Whether the host's PTR record is published. */
  hasPtr: boolean
}

/**
 * Hosts that did not fit in the zone table are retried on later updates, at most this many per
 * update.
 */
const RETRIES_PER_UPDATE = 8

/**
 * Publishes a name such as `10-0-0-6.nacos` and a PTR record for each registered IP address, so
 * that SRV targets resolve. The names exist only while the address is registered; otherwise any
 * private address could be reached by name (DNS rebinding).
 */
export class HostNames {
  readonly #writer: TableWriter
  readonly #serviceZones: readonly HostZone[]
  readonly #reverseZones: readonly HostZone[]
  readonly #hosts = new ShardedMap<AddressId, Host>()
  /** Hosts whose records are out of date because the table was full. */
  readonly #unpublished = new Set<Host>()

  constructor(writer: TableWriter, serviceZones: readonly HostZone[], reverse: readonly ZoneId[]) {
    this.#writer = writer
    this.#serviceZones = serviceZones
    this.#reverseZones = reverse
      .toSorted((a, b) => b.apex.length - a.apex.length)
      .map((id) => ({
        id,
        ancestors: new EmptyNonTerminals(writer, id.zone, BLOCK_FLAG.DYNAMIC, id.apex.length),
      }))
  }

  /**
   * Updates host names after a service's instances changed from `before` to `after`. Throws
   * `too_large` if the table is full; the change is still recorded and retried later.
   */
  update(before: RegistryService | undefined, after: RegistryService | undefined): void {
    if (before?.instances === after?.instances) return
    const ref = (after ?? before)?.ref
    if (ref === undefined) return
    const old = before?.instances.list ?? []
    const current = after?.instances.list ?? []
    const touched = new Set<Host>()
    // Both lists are sorted by key, so one merge pass finds additions and removals.
    for (let i = 0, j = 0; i < old.length || j < current.length;) {
      const order = compareKeys(old[i], current[j])
      const removed = order <= 0 ? old[i++] : undefined
      const added = order >= 0 ? current[j++] : undefined
      const host = removed === added ? undefined : this.#change(ref, removed, added)
      if (host !== undefined) touched.add(host)
    }
    this.#publishAll(touched)
  }

  /** Returns the services of the first instances at an address, once for each instance. */
  listServicesAt(ip: string, count: number): readonly ServiceRef[] {
    const references = this.#hosts.get(addressIdOf(ip) ?? '')?.references ?? []
    return firstHostReferences(references, Math.max(count, TXT_RECORDS_MAX)).map(({ ref }) => ref)
  }

  /**
   * Updates the list of instances at an IP address after one was added, removed or replaced.
   * Returns the address's `Host` if its records may have changed. Returns undefined if the instance
   * has a hostname instead, or is not among those that the TXT records list.
   */
  #change(
    ref: ServiceRef,
    removed: Instance | undefined,
    added: Instance | undefined,
  ): Host | undefined {
    const instance = added ?? removed
    const id = instance && addressIdOf(instance.ip)
    if (instance === undefined || id === undefined) return undefined
    const host = this.#hosts.get(id)
    const reference = toHostReference(ref, instance)
    if (host !== undefined) {
      const isListed = isAmongFirst(host.references, TXT_RECORDS_MAX, reference)
      host.references = updateHostReferences(host.references, reference, added === undefined)
      return isListed ? host : undefined
    }
    if (added === undefined) return undefined
    const created = { ip: added.ip, references: reference, zoneCount: 0, hasPtr: false }
    this.#hosts.set(id, created)
    return created
  }

  #publishAll(touched: ReadonlySet<Host>): void {
    const retries =
      this.#unpublished.size === 0 ? [] : [...this.#unpublished].slice(0, RETRIES_PER_UPDATE)
    let lastError: CairnError | undefined
    for (const host of touched) lastError = this.#tryPublish(host) ?? lastError
    // Errors of retried hosts were already reported on their first failure.
    for (const host of retries) if (this.#unpublished.has(host)) this.#tryPublish(host)
    if (lastError !== undefined) throw lastError
  }

  #tryPublish(host: Host): CairnError | undefined {
    try {
      this.#publish(host)
      this.#unpublished.delete(host)
      return undefined
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      this.#unpublished.add(host)
      return error
    }
  }

  #publish(host: Host): void {
    if (firstHostReferences(host.references, 1).length === 0) {
      this.#remove(host)
      return
    }
    for (let i = 0; i < this.#serviceZones.length; i++) this.#putName(i, host)
    if (!host.hasPtr && this.#reverseZones.length > 0) this.#putPtr(host)
  }

  /**
   * Publishes the host's name, such as `10-0-0-6.nacos`, in the zone `#serviceZones[zoneIndex]`.
   */
  #putName(zoneIndex: number, host: Host): void {
    const id = this.#serviceZones[zoneIndex]?.id
    if (id === undefined) return
    const listed = firstHostReferences(host.references, TXT_RECORDS_MAX)
    buildHostNode(this.#writer.builder, id, host.ip, listed)
    const key = hostKey(host, id.apex)
    if (zoneIndex < host.zoneCount) {
      // The TXT set shows only the first few instances, so a removal also rewrites the block and
      // must be allowed to use the reserve.
      this.#writer.replaceBuilt(this.#writer.entryOf(key), 'less')
    } else {
      this.#writer.putBuilt(key)
      host.zoneCount++
    }
  }

  #putPtr(host: Host): void {
    const zone = this.#serviceZones[0]
    const reverse = this.#reverseOf(host)
    if (zone === undefined || reverse === undefined) return
    const { name, id, ancestors } = reverse
    const target = hostKey(host, zone.id.apex)
    const sets = [{ type: TYPE.PTR, ttl: INFRASTRUCTURE_TTL, rdatas: [target] }]
    this.#writer.putNode({ owner: name, zone: id.zone, flags: BLOCK_FLAG.DYNAMIC, sets })
    try {
      ancestors.add(name)
    } catch (error) {
      this.#writer.removeNode(name)
      throw error
    }
    host.hasPtr = true
  }

  /** Removes a host's names. Allocates no table memory, so a full table can still be emptied. */
  #remove(host: Host): void {
    this.#hosts.delete(addressIdOf(host.ip) ?? '')
    host.zoneCount = 0
    for (const { id, ancestors } of this.#serviceZones) {
      this.#writer.retire(ancestors.release(hostKey(host, id.apex)))
    }
    const reverse = host.hasPtr ? this.#reverseOf(host) : undefined
    if (reverse === undefined) return
    this.#writer.removeNode(reverse.name)
    reverse.ancestors.remove(reverse.name)
    host.hasPtr = false
  }

  /** Returns the host's reverse name and the most specific reverse zone that contains it. */
  #reverseOf(host: Host): (HostZone & { readonly name: Uint8Array }) | undefined {
    const octets = this.#reverseZones.length === 0 ? undefined : hostAddressOctets(host.ip)
    if (octets === undefined) return undefined
    const name = reverseName(octets)
    const zone = this.#reverseZones.find(
      ({ id }) => name.length > id.apex.length && isSubdomain(name, id.apex),
    )
    return zone === undefined ? undefined : { ...zone, name }
  }
}

function compareKeys(a: Instance | undefined, b: Instance | undefined): number {
  if (a === b) return 0
  if (a === undefined || b === undefined) return a === undefined ? 1 : -1
  return byCodePoint(a.key, b.key)
}

/**
 * Returns a host's name under `apex`, such as `10-0-0-6.nacos.`, in wire format. The name is
 * lower-case, so it can be used directly as a zone table key.
 */
function hostKey({ ip }: Host, apex: Uint8Array): Uint8Array {
  const label = hostLabelOf(ip) ?? ''
  const key = new Uint8Array(1 + label.length + apex.length)
  key[0] = label.length
  for (let i = 0; i < label.length; i++) key[1 + i] = label.charCodeAt(i)
  key.set(apex, 1 + label.length)
  return key
}
