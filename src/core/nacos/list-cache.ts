import { detach } from '../../kernel/intern.ts'
import type { ListedInstance } from '../registry/select.ts'
import type { RegistryService, ServiceRef } from '../registry/state.ts'

/** The cacheable parts of an encoded list. Per-request fields go between `head` and `tail`. */
export interface EncodedList {
  readonly head: string
  readonly tail: string
}

/** A text that consists of `before`, the `head` of a cached list, and `after`. */
export type ListParts = readonly [before: string, list: EncodedList, after: string]

/**
 * Maximum number of encoded lists cached per service, one for each combination of query options.
 * Lists for further combinations are encoded on every request.
 */
const VARIANTS_MAX = 6

/** `memoizeList` does not cache lists with at most this many instances, to save memory. */
const UNCACHED_MAX = 16
/** A list with more characters is cached even with few instances, so that responses share it. */
const UNCACHED_LENGTH_MAX = 16 * 1_024

const CACHE_LENGTH_MAX: number = 128 * 1_024 * 1_024
/** The whole cache is dropped after this many characters have been added. */
let lengthMax = CACHE_LENGTH_MAX

/**
 * Encoded instance lists, by service and query options. Entries never go stale, because a changed
 * service is a new object.
 */
let cache = new WeakMap<RegistryService, Map<string, EncodedList>>()
let cacheLength = 0

/** Limits the cache to `length` characters, or to `CACHE_LENGTH_MAX` if that is less. */
export function limitListCache(length: number): void {
  lengthMax = Math.min(length, CACHE_LENGTH_MAX)
}

/**
 * Returns the cached encoding of a service's list for a query `variant`, calling `encode` on a
 * miss.
 */
export function memoizeList(
  service: RegistryService,
  variant: string,
  encode: () => EncodedList,
): EncodedList {
  const cached = cache.get(service)
  const hit = cached?.get(variant)
  if (hit !== undefined) return hit
  const fresh = encode()
  if (service.instances.size <= UNCACHED_MAX && fresh.head.length <= UNCACHED_LENGTH_MAX)
    return fresh
  if (cached !== undefined && cached.size >= VARIANTS_MAX) return fresh
  cacheLength += fresh.head.length
  if (cacheLength > lengthMax) {
    cache = new WeakMap()
    cacheLength = fresh.head.length
  }
  const variants = cache.get(service) ?? new Map<string, EncodedList>()
  cache.set(service, variants.set(variant, fresh))
  return fresh
}

/** The cache of short lists is dropped after this many characters have been added. */
const SHORT_LENGTH_MAX: number = 4 * 1_024 * 1_024
let shortLists = new WeakMap<RegistryService, EncodedList>()
let shortLength = 0

/**
 * Caches the one most common encoding of a list that is too short for `memoizeList`. A longer list
 * is returned as `encode` returns it.
 */
export function memoizeShortList(service: RegistryService, encode: () => EncodedList): EncodedList {
  if (service.instances.size > UNCACHED_MAX) return encode()
  const hit = shortLists.get(service)
  if (hit !== undefined) return hit
  const { head, tail } = encode()
  shortLength += head.length
  if (shortLength > Math.min(SHORT_LENGTH_MAX, lengthMax)) {
    shortLists = new WeakMap()
    shortLength = head.length
  }
  const list = { head: detach(head), tail }
  shortLists.set(service, list)
  return list
}

/** `memoizeHosts` caches nothing for a service with at most this many instances. */
const UNCACHED_HOSTS_MAX = 200
/** The cache of entries is dropped after this many characters have been added. */
const HOSTS_LENGTH_MAX: number = 32 * 1_024 * 1_024
/** Encoded entries, by service and instance. A changed instance is a new object. */
let hosts = new WeakMap<ServiceRef, WeakMap<ListedInstance, string>>()
let hostsLength = 0

/**
 * Returns a caching version of `encode`, which encodes one entry of a service's list. A change to a
 * large service leaves nearly all entries as they were. A copy of an instance, as with a computed
 * weight, is not cached, because no later list has that object.
 */
export function memoizeHosts(
  service: RegistryService,
  encode: (instance: ListedInstance) => string,
): (instance: ListedInstance) => string {
  if (service.instances.size <= UNCACHED_HOSTS_MAX) return encode
  const cached = hosts.getOrInsertComputed(service.ref, () => new WeakMap())
  return (instance) => {
    const hit = cached.get(instance)
    if (hit !== undefined) return hit
    if (service.instances.get(instance.key) !== instance) return encode(instance)
    const text = detach(encode(instance))
    cached.set(instance, text)
    hostsLength += text.length
    if (hostsLength > Math.min(HOSTS_LENGTH_MAX, lengthMax)) {
      hosts = new WeakMap()
      hostsLength = 0
    }
    return text
  }
}
