import { isUtf8 } from 'node:buffer'
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'
import { CairnError } from '../../kernel/errors.ts'

/** Maximum size of a zone file, far above any hand-maintained zone. */
export const FILE_BYTES_MAX: number = 256 * 1024 * 1024

/** Decodes UTF-8, or UTF-16 with a byte order mark. Invalid bytes become U+FFFD. */
export function decodeUnicode(bytes: Uint8Array): string {
  return new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8').decode(bytes)
}

/**
 * Decodes a zone file. For encodings other than UTF-8 and UTF-16, such as Latin-1, non-ASCII bytes
 * are preserved as `\DDD` escapes.
 */
export function decodeZoneText(bytes: Buffer): string {
  // PowerShell writes UTF-16 by default.
  if (isUtf8(bytes) || getBOMEncoding(bytes)?.startsWith('utf-16')) return decodeUnicode(bytes)
  const beyondAscii = bytes.reduce((count, byte) => count + (byte >> 7), 0)
  if (bytes.length + 3 * beyondAscii > FILE_BYTES_MAX) {
    throw new CairnError(
      'too_large',
      'the file is too large once its non-UTF-8 bytes are escaped: convert it to UTF-8',
    )
  }
  return bytes
    .toString('latin1')
    .replace(/\\?([\x80-\xff])|\\[^]/g, (match, character?: string) =>
      character === undefined ? match : `\\${character.charCodeAt(0)}`,
    )
}
