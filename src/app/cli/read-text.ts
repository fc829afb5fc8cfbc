import { isUtf8 } from 'node:buffer'
import { closeSync, openSync, readSync } from 'node:fs'
import { decodeUnicode, decodeZoneText } from '../../adapters/dns/zone-text.ts'
import { errorMessage, systemErrorCode } from '../../kernel/errors.ts'
import type { SettingsError } from '../settings/toml.ts'

/** The first bytes of the binary files in which a BIND secondary saves its zones. */
const RAW_ZONE = Uint8Array.of(0, 0, 0, 2)

export function describeReadError(error: unknown): string {
  return systemErrorCode(error) === 'ENOENT'
    ? 'no such file'
    : `cannot be read: ${errorMessage(error)}`
}

/**
 * Reads a file in UTF-8, or in UTF-16 with a byte order mark. Returns its text without that mark,
 * and with `\n` as the line ending. With `escapesOthers`, the non-ASCII bytes of another encoding
 * become `\DDD`, as in a zone file.
 */
export function readText(
  path: string,
  mebibytesMax: number,
  escapesOthers = false,
): string | SettingsError {
  let bytes: Buffer | undefined
  try {
    bytes = readUpTo(path, mebibytesMax * 2 ** 20)
  } catch (error) {
    return { where: path, what: describeReadError(error) }
  }
  if (bytes === undefined) return { where: path, what: `larger than ${mebibytesMax} MiB` }
  if (escapesOthers && bytes.subarray(0, RAW_ZONE.length).equals(RAW_ZONE)) {
    return {
      where: path,
      what: "this is BIND's raw format; convert it: named-compilezone -f raw -j -o - ZONE FILE",
    }
  }
  const decoded = escapesOthers ? decodeZoneText(bytes) : decodeUnicode(bytes)
  const text = decoded.replaceAll(/\r\n?/g, '\n')
  // The decoder turns invalid bytes into U+FFFD. UTF-16 without a byte order mark shows as NULs.
  const invalidAt = text.search(isUtf8(bytes) ? /\0/ : /[\0\uFFFD]/)
  if (invalidAt < 0) return text
  const lines = text.slice(0, invalidAt).split('\n')
  const where = `${path}:${lines.length}:${(lines.at(-1)?.length ?? 0) + 1}`
  return { where, what: 'not valid UTF-8; save the file as UTF-8' }
}

/** Reads a file, pipe or device. Returns undefined as soon as it exceeds `bytesMax`. */
function readUpTo(path: string, bytesMax: number): Buffer | undefined {
  const fd = openSync(path, 'r')
  try {
    const buffer = Buffer.allocUnsafe(65_536)
    const chunks: Buffer[] = []
    for (let size = 0; size <= bytesMax;) {
      const length = readSync(fd, buffer)
      if (length === 0) return Buffer.concat(chunks)
      chunks.push(Buffer.from(buffer.subarray(0, length)))
      size += length
    }
    return undefined
  } finally {
    closeSync(fd)
  }
}
