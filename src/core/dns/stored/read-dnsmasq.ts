/** Reads the lines of a dnsmasq.conf that are records. Its settings are left to the guide. */
import { invalid } from '../../../kernel/errors.ts'
import { parseIpBytes } from '../../../kernel/ip.ts'
import { TYPE } from '../protocol.ts'
import { formatRdata } from '../rdata/rdata.ts'
import type { ImportedFile, ImportedRecord } from './imported-file.ts'
import { isWildcard, parseRecordName } from './names.ts'
import { DEFAULT_RECORD_TTL, encodeText, inferType, parseTtl, parseValue } from './values.ts'
import { precedes } from './combine-files.ts'

type LineRecord = Pick<ImportedRecord, 'name' | 'type' | 'value' | 'isReverse'> & {
  readonly ttl?: number
}

const RECORD_KEY = /^(?:address|cname|(?:mx|srv)-host|(?:host|txt|ptr)-record)$/
/** A quoted text, a comment, or any other character. */
const TOKEN = /"(?:\\.|[^"\\])*"|\s#.*|./g
const QUOTED = /"((?:\\.|[^"\\])*)"/g
const ESCAPES: Readonly<Record<string, string>> = {
  t: '\t',
  n: '\n',
  r: '\r',
  b: '\b',
  e: '\u001B',
}
/** A record's line is read in one step. */
const LINE_LENGTH_MAX = 1_024

