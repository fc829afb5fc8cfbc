import {
  closeSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  type Stats,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { CairnError, systemErrorCode, invalid, type ErrorCode } from '../../../kernel/errors.ts'

// Reads and writes files named on the command line, with readable error messages.

const REASONS: Readonly<Record<string, readonly [ErrorCode, string]>> = {
  ENOENT: ['not_found', 'no such file'],
  ENOTDIR: ['not_found', 'no such file'],
  EISDIR: ['invalid_argument', 'is a directory'],
  EACCES: ['permission_denied', 'permission denied'],
  EPERM: ['permission_denied', 'operation not permitted'],
}

/** Reads a file, or standard input if `file` is `-`. */
export function readBytes(file: string): Uint8Array<ArrayBuffer> {
  return withFileErrors(file, () => new Uint8Array(readFileSync(file === '-' ? 0 : file)))
}

/** Reads a file as UTF-8. Throws on invalid bytes, which would otherwise be replaced silently. */
export function readUtf8File(file: string): string {
  const bytes = readBytes(file)
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    const advice = 'convert it first, for example with `iconv -f GBK -t UTF-8`'
    throw invalid(`${file}: not valid UTF-8: ${advice}`)
  }
}

export function writeBytes(file: string, bytes: Uint8Array): void {
  withFileErrors(file, () => writeFileSync(file, bytes))
}

/**
 * Replaces a file's content atomically, keeping its mode and owner. A symbolic link is followed.
 * Returns false, without writing, if the file already has this content.
 */
export function replaceFile(file: string, content: string): boolean {
  const bytes = Buffer.from(content)
  return withFileErrors(file, () => {
    const existing = statSync(file, { throwIfNoEntry: false })
    if (existing?.isFile() === false) throw invalid(`${file}: not a regular file`)
    if (existing?.size === bytes.length && readFileSync(file).equals(bytes)) return false
    const path = existing === undefined ? file : realpathSync(file)
    // The name is hidden and has no extension, so that patterns such as `*.conf` do not match it.
    const temporary = join(dirname(path), `.cairn-${process.pid}`)
    try {
      writeLike(temporary, bytes, existing)
      renameSync(temporary, path)
    } finally {
      rmSync(temporary, { force: true })
    }
    return true
  })
}

/** Creates a file with the mode and owner of `model`, and flushes it to disk. */
function writeLike(path: string, bytes: Uint8Array, model: Stats | undefined): void {
  const fd = openSync(path, 'wx', model === undefined ? 0o666 : 0o600)
  try {
    writeFileSync(fd, bytes)
    if (model !== undefined) {
      const { uid, gid } = fstatSync(fd)
      if (uid !== model.uid || gid !== model.gid) fchownSync(fd, model.uid, model.gid)
      fchmodSync(fd, model.mode & 0o7777)
    }
    fsyncSync(fd)
  } finally {
    closeSync(fd)
  }
}

function withFileErrors<T>(file: string, work: () => T): T {
  try {
    return work()
  } catch (error) {
    const [kind, reason] = REASONS[systemErrorCode(error)] ?? []
    if (kind === undefined) throw error
    throw new CairnError(kind, `${file}: ${reason}`, { cause: error })
  }
}
