const DOT = 0x2e

/** The prefix of IPv4-mapped IPv6 addresses, `::ffff:0:0/96`. */
const MAPPED = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff)

/**
 * Returns true for a dotted quad. Leading zeros are rejected because some programs read "010" as
 * octal.
 */
export function isIPv4(text: string): boolean {
  return parseIPv4(text) !== undefined
}

/**
 * Parses an IPv4 address into an unsigned 32-bit number, or returns undefined. A manual scan,
 * because this is a hot path.
 */
export function parseIPv4(text: string): number | undefined {
  let value = 0
  let octet = -1
  let dots = 0
  for (let i = 0; i < text.length; i++) {
    const char = text.charCodeAt(i)
    if (char === DOT) {
      if (octet < 0 || ++dots > 3) return undefined
      value = value * 256 + octet
      octet = -1
    } else {
      // No digit may follow a leading zero.
      if (char < 0x30 || char > 0x39 || octet === 0) return undefined
      octet = (octet < 0 ? 0 : octet * 10) + char - 0x30
      if (octet > 255) return undefined
    }
  }
  return dots === 3 && octet >= 0 ? value * 256 + octet : undefined
}

/**
 * Parses an IPv6 literal (RFC 4291 §2.2) into 16 bytes, or returns undefined. Zone IDs are not
 * supported.
 */
export function parseIPv6(text: string): Uint8Array | undefined {
  const groups = splitIPv6(text)
  if (groups === undefined) return undefined
  const bytes = new Uint8Array(16)
  for (const [i, group] of groups.entries()) {
    bytes[2 * i] = group >> 8
    bytes[2 * i + 1] = group & 0xff
  }
  return bytes
}

/** Formats 16 bytes as canonical IPv6 text (RFC 5952), as the operating system does. */
export function formatIPv6(bytes: Uint8Array): string {
  const groups = Array.from(
    { length: 8 },
    (_, i) => ((bytes[2 * i] ?? 0) << 8) | (bytes[2 * i + 1] ?? 0),
  )
  if (hasPrefix(bytes, MAPPED, 96)) return `::ffff:${bytes.subarray(12, 16).join('.')}`
  const { from, count } = longestZeros(groups)
  // A single zero group is not shortened to "::" (RFC 5952 §4.2.2).
  if (count < 2) return formatGroups(groups)
  return `${formatGroups(groups.slice(0, from))}::${formatGroups(groups.slice(from + count))}`
}

/** Formats a 4-byte or 16-byte address canonically, and an IPv4-mapped address as IPv4. */
export function formatIpBytes(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join('.')
  return hasPrefix(bytes, MAPPED, 96) ? bytes.subarray(12).join('.') : formatIPv6(bytes)
}

/** Formats a 32-bit address as a dotted quad, such as `10.0.0.1`. */
export function formatIPv4(v4: number): string {
  return ipv4ToBytes(v4).join('.')
}

export function ipv4ToBytes(v4: number): Uint8Array {
  const bytes = new Uint8Array(4)
  for (let i = 0; i < 4; i++) bytes[i] = v4 >>> (24 - 8 * i)
  return bytes
}

/** Parses an IP literal into 4 or 16 bytes. Returns undefined if the text is not an IP address. */
export function parseIpBytes(text: string): Uint8Array | undefined {
  const v4 = parseIPv4(text)
  return v4 === undefined ? parseIPv6(text) : ipv4ToBytes(v4)
}

/** Returns true if the first `bits` bits of `address` equal those of `base`. */
export function hasPrefix(address: Uint8Array, base: Uint8Array, bits: number): boolean {
  const fullBytes = bits >> 3
  for (let i = 0; i < fullBytes; i++) if (address[i] !== base[i]) return false
  const rest = bits & 7
  return rest === 0 || ((address[fullBytes] ?? 0) ^ (base[fullBytes] ?? 0)) >> (8 - rest) === 0
}

/**
 * Returns the key that identifies a client by its IP address. For IPv4 and IPv4-mapped addresses,
 * the key is the IPv4 address. For IPv6 it is the /64 network, because one host may own a whole
 * /64. Other text is returned unchanged.
 */
export function clientNetworkOf(address: string): string {
  if (!address.includes(':')) return address
  const [withoutZone = ''] = address.split('%')
  const bytes = parseIPv6(withoutZone)
  if (bytes === undefined) return address
  if (hasPrefix(bytes, MAPPED, 96)) return formatIpBytes(bytes)
  return `${formatIPv6(bytes.fill(0, 8))}/64`
}

function formatGroups(groups: readonly number[]): string {
  return groups.map((group) => group.toString(16)).join(':')
}

/** Finds the longest run of zero groups. The first run wins a tie. */
function longestZeros(groups: readonly number[]): { from: number; count: number } {
  let longest = { from: 0, count: 0 }
  let count = 0
  for (const [i, group] of groups.entries()) {
    count = group === 0 ? count + 1 : 0
    if (count > longest.count) longest = { from: i + 1 - count, count }
  }
  return longest
}

function splitIPv6(text: string): number[] | undefined {
  if (!/^[0-9a-fA-F:.]{2,45}$/.test(text)) return undefined
  const halves = text.split('::')
  if (halves.length > 2) return undefined
  const head = parseGroups(halves[0] ?? '', halves.length === 1)
  const tail = halves.length === 2 ? parseGroups(halves[1] ?? '', true) : []
  if (head === undefined || tail === undefined) return undefined
  const missing = 8 - head.length - tail.length
  if (halves.length === 1) return missing === 0 ? head : undefined
  // "::" stands for at least one group of zeros.
  return missing >= 1 ? [...head, ...Array<number>(missing).fill(0), ...tail] : undefined
}

function parseGroups(text: string, mayEndInIPv4: boolean): number[] | undefined {
  if (text === '') return []
  const groups: number[] = []
  const parts = text.split(':')
  for (const [i, part] of parts.entries()) {
    if (part.includes('.')) {
      const v4 = mayEndInIPv4 && i === parts.length - 1 ? parseIPv4(part) : undefined
      if (v4 === undefined) return undefined
      groups.push(Math.floor(v4 / 65_536), v4 % 65_536)
    } else {
      if (!/^[0-9a-fA-F]{1,4}$/.test(part)) return undefined
      groups.push(Number.parseInt(part, 16))
    }
  }
  return groups
}
