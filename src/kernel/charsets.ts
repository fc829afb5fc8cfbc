/** Decoders by charset. Callers pass standard names, of which there are about forty. */
const decoders = new Map<string, InstanceType<typeof TextDecoder>>()

/**
 * Decodes bytes in the first of `charsets` in which they are valid, and keeps a byte order mark.
 * Returns undefined if they are valid in none.
 */
export function decodeText(bytes: Uint8Array, charsets: readonly string[]): string | undefined {
  for (const charset of charsets) {
    const decoder =
      decoders.get(charset) ?? new TextDecoder(charset, { fatal: true, ignoreBOM: true })
    decoders.set(charset, decoder)
    try {
      return decoder.decode(bytes)
    } catch {
      // A decoder that failed may keep the rest of its input.
      decoders.delete(charset)
    }
  }
  return undefined
}

/** Length up to which a loop is faster than encoding. */
const LOOP_LENGTH_MAX = 1_024

/** Returns a string's size in UTF-8 bytes. A lone surrogate counts as U+FFFD, which replaces it. */
export function utf8Length(text: string): number {
  if (text.length > LOOP_LENGTH_MAX) return new TextEncoder().encode(text).length
  let bytes = text.length
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    if (unit < 0x80) continue
    bytes += unit < 0x800 ? 1 : 2
    // The second half of a pair is already counted.
    if (unit >= 0xd800 && (text.codePointAt(i) ?? 0) > 0xffff) i++
  }
  return bytes
}
