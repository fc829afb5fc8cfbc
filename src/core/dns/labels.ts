import { sha256 } from '../../kernel/hash.ts'
import { parseIPv4, parseIPv6 } from '../../kernel/ip.ts'
import { DEFAULT_GROUP, PUBLIC_NAMESPACE } from '../registry/ids.ts'
import type { ServiceRef } from '../registry/state.ts'
import { LABEL_MAX, lowerOctet } from './name.ts'

/**
 * Encodes service names as hostname-safe DNS labels, and maps a queried name back to its service.
 * Label lists in this file exclude the apex and selectors (`_all`, `_http._tcp`), are lower-case,
 * and use one character per octet. The number of labels alone determines the form:
 *
 * - `svc`: group DEFAULT_GROUP in the public namespace; or an IP address label, or a hash label
 * - `svc.grp`: public namespace
 * - `svc[.svc…].grp.ns`: full form, in which the service name may contain dots
 */

/** The service zone, unless `dns.zone` names others. */
export const DEFAULT_ZONE = 'nacos.'

export type LabelRole = 'service' | 'group' | 'namespace' | 'cluster'

/** A service, or an extra name in a service's group and namespace. */
type NamedRef = Omit<ServiceRef, 'name'> & { readonly name: string }

/** The canonical DNS names of one service, each as a list of labels below the apex. */
export interface ServiceNames {
  /**
   * The `service.group.namespace` form. Absent if a label or the whole name would be too long. The
   * service is then reachable only by `hash`, a label derived from a hash of its identity.
   */
  readonly full?: readonly string[]
  /** The two-label `service.group` form, for services in the public namespace. */
  readonly group?: readonly string[]
  /** The one-label form, for services of DEFAULT_GROUP in the public namespace. */
  readonly short?: readonly string[]
  readonly hash: readonly string[]
}

/**
 * Maps alias labels, such as `default`, to the canonical group or namespace label. Aliases are
 * compared literally, without decoding `--XX` escapes.
 */
export interface LabelAliases {
  readonly groups: ReadonlyMap<string, string>
  readonly namespaces: ReadonlyMap<string, string>
}

/**
 * Maximum wire length of a `service.group.namespace` name, including the zone apex. Leaves 64
 * octets for a query prefix such as `_http._tcp` or `_c-cluster`.
 */
export const FULL_NAME_MAX = 191

/** Wire length of the default apex, `nacos.`. */
export const DEFAULT_APEX_OCTETS = 7

export const GROUP_LABEL = 'default_group'
export const NAMESPACE_LABEL = 'public'

const DOT = 0x2e
const HYPHEN = 0x2d
const UNDERSCORE = 0x5f
/** Length of an IPv6 address label: eight groups of four hex digits, and seven hyphens. */
export const IPV6_LABEL_LENGTH = 39

/**
 * Matches name components that need no escaping, which is the common case. Excludes consecutive
 * hyphens and a hyphen at either end.
 */
const NO_ESCAPES_NEEDED = /^[a-z0-9][a-z0-9_]*(?:-[a-z0-9_]+)*$/i

const UTF8 = new TextEncoder()
const UTF8_STRICT = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

export function serviceNames(
  ref: ServiceRef,
  apexOctets: number = DEFAULT_APEX_OCTETS,
): ServiceNames {
  return { ...readableNames(ref, apexOctets), hash: [hashLabel(ref)] }
}

/** Returns a service's names except the hash name, which is expensive to compute. */
export function readableNames(ref: NamedRef, apexOctets: number): Omit<ServiceNames, 'hash'> {
  const group = encodeLabel(ref.group === '' ? DEFAULT_GROUP : ref.group, 'group')
  const namespace = encodeLabel(
    ref.namespace === '' ? PUBLIC_NAMESPACE : ref.namespace,
    'namespace',
  )
  const parts = encodeServiceLabels(ref.name)
  const full = [...parts, group, namespace]
  if (!fits(full, apexOctets)) return {}
  const label = (parts.length === 1 ? parts[0] : undefined) ?? encodeLabel(ref.name, 'service')
  if (namespace !== NAMESPACE_LABEL || label.length > LABEL_MAX) return { full }
  if (group !== GROUP_LABEL) return { full, group: [label, group] }
  return { full, group: [label, group], short: [label] }
}

