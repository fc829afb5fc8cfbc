/** Reads the lines of a dnsmasq.conf that are records. Its settings are left to the guide. */
import { invalid } from '../../../kernel/errors.ts'
import { parseIpBytes } from '../../../kernel/ip.ts'
import { TYPE } from '../protocol.ts'
import type { ImportedFile, ImportedRecord } from './imported-file.ts'
import { parseRecordName } from './names.ts'
import { DEFAULT_RECORD_TTL, inferType, parseTtl, parseValue } from './values.ts'

type LineRecord = Pick<ImportedRecord, 'name' | 'type' | 'value' | 'isReverse'> & {
  readonly ttl?: number
}

const DIRECTIVE = /^\s*([a-z][a-z\d-]*)(?:\s*=\s*((?:"[^"]*"|[^"\s]|\s+(?=[^\s#]))*))?\s*(?:#.*)?$/
/** A line is read in one step. */
const LINE_LENGTH_MAX = 1_024

/** The directives that affect names without being records, each with what to do instead. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [/^(?:conf-dir|conf-file|addn-hosts|hostsdir)=/, 'import those files too'],
  [/^(?:local|server|address)=\/.*\/$|^auth-zone=/, 'to deny a domain, run cairn zone add'],
  [/^server=\/|^rev-server=/, 'set dns.forward_zones'],
  [/^dhcp-(?:range|host)=/, 'Cairn has no DHCP server, and does not learn these names'],
  [/^(?:[a-z]+-record|dns-rr|interface-name|synth-domain|dynamic-host)=/, 'use cairn record add'],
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
  for (const [index, text] of lines.entries()) {
    const line = index + 1
    if (/^\s*(?:#|$)/.test(text)) continue
    file.attempt(line, () => {
      const [, key, value = ''] = (text.length <= LINE_LENGTH_MAX && DIRECTIVE.exec(text)) || []
      if (key === undefined) throw invalid('this is not a directive of dnsmasq')
      const records = toRecords(key, value)
      for (const record of records ?? []) file.add({ ttl: DEFAULT_RECORD_TTL, ...record, line })
      const advice = ADVICE.find(([pattern]) => pattern.test(`${key}=${value}`))?.[1]
      if (records !== undefined) return
      file.skippedLines++
      if (advice !== undefined) file.note(line, `skipped ${key}: ${advice}`)
    })
    if (file.errors.isTruncated) return
    yield undefined
  }
}

/** Returns undefined for a directive that is no record. */
function toRecords(key: string, value: string): readonly LineRecord[] | undefined {
  const words = (value.match(/(?:"[^"]*"|[^,])+/g) ?? []).map((word) => word.trim())
  const [name = '', target = '', ...rest] = words
  switch (key) {
    case 'address':
      return readAddress(value)
    case 'cname':
    case 'host-record':
      return readNames(key === 'cname', words)
    case 'mx-host':
      return [toRecord(name, TYPE.MX, `${rest[0] ?? 1} ${target}`)]
    case 'srv-host': {
      const [port = 1, priority = 0, weight = 0] = rest
      return [toRecord(name, TYPE.SRV, `${priority} ${weight} ${port} ${target || '.'}`)]
    }
    case 'txt-record': {
      const strings = [target, ...rest].map((word) => parseValue(TYPE.TXT, word))
      return [toRecord(name, TYPE.TXT, strings.join(' '))]
    }
    case 'ptr-record':
      return [toRecord(name, TYPE.PTR, target)]
    default:
      return undefined
  }
}

function toRecord(name: string, type: number, value: string): LineRecord {
  return { name: parseRecordName(name), type, value: parseValue(type, value) }
}

/** `/DOMAIN/.../ADDRESS` covers each domain and all names below it. `#` is the null address. */
function readAddress(value: string): readonly LineRecord[] | undefined {
  const domains = value.split('/').slice(1)
  const last = domains.pop() ?? ''
  if (last === '') return undefined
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
