import { invalid, type CairnError } from '../../kernel/errors.ts'

/**
 * Domain name helpers. A name is held in uncompressed wire format (RFC 1035 §3.1): length-prefixed
 * labels ending in the root's zero octet. All functions except `parseName` assume well-formed
 * input, as produced by the packet parser or `parseName`.
 */

/** Maximum length of a label in octets (RFC 1035 §2.3.4). */
export const LABEL_MAX = 63
/** Maximum wire length of a domain name, including length octets and the root (RFC 1035 §2.3.4). */
export const DOMAIN_NAME_MAX = 255
/** The arguments of a call must fit on the stack. */
const ARGUMENTS_MAX = 8_192

export const ROOT: Uint8Array = new Uint8Array(1)

/** Flag bit that `unescapeText` sets on an octet written as `\X` or `\DDD`. */
const ESCAPED = 0x100

const PLAIN_NAME = /^(?:[a-z\d_*-]{1,63}\.)+$/
const DOT = 0x2e
const BACKSLASH = 0x5c
const UTF8 = new TextEncoder()

/**
 * Parses a name in presentation format to wire format, preserving case. A name without a trailing
 * dot is relative to `origin`, and `@` is the origin itself. Non-ASCII characters are encoded as
 * UTF-8.
 */
export function parseName(text: string, origin: Uint8Array = ROOT): Uint8Array {
  if (isPlainName(text)) return parsePlainName(text)
  if (text === '@') return origin
  if (text === '.') return ROOT
  if (text === '') throw badName(text, 'is empty')
  // An octet takes at most four characters (\DDD).
  if (text.length > 4 * DOMAIN_NAME_MAX)
    throw badName(text, `is longer than ${DOMAIN_NAME_MAX} bytes`)
  const octets = unescapeText(text)
  const isAbsolute = octets.at(-1) === DOT
  const prefixLength = isAbsolute ? octets.length : octets.length + 1
  const tail = isAbsolute ? ROOT : origin
  if (prefixLength + tail.length > DOMAIN_NAME_MAX)
    throw badName(text, `is longer than ${DOMAIN_NAME_MAX} bytes`)
  const wire = new Uint8Array(prefixLength + tail.length)
  writeLabels(wire, octets, isAbsolute ? prefixLength - 1 : octets.length, text)
  wire.set(tail, prefixLength)
  return wire
}

/** Returns true for a valid absolute name in lower case that needs no escapes. */
export function isPlainName(text: string): boolean {
  return text.length < DOMAIN_NAME_MAX && PLAIN_NAME.test(text)
}

/** Each character moves one place to the right, and each dot becomes the next label's length. */
function parsePlainName(text: string): Uint8Array {
  const wire = new Uint8Array(text.length + 1)
  let lengthAt = 0
  for (let i = 0; i < text.length; i++) {
    const char = text.charCodeAt(i)
    if (char === DOT) {
      wire[lengthAt] = i - lengthAt
      lengthAt = i + 1
    } else wire[i + 1] = char
  }
  return wire
}

/**
 * Formats a wire name in presentation format, always with a trailing dot. Round-trips through
 * `parseName`.
 */
export function formatName(wire: Uint8Array): string {
  if (wire.length <= 1) return '.'
  let text = ''
  for (let at = 0; (wire[at] ?? 0) > 0;) {
    const end = at + 1 + (wire[at] ?? 0)
    for (let i = at + 1; i < end; i++) text += ESCAPES[wire[i] ?? 0] ?? ''
    text += '.'
    at = end
  }
  return text
}

/**
 * Returns a copy of a wire name with ASCII letters lower-cased. Other octets are unchanged (RFC
 * 4343).
 */
export function lowerName(wire: Uint8Array): Uint8Array {
  const lower = new Uint8Array(wire.length)
  // A length octet is at most 63, so it is never mistaken for a letter.
  for (let i = 0; i < wire.length; i++) lower[i] = lowerOctet(wire[i] ?? 0)
  return lower
}

/** Returns a case-insensitive Map key for a wire name, with one character per octet. */
export function nameKey(wire: Uint8Array): string {
  let key = ''
  for (let i = 0; i < wire.length; i++) key += String.fromCharCode(lowerOctet(wire[i] ?? 0))
  return key
}

/** Returns the name without its first label, or undefined for the root. */
export function parentName(wire: Uint8Array): Uint8Array | undefined {
  const length = wire[0] ?? 0
  return length === 0 ? undefined : wire.subarray(1 + length)
}

/** Returns true if `child` equals `parent` or is below it, ignoring case. */
export function isSubdomain(child: Uint8Array, parent: Uint8Array): boolean {
  let at = 0
  while (child.length - at > parent.length) at += 1 + (child[at] ?? 0)
  if (child.length - at !== parent.length) return false
  for (let i = 0; i < parent.length; i++) {
    if (lowerOctet(child[at + i] ?? 0) !== lowerOctet(parent[i] ?? 0)) return false
  }
  return true
}

export function sameName(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && isSubdomain(a, b)
}