/**
 * Encodes a service, group, namespace or cluster name as one DNS label, escaping dots and other
 * special octets as `--XX`. Two names get the same label only if they differ just in ASCII case.
 * The result may exceed the 63-octet label limit.
 */
export function encodeLabel(component: string, role: LabelRole): string {
  if (NO_ESCAPES_NEEDED.test(component)) {
    const label = component.toLowerCase()
    if (!isReservedFor(label, role)) return label
  }
  return encodeOctets(UTF8.encode(component), role)
}

/**
 * Encodes a service name as labels, split at its dots. Returns a single label if splitting would
 * produce an empty part.
 */
export function encodeServiceLabels(name: string): string[] {
  if (NO_ESCAPES_NEEDED.test(name)) return [encodeLabel(name, 'service')]
  // Dubbo's services have such names. Parts of a dotted name are never reserved.
  const parts = name.split('.')
  if (parts.every((part) => NO_ESCAPES_NEEDED.test(part))) {
    return parts.map((part) => part.toLowerCase())
  }
  return encodeServiceOctets(UTF8.encode(name))
}

/**
 * Decodes a label back to its name component. The octets are read as UTF-8, or as Latin-1 if they
 * are not valid UTF-8.
 */
export function decodeLabel(label: string): string {
  const octets = Uint8Array.from(decodeOctets(lowerAscii(label)))
  try {
    return UTF8_STRICT.decode(octets)
  } catch {
    return String.fromCharCode(...octets)
  }
}

/**
 * Returns the label for an IP address (`10-0-0-6`, or eight groups of four hex digits), or
 * undefined if the address is invalid.
 */
export function ipLabel(address: string): string | undefined {
  if (parseIPv4(address) !== undefined) return address.replaceAll('.', '-')
  const octets = parseIPv6(address)
  if (octets === undefined) return undefined
  return Array.from({ length: 8 }, (_, i) => hex(octets[2 * i]) + hex(octets[2 * i + 1])).join('-')
}

/**
 * Returns true if the label has the shape of an IP address label, valid or not. For example,
 * `999-0-0-1` is no address but still cannot name a service.
 */
export function looksLikeIpLabel(label: string): boolean {
  return (
    /^\d{1,3}-\d{1,3}-\d{1,3}-\d{1,3}$/.test(label) ||
    (label.length === IPV6_LABEL_LENGTH && /^(?:[0-9a-f]{4}-){7}[0-9a-f]{4}$/.test(label))
  )
}

/**
 * Returns a service's fallback DNS label, which works even if its regular name is too long or
 * collides with a name that differs only in case. The label is `h--` followed by 130 bits of a
 * SHA-256 hash in base32hex (RFC 4648 §7). The hash covers the case-sensitive namespace, group and
 * name.
 */
export function hashLabel(ref: NamedRef): string {
  const digest = sha256(
    `${ref.namespace || PUBLIC_NAMESPACE}\0${ref.group || DEFAULT_GROUP}\0${ref.name}`,
  )
  let label = 'h--'
  for (let bit = 0; bit < 130; bit += 5) {
    const at = bit >> 3
    const bits = ((digest[at] ?? 0) << 8) | (digest[at + 1] ?? 0)
    label += ((bits >> (11 - (bit & 7))) & 31).toString(32)
  }
  return label
}

export function looksLikeHashLabel(label: string): boolean {
  return /^h--[0-9a-v]{26}$/.test(label)
}

/** Returns true for `ns1` … `nsN`, the labels reserved for the zone's name servers. */
export function looksLikeNameServerLabel(label: string): boolean {
  return /^ns\d+$/.test(label)
}

/**
 * Builds the tables of label aliases. `groups` maps each configured alias to a group name, and
 * `namespaces` maps each to a namespace ID. Adds the alias `default` for DEFAULT_GROUP. Also adds
 * `ns` for the public namespace, unless `isNsTaken` indicates that a namespace has the ID `ns`.
 */
