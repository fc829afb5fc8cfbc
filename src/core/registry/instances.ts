import { isStandby, type Instance } from './instance.ts'
import { partitionPoint } from '../../kernel/binary-search.ts'
import type { ClusterName, InstanceKey } from './ids.ts'
import { canonicalHost } from '../../kernel/address.ts'

/**
 * The instances of one service, as an immutable array sorted by key so that instances on one
 * address are adjacent. A batch of changes copies the array once (80 KB and a few µs for 10,000
 * instances). For typical sizes this beats a tree in time and memory, and readers need not sort.
 */
export class Instances {
  static readonly EMPTY: Instances = new Instances([], 0, 0)

  static of(all: Iterable<Instance>): Instances {
    const draft = new InstancesDraft(Instances.EMPTY)
    for (const instance of all) draft.put(instance)
    return draft.finish()
  }

  /** The instances, sorted by key. */
  readonly list: readonly Instance[]
  /** Total characters of metadata across the instances. */
  readonly metadataLength: number
  /** Estimated bytes of memory for instance keys and metadata map entries. */
  readonly indexBytes: number
  #healthyCount: number | undefined
  #hasImports: boolean | undefined
  #hasStandby: boolean | undefined
  #clusters: ReadonlySet<ClusterName> | undefined

  /** `list` must be sorted by key and must not be modified afterwards. */
  constructor(list: readonly Instance[], metadataLength: number, indexBytes: number) {
    this.list = list
    this.metadataLength = metadataLength
    this.indexBytes = indexBytes
  }

  get size(): number {
    return this.list.length
  }

  get healthyCount(): number {
    this.#healthyCount ??= this.list.reduce(
      (count, instance) => count + (instance.healthy ? 1 : 0),
      0,
    )
    return this.#healthyCount
  }

  /** Whether a bridge has imported any of the instances. */
  get hasImports(): boolean {
    this.#hasImports ??= this.list.some(({ copiedFrom }) => copiedFrom !== undefined)
    return this.#hasImports
  }

  get hasStandby(): boolean {
    this.#hasStandby ??= this.list.some(isStandby)
    return this.#hasStandby
  }

  /** The clusters that have at least one instance. */
  get clusters(): ReadonlySet<ClusterName> {
    this.#clusters ??= new Set(this.list.map(({ cluster }) => cluster))
    return this.#clusters
  }

  get(key: InstanceKey): Instance | undefined {
    return find(this.list, key)
  }

  /** Returns the instances at an address in any spelling. Visits every instance. */
  atAddress(address: Pick<Instance, 'ip' | 'port'>): readonly Instance[] {
    const host = canonicalHost(address.ip)
    return this.list.filter((item) => item.port === address.port && canonicalHostOf(item) === host)
  }
}

const canonicalIPv6 = new WeakMap<Instance, string>()

/** Returns the `canonicalHost` of an instance. Parses its IPv6 address only once, for scans. */
export function canonicalHostOf(instance: Instance): string {
  if (!instance.ip.includes(':')) return canonicalHost(instance.ip)
  let host = canonicalIPv6.get(instance)
  if (host === undefined) {
    host = canonicalHost(instance.ip)
    canonicalIPv6.set(instance, host)
  }
  return host
}

/** Estimated memory per character, and overhead per metadata entry. */
const CHARACTER_BYTES = 2
const PAIR_BYTES = 64

function indexBytesOf(instance: Instance | undefined): number {
  if (instance === undefined) return 0
  return CHARACTER_BYTES * instance.key.length + PAIR_BYTES * instance.metadata.size
}

/** Applies a batch of changes to a service's instances, copying the array only once. */
export class InstancesDraft {
  readonly #before: Instances
  /** The draft's copy of the array. Undefined until the first change. */
  #list: Instance[] | undefined
  #metadataLength: number
  #indexBytes: number

  constructor(before: Instances) {
    this.#before = before
    this.#metadataLength = before.metadataLength
    this.#indexBytes = before.indexBytes
  }

  /** Inserts or replaces an instance. Returns the replaced instance, if any. */
  put(instance: Instance): Instance | undefined {
    const at = indexOf(this.#current, instance.key)
    const existing = this.#at(at, instance.key)
    this.#splice(at, existing === undefined ? 0 : 1, instance)
    this.#metadataLength += charCountOf(instance) - charCountOf(existing)
    this.#indexBytes += indexBytesOf(instance) - indexBytesOf(existing)
    return existing
  }

  /** Removes an instance and returns it, or undefined if it does not exist. */
  remove(key: InstanceKey): Instance | undefined {
    const at = indexOf(this.#current, key)
    const existing = this.#at(at, key)
    if (existing === undefined) return undefined
    this.#splice(at, 1)
    this.#metadataLength -= charCountOf(existing)
    this.#indexBytes -= indexBytesOf(existing)
    return existing
  }

  /**
   * Returns the service's instances with all changes applied. The draft must not be changed
   * afterwards.
   */
  finish(): Instances {
    if (this.#list === undefined) return this.#before
    return new Instances(this.#list, this.#metadataLength, this.#indexBytes)
  }

  get #current(): readonly Instance[] {
    return this.#list ?? this.#before.list
  }

  #at(at: number, key: InstanceKey): Instance | undefined {
    const instance = this.#current[at]
    return instance?.key === key ? instance : undefined
  }

  #splice(at: number, deleteCount: number, ...items: readonly Instance[]): void {
    if (this.#list === undefined)
      this.#list = this.#before.list.toSpliced(at, deleteCount, ...items)
    else this.#list.splice(at, deleteCount, ...items)
  }
}

function find(list: readonly Instance[], key: InstanceKey): Instance | undefined {
  const instance = list[indexOf(list, key)]
  return instance?.key === key ? instance : undefined
}

/** Returns the index at which the key is or would be inserted. */
function indexOf(list: readonly Instance[], key: InstanceKey): number {
  return partitionPoint(list, (instance) => instance.key < key)
}

function charCountOf(instance: Instance | undefined): number {
  const { metadata, httpRegistration } = instance ?? {}
  return metadataCharCount(metadata) + metadataCharCount(httpRegistration?.metadata)
}

/** Returns the total number of characters in metadata keys and values. */
export function metadataCharCount(
  metadata: Iterable<readonly [string, string]> | undefined,
): number {
  if (metadata === undefined) return 0
  let length = 0
  for (const [key, value] of metadata) length += key.length + value.length
  return length
}