/** Concatenates two wire names. Throws if the result is too long. */
export function concatNames(head: Uint8Array, tail: Uint8Array): Uint8Array {
  const prefixLength = head.length - 1
  if (prefixLength + tail.length > DOMAIN_NAME_MAX) {
    throw badName(
      formatName(head),
      `with ${formatName(tail)} is longer than ${DOMAIN_NAME_MAX} bytes`,
    )
  }
  return Uint8Array.of(...head.subarray(0, prefixLength), ...tail)
}

/** Prepends raw labels (one character per octet, no unescaping) to the wire name `tail`. */
export function prefixName(labels: readonly string[], tail: Uint8Array): Uint8Array {
  let prefixLength = 0
  for (const label of labels) prefixLength += 1 + label.length
  if (prefixLength + tail.length > DOMAIN_NAME_MAX) {
    throw badName(
      labels.join('.'),
      `with ${formatName(tail)} is longer than ${DOMAIN_NAME_MAX} bytes`,
    )
  }
  const wire = new Uint8Array(prefixLength + tail.length)
  let at = 0
  for (const label of labels) {
    checkLabel(label.length, label)
    wire[at++] = label.length
    for (let i = 0; i < label.length; i++) wire[at++] = label.charCodeAt(i)
  }
  wire.set(tail, prefixLength)
  return wire
}

/**
 * Converts presentation text to octets, resolving `\X` and `\DDD` escapes (RFC 1035 §5.1). Escaped
 * octets carry the `ESCAPED` flag, because an escaped dot does not end a label.
 */
export function unescapeText(text: string): number[] {
  const raw = UTF8.encode(text)
  const octets: number[] = []
  for (let i = 0; i < raw.length; i++) {
    const octet = raw[i] ?? 0
    if (octet !== BACKSLASH) {
      octets.push(octet)
      continue
    }
    if (!isDigit(raw[i + 1])) {
      octets.push(ESCAPED | escapedCharacter(raw[++i], text))
      continue
    }
    octets.push(ESCAPED | decimalOctet(raw, i + 1, text))
    i += 3
  }
  return octets
}

/** Decodes bytes as Latin-1. Spreading them into the call would be several times slower. */
export function latin1(octets: Uint8Array): string {
  // One call makes a flat string, which takes less memory and hashes faster than a concatenation.
  if (octets.length <= ARGUMENTS_MAX) return Reflect.apply(String.fromCharCode, undefined, octets)
  return latin1(octets.subarray(0, ARGUMENTS_MAX)) + latin1(octets.subarray(ARGUMENTS_MAX))
}

/**
 * Converts the dot-separated name in `octets[0, end)` to length-prefixed labels at the start of
 * `wire`. The range must not include a trailing dot.
 */
function writeLabels(wire: Uint8Array, octets: readonly number[], end: number, text: string): void {
  let lengthAt = 0
  for (let i = 0; i <= end; i++) {
    const octet = i === end ? DOT : (octets[i] ?? 0)
    if (octet !== DOT) {
      wire[i + 1] = octet & 0xff
      continue
    }
    checkLabel(i - lengthAt, text)
    wire[lengthAt] = i - lengthAt
    lengthAt = i + 1
  }
}

function checkLabel(length: number, text: string): void {
  if (length === 0) throw badName(text, 'has an empty label')
  if (length > LABEL_MAX) throw badName(text, `has a label longer than ${LABEL_MAX} bytes`)
}

function escapedCharacter(octet: number | undefined, text: string): number {
  if (octet === undefined) throw badName(text, 'ends in a backslash')
  return octet
}

function decimalOctet(raw: Uint8Array, at: number, text: string): number {
  let value = 0
  for (let i = at; i < at + 3; i++) {
    if (!isDigit(raw[i])) throw badName(text, 'has a \\DDD escape of fewer than three digits')
    value = value * 10 + ((raw[i] ?? 0) - 0x30)
  }
  if (value > 255) throw badName(text, 'has a \\DDD escape above 255')
  return value
}

function isDigit(octet: number | undefined): boolean {
  return octet !== undefined && octet >= 0x30 && octet <= 0x39
}

export function lowerOctet(octet: number): number {
  return octet >= 0x41 && octet <= 0x5a ? octet | 0x20 : octet
}

/** Converts a range of octets to lower case, in place. */
export function lowerOctets(bytes: Uint8Array, from: number, end: number): void {
  for (let at = from; at < end; at++) bytes[at] = lowerOctet(bytes[at] ?? 0)
}

function badName(text: string, reason: string): CairnError {
  // The text is untrusted input, so limit how much of it the error repeats.
  const excerpt = text.length > 80 ? `${text.slice(0, 80)}…` : text
  return invalid(`name "${excerpt}" ${reason}`)
}

/**
 * Presentation format of each octet value in a name: `\X` for special characters, `\DDD` for
 * non-printable ones.
 */
const ESCAPES: readonly string[] = Array.from({ length: 256 }, (_, octet) => {
  if (octet <= 0x20 || octet >= 0x7f) return `\\${String(octet).padStart(3, '0')}`
  const character = String.fromCharCode(octet)
  return '.;\\()@$"'.includes(character) ? `\\${character}` : character
})
