import type { ErrorDetail } from '../../../kernel/errors.ts'
import { formatName } from '../name.ts'
import { typeName } from '../rdata/type-names.ts'

/** A class IN record of a zone, with uncompressed names in its RDATA. */
export interface ZoneRecord {
  readonly owner: Uint8Array
  readonly type: number
  /** Time to live, in seconds. */
  readonly ttl: number
  readonly rdata: Uint8Array
}

/** An error or warning in a zone file, with its position. Lines and columns count from 1. */
export interface ZoneError {
  readonly file: string
  readonly line: number
  readonly column: number
  readonly message: string
  readonly detail?: ErrorDetail
}

export interface ZoneReadResult {
  /**
   * The records that could be parsed. If `errors` is not empty, the caller should ignore them and
   * keep serving the previous version of the zone.
   */
  readonly records: readonly ZoneRecord[]
  readonly errors: readonly ZoneError[]
  readonly warnings: readonly ZoneError[]
}

/** Load status of a file-backed zone. */
export interface ZoneState {
  readonly zone: string
  /** Number of records currently served. */
  readonly records: number
  /**
   * Number of errors in the current file. If above 0, the previous version is served, if there is
   * one.
   */
  readonly errors: number
}

export interface ZonePosition {
  /** The included file that contains the position. Undefined for the zone's main file. */
  readonly file?: string | undefined
  readonly line: number
  readonly column: number
}

/** A zone record with its position in the source file. */
export interface SourceRecord extends ZoneRecord {
  readonly position: ZonePosition
}

/** All records of one owner and type, as collected during zone validation. */
export interface SourceRrset {
  /** The records in file order, without duplicates. */
  readonly records: SourceRecord[]
  ttl: number
  /**
   * Canonical RDATA of `records`, for duplicate detection. Created when a second record arrives.
   */
  rdataKeys: Set<string> | undefined
}

/**
 * The RRsets of one owner name, keyed by type. RRSIG sets are keyed by the type that they cover.
 */
export type ZoneNode = Map<number, SourceRrset>

export function describeZoneRecord(record: ZoneRecord): string {
  return `${formatName(record.owner)} ${typeName(record.type)}`
}

/**
 * Maximum number of errors or warnings reported per zone. Any further ones are summarized as "and
 * more".
 */
const DIAGNOSTICS_MAX = 1000

/** Collects a zone's errors or warnings and lists them by file and line. */
export class ZoneDiagnostics {
  readonly #file: string
  readonly #items: ZoneError[] = []
  #isTruncated = false

  constructor(file: string) {
    this.#file = file
  }

  get isFull(): boolean {
    return this.#items.length >= DIAGNOSTICS_MAX
  }

  /** True if more diagnostics were added than are reported. */
  get isTruncated(): boolean {
    return this.#isTruncated
  }

  add(position: ZonePosition | undefined, message: string, detail?: ErrorDetail): void {
    if (this.isFull) {
      this.#isTruncated = true
      return
    }
    const { file = this.#file, line, column } = position ?? { line: 1, column: 1 }
    this.#items.push({ file, line, column, message, ...(detail && { detail }) })
  }

  list(): readonly ZoneError[] {
    const sorted = this.#items.toSorted(
      (a, b) => this.#compareFiles(a, b) || a.line - b.line || a.column - b.column,
    )
    const last = sorted.at(-1)
    if (!this.#isTruncated || last === undefined) return sorted
    return [...sorted, { ...last, message: 'further messages omitted' }]
  }

  /** Compares diagnostics by file name, with the zone's main file first. */
  #compareFiles(a: ZoneError, b: ZoneError): number {
    if (a.file === b.file) return 0
    if (a.file === this.#file) return -1
    return b.file === this.#file || a.file > b.file ? 1 : -1
  }
}

export function formatZoneError(error: ZoneError): string {
  return `${error.file}:${error.line}:${error.column}: ${error.message}`
}
