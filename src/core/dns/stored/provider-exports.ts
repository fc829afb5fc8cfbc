/** Repairs the exports of Cloudflare, Route 53, Windows DNS and dig where the meaning is clear. */
import { invalid } from '../../../kernel/errors.ts'
import { type JsonObject, asObject, asObjects, asString, parseJson } from '../../../kernel/json.ts'
import type { ImportedFile } from './imported-file.ts'

/** Cloudflare writes its "automatic" TTL, which is five minutes, as 1. */
const AUTOMATIC_TTL = /^(\S+\s+)1(?=\s+IN\s)/
/** Cloudflare omits the final dot of the SOA's owner, which can only be the zone's name. */
const UNDOTTED_SOA = /^([\w-]+(?:\.[\w-]+)+)(?=\s+(?:\d+\s+)?(?:IN\s+)?SOA\s)/i
/** Windows marks dynamic records with their age. */
const WINDOWS_AGE = /^([^\s";]*\s+)\[AGE:\d+\]/i
const WINDOWS_HEADER = /^;\s+Database file \S+ for (?:.{1,80} in zone (\S+)|(\S+) zone)\.$/
const FOREIGN_TYPE = /^[^\s";]*\s+(?:\d+\s+)?(?:IN\s+)?(AWS\s+ALIAS|ANAME|WINSR?)\s/i
/** dig prints the signature of each message of a transfer. */
const TRANSFER_SIGNATURE = /^\S+\s+0\s+ANY\s+TSIG\s/
/** Older exports of Cloudflare have `$ORIGIN .`, and still write the zone's name as `@`. */
const UNNAMED_SOA = /^@(?=\s+(?:\d+\s+)?IN\s+SOA\s)/
const NO_MULTIVALUE = 'merge the values of a multivalue answer into one set, or use a service'
const NO_ALIAS = 'has no counterpart: use a CNAME, addresses, or an ALIAS to a service'
const NO_POLICY = 'a routing policy has no counterpart: use an alias of a service with weights'

/** Returns the zone that the header of an export from Windows names. */
export function findWindowsZone(lines: readonly string[]): string | undefined {
  const matches = lines.slice(0, 10).map((line) => WINDOWS_HEADER.exec(line.trimEnd()))
  const [, inScope, plain] = matches.find((match) => match !== null) ?? []
  return inScope ?? plain
}

/** Returns a function that repairs one line, and throws for a record without a counterpart. */
export function createLineRepair(
  lines: readonly string[],
  file: ImportedFile,
): (text: string, line: number) => string {
  const header = lines.slice(0, 10).find((line) => line.startsWith(';; Domain:'))
  const [, domain] = /:\s*([\w-]+(?:\.[\w-]+)*)/.exec(header ?? '') ?? []
  let isAtRoot = false
  return (text, line) => {
    if (TRANSFER_SIGNATURE.test(text)) return ''
    if (text === '; Transfer failed.')
      throw invalid('the transfer has failed, so records are missing')
    const repaired = text.replace(WINDOWS_AGE, '$1').replace(UNDOTTED_SOA, '$1.')
    const type = FOREIGN_TYPE.exec(repaired)?.[1]?.toUpperCase()
    if (type?.startsWith('WINS') === true)
      throw invalid(`${type} has no counterpart: delete the line`)
    if (type !== undefined) throw invalid(`an alias record ${NO_ALIAS}`)
    if (text.includes('; AWS routing=')) throw invalid(NO_POLICY)
    if (header === undefined) return repaired
    if (text.startsWith('$ORIGIN')) isAtRoot = /^\S+\s+\.\s*$/.test(text)
    if (isAtRoot && domain && UNNAMED_SOA.test(text)) return text.replace('@', `${domain}.`)
    if (text.includes('cf-proxied:true')) {
      file.note(line, "Cloudflare's proxy has no counterpart: clients will connect directly")
    }
    return repaired.replace(AUTOMATIC_TTL, (_, owner: string) => `${owner}300`)
  }
}

/** Parsed JSON can be this much larger than the lines of a text of its length. */
const JSON_GROWTH = 4
/** What a converted line and its subject count for beside the line's length, in characters. */
const LINE_OVERHEAD = 32

/**
 * Converts the output of `aws route53 list-resource-record-sets` to the lines of a zone file.
 * Adds an error to `file` for each set without a counterpart.
 */
export function convertRoute53(text: string, file: ImportedFile): readonly string[] {
  file.reserve(text.length * JSON_GROWTH)
  const { ResourceRecordSets: sets, NextToken, IsTruncated } = asObject(parseJson(text))
  if (!Array.isArray(sets)) throw invalid('this JSON is not a list of Route 53 record sets')
  if (NextToken !== undefined || IsTruncated === true) throw invalid('the list is incomplete')
  // In Route 53, every name is absolute, with or without its final dot.
  const lines = ['$ORIGIN .']
  const subjects = ['the list']
  for (const { Name, Type, TTL, ResourceRecords, ...others } of asObjects(sets)) {
    const name = unescapeOctal(asString(Name))
    const obstacle = findRoute53Obstacle(others)
    const records = asObjects(ResourceRecords)
      .values()
      .map(
        ({ Value }) =>
          `${name} ${Number(TTL)} IN ${asString(Type)} ${unescapeOctal(asString(Value))}`,
      )
    for (const record of obstacle === undefined ? records : ['']) {
      file.reserve(record.length + LINE_OVERHEAD)
      lines.push(record.replaceAll(/[\r\n]/g, ' '))
      subjects.push(`${name.slice(0, 255)} ${asString(Type).slice(0, 10)}`)
    }
    if (obstacle !== undefined) file.errors.add({ line: lines.length, column: 1 }, obstacle)
  }
  file.subjects = subjects
  return lines
}

function findRoute53Obstacle(set: JsonObject): string | undefined {
  if ('AliasTarget' in set) return `an alias ${NO_ALIAS}`
  if (set['MultiValueAnswer'] === true) return NO_MULTIVALUE
  return 'SetIdentifier' in set ? NO_POLICY : undefined
}

/** Route 53 escapes in octal, and zone files in decimal. */
function unescapeOctal(text: string): string {
  return text.replaceAll(/\\(?:([0-3][0-7]{2})|.)/g, (escape, digits?: string) =>
    digits === undefined ? escape : `\\${String(Number.parseInt(digits, 8)).padStart(3, '0')}`,
  )
}
