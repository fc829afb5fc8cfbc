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

/** Returns a string's size in UTF-8 bytes. A lone surrogate counts as U+FFFD, which replaces it. */
export function utf8Length(text: string): number {
  // oxlint-disable-next-line no-restricted-globals
  return Buffer.byteLength(text)
}
