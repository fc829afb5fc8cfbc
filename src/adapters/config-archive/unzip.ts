import { isUtf8 } from 'node:buffer'
import type { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { constants, crc32, gunzipSync } from 'node:zlib'
import { fromBufferPromise, getFileNameLowLevel, type Entry, type ZipFile } from 'yauzl'
import {
  ARCHIVE_BYTES_MAX,
  ARCHIVE_CONFIGS_MAX,
  type OnOtherCharset,
} from '../../core/config/exported-config.ts'
import { isSqlDump, SQL_DUMP_ADVICE } from '../../core/config/sql-dump.ts'
import { CairnError, invalid, errorMessage } from '../../kernel/errors.ts'

/**
 * Maximum number of entries in a ZIP archive. Three per config leaves room for metadata, folders,
 * and the extra entry that macOS adds for each file.
 */
const ENTRIES_MAX = 3 * ARCHIVE_CONFIGS_MAX

/** How much of a file is examined to recognize an SQL dump. It unpacks to at most about 2 MiB. */
const SNIFF_BYTES = 2_048

/**
 * A ZIP archive whose central directory has been read. A corrupt archive causes a client error
 * (`invalid_argument`), never an internal one.
 */
export class ZipArchive {
  readonly #zip: ZipFile
  readonly #entries: ReadonlyMap<string, Entry>

  private constructor(zip: ZipFile, entries: ReadonlyMap<string, Entry>) {
    this.#zip = zip
    this.#entries = entries
  }

  /** Opens an archive. Like all methods of this class, throws `invalid_argument` or `too_large`. */
  static async open(bytes: Uint8Array): Promise<ZipArchive> {
    const archive = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    if (isSqlDump(leadingText(archive))) throw invalid(SQL_DUMP_ADVICE)
    // Without this, yauzl rejects names such as `../a`, which Nacos writes for some configs.
    const options = { lazyEntries: true, decodeStrings: false, autoClose: false }
    const zip = await withUnpackError('the archive', fromBufferPromise(archive, options))
    return new ZipArchive(zip, await withUnpackError('the archive', readDirectory(zip)))
  }

  /**
   * The file names in the archive. They are not validated, so a name may be an unsafe path such as
   * `../a`.
   */
  get names(): readonly string[] {
    return [...this.#entries.keys()]
  }

  /**
   * Returns the text of the given files by name. Checks all sizes before decompressing anything.
   */
  async read(
    names: readonly string[],
    entryBytesMax: number,
    onOtherCharset: OnOtherCharset = 'refuse',
  ): Promise<ReadonlyMap<string, string>> {
    let bytes = 0
    for (const name of names) {
      const size = this.#entries.get(name)?.uncompressedSize ?? 0
      bytes += size
      if (size > entryBytesMax) throw tooLarge(`entry ${name} exceeds ${entryBytesMax} bytes`)
      if (bytes > ARCHIVE_BYTES_MAX) {
        throw tooLarge(`exceeds ${ARCHIVE_BYTES_MAX} bytes when unpacked`)
      }
    }
    const texts = new Map<string, string>()
    for (const name of names) {
      const entry = this.#entries.get(name)
      if (entry === undefined) continue
      const content = await withUnpackError(name, readEntry(this.#zip, entry))
      if (isUtf8(content)) texts.set(name, content.toString())
      else if (onOtherCharset === 'refuse')
        throw invalid(`${name} cannot be unpacked: it is not UTF-8, so convert it first`)
    }
    return texts
  }
}

/** Returns the beginning of a plain or gzip file as text, or '' for a ZIP archive. */
function leadingText(file: Buffer): string {
  const start = file.subarray(0, SNIFF_BYTES)
  const text = start.toString('latin1')
  if (text.startsWith('PK')) return ''
  try {
    return gunzipSync(start, { finishFlush: constants.Z_SYNC_FLUSH }).toString('latin1')
  } catch {
    return text
  }
}

async function readDirectory(zip: ZipFile): Promise<ReadonlyMap<string, Entry>> {
  if (zip.entryCount > ENTRIES_MAX) throw tooLarge(`has more than ${ENTRIES_MAX} entries`)
  const entries = new Map<string, Entry>()
  for await (const entry of zip.eachEntry()) {
    const { generalPurposeBitFlag, fileNameRaw, extraFields } = entry
    const name = getFileNameLowLevel(generalPurposeBitFlag, fileNameRaw, extraFields, false)
    if (!name.endsWith('/')) entries.set(name, entry)
  }
  return entries
}

async function readEntry(zip: ZipFile, entry: Entry): Promise<Buffer> {
  const stream: Readable = await zip.openReadStreamPromise(entry)
  const content = await buffer(stream)
  if (crc32(content) !== entry.crc32) throw new Error('the checksum does not match')
  return content
}

async function withUnpackError<T>(subject: string, read: Promise<T>): Promise<T> {
  try {
    return await read
  } catch (error) {
    if (error instanceof CairnError) throw error
    const reason = errorMessage(error)
    throw invalid(`${subject} cannot be unpacked: ${reason}`)
  }
}

function tooLarge(detail: string): CairnError {
  return new CairnError('too_large', `the archive ${detail}`)
}
