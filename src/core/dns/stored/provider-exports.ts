/** Repairs the exports of Cloudflare, Route 53 and Windows DNS where their meaning is clear. */
import { invalid } from '../../../kernel/errors.ts'
import { asObject, asObjects, asString, parseJson } from '../../../kernel/json.ts'
import type { ImportedFile } from './imported-file.ts'

/** Cloudflare writes its "automatic" TTL, which is five minutes, as 1. */
const AUTOMATIC_TTL = /^(\S+\s+)1(?=\s+IN\s)/
/** Cloudflare omits the final dot of the SOA's owner, which can only be the zone's name. */
const UNDOTTED_SOA = /^([\w-]+(?:\.[\w-]+)+)(?=\s+(?:\d+\s+)?(?:IN\s+)?SOA\s)/i
/** Windows marks dynamic records with their age. */
const WINDOWS_AGE = /^([^\s";]*\s+)\[AGE:\d+\]/i
const WINDOWS_HEADER = /^;\s+Database file \S+ for (?:.{1,80} in zone (\S+)|(\S+) zone)\.$/
const FOREIGN_TYPE = /^[^\s";]*\s+(?:\d+\s+)?(?:(?:IN|AWS)\s+)?(ALIAS|ANAME|WINSR?)\s/i
const NO_ALIAS = 'has no counterpart: use a CNAME, or addresses at the name of the zone'
const NO_POLICY = 'a routing policy has no counterpart: use a CNAME to a service with weights'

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
  const isCloudflare = lines.slice(0, 10).some((line) => line.startsWith(';; Domain:'))
  return (text, line) => {
    const repaired = text.replace(WINDOWS_AGE, '$1').replace(UNDOTTED_SOA, '$1.')
    const type = FOREIGN_TYPE.exec(repaired)?.[1]?.toUpperCase()
    if (type?.startsWith('WINS') === true)
      throw invalid(`${type} has no counterpart: delete the line`)
    if (type !== undefined) throw invalid(`an alias record ${NO_ALIAS}`)
    if (text.includes('; AWS routing=')) throw invalid(NO_POLICY)
    if (!isCloudflare) return repaired
    if (text.includes('cf-proxied:true')) {
      file.note(line, "Cloudflare's proxy has no counterpart: clients will connect directly")
    }
    return repaired.replace(AUTOMATIC_TTL, (_, owner: string) => `${owner}300`)
  }
}

/**
 * Converts the output of `aws route53 list-resource-record-sets` to the lines of a zone file.
 * Throws for a set without a counterpart.
 */
export function convertRoute53(text: string): readonly string[] {
  const { ResourceRecordSets: sets, NextToken, IsTruncated } = asObject(parseJson(text))
  if (!Array.isArray(sets)) throw invalid('this JSON is not a list of Route 53 record sets')
  if (NextToken !== undefined || IsTruncated === true) throw invalid('the list is incomplete')
  return asObjects(sets).flatMap(({ Name, Type, TTL, ResourceRecords, ...others }) => {
    const name = unescapeOctal(asString(Name))
    const subject = `${name.slice(0, 255)} ${asString(Type).slice(0, 10)}`
    if ('AliasTarget' in others) throw invalid(`${subject}: an alias ${NO_ALIAS}`)
    if ('SetIdentifier' in others) throw invalid(`${subject}: ${NO_POLICY}`)
    return asObjects(ResourceRecords).map(({ Value }) => {
      const record = `${name} ${Number(TTL)} IN ${asString(Type)} ${unescapeOctal(asString(Value))}`
      return record.replaceAll(/[\r\n]/g, ' ')
    })
  })
}

/** Route 53 escapes in octal, and zone files in decimal. */
function unescapeOctal(text: string): string {
  return text.replaceAll(/\\(?:([0-3][0-7]{2})|.)/g, (escape, digits?: string) =>
    digits === undefined ? escape : `\\${String(Number.parseInt(digits, 8)).padStart(3, '0')}`,
  )
}
