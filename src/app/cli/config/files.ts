import { isUtf8 } from 'node:buffer'
import { chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { CairnError, systemErrorCode, invalid, type ErrorCode } from '../../../kernel/errors.ts'

// Reads and writes files named on the command line, with readable error messages.

const REASONS: Readonly<Record<string, readonly [ErrorCode, string]>> = {
  ENOENT: ['not_found', 'no such file'],
  ENOTDIR: ['not_found', 'no such file'],
  EISDIR: ['invalid_argument', 'is a directory'],
  ELOOP: ['invalid_argument', 'too many levels of symbolic links'],
  ENAMETOOLONG: ['invalid_argument', 'the name is too long'],
  EROFS: ['permission_denied', 'read-only file system'],
  EACCES: ['permission_denied', 'permission denied'],
  ENOSPC: ['invalid_argument', 'no space left on device'],
  EDQUOT: ['invalid_argument', 'disk quota exceeded'],
  EPERM: ['permission_denied', 'operation not permitted'],
}

/** Reads a file, or standard input if `file` is `-`. */
export function readBytes(file: string): Uint8Array<ArrayBuffer> {
  return withFileErrors(file, () => new Uint8Array(readFileSync(file === '-' ? 0 : file)))
}

/** Reads a file as UTF-8. Throws on invalid bytes, which would otherwise be replaced silently. */
export function readUtf8File(file: string): string {
  const bytes = readBytes(file)
  // In UTF-16 without a byte order mark, one of the first two bytes is zero.
  const isText = isUtf8(bytes) && !bytes.subarray(0, 2).includes(0)
  if (isText) return Buffer.from(bytes.buffer).toString()
  const encoding = bytes.includes(0) ? 'UTF-16' : 'GBK'
  const advice = `convert it first, for example with \`iconv -f ${encoding} -t UTF-8\``
  throw invalid(`${file}: not valid UTF-8: ${advice}`)
}

/** Writes a file that only its owner may read, also if it replaces one with a wider mode. */
export function writePrivateFile(file: string, bytes: Uint8Array): void {
  withFileErrors(file, () => {
    // A device such as /dev/stdout keeps its mode.
    if (statSync(file, { throwIfNoEntry: false })?.isFile() === true) chmodSync(file, 0o600)
    writeFileSync(file, bytes, { mode: 0o600 })
  })
}

/** Runs `work`, and names the file in the usual system errors. */
export function withFileErrors<T>(file: string, work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw toFileError(file, error)
  }
}

/** Returns an error that names the file, or `error` itself if it is no usual system error. */
export function toFileError(file: string, error: unknown): unknown {
  const [kind, reason] = REASONS[systemErrorCode(error)] ?? []
  return kind === undefined ? error : new CairnError(kind, `${file}: ${reason}`, { cause: error })
}