export function makeAliases(
  groups: ReadonlyMap<string, string>,
  namespaces: ReadonlyMap<string, string>,
  isNsTaken: boolean,
): LabelAliases {
  const byGroup = new Map([['default', GROUP_LABEL]])
  const byNamespace = new Map(isNsTaken ? [] : [['ns', NAMESPACE_LABEL]])
  for (const [label, name] of groups) {
    byGroup.set(lowerAscii(label), encodeLabel(name || DEFAULT_GROUP, 'group'))
  }
  for (const [label, id] of namespaces) {
    byNamespace.set(lowerAscii(label), encodeLabel(id || PUBLIC_NAMESPACE, 'namespace'))
  }
  return { groups: byGroup, namespaces: byNamespace }
}

const DEFAULT_ALIASES: LabelAliases = makeAliases(new Map(), new Map(), false)

/**
 * Converts a queried service name, which may be a short form or use aliases, to the canonical
 * `service.group.namespace` labels. An IP, hash or name server label is returned unchanged. Returns
 * undefined if the labels cannot name a service.
 */
export function canonicalLabels(
  labels: readonly string[],
  aliases: LabelAliases = DEFAULT_ALIASES,
): readonly string[] | undefined {
  const first = labels[0]
  if (first === undefined || labels.some((label) => label.startsWith('_'))) return undefined
  if (labels.length === 1 && isReservedLabel(first)) return [first]
  const [services, group, namespace] = splitForm(labels)
  const canonical = [
    ...encodeServiceOctets(joinDecoded(services)),
    group === undefined ? GROUP_LABEL : canonicalLabel(group, 'group', aliases.groups),
    namespace === undefined
      ? NAMESPACE_LABEL
      : canonicalLabel(namespace, 'namespace', aliases.namespaces),
  ]
  return canonical.every((label) => label.length <= LABEL_MAX) ? canonical : undefined
}

/**
 * Returns the canonical forms that the queried labels could have as a parent domain of service
 * names (an empty non-terminal). A single label may be a namespace or a group. Several labels mean
 * `group.namespace`, optionally preceded by the last parts of a dotted service name.
 */
export function ancestorLabels(
  labels: readonly string[],
  aliases: LabelAliases = DEFAULT_ALIASES,
): readonly (readonly string[])[] {
  const last = labels.at(-1)
  if (last === undefined || labels.some((label) => label.startsWith('_'))) return []
  const namespace = canonicalLabel(last, 'namespace', aliases.namespaces)
  const groupLabel = labels.at(-2)
  if (groupLabel === undefined)
    return [[namespace], [canonicalLabel(last, 'group', aliases.groups)]]
  const group = canonicalLabel(groupLabel, 'group', aliases.groups)
  const service = joinDecoded(labels.slice(0, -2))
  const parts = service.length === 0 ? [] : splitAtDots(service)
  // Part of a dotted name never appears alone, so it cannot be confused with an IP or hash label.
  return [[...parts.map((part) => encodeOctets(part)), group, namespace]]
}

function splitForm(
  labels: readonly string[],
): [services: readonly string[], group: string | undefined, namespace: string | undefined] {
  if (labels.length <= 2) return [labels.slice(0, 1), labels[1], undefined]
  return [labels.slice(0, -2), labels.at(-2), labels.at(-1)]
}

function canonicalLabel(
  label: string,
  role: 'group' | 'namespace',
  aliases: ReadonlyMap<string, string>,
): string {
  return aliases.get(label) ?? encodeOctets(Uint8Array.from(decodeOctets(label)), role)
}

function joinDecoded(labels: readonly string[]): Uint8Array {
  const octets: number[] = []
  for (const [i, label] of labels.entries()) {
    if (i > 0) octets.push(DOT)
    octets.push(...decodeOctets(label))
  }
  return Uint8Array.from(octets)
}

