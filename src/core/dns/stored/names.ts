/**
 * Stored records name their owner as text: lower-case presentation format with a final dot. The
 * text is the key in the store and in memory, so each name has exactly one spelling.
 */
import { invalid } from '../../../kernel/errors.ts'
import { parseIpBytes } from '../../../kernel/ip.ts'
import { reverseName } from '../compile/reverse-name.ts'
import { formatName, lowerName, parseName } from '../name.ts'
import { shorten } from '../rdata/token-reader.ts'

const FIRST_LABEL = /^(?:[^.\\]|\\.)+\./
const TYPED_NAME = /^(?:[\w*/.-]|\\[ -~])+$/

export function toNameText(wire: Uint8Array): string {
  return formatName(lowerName(wire))
}

/** Parses an absolute name that a user has typed, with or without its final dot. */
export function parseRecordName(text: string): string {
  if (!TYPED_NAME.test(text)) {
    const advice = /\P{ASCII}/u.test(text)
      ? 'write it in its ASCII form, which starts with xn--'
      : 'use letters, digits, hyphens, underscores and dots'
    const message = `"${shorten(text)}" is not a DNS name: ${advice}`
    throw invalid(message, { reason: 'bad_dns_name', values: [shorten(text)] })
  }
  if (parseIpBytes(text) !== undefined) throw invalid(`${text} is an address, not a name`)
  return checkOwnerName(toNameText(parseName(text)))
}

/** Returns the name if it may own stored records, and throws otherwise. */
export function checkOwnerName(name: string): string {
  if (name === '.' || name === '*.') throw invalid(`"${name[0]}" would take every name`)
  if (name.includes('*', isWildcard(name) ? 1 : 0)) {
    throw invalid(`${name}: a * must be the whole first label, as in *.apps.example.com`)
  }
  return name
}

export function parseZoneName(text: string): string {
  const name = parseRecordName(text)
  if (isWildcard(name)) throw invalid(`a zone cannot be a wildcard, got ${name}`)
  return name
}

export function isWildcard(name: string): boolean {
  return name.startsWith('*.')
}

/** Returns the name without its first label. Returns undefined for a name of one label. */
export function parentOf(name: string): string | undefined {
  const dot = name.indexOf('.')
  const mayBeEscaped = name[dot - 1] === '\\'
  const parent = mayBeEscaped ? name.replace(FIRST_LABEL, '') : name.slice(dot + 1)
  return parent === '' || parent === name ? undefined : parent
}

/** Returns the name and its ancestors without the root, longest first. */
export function listSuffixes(name: string): readonly string[] {
  const suffixes: string[] = []
  for (let at: string | undefined = name; at !== undefined && at !== '.'; at = parentOf(at)) {
    suffixes.push(at)
  }
  return suffixes
}

/** Returns the name of the PTR record for the value of an A or AAAA record. */
export function reverseNameOf(address: string): string {
  const octets = parseIpBytes(address)
  if (octets === undefined) throw invalid(`${shorten(address)} is not an address`)
  if (octets.length > 4) return formatName(reverseName(octets))
  return [octets[3], octets[2], octets[1], octets[0], 'in-addr.arpa.'].join('.')
}

/** Returns the first label of a name as a name of its own. */
export function shortNameOf(name: string): string {
  return name.slice(0, name.length - (parentOf(name)?.length ?? 0))
}
