/** Reads the files of an import. The readers are generators, which the caller runs in slices. */
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { parseName } from '../name.ts'
import { PSEUDO_TYPE, TYPE } from '../protocol.ts'
import { formatRdata } from '../rdata/rdata.ts'
import type { SourceRecord } from '../zone-file/diagnostics.ts'
import { EntryReader, type ZoneParseContext } from '../zone-file/entry-reader.ts'
import { mayHaveShortName } from './edits.ts'
import { ALL_RECORDS_HEADER, isExportedAlias, readAnnotation } from './export-format.ts'
import {
  type ImportLimits,
  checkErrors,
  importError,
  listNotes,
  ImportedFile,
} from './imported-file.ts'
import { checkOwnerName, listSuffixes, parseZoneName, toNameText } from './names.ts'
import { convertRoute53, createLineRepair, findWindowsZone } from './provider-exports.ts'
import { isDnsmasqFile, readDnsmasq } from './read-dnsmasq.ts'
import { isHostsFile, readHosts } from './read-hosts.ts'
import { checkStorableType, DEFAULT_RECORD_TTL, isAddressType } from './values.ts'
import { combineFiles, type ImportContent } from './combine-files.ts'
import { GENERIC_ALIAS_TYPE } from './alias-format.ts'

/** The origin of a file that names none. A name that ends with it was relative. */
const NO_ORIGIN = 'no-origin.invalid.'
/** A `$GENERATE` directive is read in one step. */
const GENERATED_LINES_MAX = 4_096
const NEEDS_ORIGIN = 'a name is relative, but the file has no $ORIGIN: name the domain (--domain)'
const LINES_MAX = 2_000_000
const SOA_LINE = /^[^;"]*\sSOA\s/i

/** No top-level domain is a number, so `db.192.168.1` does not name its zone. */
const NUMERIC_ORIGIN = /(?:^|\.)\d+\.$/
/** A line with an absolute origin, or else the first record. */
const ORIGIN_OR_RECORD = /^\$ORIGIN\s+\S*\.(?:\s|;|$)|^\s*[^\s;$#]/i

export interface ImportSource {
  readonly text: string
  /** The file's name in messages. */
  readonly name?: string | undefined
  /** The origin that the file's name suggests. Hosts files ignore it. */
  readonly origin?: string | undefined
}

export interface ImportInput {
  readonly sources: readonly ImportSource[]
  /** The domain of a hosts file's short names, or the origin of a zone file. */
  readonly domain?: string | undefined
}

/** Returns the content of hosts files, dnsmasq.conf and zone files, each with its errors. */
export function* readImport(
  { sources, domain }: ImportInput,
  limits: ImportLimits,
): Generator<undefined, ImportContent> {
  const files: ImportedFile[] = []
  for (const { text, name, origin } of sources) {
    limits.budget?.addText(text.length)
    const content = text.replace(/^\uFEFF/, '')
    const isJson = /^\s*\{/.test(content)
    const lines = isJson ? [] : content.split(/\r\n?|\n/, LINES_MAX + 1)
    if (lines.length > LINES_MAX) throw invalid(`the file has more than ${LINES_MAX} lines`)
    const format = isHostsFile(lines) ? 'hosts' : isDnsmasqFile(lines) ? 'dnsmasq' : 'zone'
    const file = new ImportedFile(format, limits, name)
    file.recordCount = files.at(-1)?.recordCount ?? 0
    files.push(file)
    if (format === 'hosts') yield* readHosts(lines, domain, file)
    else if (format === 'dnsmasq') yield* readDnsmasq(lines, file)
    else if (isJson) yield* readZoneLines(convertRoute53(content, file), {}, file)
    else
      yield* readZoneLines(
        lines,
        { stated: domain ?? findWindowsZone(lines), guessed: origin },
        file,
      )
  }
  // With `prune`, a file that was cut off by mistake would delete everything.
  if (files.every(isEmpty)) {
    checkErrors(files)
    throw importError(['the file has no records', ...listNotes(files)])
  }
  return yield* combineFiles(files)
}

function isEmpty({ names, zones, format, skippedLines }: ImportedFile): boolean {
  return names.size + zones.size + (format === 'hosts' ? skippedLines : 0) === 0
}

/** Returns the origin that a file's name suggests, if the file needs one, and notes that guess. */
function guessOrigin(
  lines: readonly string[],
  origin: string | undefined,
  file: ImportedFile,
): string | undefined {
  if (origin === undefined || NUMERIC_ORIGIN.test(origin)) return undefined
  const index = lines.findIndex((line) => ORIGIN_OR_RECORD.test(line))
  if (lines[index]?.startsWith('$') === false && lines[0] !== ALL_RECORDS_HEADER)
    file.note(index + 1, `the origin is ${origin}, from the file's name; --domain sets another`)
  return origin
}

function* readZoneLines(
  lines: readonly string[],
  origin: Partial<Record<'stated' | 'guessed', string | undefined>>,
  file: ImportedFile,
): Generator<undefined, void> {
  const repair = createLineRepair(lines, file)
  const repaired: string[] = []
  let soaLine: string | undefined
  for (const [index, text] of lines.entries()) {
    repaired.push('')
    // A hosts file that has only comments is empty, not a broken zone file.
    if (!text.startsWith('#'))
      file.attempt(index + 1, () => (repaired[index] = repair(text, index + 1)))
    if (soaLine === undefined && SOA_LINE.test(text)) soaLine = repaired[index]
    yield undefined
  }
  const apex =
    /^[\w.-]+\.(?=\s)/.exec(soaLine ?? '')?.[0] ??
    origin.stated ??
    guessOrigin(lines, origin.guessed, file) ??
    NO_ORIGIN
  let generated = 0
  const records: SourceRecord[] = []
  const context: ZoneParseContext = {
    errors: file.errors,
    warnings: file.notes,
    records,
    allowsAlias: true,
    include: () => {
      throw invalid('$INCLUDE cannot be imported: join the files, as named-compilezone does')
    },
    checkSize: () => {
      file.reserve(records.at(-1)?.rdata.length ?? 0)
      if (++generated <= GENERATED_LINES_MAX) return
      throw new CairnError('too_large', `$GENERATE may make ${GENERATED_LINES_MAX} records at most`)
    },
  }
  // An SOA supplies a TTL, as in a zone file.
  const lastTtl = soaLine === undefined ? DEFAULT_RECORD_TTL : undefined
  const reader = new EntryReader(context, { origin: parseName(apex), lastTtl })
  for (const _ of reader.readEntries(repaired.join('\n'))) {
    generated = 0
    for (const record of records.splice(0)) {
      const { line } = record.position
      file.attempt(line, () => addRecord(file, record, lines[line - 1] ?? ''))
      // All further names would have the same error.
      if (apex === NO_ORIGIN && toNameText(record.owner).endsWith(NO_ORIGIN)) return
      yield undefined
    }
    if (file.errors.isTruncated) return
    yield undefined
  }
  if (file.zones.size > 0 && lines[0]?.trimEnd() !== ALL_RECORDS_HEADER) yield* checkInZones(file)
}

function addRecord(file: ImportedFile, record: SourceRecord, text: string): void {
  const { ttl, position } = record
  const isAlias = record.type === GENERIC_ALIAS_TYPE && isExportedAlias(text)
  const type = isAlias ? PSEUDO_TYPE.ALIAS : record.type
  const { line } = position
  const name = checkOwnerName(toNameText(record.owner))
  const value = formatRdata(type, record.rdata)
  if (name.endsWith(NO_ORIGIN) || value.includes(NO_ORIGIN)) {
    throw invalid(NEEDS_ORIGIN)
  }
  if (type === TYPE.SOA) {
    // A transfer ends with the SOA again.
    if ((file.zones.get(name)?.soa ?? value) !== value) throw invalid(`${name} has a second SOA`)
    file.zones.getOrInsert(parseZoneName(name), { soa: value, ttl, file, line })
    return
  }
  checkStorableType(type)
  const { isGenerated, isReverse, hasShortName, owner, note } = readAnnotation(text)
  if (isGenerated && type === TYPE.NS) return
  file.add({
    name,
    type,
    ttl,
    value: type === PSEUDO_TYPE.ALIAS ? value.toLowerCase() : value,
    line,
    owner,
    note,
    isReverse: isReverse && isAddressType(type),
    hasShortName: hasShortName && mayHaveShortName(type),
  })
}

/** As in a zone file, a name outside the zone usually has a misplaced final dot. */
function* checkInZones(file: ImportedFile): Generator<undefined, void> {
  const [apex] = file.zones.keys()
  for (const [name, [first]] of file.names) {
    if (!listSuffixes(name).some((suffix) => file.zones.has(suffix))) {
      file.errors.add({ line: first?.line ?? 1, column: 1 }, `${name} is outside the zone ${apex}`)
    }
    yield undefined
  }
}
