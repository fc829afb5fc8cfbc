import { decodeText } from '../../kernel/charsets.ts'

/** How the text of a query or form is decoded. */
export interface FormEncoding {
  /** The charsets to try, in order. */
  readonly charsets: readonly string[]
  /** True if each character of the input stands for one byte of the body. */
  readonly isBinary: boolean
}

export const UTF8_FORM: FormEncoding = { charsets: ['utf-8'], isBinary: false }

const LOSSY_UTF8 = new TextDecoder('utf-8', { ignoreBOM: true })
const encoder = new TextEncoder()

/**
 * Matches input that `decodeURIComponent` mishandles or throws on: `+` for a space, a stray `%`, or
 * a non-ASCII byte that may not be UTF-8. Decoding manually is cheaper than catching the error.
 */
const NEEDS_MANUAL_DECODE = /\+|%(?![0-7][0-9a-fA-F])/

/**
 * Decodes one query or form value. A stray `%` is kept, because Go 1.x clients send unencoded
 * forms. Bytes that are valid in none of the charsets become U+FFFD, unless `onInvalid` throws.
 */
export function decodeFormText(
  text: string,
  { charsets, isBinary }: FormEncoding = UTF8_FORM,
  onInvalid?: () => void,
): string {
  if (!isBinary && !NEEDS_MANUAL_DECODE.test(text)) {
    return text.includes('%') ? decodeURIComponent(text) : text
  }
  const bytes = unescapeBytes(isBinary ? bytesOfBinary(text) : encoder.encode(text))
  // A failed attempt throws, which is slow, so make one only if its outcome matters.
  const isChecked = onInvalid !== undefined || charsets.length > 1
  const decoded = isChecked ? decodeText(bytes, charsets) : undefined
  if (decoded === undefined) onInvalid?.()
  return decoded ?? LOSSY_UTF8.decode(bytes)
}

function bytesOfBinary(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length)
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i)
  return bytes
}

/** Unescapes in place, in one pass. A regular expression would recurse on megabytes of `%80`. */
function unescapeBytes(bytes: Uint8Array): Uint8Array {
  let to = 0
  for (let from = 0; from < bytes.length; from++) {
    const byte = bytes[from] ?? 0
    const escaped = byte === PERCENT ? escapedByte(bytes, from) : -1
    if (escaped >= 0) from += 2
    bytes[to++] = escaped >= 0 ? escaped : byte === PLUS ? SPACE : byte
  }
  return bytes.subarray(0, to)
}

const SPACE = 0x20
const PERCENT = 0x25
const PLUS = 0x2b

/** Returns the byte that the `%xx` at offset `at` encodes, or −1. */
function escapedByte(bytes: Uint8Array, at: number): number {
  const high = hexDigit(bytes[at + 1])
  const low = hexDigit(bytes[at + 2])
  return high < 0 || low < 0 ? -1 : high * 16 + low
}

function hexDigit(byte: number | undefined): number {
  if (byte === undefined) return -1
  if (byte >= 0x30 && byte <= 0x39) return byte - 0x30
  const lower = byte | 0x20
  return lower >= 0x61 && lower <= 0x66 ? lower - 0x61 + 10 : -1
}
