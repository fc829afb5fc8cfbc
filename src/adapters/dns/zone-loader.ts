import { createHash } from 'node:crypto'
import { realpathSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { CairnError } from '../../kernel/errors.ts'
import { compileZoneImage, type ZoneImage } from '../../core/dns/compile/zone-image.ts'
import type { IncludedFile } from '../../core/dns/zone-file/entry-reader.ts'
import { packRecords, unpackRecords } from '../../core/dns/zone-file/packed-records.ts'
import { readZone } from '../../core/dns/zone-file/read-zone.ts'
import {
  findSignatureExpiry,
  type SignatureExpiry,
} from '../../core/dns/zone-file/signature-expiry.ts'
import { formatZoneError, type ZoneRecord } from '../../core/dns/zone-file/diagnostics.ts'
import { readSavedZone } from './saved-zones.ts'
import { decodeZoneText, FILE_BYTES_MAX } from './zone-text.ts'

export interface ZoneLoadRequest {
  readonly directory: string
  /** Name of the zone file within the directory. */
  readonly file: string
  /** The zone's apex name, in lower-case wire format. */
  readonly apex: Uint8Array
  /**
   * If true, the result also contains the zone's records, serialized by `packRecords`, in addition
   * to the compiled zone.
   */
  readonly wantsRecords: boolean
  /** The path of a saved zone, to be loaded instead of the file. */
  readonly savedPath?: string
}

/** The result of loading a zone file. Can be passed between threads. */
export interface ZoneLoadResult {
  /** The compiled zone. Absent if the file has errors. */
  readonly image?: ZoneImage
  /** The zone's records, packed by `packRecords`. */
  readonly records?: Uint8Array<ArrayBuffer>
  readonly errors: readonly string[]
  readonly warnings: readonly string[]
  /** Paths of all files that the zone includes, even unreadable ones. */
  readonly included: readonly string[]
  /** The SHA-256 of the text of the file and its included files. Absent if the file has errors. */
  readonly digest?: string
  readonly expiry?: SignatureExpiry | undefined
}

/** Reads and compiles a zone file synchronously. */
export function loadZoneFile(request: ZoneLoadRequest, text?: string): ZoneLoadResult {
  const { directory, file, apex, savedPath } = request
  const included: string[] = []
  try {
    if (savedPath !== undefined) {
      const saved = readSavedZone(savedPath)
      const zone = saved && compile(request, unpackRecords(saved.records), saved.digest)
      return { ...zone, errors: [], warnings: [], included }
    }
    const main = text ?? readZoneText(join(directory, file))
    const hash = createHash('sha256').update(main)
    const parsed = readZone(main, file, apex, (path, from) => {
      const include = readInclude(directory, path, from ?? file, included)
      hash.update('\0').update(include.text)
      return include
    })
    const errors = parsed.errors.map(formatZoneError)
    const warnings = parsed.warnings.map(formatZoneError)
    if (errors.length > 0) return { errors, warnings, included }
    const zone = compile(request, parsed.records, hash.digest('base64'))
    return { ...zone, errors, warnings, included }
  } catch (error) {
    if (!(error instanceof CairnError) && !isSystemError(error)) throw error
    return { errors: [`${file}: ${error.message}`], warnings: [], included }
  }
}

function compile(
  { apex, wantsRecords }: ZoneLoadRequest,
  records: readonly ZoneRecord[],
  digest: string,
): Pick<ZoneLoadResult, 'image' | 'records' | 'expiry' | 'digest'> {
  const image = compileZoneImage(apex, records)
  const packed = wantsRecords ? { records: packRecords(records) } : {}
  return { image, ...packed, expiry: findSignatureExpiry(records), digest }
}

export function readZoneText(path: string, bytesMax: number = FILE_BYTES_MAX): string {
  const stats = statSync(path)
  // A pipe would block, and a device never ends.
  if (!stats.isFile()) throw new CairnError('invalid_argument', `${path} is not a file`)
  if (stats.size > bytesMax) throw new CairnError('too_large', `${path} is too large`)
  const text = decodeZoneText(readFileSync(path))
  // In UTF-16 without a byte order mark, one of the first two bytes is zero.
  if (!text.slice(0, 2).includes('\0')) return text
  throw new CairnError('invalid_argument', `${path} is not text; save the file as UTF-8`)
}

/**
 * Reads a `$INCLUDE` file relative to the including file. Throws if it lies outside the zone
 * directory.
 */
function readInclude(
  directory: string,
  path: string,
  from: string,
  included: string[],
): IncludedFile {
  const target = resolve(directory, dirname(from), path)
  included.push(target)
  try {
    const root = realpathSync(directory)
    const real = realpathSync(target)
    if (!real.startsWith(root.endsWith(sep) ? root : root + sep)) {
      throw new CairnError(
        'permission_denied',
        `${path} is outside the zone directory (dns.zones_dir)`,
      )
    }
    return { file: relative(resolve(directory), target), text: readZoneText(real) }
  } catch (error) {
    if (!isSystemError(error)) throw error
    throw new CairnError('not_found', `${path} cannot be read: ${error.message}`, { cause: error })
  }
}

function isSystemError(error: unknown): error is Error {
  return error instanceof Error && 'syscall' in error
}
