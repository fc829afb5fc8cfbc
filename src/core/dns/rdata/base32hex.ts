const BASE32 = '0123456789abcdefghijklmnopqrstuv'

/** Encodes bytes as unpadded base32hex (RFC 4648 §7, RFC 5155 §3.3). */
export function encodeBase32Hex(octets: Uint8Array): string {
  let text = ''
  let bits = 0
  let buffer = 0
  for (const octet of octets) {
    buffer = ((buffer << 8) | octet) & 0xfff
    bits += 8
    for (; bits >= 5; bits -= 5) text += BASE32.charAt((buffer >> (bits - 5)) & 31)
  }
  return bits === 0 ? text : text + BASE32.charAt((buffer << (5 - bits)) & 31)
}

/** Decodes unpadded base32hex. Returns undefined if the text is not canonical. */
export function decodeBase32Hex(text: string): Uint8Array | undefined {
  const octets = new Uint8Array(Math.floor((text.length * 5) / 8))
  let bits = 0
  let buffer = 0
  let at = 0
  for (const character of text.toLowerCase()) {
    const value = BASE32.indexOf(character)
    if (value < 0) return undefined
    buffer = ((buffer << 5) | value) & 0xfff
    bits += 5
    if (bits < 8) continue
    bits -= 8
    octets[at++] = (buffer >> bits) & 0xff
  }
  const isCanonical = bits < 5 && (buffer & ((1 << bits) - 1)) === 0
  return isCanonical ? octets : undefined
}