/** The directives that affect names without being records, each with what to do instead. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [/^(?:conf-dir|conf-file|addn-hosts|hostsdir)=/, 'import those files too'],
  [
    /^(?:local|server|address)=\/.*\/$|^auth-zone=|^domain=.*,local$/,
    'to stop forwarding a domain, run cairn zone add',
  ],
  [/^address=/, 'a record needs a whole name or a wildcard such as *.example.com'],
  [/^(?:local|server)=\/|^(?:rev-server|servers-file)=/, 'set dns.forward_zones'],
  [/^server=/, 'set dns.forward'],
  [/^(?:alias|bogus-nxdomain|ignore-address)=/, 'Cairn does not rewrite or filter addresses'],
  [/^(?:domain|expand-hosts)=/, 'import the hosts files with --domain'],
  [/^dhcp-(?:range|host)=/, 'Cairn has no DHCP server, and does not learn these names'],
  [
    /^(?:[a-z]+-record|mx-host|dns-rr|interface-name|synth-domain|dynamic-host)=/,
    'use cairn record add',
  ],
]

/** Returns true if the first entry has a form that no hosts file or zone file can begin with. */
export function isDnsmasqFile(lines: readonly string[]): boolean {
  const first = lines.find((line) => /^\s*[^\s#;]/.test(line)) ?? ''
  return /^\s*[a-z][a-z\d-]*\s*(?:=|#|$)/.test(first)
}

/** Adds the records to `file`, and yields after each line. */
export function* readDnsmasq(
  lines: readonly string[],
  file: ImportedFile,
): Generator<undefined, void> {
  const claimed = new Set<string>()
  const domainWide: ImportedRecord[] = []
  for (const [index, text] of lines.entries()) {
    yield undefined
    const line = index + 1
    if (/^\s*(?:#|$)/.test(text)) continue
    file.attempt(line, () => {
      const [start = '', key] = /^\s*([a-z][a-z\d-]*)\s*(?:=|#|$)/.exec(text) ?? []
      if (key === undefined) throw invalid('this is not a directive of dnsmasq')
      const isRecord = RECORD_KEY.test(key)
      if (isRecord && text.length > LINE_LENGTH_MAX) throw invalid('the line is too long')
      const fields = splitFields(text.slice(start.length, LINE_LENGTH_MAX), key === 'txt-record')
      const records = isRecord ? toRecords(key, fields) : []
      for (const { isReverse, ...record } of records) {
        const isFirst = isReverse === true && !claimed.has(record.value)
        if (isFirst) claimed.add(record.value)
        const read = { ttl: DEFAULT_RECORD_TTL, ...record, isReverse: isFirst, line }
        if (key === 'address' && !isWildcard(read.name))
          domainWide.push({ ...read, isFallback: true })
        else file.add(read)
      }
      if (records.length > 0) return
      file.skippedLines++
      const advice = ADVICE.find(([pattern]) => pattern.test(`${key}=${fields.join()}`))?.[1]
      file.noteSkipped(line, key, advice ?? 'it is a setting, not a record')
    })
    if (file.errors.isTruncated) return
  }
  // In dnsmasq, a name's own record precedes the address of its domain.
  for (const record of domainWide) {
    const sets = file.names.get(record.name) ?? []
    if (!sets.some((set) => precedes(set, record))) file.add(record)
    yield undefined
  }
}

/** Splits a directive's value at its commas, and removes its quotes and its comment. */
function splitFields(value: string, isText: boolean): readonly string[] {
  const fields = ['']
  for (const [token] of value.matchAll(TOKEN)) {
    if (token === ',') fields.push('')
    else if (token.length === 1 || token.startsWith('"')) fields[fields.length - 1] += token
  }
  // Spaces stay inside quotes, and around the commas between the strings of a text.
  return fields.map((field, i) => {
    const rest = isText && i > 1 ? field : field.trimStart()
    const text = isText && i > 0 && i < fields.length - 1 ? rest : rest.trimEnd()
    return text.replaceAll(QUOTED, (_, quoted: string) =>
      quoted.replaceAll(/\\(.)/g, (_escape, letter: string) => ESCAPES[letter] ?? letter),
    )
  })
}

/** Returns none for a line whose records depend on dnsmasq's settings or on its host. */
function toRecords(key: string, fields: readonly string[]): readonly LineRecord[] {
  const [name = '', target = '', ...rest] = fields
  if (key === 'address') return readAddress(name)
  if (key === 'cname' || key === 'host-record') return readNames(key === 'cname', fields)
  if (key === 'txt-record') {
    const strings = [target, ...rest].map((text) => formatRdata(TYPE.TXT, encodeText(text)))
    return [toRecord(name, TYPE.TXT, strings.join(' '))]
  }
  if (key === 'srv-host') {
    if (name.split('.').length < 3) throw invalid('add the domain to the name of the service')
    const [port = 1, priority = 0, weight = 0] = rest
    return [toRecord(name, TYPE.SRV, `${priority} ${weight} ${port} ${target || '.'}`)]
  }
  if (/^\d*$/.test(target)) return []
  if (key === 'ptr-record') return [toRecord(name, TYPE.PTR, target)]
  return [toRecord(name, TYPE.MX, `${rest[0] ?? 1} ${target}`)]
}

function toRecord(name: string, type: number, value: string): LineRecord {
  return { name: parseRecordName(name), type, value: parseValue(type, value) }
}

/** `/DOMAIN/.../ADDRESS` covers each domain and all names below it. `#` is the null address. */
function readAddress(value: string): readonly LineRecord[] {
  const domains = value.split('/').slice(1)
  const last = domains.pop() ?? ''
  if (last === '' || domains.some((domain) => /^(?:#|\*[^.]|\*?$)/.test(domain))) return []
  const addresses = last === '#' ? ['0.0.0.0', '::'] : [last]
  const names = domains.flatMap((domain) => {
    const name = domain.replace(/^\./, '')
    return name.startsWith('*') ? [name] : [name, `*.${name}`]
  })
  return names.flatMap((name) => addresses.map((address) => toAddress(name, address)))
}

function toAddress(name: string, address: string): LineRecord {
  return toRecord(name, inferType(address) === TYPE.AAAA ? TYPE.AAAA : TYPE.A, address)
}

/** Reads `ALIAS,...,TARGET[,TTL]` or `NAME,...,ADDRESS,...[,TTL]`. */
function readNames(isAlias: boolean, words: readonly string[]): readonly LineRecord[] {
  const hasTtl = /^\d+$/.test(words.at(-1) ?? '')
  const ttl = hasTtl ? parseTtl(words.at(-1) ?? '') : DEFAULT_RECORD_TTL
  const all = hasTtl ? words.slice(0, -1) : words
  const values = isAlias ? all.slice(-1) : all.filter((word) => parseIpBytes(word) !== undefined)
  const names = all.slice(0, all.length - values.length)
  if (names.length === 0 || values.length === 0) throw invalid('a name or its value is missing')
  if (values.length > 2) throw invalid('a host-record has at most two addresses')
  const toLineRecord = (name: string, value: string): LineRecord =>
    isAlias
      ? { ...toRecord(name, TYPE.CNAME, value), ttl }
      : { ...toAddress(name, value), ttl, isReverse: name === names[0] }
  return names.flatMap((name) => values.map((value) => toLineRecord(name, value)))
}
