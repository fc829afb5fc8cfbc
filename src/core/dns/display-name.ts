/**
 * The DNS names that Cairn offers to users. They are host names (RFC 1123 §2.1), unlike the
 * canonical names, because Java's `URI` finds no host in a name with an underscore. No label has
 * hyphens as its third and fourth characters, which IDNA2008 reserves (RFC 5891 §4.2.3.1), and for
 * which `dig` and `host` refuse a name.
 */
import type { ServiceRef } from '../registry/state.ts'
import {
  DEFAULT_APEX_OCTETS,
  fits,
  GROUP_LABEL,
  hashLabel,
  looksLikeHashLabel,
  makeAliases,
  readableNames,
  type LabelAliases,
} from './labels.ts'

/** With the zone and selectors, this stays below the labels in which a lookup resolves escapes. */
const LABELS_MAX = 30
const BUILT_IN: LabelAliases = makeAliases(new Map(), new Map(), true)

/**
 * Returns the DNS name to display for a service, without the zone. Prefers the shortest form
 * without `--XX` escapes, then the full `service.group.namespace` name, then the `h--…` hash label.
 * `aliases` are those in force, and `namespaceAlias` is the one to use for the service's namespace.
 */
export function displayName(
  ref: ServiceRef,
  aliases: LabelAliases = BUILT_IN,
  namespaceAlias?: string,
): string {
  const { short, group, full } = readableNames(ref, DEFAULT_APEX_OCTETS)
  const forms = [short, group, full].filter((labels) => labels !== undefined)
  const form = forms.find((labels) => labels.every((label) => !label.includes('--'))) ?? full
  if (form === undefined) return hashLabel(ref)
  const groupAt = form === full ? form.length - 2 : 1
  const labels = form.map((label, i) => {
    if (i < groupAt) return escapeUnderscores(label)
    if (i > groupAt) return namespaceAlias ?? spell(label, aliases.namespaces)
    return label === GROUP_LABEL ? 'default' : spell(label, aliases.groups)
  })
  // URL parsers read a label that begins with `xn--` as Punycode.
  const isMisread = labels.some((label) => label.startsWith('xn--') || looksLikeHashLabel(label))
  const shown = labels.map((label) => (label.startsWith('--', 2) ? escapeFirst(label) : label))
  const isUsable = !isMisread && shown.length <= LABELS_MAX && fits(shown, DEFAULT_APEX_OCTETS)
  return isUsable ? shown.join('.') : hashLabel(ref)
}

/**
 * Returns a service's displayed name as people would type it, with underscores in place of their
 * escapes. Returns undefined if it has none, or if the service's name needs other escapes too.
 */
export function withUnderscores({ name }: ServiceRef, displayed: string): string | undefined {
  const [first = '', ...rest] = displayed.split('.')
  const isPlain = /^[a-z\d]+(?:[-_][a-z\d]+)*$/i.test(name)
  return isPlain && first.includes('--5f') ? [name.toLowerCase(), ...rest].join('.') : undefined
}

/** Escapes the first character of a label that is also an alias of something else. */
function spell(label: string, aliases: ReadonlyMap<string, string>): string {
  const escaped = escapeUnderscores(label)
  const isShadowed = (aliases.get(escaped) ?? label) !== label
  return isShadowed ? escapeFirst(escaped) : escaped
}

function escapeFirst(label: string): string {
  return `x--${label.charCodeAt(0).toString(16)}${label.slice(1)}`
}

/** A leading `x` before an escape would be read as the guard of a leading hyphen. */
function escapeUnderscores(label: string): string {
  return label.replace(/^x_/, 'x--78_').replaceAll('_', '--5f')
}
