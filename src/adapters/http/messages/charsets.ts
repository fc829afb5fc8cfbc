import type { IncomingHttpHeaders } from 'node:http'

const UTF8_ONLY: readonly string[] = ['utf-8']

/** Returns the standard name of the charset that a Content-Type declares, if it is supported. */
export function declaredCharset(type: string): string | undefined {
  return standardName(/charset\s*=\s*"?([\w.:-]{1,40})/i.exec(type)?.[1])
}

function standardName(label: string | undefined): string | undefined {
  if (label === undefined) return undefined
  if (/^utf-?8$/i.test(label)) return 'utf-8'
  try {
    return new TextDecoder(label).encoding
  } catch {
    return undefined
  }
}

/**
 * Returns the charsets in which a body may be encoded, the most likely first. `isAscii` is true if
 * the body has non-ASCII text only in percent-escapes.
 */
export function candidateCharsets(
  headers: IncomingHttpHeaders,
  isAscii: boolean,
  declared: string | undefined = declaredCharset(headers['content-type'] ?? ''),
): readonly string[] {
  // Java HTTP libraries declare ISO-8859-1 by default, also for forms that are escaped as UTF-8.
  if (declared === 'windows-1252') return ['utf-8', declared]
  // The npm package nacos-config up to 2.6.1 declares GBK, but escapes its forms as UTF-8.
  if (declared === 'gbk' && String(headers['client-version']).startsWith('nodejs-diamond-client')) {
    return ['utf-8', declared]
  }
  // A UTF-16 body is converted as a whole, so this one is mislabelled.
  if (declared !== undefined && !declared.startsWith('utf-')) return [declared, 'utf-8']
  const accepted = acceptedCharset(headers)
  if (accepted === undefined) return UTF8_ONLY
  return isAscii && accepted.startsWith('gb') ? [accepted, 'utf-8'] : ['utf-8', accepted]
}

/**
 * Returns the charset in `Accept-Charset`, unless it is Unicode. Nacos' Java clients always declare
 * UTF-8, and name the charset of their form only there. A list, as browsers send, is ignored.
 */
export function acceptedCharset(headers: IncomingHttpHeaders): string | undefined {
  const label = headers['accept-charset']
  const charset =
    typeof label === 'string' && !label.includes(',') ? standardName(label) : undefined
  return charset?.startsWith('utf-') === true ? undefined : charset
}

/**
 * Returns the byte order of UTF-16 text with a byte order mark or a declared charset. Windows
 * PowerShell saves files as UTF-16 with a mark, and `Invoke-RestMethod -InFile` sends their bytes
 * without declaring a charset.
 */
export function utf16CharsetOf(bytes: Buffer, declared: string | undefined): string | undefined {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le'
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be'
  // Forms and JSON contain ASCII characters, which have a zero byte in UTF-16.
  if (declared?.startsWith('utf-16') !== true || !bytes.includes(0)) return undefined
  return bytes[0] === 0 ? 'utf-16be' : declared
}
