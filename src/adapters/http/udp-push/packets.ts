import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { listVariantOf } from '../../../core/nacos/client-list.ts'
import { encodeInstanceList } from '../../../core/nacos/encode-list.ts'
import type { InstanceListQuery } from '../../../core/nacos/parse-service.ts'
import {
  listPacket,
  UNCOMPRESSED_BYTES_MAX,
  PUSHED_CACHE_MS,
} from '../../../core/nacos/push-packet.ts'
import type { RegistryService } from '../../../core/registry/state.ts'
import type { ListClock } from '../../../engine/time/list-clock.ts'

/** Maximum payload of a UDP datagram over IPv4, in bytes. */
const DATAGRAM_MAX = 65_507
/**
 * Maximum length of a pushed instance list, in characters. A longer list is slow to compress and
 * unlikely to fit into a datagram.
 */
const LIST_MAX = 1_024 * 1_024
/**
 * Maximum number of push packets that are cached per service, one for each cluster filter and kind
 * of client. Clients choose the filters, so the cache needs a bound.
 */
const VARIANTS_MAX = 16

export interface PushPacket {
  readonly id: number
  readonly bytes: Buffer
}

const compress = promisify(gzip)

let lastId = 0

/** Returns a push packet ID that is unique within this process. */
export function nextPacketId(): number {
  return ++lastId
}

/** Encodes instance lists as UDP push packets. Clients with the same query share one packet. */
export class PushPacketCache {
  readonly #clock: ListClock
  /**
   * The service snapshot from which the cached packets were encoded. The cache is cleared when a
   * different snapshot is requested.
   */
  #service: RegistryService | undefined
  readonly #packets = new Map<string, Promise<PushPacket | undefined>>()

  constructor(clock: ListClock) {
    this.#clock = clock
  }

  /**
   * Returns the UDP push packet with the service's instances that match `query`. Returns undefined
   * if the list is too large for a datagram, or if `VARIANTS_MAX` other packets are already cached.
   */
  async packetFor(
    service: RegistryService,
    query: InstanceListQuery,
  ): Promise<PushPacket | undefined> {
    if (service !== this.#service) {
      this.#service = service
      this.#packets.clear()
    }
    const variant = `${listVariantOf(service, query)}${query.clustersText}`
    const cached = this.#packets.get(variant)
    if (cached !== undefined) return cached
    if (this.#packets.size === VARIANTS_MAX) return undefined
    const packet = this.#encode(service, query)
    this.#packets.set(variant, packet)
    return packet
  }

  async #encode(
    service: RegistryService,
    query: InstanceListQuery,
  ): Promise<PushPacket | undefined> {
    const all = { ...query, healthyOnly: false, isForBridge: false }
    const list = encodeInstanceList(service, all, this.#clock.now(), PUSHED_CACHE_MS)
    if (list.length > LIST_MAX) return undefined
    const id = nextPacketId()
    const raw = Buffer.from(listPacket(list, id))
    const bytes = raw.length > UNCOMPRESSED_BYTES_MAX ? await compress(raw) : raw
    return bytes.length > DATAGRAM_MAX ? undefined : { id, bytes }
  }
}