function encodeServiceOctets(octets: Uint8Array): string[] {
  const parts = splitAtDots(octets)
  if (parts.length === 1) return [encodeOctets(octets, 'service')]
  return parts.map((part) => encodeOctets(part))
}

/** Splits a name at its dots. Returns the unsplit name if any part would be empty. */
function splitAtDots(octets: Uint8Array): Uint8Array[] {
  const parts: Uint8Array[] = []
  let start = 0
  for (let i = 0; i <= octets.length; i++) {
    if (i < octets.length && octets[i] !== DOT) continue
    if (i === start) return [octets]
    parts.push(octets.subarray(start, i))
    start = i + 1
  }
  return parts
}

function encodeOctets(octets: Uint8Array, role?: LabelRole): string {
  const lower = octets.map(lowerOctet)
  let label = ''
  for (let i = 0; i < lower.length; i++)
    label += isLiteralAt(lower, i) ? toChar(lower[i]) : escapeOctet(lower[i])
  // Escape a leading `x` before an escape, or it would be decoded as the prefix that guards a
  // leading hyphen.
  if (label.startsWith('x') && isEscape(label, 1)) label = `--78${label.slice(1)}`
  if (label.startsWith('-')) label = `x${label}`
  // A reserved label always ends in an unescaped octet, so escaping that octet disambiguates it.
  return isReservedFor(label, role)
    ? label.slice(0, -1) + escapeOctet(label.charCodeAt(label.length - 1))
    : label
}

function isReservedFor(label: string, role: LabelRole | undefined): boolean {
  return role === 'group' ? label === 'default' : role === 'service' && isReservedLabel(label)
}

export function isReservedLabel(label: string): boolean {
  return looksLikeIpLabel(label) || looksLikeHashLabel(label) || looksLikeNameServerLabel(label)
}

function isLiteralAt(octets: Uint8Array, i: number): boolean {
  const octet = octets[i]
  if (octet === UNDERSCORE) return i > 0
  if (octet !== HYPHEN) return isLetterOrDigit(octet)
  if (i === 0 || i === octets.length - 1) return false
  return !(octets[i + 1] === HYPHEN && isHexDigit(octets[i + 2]) && isHexDigit(octets[i + 3]))
}

function decodeOctets(label: string): number[] {
  const octets: number[] = []
  for (let i = label.startsWith('x') && isEscape(label, 1) ? 1 : 0; i < label.length;) {
    const isEscaped = isEscape(label, i)
    octets.push(isEscaped ? Number.parseInt(label.slice(i + 2, i + 4), 16) : label.charCodeAt(i))
    i += isEscaped ? 4 : 1
  }
  return octets
}

function isEscape(label: string, at: number): boolean {
  return (
    label.charCodeAt(at) === HYPHEN &&
    label.charCodeAt(at + 1) === HYPHEN &&
    isHexDigit(label.charCodeAt(at + 2)) &&
    isHexDigit(label.charCodeAt(at + 3))
  )
}

export function fits(labels: readonly string[], apexOctets: number): boolean {
  let octets = apexOctets
  for (const label of labels) {
    if (label.length > LABEL_MAX) return false
    octets += 1 + label.length
  }
  return octets <= FULL_NAME_MAX
}

function isLetterOrDigit(octet: number | undefined): boolean {
  if (octet === undefined) return false
  return (octet >= 0x61 && octet <= 0x7a) || (octet >= 0x30 && octet <= 0x39)
}

function isHexDigit(octet: number | undefined): boolean {
  return isLetterOrDigit(octet) && (octet ?? 0) <= 0x66
}

function escapeOctet(octet: number | undefined): string {
  return `--${hex(octet)}`
}

function toChar(octet: number | undefined): string {
  return String.fromCharCode(octet ?? 0)
}

/** Lower-cases ASCII letters only. `toLowerCase` would also change non-ASCII octets. */
export function lowerAscii(label: string): string {
  return label.replace(/[A-Z]+/g, (letters) => letters.toLowerCase())
}

function hex(octet: number | undefined): string {
  return (octet ?? 0).toString(16).padStart(2, '0')
}
