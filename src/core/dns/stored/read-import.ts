/** Reads the file of an import. The readers are generators, which the caller runs in slices. */
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { parseName } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { formatRdata } from '../rdata/rdata.ts'
import type { SourceRecord } from '../zone-file/diagnostics.ts'
import { EntryReader, type ZoneParseContext } from '../zone-file/entry-reader.ts'
import { mayHaveShortName } from './edits.ts'
import { ALL_RECORDS_HEADER, readAnnotation } from './export-format.ts'
import { ImportedFile, listMessages } from './imported-file.ts'
import { checkOwnerName, listSuffixes, parseZoneName, toNameText } from './names.ts'
import { convertRoute53, createLineRepair, findWindowsZone } from './provider-exports.ts'
import { isDnsmasqFile, readDnsmasq } from './read-dnsmasq.ts'
import { isHostsFile, readHosts } from './read-hosts.ts'
import { checkStorableType, DEFAULT_RECORD_TTL, isAddressType } from './values.ts'

/** The origin of a file that names none. A name that ends with it was relative. */
const NO_ORIGIN = 'no-origin.invalid.'
/** A `$GENERATE` directive is read in one step. */
const GENERATED_LINES_MAX = 4_096
const LINES_MAX = 2_000_000
const SOA_LINE = /^[^;"]*\sSOA\s/i

export interface ImportSource {
  readonly text: string
  /** The domain of a hosts file's short names, or the origin of a zone file. */
  readonly domain?: string | undefined
  /** The origin that the file's name suggests. Hosts files ignore it. */
  readonly origin?: string | undefined
}

/** Returns the content of a hosts file, dnsmasq.conf or zone file. Throws if it has errors. */
export function* readImport(
  { text, domain, origin }: ImportSource,
  recordsMax: number,
): Generator<undefined, ImportedFile> {
  const content = text.replace(/^\uFEFF/, '')
  const lines = /^\s*\{/.test(content)
    ? convertRoute53(content)
    : content.split(/\r\n?|\n/, LINES_MAX + 1)
  if (lines.length > LINES_MAX) throw invalid(`the file has more than ${LINES_MAX} lines`)
  const format = isHostsFile(lines) ? 'hosts' : isDnsmasqFile(lines) ? 'dnsmasq' : 'zone'
  const file = new ImportedFile(format, recordsMax)
  if (format === 'hosts') yield* readHosts(lines, domain, file)
  else if (format === 'dnsmasq') yield* readDnsmasq(lines, file)
  else yield* readZoneLines(lines, domain ?? findWindowsZone(lines) ?? origin, file)
  file.checkErrors()
  // With `prune`, a file that was cut off by mistake would delete everything.
  if (file.names.size + file.zones.size + (format === 'hosts' ? file.skippedLines : 0) === 0) {
    throw invalid(['the file has no records', ...listMessages(file.notes)].join('\n'))
  }
  return file
}

function* readZoneLines(
  lines: readonly string[],
  origin: string | undefined,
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
  const apex = /^[\w.-]+\.(?=\s)/.exec(soaLine ?? '')?.[0] ?? origin ?? NO_ORIGIN
  let generated = 0
  const records: SourceRecord[] = []
  const context: ZoneParseContext = {
    errors: file.errors,
    warnings: file.notes,
    records,
    include: () => {
      throw invalid('$INCLUDE cannot be imported: join the files, as named-compilezone does')
    },
    checkSize: () => {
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
      yield undefined
    }
    if (file.errors.isTruncated) return
    yield undefined
  }
  if (file.zones.size > 0 && lines[0]?.trimEnd() !== ALL_RECORDS_HEADER) yield* checkInZones(file)
}

function addRecord(file: ImportedFile, record: SourceRecord, text: string): void {
  const { type, ttl, position } = record
  const { line } = position
  const name = checkOwnerName(toNameText(record.owner))
  const value = formatRdata(type, record.rdata)
  if (name.endsWith(NO_ORIGIN) || value.includes(NO_ORIGIN)) {
    throw invalid('a name is relative, but the file has no $ORIGIN: name the domain (--domain)')
  }
  if (type === TYPE.SOA) {
    // A transfer ends with the SOA again.
    if ((file.zones.get(name)?.soa ?? value) !== value) throw invalid(`${name} has a second SOA`)
    file.zones.getOrInsert(parseZoneName(name), { soa: value, ttl, line })
    return
  }
  checkStorableType(type)
  const { isGenerated, isReverse, hasShortName, owner, note } = readAnnotation(text)
  if (isGenerated && type === TYPE.NS) return
  file.add({
    name,
    type,
    ttl,
    value,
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
