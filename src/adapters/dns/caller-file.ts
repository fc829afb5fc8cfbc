/**
 * The saved lookups are lines of JSON: a `CallerFileHead`, each `NameRow`, and the CRC-32 of all
 * lines before it.
 */
import { readFile, rename, writeFile } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import type { MemberObservation } from '../../core/dns/callers/name-use.ts'
import { itemsOf, parseNameRow, parseObservation } from '../../core/dns/callers/caller-format.ts'
import type { NameRow } from '../../core/dns/callers/caller-table.ts'
import { invalid } from '../../kernel/errors.ts'
import { parseRecordJson } from '../../kernel/json.ts'

const FORMAT = 1
const NEWLINE = 0x0a
/** Other work runs between two chunks. */
const CHUNK_LENGTH = 32_768

export interface CallerFileHead extends MemberObservation {
  /** The file has every lookup before this time, in Unix ms. */
  readonly savedAt: number
  /** True if DNS had stopped, so that no later lookup is missing. */
  readonly isFinal: boolean
  /** The other members, which have the rest of the cluster's lookups. */
  readonly peers: readonly string[]
}

export function* encodeCallerFile(
  head: CallerFileHead,
  rows: Iterable<NameRow>,
): Generator<string> {
  let chunk = `${JSON.stringify({ format: FORMAT, ...head })}\n`
  let checksum = 0
  for (const row of rows) {
    if (chunk.length >= CHUNK_LENGTH) {
      checksum = crc32(chunk, checksum)
      yield chunk
      chunk = ''
    }
    chunk += `${JSON.stringify(row)}\n`
  }
  yield `${chunk}${crc32(chunk, checksum)}`
}

export async function writeCallerFile(path: string, chunks: Iterable<string>): Promise<void> {
  await writeFile(`${path}.part`, chunks, { mode: 0o600, flush: true })
  await rename(`${path}.part`, path)
}

/** Rejects if the file is missing or damaged. */
export async function readCallerFile(
  path: string,
): Promise<{ readonly head: CallerFileHead; readonly rows: Iterable<NameRow> }> {
  const bytes = await readFile(path)
  const body = bytes.subarray(0, bytes.lastIndexOf(NEWLINE) + 1)
  if (bytes.toString('utf8', body.length) !== String(crc32(body))) throw invalid('wrong checksum')
  const lines = splitLines(body)
  const json = parseRecordJson(lines.next().value ?? '')
  const { format, savedAt, isFinal, peers } = json
  if (format !== FORMAT) throw invalid('unknown format')
  const head = {
    ...parseObservation(json),
    savedAt: Number(savedAt),
    isFinal: isFinal === true,
    peers: itemsOf(peers).map(String),
  }
  return { head, rows: lines.map((line) => parseNameRow(JSON.parse(line))) }
}

function* splitLines(bytes: Buffer): Generator<string, undefined> {
  for (let start = 0, end; (end = bytes.indexOf(NEWLINE, start)) >= 0; start = end + 1) {
    yield bytes.toString('utf8', start, end)
  }
}
