import type { Instance, Metadata } from '../../registry/instance.ts'
import { LABEL_MAX } from '../name.ts'
import { mappedToNumber, ipv4ToNumber, parseNonIPv4Host } from './address.ts'
import { metadataIPv6Of } from './metadata-ipv6.ts'
import { canonicalHost } from '../../../kernel/address.ts'
import { parseHost } from '../../registry/ids.ts'

/** The distinct addresses of one IP family, each with the summed weight of its instances. */
export interface WeightedAddresses {
  /** The addresses, in instance order. */
  readonly hosts: string[]
  readonly weights: number[]
}

export interface MergedHosts {
  readonly v4: WeightedAddresses
  readonly v6: WeightedAddresses
  /** The instances whose host is not an IP address. */
  readonly named: readonly Instance[]
}

/**
 * Groups instances by IP address and sums their weights. `chosen` must be sorted by host, so that
 * equal IPv4 addresses are adjacent. IPv6 addresses are matched through a map, because one address
 * can be written in several ways. If `isDualStack`, addresses from `IPv6` metadata count too.
 */
export function mergeByAddress(chosen: readonly Instance[], isDualStack: boolean): MergedHosts {
  const named: Instance[] = []
  const v4: WeightedAddresses = { hosts: [], weights: [] }
  const v6: WeightedAddresses = { hosts: [], weights: [] }
  /** Index of each IPv6 address in `v6`. */
  let v6Indexes: Map<string, number> | undefined
  for (const instance of withIPv4Adjacent(chosen)) {
    const { weight } = instance
    let ip: string | undefined = instance.ip
    if (ipv4ToNumber(ip) >= 0) {
      const last = v4.hosts.length - 1
      addWeight(v4, last >= 0 && v4.hosts[last] === ip ? last : -1, ip, weight)
      ip = isDualStack ? metadataIPv6Of(instance) : undefined
      if (ip === undefined) continue
    }
    const parsed = parseNonIPv4Host(ip)
    if (parsed.family !== 6) {
      named.push(instance)
      continue
    }
    v6Indexes ??= new Map()
    const existing = v6Indexes.get(parsed.label)
    if (existing === undefined) v6Indexes.set(parsed.label, v6.hosts.length)
    addWeight(v6, existing ?? -1, ip, weight)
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

function addWeight(
  { hosts, weights }: WeightedAddresses,
  at: number,
  ip: string,
  weight: number,
): void {
  if (at >= 0) {
    weights[at] = (weights[at] ?? 0) + weight
    return
  }
  hosts.push(ip)
  weights.push(weight)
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
