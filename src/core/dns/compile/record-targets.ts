import type { Instance, Metadata } from '../../registry/instance.ts'
import { LABEL_MAX } from '../name.ts'
import { mappedToNumber, ipv4ToNumber, parseNonIPv4Host } from './address.ts'
import { metadataIPv6Of } from './metadata-ipv6.ts'
import { canonicalHost } from '../../../kernel/address.ts'
import { parseHost } from '../../registry/ids.ts'

/** An IP address with the summed weight of its instances. */
export interface WeightedAddress {
  readonly host: string
  weight: number
  /** The index of its instances' part of the split, or `SEVERAL_PARTS`. */
  part: number
}

const SEVERAL_PARTS = -1

export interface MergedHosts {
  /** The distinct addresses of each family, in instance order. */
  readonly v4: readonly WeightedAddress[]
  readonly v6: readonly WeightedAddress[]
  /** The instances whose host is not an IP address. */
  readonly named: readonly Instance[]
}

/**
 * Groups instances by IP address and sums their weights. `chosen` must be sorted by host, so that
 * equal IPv4 addresses are adjacent. IPv6 addresses are matched through a map, because one address
 * can be written in several ways. If `isDualStack`, addresses from `IPv6` metadata count too.
 * `findPart` returns the index of an instance's part, if the name has a split.
 */
export function mergeByAddress(
  chosen: readonly Instance[],
  isDualStack: boolean,
  findPart?: (instance: Instance) => number,
): MergedHosts {
  const named: Instance[] = []
  const v4: WeightedAddress[] = []
  const v6: WeightedAddress[] = []
  let v6ByLabel: Map<string, WeightedAddress> | undefined
  for (const instance of withIPv4Adjacent(chosen)) {
    const { weight } = instance
    const part = findPart?.(instance) ?? 0
    let ip: string | undefined = instance.ip
    if (ipv4ToNumber(ip) >= 0) {
      const last = v4.at(-1)
      addAddress(v4, { host: ip, weight, part }, last?.host === ip ? last : undefined)
      ip = isDualStack ? metadataIPv6Of(instance) : undefined
      if (ip === undefined) continue
    }
    const parsed = parseNonIPv4Host(ip)
    if (parsed.family !== 6) {
      named.push(instance)
      continue
    }
    v6ByLabel ??= new Map()
    const address = { host: ip, weight, part }
    const existing = v6ByLabel.get(parsed.label)
    if (existing === undefined) v6ByLabel.set(parsed.label, address)
    addAddress(v6, address, existing)
  }
  return { v4, v6, named }
}

/** Respells IPv4-mapped hosts as IPv4, and moves them next to the instances at that address. */
function withIPv4Adjacent(sorted: readonly Instance[]): readonly Instance[] {
  if (!sorted.some(isMapped)) return sorted
  const respelled = sorted.map((instance) =>
    isMapped(instance) ? { ...instance, ip: parseHost(canonicalHost(instance.ip)) } : instance,
  )
  return respelled.sort((a, b) => (a.ip === b.ip ? a.port - b.port : a.ip < b.ip ? -1 : 1))
}

function isMapped({ ip }: Instance): boolean {
  return mappedToNumber(ip) >= 0
}

/** Adds an address to the list, or to the list's `existing` entry for that address. */
function addAddress(
  list: WeightedAddress[],
  address: WeightedAddress,
  existing: WeightedAddress | undefined,
): void {
  if (existing === undefined) {
    list.push(address)
    return
  }
  existing.weight += address.weight
  if (existing.part !== address.part) existing.part = SEVERAL_PARTS
}

/** One SRV record to build. Its port, protocol and cluster come from the instance. */
export interface SrvTarget {
  readonly instance: Instance
  /** Number that identifies the host. Targets on the same host share it. */
  readonly hostIndex: number
  weight: number
}

/**
 * Merges instances into one SRV target per host, port and protocol, and sums their weights. Without
 * merging, resolvers would discard the duplicate records (RFC 2181 §5) and their weight.
 * `instances` must be sorted, so that duplicates with an IPv4 address are adjacent.
 */
export function mergeTargets(instances: readonly Instance[]): readonly SrvTarget[] {
  const targets: SrvTarget[] = []
  /**
   * Targets whose host is an IPv6 address or hostname. The key `host port protocol` finds a
   * duplicate target, and the key `host` finds the first target on that host.
   */
  let byKey: Map<string, SrvTarget> | undefined
  for (const instance of withIPv4Adjacent(instances)) {
    const { ip, port, metadata, weight } = instance
    const last = targets.at(-1)
    if (last !== undefined && isSameTarget(last.instance, instance)) {
      last.weight += weight
      continue
    }
    if (ipv4ToNumber(ip) >= 0) {
      targets.push({
        instance,
        hostIndex: last?.instance.ip === ip ? last.hostIndex : targets.length,
        weight,
      })
      continue
    }
    byKey ??= new Map()
    const name = hostId(ip)
    const id = `${name} ${port} ${protocolToken(metadata) ?? ''}`
    const existing = byKey.get(id)
    if (existing !== undefined) {
      existing.weight += weight
      continue
    }
    const first = byKey.get(name)
    const target = { instance, hostIndex: first?.hostIndex ?? targets.length, weight }
    if (first === undefined) byKey.set(name, target)
    byKey.set(id, target)
    targets.push(target)
  }
  return targets
}

function isSameTarget(a: Instance, b: Instance): boolean {
  if (a.ip !== b.ip || a.port !== b.port) return false
  return protocolToken(a.metadata) === protocolToken(b.metadata)
}

/**
 * Returns a key that is equal for hosts that DNS treats as the same: notations of one IPv6 address,
 * or names that differ in case.
 */
function hostId(host: string): string {
  const parsed = parseNonIPv4Host(host)
  return parsed.family === 6 ? parsed.label : host.toLowerCase().replace(/\.$/, '')
}

/**
 * Maximum length of a protocol name such as `http`, so that it fits in a DNS label with a leading
 * `_`.
 */
const TOKEN_MAX: number = LABEL_MAX - 1

/**
 * Returns the lower-case protocol that an instance declares in its metadata. For example, `http`
 * makes the instance match `_http._tcp` queries. Returns undefined if no protocol is declared or it
 * is too long for a label.
 */
export function protocolToken(metadata: Metadata): string | undefined {
  if (metadata.size === 0) return undefined
  const token = metadata.get('protocol') || metadata.get('dns.srv')
  return token && token.length <= TOKEN_MAX ? token.toLowerCase() : undefined
}
