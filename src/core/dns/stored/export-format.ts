/** Writes records as a zone file. Comments keep what that format lacks, for `readImport`. */
import { typeName } from '../records/type-names.ts'
import type { RecordSet } from './entries.ts'

/** Begins the export of all records, which may have several zones and names outside them. */
export const ALL_RECORDS_HEADER = '; cairn: all records'

/** Cannot match inside a value, because a string ends with a quote. */
const ANNOTATION = / ; cairn:( generated)?( reverse)?( short)?(?: owner=([\w.:/@-]{1,128}))?$/

export interface Annotation {
  /** Marks NS records that name the members. */
  readonly isGenerated: boolean
  readonly isReverse: boolean
  readonly hasShortName: boolean
  readonly owner: string | undefined
}

export function formatSet(name: string, set: RecordSet, isGenerated: boolean): string {
  const { type, ttl, values, reverse, short, owner } = set
  const lines = values.map((value) => {
    const words = [
      isGenerated ? ' generated' : '',
      reverse?.includes(value) === true ? ' reverse' : '',
      short ? ' short' : '',
      owner === undefined ? '' : ` owner=${owner}`,
    ].join('')
    return `${name}\t${ttl}\tIN\t${typeName(type)}\t${value}${words && ` ; cairn:${words}`}\n`
  })
  return lines.join('')
}

export function readAnnotation(line: string): Annotation {
  const [, generated, reverse, short, owner] = ANNOTATION.exec(line.trimEnd()) ?? []
  return {
    isGenerated: generated !== undefined,
    isReverse: reverse !== undefined,
    hasShortName: short !== undefined,
    owner,
  }
}
