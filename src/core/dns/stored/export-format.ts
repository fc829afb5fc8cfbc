/** Writes records as a zone file. Comments keep what that format lacks, for `readImport`. */
import { typeName } from '../rdata/type-names.ts'
import type { RecordSet } from './storage-format.ts'
import { toNote } from './values.ts'
import { PSEUDO_TYPE } from '../protocol.ts'
import { GENERIC_ALIAS_TYPE, toGenericAlias } from './alias-format.ts'

/** Begins the export of all records, which may have several zones and names outside them. */
export const ALL_RECORDS_HEADER = '; cairn: all records'

/** Follows the generic form of an ALIAS, and precedes its target. */
const ALIAS_COMMENT = ' ; ALIAS '

/** Cannot match inside a value, because a string ends with a quote. */
const ANNOTATION = new RegExp(
  String.raw` ; cairn:( generated)?( reverse)?( short)?(?: owner=([\w.:/@-]{1,128}))?` +
    '(?: note=([^";]{0,1800}))?$',
)

export interface Annotation {
  /** Marks NS records that name the members. */
  readonly isGenerated: boolean
  readonly isReverse: boolean
  readonly hasShortName: boolean
  readonly owner: string | undefined
  readonly note: string | undefined
}

export function formatSet(name: string, set: RecordSet, isGenerated: boolean): string {
  const { type, ttl, values, reverse, short, owner, note } = set
  const lines = values.map((value) => {
    const words = [
      isGenerated ? ' generated' : '',
      reverse?.includes(value) === true ? ' reverse' : '',
      short ? ' short' : '',
      owner === undefined ? '' : ` owner=${owner}`,
      note === undefined
        ? ''
        : ` note=${encodeURI(note).replaceAll('%20', ' ').replaceAll(';', '%3B')}`,
    ].join('')
    return `${name}\t${ttl}\tIN\t${formatData(type, value)}${words && ` ; cairn:${words}`}\n`
  })
  return lines.join('')
}

function formatData(type: number, value: string): string {
  if (type !== PSEUDO_TYPE.ALIAS) return `${typeName(type)}\t${value}`
  return `${typeName(GENERIC_ALIAS_TYPE)}\t${toGenericAlias(value)}${ALIAS_COMMENT}${value}`
}

/** A person's comment on an alias of PowerDNS may have the same words, so the layout counts too. */
export function isExportedAlias(line: string): boolean {
  return line.includes(`\tIN\t${typeName(GENERIC_ALIAS_TYPE)}\t`) && line.includes(ALIAS_COMMENT)
}

export function readAnnotation(line: string): Annotation {
  const [, generated, reverse, short, owner, note = ''] = ANNOTATION.exec(line.trimEnd()) ?? []
  return {
    isGenerated: generated !== undefined,
    isReverse: reverse !== undefined,
    hasShortName: short !== undefined,
    owner,
    note: toNote(decodeNote(note)),
  }
}

function decodeNote(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    // Somebody has typed a plain percent sign.
    return text
  }
}
